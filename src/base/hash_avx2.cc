// xxHash can be configured only once in a translation unit, so this file is compiled apart from the rest of its module.
#include "base/hash_avx2.h"

#ifdef __x86_64__
#include <immintrin.h>

#include <cassert>
#include <climits>
#include <cstdlib>
#include <cstring>

#ifdef __clang__
#pragma clang attribute push(__attribute__((target("avx2"))), apply_to = function)
#else
#pragma GCC target("avx2")
#endif
#define XXH_INLINE_ALL
#define XXH_VECTOR XXH_AVX2
#include <xxhash.h>

namespace {
uint64_t hash_bytes(const char* data, size_t size, uint64_t seed) { return XXH3_64bits_withSeed(data, size, seed); }
}  // namespace
#ifdef __clang__
#pragma clang attribute pop
#else
#pragma GCC reset_options
#endif

namespace rs {
uint64_t hash64_avx2(std::string_view bytes, uint64_t seed) { return hash_bytes(bytes.data(), bytes.size(), seed); }
}  // namespace rs
#endif
