#include "lifecycle/state_terms.h"

#include <algorithm>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "operators/operands.h"
#include "operators/over/over.h"
#include "operators/planning/event_time.h"
#include "operators/registry.h"
#include "rows/expr/syntax.h"

namespace rs {
namespace {
using TermKind = Term::Kind;

// What is known about the rows of a pipeline after its stages so far.
struct TracedRows {
  uint32_t input = 0;
  std::map<std::string, const Term*> columns = {};  // Any other name is a column of the source, or of a lookup.
  std::map<std::string, const Term*> lookups = {};  // By the prefix of the columns that each has added.
  std::map<uint64_t, const Term*> filters = {};
  std::map<std::string, const Term*> keys = {};  // Of the next stage with state, including the time of its window.
};

class StateTracer {
 public:
  StateTracer(const JobIdentity& job, Terms* terms) : job_(job), terms_(*terms) {}

  StateTerms follow(size_t index) {
    using enum VerbType;
    const StageIdentity& stage = job_.stages[index];
    RS_CHECK(!stage.argv.empty(), "a stage has a name");
    rows_ = &pipeline(stage.input, stage.branch);
    operands_ = stage.operands.get();
    const std::optional<VerbType> type = stage.type();
    if (!type) return {};
    const std::string text = absl::StrJoin(stage.argv.begin() + 1, stage.argv.end(), type == kFilter ? " " : ",");
    if (type == kAggregate) return aggregate(text);
    if (type == kJoin || type == kUnion) return merge(index);
    const bool is_over = over_verb_of(stage.argv) != nullptr;
    if (is_over || type == kTop || type == kDedup || type == kSort) return hold_rows(is_over ? text : "");
    if (type == kTee) pipeline(stage.input, stage.other_branch) = *rows_;
    if (type == kProject) project(text, find_verb(stage.argv[0])->columns == ColumnRule::kNames);
    if (type == kFilter) filter(text);
    if (type == kKey) set_keys(text);
    if (type == kWindow) open_window(text);
    if (type == kUnnest) unnest(text);
    if (type == kLookup) look_up(stage.argv);
    return {};
  }

 private:
  // Stops before the options that may follow the list.
  std::vector<rows::ListItem> items_in(const std::string& text) const {
    size_t end = 0;
    return items_of({.argv = {}, .arguments = text, .operands = text.empty() ? nullptr : operands_}, &end)
        .value_or(std::vector<rows::ListItem>());
  }

  TracedRows& pipeline(uint32_t input, uint32_t branch) {
    return pipelines_.try_emplace({branch == 0 ? input : 0, branch}, TracedRows{input}).first->second;
  }

  const Term* column(const std::string& name) {
    if (const auto found = rows_->columns.find(name); found != rows_->columns.end()) return found->second;
    for (const auto& [prefix, lookup] : rows_->lookups)
      if (name.starts_with(prefix))
        return terms_.make(TermKind::kPassage, "lookup",
                           {terms_.make(TermKind::kColumn, name.substr(prefix.size())), lookup});
    return terms_.make(TermKind::kColumn, name, {}, rows_->input);
  }

  const Term* term_of(const rows::Syntax& tree) {
    using enum rows::Syntax::Kind;
    if (tree.kind == kColumn) {
      RS_CHECK(!tree.path.empty(), "a column has a name");
      const std::string& head = tree.path[0].name;
      if (rows_->columns.contains(tree.text) || !rows_->columns.contains(head)) return column(tree.text);
      return terms_.make(TermKind::kCall, "member",
                         {column(head), terms_.make(TermKind::kText, tree.text.substr(head.size()))});
    }
    if (tree.kind == kLiteral || tree.kind == kStar)
      return terms_.make(tree.type == rows::Type::kText ? TermKind::kText : TermKind::kLiteral, tree.text);
    std::vector<const Term*> arguments;
    for (const rows::Syntax& argument : tree.arguments) arguments.push_back(term_of(argument));
    const std::string name = tree.kind == kAnd        ? "and"
                             : tree.kind == kOr       ? "or"
                             : tree.kind == kCase     ? "case"
                             : tree.kind == kCoalesce ? "coalesce"
                                                      : tree.text + (tree.distinct ? "_distinct" : "");
    return terms_.make(TermKind::kCall, name, std::move(arguments));
  }

