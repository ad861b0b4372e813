// The same XXH3 as hash64(), about twice as fast on long inputs. Only hash.cc calls it.
#pragma once
#include <cstdint>
#include <string_view>

namespace rs {
// REQUIRES: the processor is an x86-64 with AVX2.
uint64_t hash64_avx2(std::string_view bytes, uint64_t seed);
}  // namespace rs
