// Prints the binary forms that MySQL has for decimals and times, as the server would. Each function appends to *out.
// Pure.
#pragma once
#include <cstdint>
#include <string>

#include "base/bytes.h"

namespace rs::mysql {
// Returns false if the bytes are no decimal of that type.
bool print_decimal(ByteReader* in, uint32_t precision, uint32_t scale, std::string* out);

// These take a number whose lowest 24 bits are the microseconds, and print all six digits of them.
void print_datetime(int64_t packed, std::string* out);
void print_duration(int64_t packed, std::string* out);
}  // namespace rs::mysql