  // The value of a group also depends on what forms the groups.
  const Term* of_group(const Term* value) {
    std::vector<const Term*> arguments = {value};
    for (const auto& [name, key] : rows_->keys) arguments.push_back(key);
    return terms_.make(TermKind::kPassage, "group", std::move(arguments));
  }

  void project(const std::string& text, bool drops_others) {
    std::map<std::string, const Term*> selected;
    for (const rows::ListItem& item : items_in(text))
      (drops_others ? selected : rows_->columns)[item.name.value_or(item.value.text)] = term_of(item.value);
    if (drops_others) rows_->columns = std::move(selected);
  }

  void filter(const std::string& text) {
    const StatusOr<rows::Syntax> condition = condition_of({.argv = {}, .arguments = text, .operands = operands_});
    if (condition.ok()) add_conjuncts(*term_of(*condition));
  }
  void add_conjuncts(const Term& condition) {
    if (condition.kind != TermKind::kCall || condition.text != "and") {
      rows_->filters[condition.hash] = &condition;
      return;
    }
    for (const Term* part : condition.arguments) add_conjuncts(*part);
  }

  void set_keys(const std::string& text) {
    for (const rows::ListItem& item : items_in(text)) {
      const std::string name = item.name.value_or(item.value.text);
      rows_->keys[name] = rows_->columns[name] = term_of(item.value);
    }
  }

  void open_window(const std::string& text) {
    StageWord word = next_stage_word(text, 0);
    while (!word.text.empty() && word.text != "on") word = next_stage_word(text, word.end());
    const WindowArguments* const compiled = std::get_if<WindowArguments>(operands_);
    const std::string time(compiled != nullptr && compiled->time ? compiled->time->value.text
                                                                 : next_stage_word(text, word.end()).text);
    const Term* const window = terms_.make(TermKind::kCall, kWindowTimeCall, {column(time)});
    for (const char* bound : {"window_start", "window_end"})
      rows_->keys[bound] = terms_.make(TermKind::kPassage, bound, {window});
  }

  void unnest(const std::string& text) {
    for (const rows::ListItem& item : items_in(text))
      rows_->columns[item.name.value_or(item.value.text)] =
          terms_.make(TermKind::kCall, "unnest", {term_of(item.value)});
  }

  // The compiler writes `lookup TABLE add=all prefix=PREFIX on A=B,C=D`. The content of the table may change.
  void look_up(const std::vector<std::string>& argv) {
    constexpr std::string_view kPrefix = "prefix=";
    const auto prefix = std::ranges::find_if(argv, [&](const std::string& word) { return word.starts_with(kPrefix); });
    const auto on = std::ranges::find(argv, "on");
    if (prefix == argv.end() || argv.end() - on < 2) return;
    std::vector<const Term*> arguments = {terms_.make(TermKind::kText, argv[1])};
    for (const rows::ListItem& pair : items_in(on[1]))
      arguments.insert(arguments.end(),
                       {column(pair.name.value_or("")), terms_.make(TermKind::kText, pair.value.text)});
    rows_->lookups[prefix->substr(kPrefix.size())] = terms_.make(TermKind::kCall, "lookup", std::move(arguments));
  }

