// The words of a join stage, apart from its second input. Offsets are those of the stage's arguments.
#pragma once
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "operators/join/join.h"
#include "operators/join_type.h"
#include "operators/planning/event_time.h"
#include "rows/expr/syntax.h"

namespace rs::joins {
// A or A=B: a column or an expression for each input. Without a sign, both are the same word.
using WordPair = std::array<StageWord, 2>;

struct JoinWords {
  JoinType type = JoinType::kInner;
  std::optional<std::string> name = {};
  std::vector<WordPair> keys = {};
  std::optional<int64_t> within_micros = {};
  size_t within_at = 0;
  std::optional<WordPair> time = {};
  TimeOptions options = {};
  bool stores_right = false;
  AsOf as_of = AsOf::kNo;
  std::optional<StageWord> ends = {};  // The column of ends=, or of deletes=.
  bool deletes = false;
  bool takes_any_order = false;  // It has late=update.
  std::optional<int64_t> expiry_micros = {};
  std::optional<rows::Syntax> condition = {};
};

// Blanks out the options and the second input in *text, to which the result refers.
StatusOr<JoinWords> parse_join_words(std::string* text, SecondInputSpan second);
StatusOr<JoinWords> join_words_of(const Operands& operands);  // The result refers to them.
}  // namespace rs::joins
