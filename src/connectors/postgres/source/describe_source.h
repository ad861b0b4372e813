// What a job finds out about a source when it first starts, and why it refuses one.
#pragma once
#include "connectors/postgres/source/source_link.h"

namespace rs::postgres {
// See SourceLibrary::describe(). Errors: kTableNotFollowed, and those of a session.
StatusOr<Description> describe_on_server(Subscription wanted, const NewConnection& connection);
}  // namespace rs::postgres