  StateTerms aggregate(const std::string& text) {
    StateTerms state{.columns = rows_->keys, .filters = {rows_->filters}};
    std::map<std::string, const Term*> results = rows_->keys;
    std::set<std::string> calls;  // The verb keeps one state for each spelling.
    for (const rows::ListItem& item : items_in(text)) {
      for (const rows::Syntax* call : rows::aggregates_in(item.value))
        if (calls.insert(text.substr(call->begin, call->end - call->begin)).second)
          state.measures.push_back(term_of(*call));
      results[item.name.value_or(item.value.text)] = of_group(term_of(item.value));
    }
    rows_->columns = std::move(results);
    rows_->keys.clear();
    return state;
  }

  // `functions` lists the window functions that the stage adds, if any.
  StateTerms hold_rows(const std::string& functions) {
    StateTerms state{.columns = rows_->columns, .filters = {rows_->filters}};
    for (const rows::ListItem& item : items_in(functions))
      rows_->columns[item.name.value_or("")] = of_group(term_of(item.value));
    for (const auto& [name, key] : std::exchange(rows_->keys, {})) rows_->columns[name] = key;
    return state;
  }

  // An identity does not name a second input that begins with a source, but its stages come right before the merge.
  TracedRows second_input(size_t index) {
    const StageIdentity& stage = job_.stages[index];
    RS_CHECK(stage.other_branch <= job_.branches.size(), "a stage links a branch of its job");
    if (stage.other_branch != 0) return pipeline(stage.input, stage.other_branch);
    const StageIdentity& last = job_.stages[index == 0 ? 0 : index - 1];
    return last.input > stage.input && last.branch == 0 ? pipeline(last.input, 0) : TracedRows();
  }

  StateTerms merge(size_t index) {
    const TracedRows right = second_input(index);
    StateTerms state{.filters = {rows_->filters, right.filters}};
    rows_->filters.insert(right.filters.begin(), right.filters.end());
    if (job_.stages[index].type() == VerbType::kUnion) {
      for (const auto& [name, term] : right.columns)
        rows_->columns[name] = terms_.make(TermKind::kCall, "union", {column(name), term});
      return {};
    }
    for (auto& [name, term] : rows_->columns) term = terms_.make(TermKind::kPassage, "left", {term});
    for (const auto& [name, term] : right.columns)
      rows_->columns.try_emplace(name, terms_.make(TermKind::kPassage, "right", {term}));
    rows_->keys.clear();
    state.columns = rows_->columns;
    return state;
  }

  const JobIdentity& job_;
  Terms& terms_;
  std::map<std::pair<uint32_t, uint32_t>, TracedRows> pipelines_;
  TracedRows* rows_ = nullptr;  // Those of the current stage, as are the operands.
  const Operands* operands_ = nullptr;
};

constexpr const char* kKeepStateAdvice =
    "to repair it, write nullif(DIVISOR, 0), try_cast for cast, or try_cast(COLUMN AS double), or skip the failing "
    "rows with WHERE; any other change needs a "
    "new job with a new output";

Status other_term(const char* what, const Term& before, const Term& after, const std::string& next) {
  RS_CHECK(before.hash != after.hash, "only a difference is reported");
  const std::string old_text = term_text(before), text = term_text(after);
  return make_error(ErrorId::kUpdateRefused,
                    absl::StrCat("the job has state for ", what, old_text, ", which would go to ",
                                 text == old_text ? "the same expression on other rows" : text),
                    {{"next", next}});
}

// A term that the other version has unchanged in another place has moved, even if it resembles its successor.
class TermComparison {
 public:
  TermComparison(const std::vector<const Term*>& before, const std::vector<const Term*>& after) {
    for (const Term* term : before) before_.insert(term->hash);
    for (const Term* term : after) after_.insert(term->hash);
  }
  bool continues(const Term& old, const Term& term) const {
    if (old.hash == term.hash) return true;
    return !after_.contains(old.hash) && !before_.contains(term.hash) && is_same_measure(old, term);
  }

