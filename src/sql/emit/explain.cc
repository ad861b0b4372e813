// The output of EXPLAIN.
#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/emit/emitter.h"

namespace rs::sql {
namespace {
class Describer {
 public:
  Describer(const PlanBuilder& builder, const ColumnSet& needed) : builder_(builder), needed_(needed) {}

  std::string describe(const Relation& relation) const {
    using enum Relation::Kind;
    const std::string order = keys(relation.order), partition = list(relation.partition, " for each ");
    switch (relation.kind) {
      case kScan:
        return "scan " + relation.scan->source->job + columns(" for ");
      case kFilter:
        return "filter " + spell(all_of(relation.conditions));
      case kProject:
        return "select" + columns(" ");
      case kAggregate:
        return "aggregate" + calls(relation) + list(values(relation.outputs), " by ");
      case kJoin:
        return join_name(relation.join) + list(relation.conditions, " on ");
      case kTemporalJoin:
        return join_name(relation.join) + list(relation.conditions, " on ") + " as of " +
               (relation.order.empty() ? "proctime()" : spell(relation.order[0].value));
      case kDedup:
        return (relation.is_reversed ? "last row" : "first row") + order + partition;
      case kUnion:
        return "union";
      case kSort:
        return "sort" + order;
      case kLimit:
        return absl::StrCat("limit ", relation.limit ? absl::StrCat(*relation.limit) : "all", " offset ",
                            relation.offset);
      case kTop:
        return absl::StrCat("top ", *relation.limit, order, partition);
      case kOver:
        return "window functions" + calls(relation) + order + partition;
      case kUnnest:
        return "unnest " + spell(relation.outputs[0].value);
      case kRecursion:
        if (relation.join == JoinKind::kLeft)
          return "recursion" + list(values(relation.outputs), " to ") + " with a left join on " +
                 spell(relation.conditions[0]) +
                 list(std::vector(relation.conditions.begin() + 1, relation.conditions.end()), " while ");
        return "recursion" + list(values(relation.outputs), " to ") + list(relation.conditions, " while ");
      case kTimeWindow:
        break;
    }
    return "time window " + relation.window.size + order;
  }

 private:
  std::string spell(const Expr& value) const {
    return expr_text(value, [this](const Expr& column) {
      return rows::Syntax{.kind = rows::Syntax::Kind::kColumn, .text = name_of(column.column)};
    });
  }
  // Different columns of one name are numbered within a line.
  std::string name_of(ColumnId id) const {
    const std::string& name = builder_.facts(id).name;
    std::map<ColumnId, size_t>& ids = namesakes_[name];
    const size_t index = ids.try_emplace(id, ids.size()).first->second;
    return index == 0 ? name : absl::StrCat(name, "#", index + 1);
  }
  static std::string joined(const std::vector<std::string>& parts, const char* lead) {
    return parts.empty() ? "" : lead + absl::StrJoin(parts, ", ");
  }
  std::string list(const std::vector<Expr>& all, const char* lead) const {
    std::vector<std::string> parts;
    for (const Expr& value : all) parts.push_back(spell(value));
    return joined(parts, lead);
  }
  static std::vector<Expr> values(const std::vector<Output>& outputs) {
    std::vector<Expr> all;
    for (const Output& output : outputs) all.push_back(output.value);
    return all;
  }
  std::string columns(const char* lead) const {
    std::vector<std::string> names;
    for (const ColumnId id : needed_) names.push_back(builder_.facts(id).name);
    return joined(names, lead);
  }
  std::string keys(const std::vector<SortKey>& order) const {
    std::vector<std::string> parts;
    for (const SortKey& key : order) parts.push_back(spell(key.value) + (key.descending ? " desc" : ""));
    return joined(parts, " by ");
  }
  std::string calls(const Relation& relation) const {
    std::vector<std::string> parts;
    for (const Call& call : relation.calls)
      if (needed_.contains(call.id)) parts.push_back(call.function + "(" + list(call.arguments, "") + ")");
    return joined(parts, " ");
  }

  const PlanBuilder& builder_;
  const ColumnSet& needed_;
  mutable std::map<std::string, std::map<ColumnId, size_t>> namesakes_;
};
}  // namespace

std::string Emitter::explanation() const {
  std::string text;
  std::map<const Relation*, size_t> shown;
  for (const Sink& sink : sinks_) {
    absl::StrAppend(&text, "write to ", sink.text().empty() ? "standard output" : sink.text(), "\n");
    explain(*sink.relation, 1, &shown, &text);
  }
  return text;
}

void Emitter::explain(const Relation& relation, size_t depth, std::map<const Relation*, size_t>* shown,
                      std::string* text) const {
  const bool is_shared = shared_.contains(&relation);
  if (const auto found = shown->find(&relation); found != shown->end()) {
    absl::StrAppend(text, std::string(2 * depth, ' '), "the rows of #", found->second, "\n");
    return;
  }
  const bool only_projects = relation.kind == Relation::Kind::kProject ||
                             (relation.kind == Relation::Kind::kOver && !states_.contains(&relation));
  if (only_projects && !is_shared) return explain(*relation.input(), depth, shown, text);
  text->append(2 * depth, ' ');
  if (is_shared) absl::StrAppend(text, "#", shown->emplace(&relation, shown->size() + 1).first->second, " ");
  absl::StrAppend(text, Describer(builder_, needed_.at(&relation)).describe(relation), "  [",
                  changes(relation)  ? "changes"
                  : relation.is_live ? "live"
                                     : absl::StrCat("rows: about ", std::llround(relation.rows)));
  if (const auto state = states_.find(&relation); state != states_.end())
    absl::StrAppend(text, "; keeps ", state->second);
  *text += "]\n";
  for (const RelationPtr& input : relation.inputs) explain(*input, depth + 1, shown, text);
}
}  // namespace rs::sql
