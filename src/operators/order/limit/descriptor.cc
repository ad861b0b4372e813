// The words of `limit`.
#include <algorithm>
#include <charconv>
#include <limits>
#include <utility>

#include "base/error.h"
#include "base/rules.h"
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

StatusOr<uint64_t> read_row_count(const StageWord& word) {
  int64_t count = 0;
  const char* const end = word.text.data() + word.text.size();
  const std::from_chars_result read = std::from_chars(word.text.data(), end, count);
  if (read.ec != std::errc() || read.ptr != end || count < 0) return wrong_limit(word, "expected a number of rows");
  return static_cast<uint64_t>(count);
}

StatusOr<LimitArguments> parse_limit(const VerbCall& call, const RowScope&) {
  const StageWord count = next_stage_word(call.arguments, 0);
  LimitArguments limit;
  if (count.text != "all") {
    RS_ASSIGN_OR_RETURN(number, read_row_count(count));
    limit.limit = number;
  }
  StageWord word = next_stage_word(call.arguments, count.end());
  if (word.text == "offset") {
    word = next_stage_word(call.arguments, word.end());
    RS_ASSIGN_OR_RETURN(skipped, read_row_count(word));
    limit.offset = skipped;
    word = next_stage_word(call.arguments, word.end());
  }
  if (!word.text.empty()) return wrong_limit(word, "unexpected text after the number of rows");
  return limit;
}

StatusOr<PlannedVerb> plan_limit(const LimitArguments& limit, const StageContext&, RowBuilder* rows) {
  // Each count is below 2^63, so their sum cannot overflow.
  if (std::max(limit.limit.value_or(0), limit.offset) > std::numeric_limits<int64_t>::max())
    return wrong_limit({}, "expected a number of rows");
  LimitSpec spec;
  spec.begin = limit.offset;
  spec.end = limit.limit ? spec.begin + *limit.limit : LimitSpec::kNoEnd;
  if (!rows->keys().empty())
    return make_error(ErrorId::kVerbUse, "`limit` counts all rows together, but `by` has set a key",
                      {{"next", "move `by` after this stage, or use `top` or `dedup` for the rows of each key"}});
  if (rows->weight()) return weighted::plan_top({.limit = spec.end}, spec.begin, rows);
  spec.row = rows->pack();
  spec.program = rows->take_program(std::vector{spec.row});
  return PlannedVerb{limit_verb(std::move(spec))};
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
                     .plan_rows = parse_then_plan<parse_limit, plan_limit>,
                     .reads_text = true,
                     .yields_to_program = true,
                     .rule = &Rules::has_reshaping_verbs}},
          .help = {{"limit N [offset M]", "the first N rows, after skipping M; N may be `all`"}},
          .decoders = {limit_decoder()}};
}
}  // namespace rs
