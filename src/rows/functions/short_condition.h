// The test of `where COLUMN SIGN VALUE`, for rows and for fields of plain lines (docs/connectors/tables.md). Unlike an
// expression, it treats null as the empty text, and never gives null.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "format/text/regex.h"
#include "rows/value/reading.h"

namespace rs::rows {
class ShortCondition {
 public:
  // With `numeric`, the word was written as a number.
  ShortCondition(std::string_view sign, std::string_view word, bool numeric);
  ShortCondition(const ShortCondition&) = delete;
  ShortCondition& operator=(const ShortCondition&) = delete;
  bool ok() const { return ok_; }  // False for an unknown sign, a malformed pattern, or a malformed number.

  // True if = and != only compare the text of a value with the word.
  bool compares_bytes() const { return !numeric_ && !may_equal_other_text(constant_); }

  // Returns the number with which numbers are compared, or null if the condition does not compare numbers.
  const Value* number() const { return numeric_ && !pattern_ ? &constant_.value : nullptr; }
  bool accepts(int order) const { return order == 0 ? if_equal_ : (order < 0 ? if_less_ : if_greater_); }

  std::optional<bool> test(const Value& value, Arena* arena);  // nullopt: the value must be refused.
  Reason why_refused(const Value& value) const;
  bool wants_number(const Value& refused) const;  // The reason is just that the value is not a number.

 private:
  std::optional<bool> verdict(Order order) const;
  std::optional<bool> test_number(const Value& value) const;
  bool search(std::string_view text);

  const std::string word_;
  const bool numeric_;
  const bool if_less_, if_equal_, if_greater_;
  const bool orders_;
  Reading constant_;  // Refers to word_.
  std::optional<Regex> pattern_;
  std::string one_line_;
  bool ok_ = false;
};
}  // namespace rs::rows
