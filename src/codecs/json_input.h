// Takes a row of JSON apart for an encoder of messages, casts its values, and records the first failure.
#pragma once
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "codecs/member_index.h"
#include "codecs/message_types.h"
#include "rows/parquet/parse_value.h"

namespace rs::codecs {
inline bool is_absent(const JsonValue& value) { return value.kind == JsonValue::Kind::kAbsent; }
inline bool is_missing(const JsonValue& value) { return is_absent(value) || value.is_null(); }

// Whether a cast may round a decimal, or drop the time of day from a date.
enum class Rounding : uint8_t { kRefused, kAllowed };

class JsonInput {
 public:
  explicit JsonInput(Rounding rounding = Rounding::kRefused) : rounding_(rounding) {}
  using Values = std::span<const JsonValue>;  // Valid until the next call with the same depth.

  // These return nothing after a failure. children() lists elements, or keys and values in turn. members() has one
  // value for each name of the index, and fails for any other member unless that is null and `exact` is false.
  std::optional<Values> children(const JsonValue& value, size_t depth);
  std::optional<Values> members(const JsonValue& object, const MemberIndex& index, size_t depth, bool exact = false);

  // The casts are those of types=. Each returns nothing if the type cannot hold the value, and its bytes are valid
  // until the next cast. REQUIRES: the value is not missing.
  std::optional<int64_t> integer(DataType::Kind kind, const JsonValue& value);  // Also for booleans, dates and times.
  std::optional<double> real(DataType::Kind kind, const JsonValue& value);
  std::optional<std::string_view> bytes(DataType::Kind kind,
                                        const JsonValue& value);  // For blobs, UUIDs and intervals.
  std::string_view text(const JsonValue& value);                  // Always valid UTF-8.
  std::string_view json(const JsonValue& value);
  struct Decimal {
    std::string_view unscaled;  // Big-endian, in two's complement.
    int scale = 0, digits = 0;
  };
  // Without a scale, the value keeps the one with which it is written.
  std::optional<Decimal> decimal(const JsonValue& value, int precision, std::optional<int> scale);
  bool fits_exactly(DataType::Kind kind, const JsonValue& value) {
    return codecs::fits_exactly({kind}, value, &batch_);
  }

  // These return false. A fault is the end of a sentence about a value.
  bool fail(std::string fault);
  bool misfit(std::string_view type, const JsonValue& value);
  bool fail_within(std::string_view member);  // Called for each enclosing member, from the inside out.
  Status error() const { return value_error(path_, fault_); }

 private:
  bool cast(DataType::Kind kind, const JsonValue& value);

  const Rounding rounding_;
  JsonLevels levels_;
  std::deque<std::vector<JsonValue>> members_;
  ColumnBatch batch_;
  std::string content_, strict_, digits_, unscaled_, fault_, path_;
};
}  // namespace rs::codecs
