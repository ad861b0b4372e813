// The hash functions that other systems' protocols prescribe. They are pure, and any thread may call them.
#pragma once
#include <string>
#include <string_view>

namespace rs::io {
std::string sha256(std::string_view bytes);  // Returns 32 bytes.
std::string md5(std::string_view bytes);     // Returns 16 bytes. It serves only as a checksum.
}  // namespace rs::io
