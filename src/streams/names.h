// The names of streams, and of the HyDFS files that hold them (docs/design/0038-streams.md).
#pragma once
#include <string_view>

namespace rs::streams {
constexpr std::string_view kDefinitionFolder = ".streams/";
constexpr std::string_view kDataFolder = ".stream-data/";
}  // namespace rs::streams
