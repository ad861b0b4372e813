// From the address of a source to what it reads on the server.
#pragma once
#include <string>

#include "connectors/external/external.h"
#include "connectors/postgres/source/upstream.h"

namespace rs::postgres {
SourceLibrary& source_library(const ExternalAccess& access);

// Asks the server about the source. It blocks, and changes nothing.
StatusOr<Description> describe_source(const ExternalEnd& end, const ExternalAccess& access);

// The subscription of one resolved end. Ends whose slots have the same name share it. Errors: kStateDamaged.
StatusOr<Subscription> subscription_of(const ExternalEnd& end, const ExternalAccess& access);
}  // namespace rs::postgres
