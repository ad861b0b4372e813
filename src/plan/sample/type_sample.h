// Infers the type of a column of CSV or JSON from its first values (docs/concepts/types.md).
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/released/revision.h"
#include "format/data_type.h"
#include "format/table/dialect.h"
#include "rows/formats/format.h"

namespace rs {
class TypeSample {
 public:
  void add_cell(std::string_view cell, DecimalMark mark);
  void add_records(std::string text, const RecordLayout& layout);  // Of JSON. Malformed ones are skipped.

  // The result is kAny or inferred. With `doubts_commas`, cells such as 2,10 and 2,1 together are not numbers.
  DataType type(const Rules& rules, bool doubts_commas = false) const;

 private:
  // The classes of values, as bits.
  enum Class : uint32_t {
    kBoolean = 1 << 0,
    kInteger = 1 << 1,
    kFraction = 1 << 2,
    kLongNumber = 1 << 3,  // Neither a bigint nor a double holds it exactly.
    kDate = 1 << 4,
    kTimestamp = 1 << 5,
    kTimestampWithZone = 1 << 6,
    kOtherTime = 1 << 7,
    kAmbiguousDate = 1 << 8,
    kQuantity = 1 << 9,  // A duration, an amount, or a number whose decimal mark is not known.
    kVersion = 1 << 10,
    kMissing = 1 << 11,  // A word such as NA.
    kWord = 1 << 12,
    kList = 1 << 13,
    kObject = 1 << 14,
    kCode = 1 << 15,  // A number with a leading zero.
    kTimeOfDay = 1 << 16,
  };

  void add_json(const rows::Value& value, size_t depth, rows::JsonReader* reader, rows::Arena* arena);
  void add_text(const rows::Value& text);
  void note_places(std::string_view number);
  static Class class_of_number(const rows::Value& number);
  static Class class_of_time(std::string_view text);
  bool has_only(uint32_t classes) const { return (classes_ & ~classes) == 0; }
  DataType::Kind kind_of_values(const Rules& rules) const;

  uint32_t classes_ = 0;
  bool has_strings_ = false, has_other_json_ = false;
  bool are_versions_ = true;  // Every text so far has the form of a version, as 3 and 3.10 do.
  bool has_nanos_ = false;
  // Of the cells with a decimal comma: whether one ends with a zero, and the numbers of places, as bits.
  bool has_padding_ = false;
  uint64_t places_ = 0;
  std::vector<TypeSample> children_;  // The elements of lists, or the members of objects.
  std::map<std::string, size_t, std::less<>> members_;
};
}  // namespace rs
