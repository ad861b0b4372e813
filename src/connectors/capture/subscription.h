// From the address of a source to what it reads on the server.
#pragma once
#include <string>

#include "connectors/capture/source_library.h"
#include "connectors/external/external.h"
#include "connectors/postgres/address.h"

namespace rs::postgres {
StatusOr<TablePath> parse_source_path(const Url& url);  // Errors: kBadUrl.
SourceLibrary& source_library(const Url& url, const ExternalAccess& access);

// Asks the server about the source. It blocks, and changes nothing.
StatusOr<Description> describe_source(const ExternalEnd& end, const ExternalAccess& access);

// The subscription of one resolved end. Ends whose slots have the same name share it. Errors: kStateDamaged.
StatusOr<Subscription> subscription_of(const ExternalEnd& end, const ExternalAccess& access);
}  // namespace rs::postgres
