// The words of `limit`.
#include <algorithm>
#include <charconv>
#include <limits>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "operators/operands.h"
#include "operators/order/limit/limit.h"
#include "operators/parse_words.h"
#include "operators/planning/event_time.h"
#include "operators/planning/row_builder.h"
#include "operators/weighted/plan.h"
#include "rows/expr/caret.h"

namespace rs {
namespace {
Status wrong_limit(const StageWord& word, std::string_view what) {
  return rows::with_offset(wrong_use("limit", what, "limit 10, limit 10 offset 20, or limit all offset 1"), word.begin);
}

// A count is below 2^63, so the sum of two cannot overflow.
StatusOr<uint64_t> read_row_count(const StageWord& word) {
  int64_t count = 0;
  const char* const end = word.text.data() + word.text.size();
  const std::from_chars_result read = std::from_chars(word.text.data(), end, count);
  if (read.ec != std::errc() || read.ptr != end || count < 0) return wrong_limit(word, "expected a number of rows");
  return static_cast<uint64_t>(count);
}

StatusOr<LimitSpec> read_limit(std::string_view text) {
  StageWord word = next_stage_word(text, 0);
  const bool has_end = word.text != "all";
  RS_ASSIGN_OR_RETURN(count, has_end ? read_row_count(word) : StatusOr<uint64_t>(0));
  LimitSpec spec;
  word = next_stage_word(text, word.end());
  if (word.text == "offset") {
    word = next_stage_word(text, word.end());
    RS_ASSIGN_OR_RETURN(skipped, read_row_count(word));
    spec.begin = skipped;
    word = next_stage_word(text, word.end());
  }
  if (!word.text.empty()) return wrong_limit(word, "unexpected text after the number of rows");
  spec.end = has_end ? spec.begin + count : LimitSpec::kNoEnd;
  RS_CHECK(spec.begin <= spec.end, "the sum has not overflowed");
  return spec;
}

StatusOr<LimitSpec> limit_of(const Operands& operands) {
  if (std::max(operands.limit.value_or(0), operands.offset) > std::numeric_limits<int64_t>::max())
    return wrong_limit({}, "expected a number of rows");
  LimitSpec spec;
  spec.begin = operands.offset;
  spec.end = operands.limit ? spec.begin + *operands.limit : LimitSpec::kNoEnd;
  return spec;
}

StatusOr<VerbPtr> plan_limit(const VerbCall& call, RowBuilder* rows) {
  RS_ASSIGN_OR_RETURN(spec, call.operands != nullptr ? limit_of(*call.operands) : read_limit(call.arguments));
  if (!rows->keys().empty())
    return make_error(ErrorId::kVerbUse, "`limit` counts all rows together, but `by` has set a key",
                      {{"next", "move `by` after this stage, or use `top` or `dedup` for the rows of each key"}});
  if (rows->weight()) return weighted::plan_top({.limit = spec.end}, spec.begin, rows);
  spec.row = rows->pack();
  spec.program = rows->take_program(std::vector{spec.row});
  return limit_verb(std::move(spec));
}
}  // namespace

OperatorDescriptor describe_limit() {
  return {.verbs = {{.name = "limit",
                     .type = VerbType::kLimit,
                     .example = {"limit", "10"},
                     .traits = LimitSpec::kTraits,
                     .columns = ColumnRule::kKeeps,
                     .column_names =
                         [](VerbWords) { return StatusOr<std::vector<std::string>>(std::vector<std::string>()); },
                     .plan_rows = plan_limit,
                     .reads_text = true,
                     .yields_to_program = true,
                     .rule = &Rules::has_reshaping_verbs,
                     .takes_operands = true}},
          .help = {{"limit N [offset M]", "the first N rows, after skipping M; N may be `all`"}},
          .decoders = {limit_decoder()}};
}
}  // namespace rs
