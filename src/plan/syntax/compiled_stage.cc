#include "plan/syntax/compiled_stage.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "operators/registry.h"
#include "rows/expr/printer.h"

namespace rs {
namespace {
void print_items(std::span<rows::ListItem> items, const char* separator, std::string* text) {
  for (rows::ListItem& item : items) {
    if (&item != items.data()) *text += separator;
    rows::print_item(&item, text);
  }
}

// Without parentheses, a condition could be taken for the short form of `where`.
void print_condition(rows::Syntax* condition, std::string* text) {
  const size_t begin = text->size();
  rows::print_expression(condition, text);
  if ((*text)[begin] == '(') return;
  text->replace(begin, std::string::npos, "(");
  rows::print_expression(condition, text);
  *text += ')';
}

void print_arguments(auto* list, std::string* text) { print_items(list->items, ", ", text); }
void print_arguments(FilterArguments* filter, std::string* text) { print_condition(&filter->condition, text); }

void print_arguments(LimitArguments* limit, std::string* text) {
  *text = limit->limit ? absl::StrCat(*limit->limit) : "all";
  if (limit->offset > 0) absl::StrAppend(text, " offset ", limit->offset);
}

void print_arguments(TopArguments* top, std::string* text) {
  *text = absl::StrCat(top->limit.value_or(0), " ");
  print_items(top->items, ", ", text);
  if (top->has_ties) *text += " ties";
}

void print_arguments(OverArguments* over, std::string* text) {
  print_items(over->items, ", ", text);
  absl::StrAppend(text, over->takes_any_order ? " late=update" : "", time_options(over->options));
}

void print_arguments(WindowArguments* window, std::string* text) {
  *text = (window->is_session ? "session " : "") + window->size.text;
  if (!window->step.text.empty())
    absl::StrAppend(text, window->is_cumulative ? " cumulate " : " every ", window->step.text);
  if (window->time) rows::print_item(&*window->time, &(*text += " on "));
  *text += time_options(window->time_options);
  for (const auto& [name, value] : window->options) absl::StrAppend(text, " ", name, "=", value.text);
}

// Empty parentheses stand for the second input, which one_line() fills in.
void print_arguments(JoinArguments* join, std::string* text) {
  const auto pair = [](const JoinArguments::Pair& columns) { return columns[0].text + "=" + columns[1].text; };
  if (join->type != JoinType::kInner) *text = std::string(word_of(join->type)) + " ";
  absl::StrAppend(text, "() as ", kCompiledInputName, " on ");
  for (const JoinArguments::Pair& key : join->keys)
    absl::StrAppend(text, &key == join->keys.data() ? "" : ", ", pair(key));
  if (join->condition) print_condition(&*join->condition, &(*text += " where "));
  if (join->within_micros)
    absl::StrAppend(text, " within ", rows::duration_literal(*join->within_micros), " of ", pair(join->time.value()));
  else if (join->time)
    absl::StrAppend(text, join->as_of == AsOf::kTime ? " asof " : " before ", pair(*join->time));
  if (join->ends) absl::StrAppend(text, join->deletes ? " deletes=" : " ends=", join->ends->text);
  if (join->as_of == AsOf::kNow) *text += " asof now";
  if (join->takes_any_order) *text += " late=update";
  if (join->expiry_micros) absl::StrAppend(text, " expire=", rows::duration_literal(*join->expiry_micros));
  absl::StrAppend(text, time_options(join->options), join->stores_right ? " store=right" : "");
}
}  // namespace

std::string time_options(const TimeOptions& options) {
  std::string text;
  if (options.delay_micros) absl::StrAppend(&text, " delay=", rows::duration_literal(*options.delay_micros));
  if (const std::optional<int64_t> idle = options.idle_micros)
    absl::StrAppend(&text, " idle=", *idle == 0 ? "off" : rows::duration_literal(*idle));
  return text;
}

std::optional<Operands> operands_for(const StageSpec& stage) {
  using enum VerbType;
  const VerbDescriptor* const verb = stage.kind == StageSpec::Kind::kVerb ? find_verb(stage.argv.at(0)) : nullptr;
  if (verb == nullptr || !verb->reads_text || stage.is_join() != (verb->type == kJoin)) return std::nullopt;
  if (verb->type == kJoin) return JoinArguments();
  if (verb->type == kFilter) return FilterArguments();
  if (verb->type == kLimit) return LimitArguments();
  if (verb->type == kTop) return TopArguments();
  if (verb->type == kWindow) return WindowArguments();
  if (verb->type == kKey || (verb->type == kProject && verb->parse != nullptr)) return ColumnArguments();
  return verb->type == kProject ? Operands(OverArguments()) : ListArguments();
}

void set_operands(Operands operands, StageSpec* stage) {
  stage->argv.resize(1);
  stage->arguments.clear();
  stage->builtin = find_verb(stage->argv[0])->yields_to_program;
  // A list of plain names is one word, because the identities of released states have it so.
  ColumnArguments* const columns = std::get_if<ColumnArguments>(&operands);
  stage->as_typed = columns == nullptr || !std::ranges::all_of(columns->items, is_bare_column);
  if (stage->as_typed)
    std::visit([stage](auto& arguments) { print_arguments(&arguments, &stage->arguments); }, operands);
  else
    print_items(columns->items, ",", &stage->argv.emplace_back());
  if (!stage->arguments.empty()) stage->argv.push_back(stage->arguments);
  if (stage->is_join()) {
    const size_t second = stage->arguments.find("() ");
    stage->second = {second, second + 2};
    stage->argv[1].erase(second, 3);
  }
  stage->operands = std::make_shared<const Operands>(std::move(operands));
}

StageSpec compiled_stage(std::string verb, Operands operands) {
  StageSpec stage{.kind = StageSpec::Kind::kVerb, .argv = {std::move(verb)}};
  if (stage.type() == VerbType::kJoin) stage.link = StageSpec::Link::kJoin;
  set_operands(std::move(operands), &stage);
  stage.text = stage_line(stage);
  return stage;
}
}  // namespace rs
