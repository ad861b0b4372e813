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
bool is_bare_column(const rows::ListItem& item) {
  return !item.name && !item.descending && item.value.kind == rows::Syntax::Kind::kColumn && !item.value.quoted;
}

void print_items(std::span<rows::ListItem> items, const char* separator, std::string* text) {
  for (rows::ListItem& item : items) {
    if (&item != items.data()) *text += separator;
    rows::print_item(&item, text);
  }
}

// Without parentheses, a condition could be taken for the short form of `where`.
void print_condition(rows::ListItem* condition, std::string* text) {
  const size_t begin = text->size();
  rows::print_item(condition, text);
  if ((*text)[begin] == '(') return;
  text->replace(begin, std::string::npos, "(");
  rows::print_item(condition, text);
  *text += ')';
}

std::string printed_window(Operands* window) {
  std::string text = (window->is_session ? "session " : "") + window->size;
  if (!window->step.empty()) absl::StrAppend(&text, window->is_cumulative ? " cumulate " : " every ", window->step);
  if (!window->items.empty()) text += " on ";
  print_items(window->items, "", &text);
  text += time_options(*window);
  for (const auto& [name, value] : window->options) absl::StrAppend(&text, " ", name, "=", value);
  return text;
}

// Empty parentheses stand for the second input, which one_line() fills in.
void print_join(Operands* join, StageSpec* stage) {
  const std::string kind = join->join_type == JoinType::kInner ? "" : std::string(word_of(join->join_type)) + " ";
  std::string text = absl::StrCat(kind, "() as ", kCompiledInputName, " on ");
  const std::span<rows::ListItem> columns = std::span(join->items).first(join->items.size() / 2 * 2);
  const bool has_condition = columns.size() < join->items.size() && !has_versions(join->as_of);
  for (size_t i = 0; i < columns.size(); i += 2) {
    if (has_condition && join->within_micros && i + 2 == columns.size())
      print_condition(&join->items.back(), &(text += " where "));
    if (join->within_micros && i + 2 == columns.size())
      absl::StrAppend(&text, " within ", rows::duration_literal(*join->within_micros), " of ");
    else if (has_versions(join->as_of) && i + 2 == columns.size())
      text += join->as_of == AsOf::kTime ? " asof " : " before ";
    else if (i > 0)
      text += ", ";
    print_items(columns.subspan(i, 2), "=", &text);
  }
  if (columns.size() < join->items.size() && has_versions(join->as_of))
    rows::print_item(&join->items.back(), &(text += join->deletes ? " deletes=" : " ends="));
  else if (has_condition && !join->within_micros)
    print_condition(&join->items.back(), &(text += " where "));
  if (join->as_of == AsOf::kNow) text += " asof now";
  if (join->takes_any_order) text += " late=update";
  if (join->expiry_micros) absl::StrAppend(&text, " expire=", rows::duration_literal(*join->expiry_micros));
  text += time_options(*join);
  if (join->stores_right) text += " store=right";
  stage->second = {kind.size(), kind.size() + 2};
  stage->argv.push_back(kind + text.substr(stage->second.end + 1));
  stage->arguments = std::move(text);
}

std::string printed_arguments(VerbType type, Operands* operands) {
  if (type == VerbType::kWindow) return printed_window(operands);
  std::string text;
  if (type == VerbType::kFilter) {
    print_condition(operands->items.data(), &text);
    return text;
  }
  if (type == VerbType::kLimit || type == VerbType::kTop)
    text = operands->limit ? absl::StrCat(*operands->limit, type == VerbType::kTop ? " " : "") : "all";
  if (operands->offset > 0) absl::StrAppend(&text, " offset ", operands->offset);
  print_items(operands->items, ", ", &text);
  absl::StrAppend(&text, operands->has_ties ? " ties" : "", operands->takes_any_order ? " late=update" : "");
  text += time_options(*operands);
  return text;
}
}  // namespace

std::string time_options(const Operands& operands) {
  std::string text;
  if (operands.delay_micros) absl::StrAppend(&text, " delay=", rows::duration_literal(*operands.delay_micros));
  if (const std::optional<int64_t> idle = operands.idle_micros)
    absl::StrAppend(&text, " idle=", *idle == 0 ? "off" : rows::duration_literal(*idle));
  return text;
}

bool fits_verb(const Operands& operands, const StageSpec& stage) {
  using enum VerbType;
  const VerbDescriptor* const verb = stage.kind == StageSpec::Kind::kVerb ? find_verb(stage.argv.at(0)) : nullptr;
  if (verb == nullptr || !verb->takes_operands || stage.is_join() != (verb->type == kJoin)) return false;
  const size_t count = operands.items.size();
  if (operands.delay_micros.value_or(0) < 0 || operands.within_micros.value_or(0) < 0 ||
      operands.idle_micros.value_or(0) < 0 || operands.expiry_micros.value_or(1) <= 0)
    return false;
  if (verb->type == kJoin)
    return count >= (operands.within_micros || has_versions(operands.as_of) ? 4 : 2) &&
           operands.join_type <= JoinType::kAnti && operands.as_of <= AsOf::kNow &&
           std::ranges::all_of(std::span(operands.items).first(count / 2 * 2), is_bare_column);
  if (verb->type == kLimit || verb->type == kDedup) return count == 0;
  if (verb->type == kWindow) return count <= 1 && !operands.size.empty();
  if (verb->type == kTop) return count > 0 && operands.limit.has_value();
  return verb->type == kFilter ? count == 1 : count > 0;
}

void set_operands(Operands operands, StageSpec* stage) {
  const VerbDescriptor& verb = *find_verb(stage->argv.at(0));
  stage->argv.resize(1);
  stage->arguments.clear();
  stage->builtin = verb.yields_to_program;
  // A list of plain names is one word, because the identities of released states have it so.
  const bool lists_names = verb.type == VerbType::kKey || (verb.type == VerbType::kProject && verb.parse != nullptr);
  stage->as_typed = !lists_names || !std::ranges::all_of(operands.items, is_bare_column);
  if (verb.type == VerbType::kJoin) {
    print_join(&operands, stage);
  } else if (!stage->as_typed) {
    print_items(operands.items, ",", &stage->argv.emplace_back());
  } else {
    stage->arguments = printed_arguments(verb.type, &operands);
    if (!stage->arguments.empty()) stage->argv.push_back(stage->arguments);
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
