// The files that a schema may import without supplying them, as Confluent's registry allows.
#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace rs::codecs::protobuf {
std::optional<std::string> built_in_file(std::string_view name);
}  // namespace rs::codecs::protobuf
