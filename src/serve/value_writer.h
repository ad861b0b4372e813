// Writes values as PostgreSQL sends them, in text or in binary form. Pure.
#pragma once
#include <cstdint>
#include <string>

#include "base/status.h"
#include "rows/formats/postgres_text.h"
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
  bool write_text(const WireType& type, const rows::Value& value, std::string* out);
  // These two write the binary form.
  bool write_scalar(WireType type, const rows::Value& value, std::string* out);
  bool write_array(const WireType& type, const rows::Value& array, std::string* out);

  const Settings& settings_;
  rows::PostgresText text_;
  rows::Arena arena_;
  rows::JsonReader json_;
  bool has_foreign_letter_ = false;
};
}  // namespace rs::serve