 private:
  std::set<uint64_t> before_, after_;
};

std::vector<const Term*> terms_of_columns(const StateTerms& state) {
  std::vector<const Term*> terms;
  for (const auto& [name, term] : state.columns) terms.push_back(term);
  return terms;
}

// Returns the number of the first measure of `before` that `after` does not continue, or their count.
size_t continued_measures(const StateTerms& before, const StateTerms& after) {
  const TermComparison comparison(before.measures, after.measures);
  const auto same = [&](const Term* old, const Term* term) { return comparison.continues(*old, *term); };
  return static_cast<size_t>(std::ranges::mismatch(before.measures, after.measures, same).in1 -
                             before.measures.begin());
}
}  // namespace

std::vector<StateTerms> trace_states(const JobIdentity& job, Terms* terms) {
  StateTracer tracer(job, terms);
  std::vector<StateTerms> states;
  states.reserve(job.stages.size());
  for (size_t index = 0; index < job.stages.size(); ++index) states.push_back(tracer.follow(index));
  return states;
}

bool has_generated_names(const StageIdentity& stage, const std::string& text) {
  if (stage.is_compiled) return true;
  const std::optional<VerbType> type = stage.type();
  const std::string& words = stage.argv.back();
  if (type == VerbType::kJoin) return absl::StrContains(words, "as other on ");
  if (type == VerbType::kTop || type == VerbType::kSort)
    return words.ends_with("asc") || words.ends_with("desc") || words.ends_with("ties");
  return type && absl::StrContains(text, "builtin " + stage.argv[0]);
}

std::optional<std::vector<std::string>> added_measures(const StateTerms& before, const StateTerms& after) {
  if (continued_measures(before, after) < before.measures.size()) return std::nullopt;
  std::vector<std::string> added;
  for (const Term* measure : std::span(after.measures).subspan(before.measures.size()))
    added.push_back(term_text(*measure));
  return added;
}

Status check_same_terms(const StateTerms& before, const StateTerms& after) {
  const TermComparison comparison(terms_of_columns(before), terms_of_columns(after));
  for (const auto& [name, old] : before.columns) {
    const auto now = after.columns.find(name);
    if (now != after.columns.end() && !comparison.continues(*old, *now->second))
      return other_term(
          before.measures.empty() ? "the column " : "the key ", *old, *now->second,
          absl::StrCat("keep that expression, and compute the new one in an outer SELECT; ", kKeepStateAdvice));
  }
  const size_t lost = continued_measures(before, after);
  if (lost == before.measures.size()) return Ok();
  const std::string next = absl::StrCat(
      "keep all aggregates in the result and in their order, and add new ones last; an outer SELECT can reorder them; ",
      kKeepStateAdvice);
  if (lost < after.measures.size()) return other_term("", *before.measures[lost], *after.measures[lost], next);
  return make_error(ErrorId::kUpdateRefused,
                    "the job has state for " + term_text(*before.measures[lost]) + ", so that cannot be removed",
                    {{"next", next}});
}

Status check_filters_stay(std::span<const ContinuedTerms> states) {
  std::map<uint64_t, const Term*> removed;
  std::set<uint64_t> added;
  for (const auto& [before, after] : states) {
    RS_CHECK(before != nullptr && after != nullptr, "both versions have the state");
    for (size_t side = 0; side < std::min(before->filters.size(), after->filters.size()); ++side) {
      for (const auto& condition : before->filters[side])
        if (!after->filters[side].contains(condition.first)) removed.insert(condition);
      for (const auto& [hash, condition] : after->filters[side])
        if (!before->filters[side].contains(hash)) added.insert(hash);
    }
  }
  for (const auto& [hash, condition] : removed) {
    if (!added.contains(hash)) continue;
    return make_error(ErrorId::kUpdateRefused,
                      "the condition " + term_text(*condition) + " would move to the state of other rows",
                      {{"next",
                        "keep the tables and subqueries in their order; if the condition is meant to move, remove it "
                        "in one update and add it in the next"}});
  }
  return Ok();
}
}  // namespace rs
