// The source `sample:`, which generates a shop's orders or a web log at a given rate.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "connectors/connector.h"

namespace rs::sample {
constexpr std::string_view kScheme = "sample";
constexpr uint64_t kEventBytes = 128;  // The offsets of splits count each event as this many bytes.

inline bool is_sample(const SourceAddress& source) { return source.scheme == kScheme; }
bool names_sample(std::string_view word);  // True for sample:orders and sample:web.

// Each of these requires a source `sample:` that the parser has accepted.
std::string config_of(const SourceAddress& source);
std::string schema_of(const SourceAddress& source);
uint64_t count_of(const SourceAddress& source);  // It is zero if the source never ends.
// Returns the first events, in about so many bytes. They have the times of a source with rows=.
std::string first_events(const SourceAddress& source, size_t bytes);
}  // namespace rs::sample
