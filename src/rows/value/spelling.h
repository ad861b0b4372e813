// How the values of all binary formats are spelled in JSON. Each print function appends to `out`, and only the last
// three add quotes. States hold offsets into this text, so it never changes.
#pragma once
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace rs {
template <class Integer>
void print_integer(Integer number, std::string* out, std::ptrdiff_t width = 0) {
  char text[24];
  char* const end = std::to_chars(text, text + sizeof text, number).ptr;
  if (end - text < width) out->append(static_cast<size_t>(width - (end - text)), '0');
  out->append(text, end);
}

void print_real(float number, std::string* out);
void print_real(double number, std::string* out);
void print_decimal(int64_t unscaled, int scale, std::string* out);
constexpr size_t kLongestDecimalBytes = 64;  // The digits of a longer decimal would take quadratic time.
void print_long_decimal(std::string_view bytes, int scale, std::string* out);  // Big-endian, in two's complement.

// Days count from 1970. A second has 10^digits ticks, where `digits` is 3, 6 or 9.
void print_day(int64_t days, std::string* out);
void print_fraction(int64_t fraction, int digits, std::string* out);
void print_clock(int64_t ticks, int digits, std::string* out);
void print_instant(int64_t days, int64_t ticks, int digits, std::string* out);

// These take 12 bytes with months, days and milliseconds, 16 bytes, and any bytes.
void print_interval(std::string_view bytes, std::string* out);
void print_uuid(std::string_view bytes, std::string* out);
void print_blob(std::string_view bytes, std::string* out);

// These write the same text to a buffer of kSpellingBytes, all of which they may overwrite, and return its end.
constexpr size_t kSpellingBytes = 64;
constexpr int kShortDecimalScale = 18;
char* spell_integer(int64_t number, char* to);
char* spell_real(float number, char* to);
char* spell_real(double number, char* to);
char* spell_decimal(int64_t unscaled, int scale, char* to);  // REQUIRES: the scale is at most kShortDecimalScale.
char* spell_day(int64_t days, char* to);
char* spell_fraction(int64_t fraction, int digits, char* to);
char* spell_clock(int64_t ticks, int digits, char* to);
char* spell_instant(int64_t days, int64_t ticks, int digits, char* to);
char* spell_uuid(std::string_view bytes, char* to);
char* spell_truth(int64_t truth, char* to);
char* spell_midnight(int64_t micros, char* to);  // It writes only the date.

constexpr size_t spelled_blob_bytes(size_t bytes) { return (bytes + 2) / 3 * 4 + 2; }
char* spell_blob(std::string_view bytes, char* to);  // Writes exactly spelled_blob_bytes().
}  // namespace rs
