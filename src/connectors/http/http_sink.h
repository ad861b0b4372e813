// Sends rows to a web service, one request at a time and in their order
// (docs/internals/design/connectors.md#the-http-sink).
#pragma once
#include <memory>
#include <optional>
#include <string_view>

#include "connectors/external/external.h"

namespace rs::http {
std::optional<size_t> parse_batch(std::string_view text);  // The value of batch=.
std::unique_ptr<Sink> open_http_sink(const ExternalSinkContext& context);
}  // namespace rs::http
