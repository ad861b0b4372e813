#include "plan/sample/column_uses.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_join.h"
#include "operators/aggregate/stats/aggregate_table.h"
#include "operators/operands.h"
#include "operators/over/plan_call.h"
#include "operators/registry.h"
#include "rows/expr/over.h"
#include "rows/expr/syntax.h"
#include "rows/expr/window_names.h"

namespace rs {
namespace {
// Returns as much as can be parsed. The planner reports the rest.
std::vector<rows::ListItem> listed_items(const StageSpec& stage) {
  if (stage.operands) return items_of(*stage.operands);
  std::string text =
      stage.arguments.empty() ? absl::StrJoin(stage.argv.begin() + 1, stage.argv.end(), " ") : stage.arguments;
  if (stage.type() == VerbType::kTop) text.erase(0, text.find(' '));
  if (stage.type() == VerbType::kFilter) text = "(" + text + ")";
  size_t end = 0;
  return rows::parse_list(text, &end).value_or(std::vector<rows::ListItem>());
}

class ColumnUseFinder {
 public:
  // Returns false if later stages no longer get the values of the source.
  bool add(const StageSpec& stage) {
    using enum VerbType;
    const VerbDescriptor* const verb = stage.kind == StageSpec::Kind::kVerb ? find_verb(stage.argv[0]) : nullptr;
    if (verb == nullptr || stage.has_second_input()) return false;
    has_all_rows_ &= verb->type != kFilter && verb->type != kLimit && !sets_time(verb->type);
    if (verb->type == kLookup || verb->type == kLimit || sets_time(verb->type)) return true;
    if (verb->type != kProject && verb->type != kKey && !groups_rows(verb->type) && !selects_rows(verb->type))
      return false;
    if (verb->type == kFilter && !verb->compares) return true;
    stage_ = &stage;
    const std::vector<rows::ListItem> items = listed_items(stage);
    assigned_.clear();
    for (const rows::ListItem& item : items) {
      visit(item.value);
      if (item.name) assigned_.insert(*item.name);
    }
    for (const rows::ListItem& item : items) add_item(*verb, item.value);
    if (verb->type == kAggregate && !verb->reads_text) note_simple_keys();  // Only `stats` reads expressions.
    if (verb->type == kSort || verb->type == kTop || groups_rows(verb->type)) keys_.clear();
    has_all_rows_ &= verb->type == kProject || verb->type == kKey || verb->type == kSort;
    std::map<std::string, Origin> named;
    for (const rows::ListItem& item : items)
      if (item.name) named[*item.name] = origin_of(item.value);
    for (auto& [name, origin] : named) origins_[name] = std::move(origin);
    return true;
  }

  std::vector<ColumnUse> uses;

 private:
  using Kind = ColumnUse::Kind;
  using Syntax = rows::Syntax;
  struct Origin {
    std::string column = {};  // Of the source. It is empty for a computed value.
    std::string type = {};    // The sampled type to which SQL has converted it.
  };

  Origin origin_of(const Syntax& tree) const {
    if (tree.kind == Syntax::Kind::kColumn)
      return origins_.contains(tree.text) ? origins_.at(tree.text) : Origin{tree.text};
    if (tree.kind != Syntax::Kind::kCall || tree.arguments.empty()) return {};
    if (tree.text == "conform") return {origin_of(tree.arguments[0]).column, tree.arguments.back().text};
    if (tree.text != "canonical") return {};
    const Syntax& key = tree.arguments[0];  // SQL groups a number by this, after making null of words such as NA.
    return {origin_of(key.kind == Syntax::Kind::kCoalesce ? key.arguments.at(0) : key).column, "double"};
  }

  void note(Kind kind, const Syntax& value) {
    const Origin origin = origin_of(value);
    if (origin.column.empty() || filtered_.contains(origin.column)) return;
    if (kind == Kind::kNumberKey ? origin.type != "double" : !origin.type.empty()) return;
    uses.push_back({kind, origin.column, stage_->text});
    if (kind != Kind::kOrder) return;
    uses.back().others = keys_;
    uses.back().others.insert(uses.back().others.end(), fixed_.begin(), fixed_.end());
    // `stats` decides by its own rows, and nothing is known about a computed key.
    uses.back().is_certain =
        has_all_rows_ && stage_->type() != VerbType::kAggregate && std::ranges::count(keys_, "") == 0;
  }

