// Writes values as PostgreSQL sends them, in text or in binary form. Pure.
#pragma once
#include <cstdint>
#include <string>

#include "base/status.h"
#include "rows/formats/format.h"
#include "serve/settings.h"
#include "serve/types.h"

namespace rs::serve {
constexpr int64_t kPostgresEpochDays = 10'957;  // Its times count from 2000.
constexpr uint16_t kNegativeNumeric = 0x4000, kNanNumeric = 0xC000, kInfiniteNumeric = 0xD000,
                   kMinusInfiniteNumeric = 0xF000;

class ValueWriter {
 public:
  explicit ValueWriter(const Settings* settings) : settings_(*settings) {}
  ClientEncoding encoding() const { return settings_.encoding(); }
  bool has_foreign_letter() const { return has_foreign_letter_; }  // That encoding lacks one of the last value.
  // Appends a value that is not null. Returns false if the type cannot hold it, and may have appended a part by then.
  bool write(const WireType& type, const rows::Value& value, bool is_binary, std::string* out);

 private:
  bool write_scalar(const WireType& type, const rows::Value& value);
  bool write_array(const WireType& type, const rows::Value& array);
  bool write_integer(int bytes, const rows::Value& value);
  bool write_numeric(int scale, const rows::Value& value);
  template <class Real>
  bool write_real(const rows::Value& value);
  bool write_instant(const PostgresType& type, const rows::Value& value);
  bool write_interval(const rows::Value& value);
  bool write_bytes(bool is_uuid, const rows::Value& value);

  const Settings& settings_;
  rows::Arena arena_;
  rows::JsonReader json_;
  bool is_binary_ = false, has_foreign_letter_ = false;
  std::string* out_ = nullptr;
};
}  // namespace rs::serve
