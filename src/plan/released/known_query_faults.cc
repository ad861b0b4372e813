// The stages of a stored job no longer show most of these faults, so they are found in the words of its script.
#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/rules.h"
#include "operators/operands.h"
#include "operators/over/over.h"
#include "operators/over/spec.h"
#include "operators/weighted/specs.h"
#include "plan/query.h"
#include "plan/released/known_faults.h"
#include "re2/re2.h"
#include "rows/expr/lexer.h"

namespace rs {
namespace {
// Returns the tokens of the scripts in lower case, each followed by a space. A text keeps only its letters and digits.
std::string tokens_of_scripts(const JobSpec& job) {
  std::set<std::string_view> scripts;
  for (const StageSpec& stage : job.stages)
    if (stage.origin) scripts.insert(stage.origin->script->text);
  std::string tokens;
  for (const std::string_view script : scripts) {
    for (rows::Lexeme token = next_lexeme(script, 0, rows::Dialect::kSql); token.kind != rows::Lexeme::Kind::kEnd;
         token = next_lexeme(script, token.end, rows::Dialect::kSql)) {
      const bool is_text = token.kind == rows::Lexeme::Kind::kText;
      if (is_text) std::erase_if(token.text, [](unsigned char c) { return !absl::ascii_isalnum(c); });
      absl::StrAppend(&tokens, is_text ? "'" : "", token.keyword.empty() ? token.text : token.keyword, " ");
    }
  }
  return absl::AsciiStrToLower(tokens);
}

// A subscript of a text was compiled to a choice between an element and a character.
bool has_subscript_of_text(const rows::Syntax& tree) {
  const std::vector<rows::Syntax>& parts = tree.arguments;
  return (tree.kind == rows::Syntax::Kind::kCase && parts.size() == 3 && parts[1].text == "list_extract" &&
          parts[2].text == "list_slice") ||
         std::ranges::any_of(parts, has_subscript_of_text);
}

bool takes_number_as_time(const JobSpec& job, const Graph& graph) {
  const auto follows_time = [](const TaskSpec& task) {
    const auto* const spec = task.fold ? options_of<over::OverSpec>(*task.fold) : nullptr;
    return spec != nullptr && spec->mode == over::OverSpec::Mode::kEventTime;
  };
  if (!job.query || std::ranges::none_of(graph.tasks, follows_time)) return false;
  for (const StageSpec& stage : job.stages) {
    const std::string time = stage.type() == VerbType::kOver ? inferred_event_time(stage.arguments) : "";
    for (const auto& [source, columns] : job.query->sampled_types)
      if (const DataType* const type = columns.member(time); type != nullptr && type->is_number()) return true;
  }
  return false;
}
}  // namespace

std::vector<std::string> known_query_faults(const JobSpec& job, const Graph& graph) {
  const Rules& rules = job.rules();
  std::string tokens = tokens_of_scripts(job);
  // No null matters to ANY of a subquery or of literals, or directly after WHERE.
  RE2::GlobalReplace(&tokens, R"(any \( (select|from|with|(array )?\[ (['\d,-]\S* )*\]) |where \S+ = any )", "");
  const auto has = [&tokens](const std::string& pattern) { return RE2::PartialMatch(tokens, RE2(pattern)); };
  const std::string arguments = R"( \( ([^()]|\(([^()]|\([^()]*\))*\))*)";
  const std::string bound = R"(\S* (\) |:: interval |\* \S+ |\( \S+ )*(preceding|following) )";
  const bool has_zone = has(R"(set time ?zone (= |to )?'([^u]|u[^t]))");
  const auto indexes_text = [](const StageSpec& stage) {
    return stage.operands &&
           std::ranges::any_of(items_of(*stage.operands), has_subscript_of_text, &rows::ListItem::value);
  };
  std::vector<std::string> faults;
  if (!rules.has_calendar_frames && has("(mon|quarter|year)" + bound))
    faults.emplace_back("a frame of months counts 30 days for each");
  if (!rules.has_calendar_frames && has_zone && has("(day|week)" + bound))
    faults.emplace_back("a frame of days ignores the time zone");
  if (!rules.orders_window_arguments &&
      has(R"(\b(\w+_value|lag|lead|ntile|arg_?m(in|ax)|m(in|ax)_by|mode|quantile\w*))" + arguments + "order by "))
    faults.emplace_back("ORDER BY among the arguments of first_value() and its like is ignored");
  if (!rules.has_null_logic_in_any && has(R"(= any \( )"))
    faults.emplace_back("= ANY is false, and not null, if the list has a null and no match");
  if (!rules.indexes_text_by_letters && std::ranges::any_of(job.stages, indexes_text))
    faults.emplace_back("a subscript reads a text such as '[7]' as a list");
  if (!rules.ranks_numbers_as_values && takes_number_as_time(job, graph))
    faults.emplace_back(
        "a number in the ORDER BY of a window function is event time, so rows out of order are dropped");
  if (!rules.aggregates_keep_nulls && has(R"(\b(first|last|arbitrary|list|array_agg) \( )"))
    faults.emplace_back("the aggregates first(), last() and list() skip nulls");
  if (std::ranges::any_of(graph.tasks, weighted::sorts_lists_separately))
    faults.emplace_back("two lists of changing rows are sorted separately, unless both have the same ORDER BY");
  if (!rules.keeps_interval_days && has_zone &&
      has(R"(interval (\S+ |\([^()]*\) |'\d+)(day|week)s?(\d| (as|when|else|end|\+ interval) ))"))
    faults.emplace_back("each day of a computed interval has 24 hours, whatever the time zone is");
  return faults;
}
}  // namespace rs