  void note_simple_keys() {
    for (const std::string& key : keys_)
      if (!key.empty() && !filtered_.contains(key))
        uses.push_back({Kind::kSimpleKey, key, stage_->text, {}, has_all_rows_});
  }

  static bool is_extreme(std::string_view name) {
    using enum Aggregation::Kind;
    const AggregateFunction* const function = aggregate_named(name);
    return function != nullptr &&
           (function->kind == kMin || function->kind == kMax || function->kind == kArgMin || function->kind == kArgMax);
  }

  void visit_window_call(const Syntax& tree) {
    const auto is_assigned = [this](const Syntax* column) { return assigned_.contains(column->text); };
    if (std::ranges::any_of(rows::columns_in(tree), is_assigned)) return;
    const rows::CallClauses clauses = rows::clauses_of(tree);
    const Syntax& function = *clauses.function;
    for (const Syntax& argument : function.arguments) visit(argument);
    const size_t own_keys = keys_.size();
    for (const Syntax& key : clauses.partition) keys_.push_back(origin_of(key).column);
    const std::string_view base = rows::aggregate_in_window_name(function.text);
    const size_t sizes = function.text.starts_with(rows::kMovingPrefix) ? 1 : 0;
    if (is_extreme(base.empty() ? function.text : base) && function.arguments.size() > sizes && !clauses.filter)
      note(Kind::kOrder, function.arguments[function.arguments.size() - 1 - sizes]);
    for (const rows::OrderKey& key : clauses.order) {
      note(Kind::kOrder, *key.value);
      keys_.push_back(origin_of(*key.value).column);
    }
    keys_.resize(own_keys);
  }

  void visit(const Syntax& tree) {
    if (over::is_window_call(tree)) return visit_window_call(tree);
    for (const Syntax& argument : tree.arguments) visit(argument);
    if (tree.arguments.empty()) return;
    if (tree.kind == Syntax::Kind::kCoalesce || tree.text == "is_null") note(Kind::kNullTest, tree.arguments[0]);
    if (tree.kind != Syntax::Kind::kCall || stage_->type() != VerbType::kAggregate) return;
    if (is_extreme(tree.text)) note(Kind::kOrder, tree.arguments.back());
    const AggregateFunction* const function = aggregate_named(tree.text);
    if (function == nullptr || !function->gives(AggregateMethod::Result::kCount)) return;
    note(Kind::kNullTest, tree.arguments[0]);
    if (tree.distinct || function->kind != Aggregation::Kind::kCount) note_key(tree.arguments[0]);
  }

  void note_key(const Syntax& value) { note(stage_->origin ? Kind::kNumberKey : Kind::kTextKey, value); }

  void add_item(const VerbDescriptor& verb, const Syntax& value) {
    if (verb.type == VerbType::kFilter) return add_condition(value);
    const bool is_key = verb.type == VerbType::kKey || verb.type == VerbType::kDedup || verb.arguments_are_key;
    const bool is_rank = verb.type == VerbType::kSort || verb.type == VerbType::kTop;
    if (is_key) note_key(value);
    if (is_rank || is_extreme(stage_->argv[0])) note(Kind::kOrder, value);
    if (verb.type == VerbType::kKey || is_rank || verb.arguments_are_key) keys_.push_back(origin_of(value).column);
  }

  // Whoever filters by the values of a column may have removed the doubtful ones.
  void add_condition(const Syntax& tree) {
    if (tree.kind == Syntax::Kind::kAnd) {
      for (const Syntax& term : tree.arguments) add_condition(term);
      return;
    }
    const bool tests_null = tree.text == "is_null" ||
                            (tree.text == "not" && !tree.arguments.empty() && tree.arguments[0].text == "is_null");
    for (const Syntax* column : rows::columns_in(tree)) {
      if (!tests_null) filtered_.insert(origin_of(*column).column);
      if (tree.text == "=" || tree.text == "in") fixed_.push_back(origin_of(*column).column);
    }
  }

  const StageSpec* stage_ = nullptr;
  std::map<std::string, Origin> origins_;  // Of the names that stages have given.
  std::vector<std::string> keys_, fixed_;
  std::set<std::string> filtered_;
  std::set<std::string> assigned_;  // By the earlier items of the stage, whose values the later ones may see.
  bool has_all_rows_ = true;
};
}  // namespace

std::vector<ColumnUse> column_uses(std::span<const StageSpec> stages) {
  ColumnUseFinder finder;
  for (const StageSpec& stage : stages)
    if (!finder.add(stage)) break;
  return std::move(finder.uses);
}
}  // namespace rs
