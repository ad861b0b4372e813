// SHA-256, for protocols that prescribe it. Pure, the same in the simulator; any thread.
#pragma once
#include <string>
#include <string_view>

namespace rs::io {
std::string sha256(std::string_view bytes);  // Returns 32 bytes.
}  // namespace rs::io
