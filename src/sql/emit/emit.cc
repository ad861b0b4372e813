// The shape of the job, and the relations without state.
#include <algorithm>
#include <ranges>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/rules.h"
#include "rows/expr/printer.h"
#include "sql/emit/emitter.h"
#include "sql/released/known_flow.h"

namespace rs::sql {
namespace {
// The columns that a relation takes from its inputs, if `wanted` are those that it must give.
ColumnSet used_columns(Relation relation, const ColumnSet& wanted) {
  const bool computes_all = relation.kind == Relation::Kind::kProject || relation.kind == Relation::Kind::kAggregate ||
                            relation.kind == Relation::Kind::kRecursion;
  if (relation.kind == Relation::Kind::kProject)
    std::erase_if(relation.outputs, [&](const Output& output) { return !wanted.contains(output.id); });
  std::erase_if(relation.calls, [&](const Call& call) { return !wanted.contains(call.id); });
  if (relation.kind == Relation::Kind::kOver && relation.calls.empty()) return wanted;
  ColumnSet used = computes_all ? ColumnSet() : wanted;
  for_each_expr(&relation, [&](const Expr* value) { add_columns(*value, &used); });
  return used;
}

std::vector<RelationPtr> roots_of(const std::vector<Sink>& sinks) {
  std::vector<RelationPtr> roots;
  for (const Sink& sink : sinks) roots.push_back(sink.relation);
  return roots;
}
}  // namespace

Emitter::Emitter(const BoundScript& bound, std::string prefix, StandardOutput output,
                 std::shared_ptr<const QueryScript> script, uint32_t revision, PlanBuilder* builder)
    : sinks_(bound.sinks),
      prefix_(std::move(prefix)),
      output_(output),
      builder_(*builder),
      wording_(roots_of(sinks_), *builder, std::move(script)),
      explains_(bound.explains),
      planner_(revision, builder->emits_changes) {
  RS_CHECK(!sinks_.empty(), "a job has a result");
  std::vector<RelationPtr> roots = roots_of(sinks_);
  for (const Sink& sink : sinks_) {
    for (const auto& [name, id] : sink.columns) needed_[sink.relation.get()].insert(id);
    for (const RelationPtr& step :
         sink.columns.empty() ? in_dependency_order({sink.relation}) : std::vector<RelationPtr>())
      whole_.insert(step.get());
    if (sink.spec.is_view()) joined_.insert(sink.relation.get());
    using enum Relation::Kind;
    for (const Relation* step = sink.relation.get();
         last_steps_.insert(step).second && (step->kind == kProject || step->kind == kFilter || step->kind == kLimit);)
      step = step->input().get();
  }
  consumers_ = count_consumers(roots);
  find_needed_columns(roots);
  // The other sinks follow the last stage of the main pipeline whose rows they use, or else its source.
  roots.pop_back();
  const std::map<const Relation*, int> of_others = count_consumers(roots);
  for (other_sinks_after_ = sinks_.back().relation.get();
       !of_others.contains(other_sinks_after_) && !other_sinks_after_->inputs.empty();)
    other_sinks_after_ = other_sinks_after_->input().get();
}

void Emitter::find_needed_columns(const std::vector<RelationPtr>& roots) {
  const std::vector<RelationPtr> order = in_dependency_order(roots);
  for (const RelationPtr& relation : std::views::reverse(order)) {
    if (relation->scan != nullptr) source_uses_[relation->scan->source->job] += consumers_.at(relation.get());
    for (const ColumnId id : builder_.optimizes ? ColumnSet() : columns_of(*relation))
      if (!builder_.facts(id).is_processing_time) needed_[relation.get()].insert(id);  // That time has no value.
    const ColumnSet used = used_columns(*relation, needed_[relation.get()]);
    for (const RelationPtr& input : relation->inputs) {
      if (relation->is_join() || joined_.contains(relation.get())) joined_.insert(input.get());
      ColumnSet& of_input = needed_[input.get()];
      std::ranges::set_intersection(used, columns_of(*input), std::inserter(of_input, of_input.end()));
    }
  }
}

Pipeline Emitter::job() { return result(sinks_.back()); }

// A word such as NA among sampled numbers or times is null.
Expr Emitter::result_value(Expr value, const Sink& sink) const {
  const DataType type = stored_type(value.type);
  if (sink.keeps_types) value = builder_.keys().missing_as_null(std::move(value));
  return sink.has_schema && type.kind != TypeKind::kAny ? conversion_expr("as_type", std::move(value), type) : value;
}

Pipeline Emitter::result(const Sink& sink) {
  Pipeline rows = emit(sink.relation);
  const bool changes = flow_of(sink.relation, rows).changes;
  std::vector<Selected> columns;
  for (const auto& [name, id] : sink.columns) columns.push_back({result_value(builder_.column(id), sink), id, name});
  if (!columns.empty()) rows.select(&columns, sink.relation->at);
  rows.set_sink(changes || sink.spec.is_view() ? sink_of_changes(sink) : sink.spec);
  return rows;
}

// Drops the columns that the consumers of the relation do not need, before a stage that stores whole rows.
void Emitter::narrow(const Relation& relation, Pipeline* rows) {
  if (whole_.contains(&relation)) return;
  std::vector<Selected> columns = rows->keep(needed(relation));
  rows->select(&columns, relation.at);
}

Pipeline Emitter::emit(const RelationPtr& relation) {
  if (const auto found = shared_.find(relation.get()); found != shared_.end()) return found->second;
  Pipeline rows = emit_once(*relation);
  if (explains_) flow_of(relation, rows);
  if (consumers_.at(relation.get()) > 1 && relation->scan == nullptr && !is_read_twice(*relation)) {
    narrow(*relation, &rows);
    const std::string name = share(&rows, relation->at);
    shared_.emplace(relation.get(), rows).first->second.read_result(name);
  }
  if (relation.get() != other_sinks_after_) return rows;
  other_sinks_after_ = nullptr;
  for (size_t i = 0; i + 1 < sinks_.size(); ++i)
    rows.link(linking_stage("also"), result(sinks_[i]), relation->at, "COPY");
  return rows;
}

// Finite rows without windows have none of these properties, so most queries never ask the planner.
const Flow& Emitter::flow_of(const RelationPtr& relation, const Pipeline& rows) {
  const auto [known, is_new] = flows_.try_emplace(relation.get());
  Flow& flow = known->second;
  if (!is_new || (!relation->is_live && !relation->has_windows) || builder_.failed()) return flow;
  const Edge edge = planner_.edge_after(rows.tree(), relation->is_live);
  flow = edge.only_appends() ? Flow{false, rows.columns_named(edge.event_times), rows.columns_named(edge.window_bounds)}
                             : Flow{.changes = true};
  if (!builder_.rules->has_column_types) flow = released::known_flow(flow, relation, join_times_, builder_);
  return flow;
}

bool Emitter::changes(const Relation& relation) const {
  const auto flow = flows_.find(&relation);
  return flow != flows_.end() && flow->second.changes;
}

std::string Emitter::share(Pipeline* rows, uint32_t at) {
  std::string name = absl::StrCat(prefix_, ++results_);
  rows->write_result(name, at);
  planner_.define_result(name, rows->tree());
  return name;
}

Pipeline Emitter::emit_once(const Relation& relation) {
  using enum Relation::Kind;
  if (relation.kind == kScan) return scan(relation);
  if (relation.kind == kProject) return project(relation);
  if (relation.kind == kAggregate) return aggregate(relation);
  if (relation.kind == kTop) return top(relation);
  if (relation.kind == kJoin) return join(relation);
  if (relation.kind == kTemporalJoin) return temporal_join(relation);
  if (relation.kind == kDedup) return dedup(relation);
  if (relation.kind == kUnion) return unite(relation);
  if (relation.kind == kRecursion) return recursion(relation);
  Pipeline rows = emit(relation.input());
  if (relation.kind == kFilter) {
    rows.filter(all_of(relation.conditions), relation.at);
  } else if (relation.kind == kLimit) {
    narrow(relation, &rows);
    rows.add("limit", LimitArguments{relation.limit, relation.offset}, relation.at,
             absl::StrCat("LIMIT ", relation.limit ? absl::StrCat(*relation.limit) : "ALL",
                          relation.offset > 0 ? absl::StrCat(" OFFSET ", relation.offset) : ""));
  } else if (relation.kind == kSort) {
    sort(relation, &rows);
  } else if (relation.kind == kOver) {
    over(relation, &rows);
  } else {
    RS_CHECK(relation.kind == kUnnest, "lowering has left a time window only where a verb takes it");
    unnest(relation, &rows);
  }
  return rows;
}

// A source is read once, so that all its uses see the same rows in each epoch.
Pipeline Emitter::scan(const Relation& relation) {
  const Source& source = *relation.scan->source;
  Pipeline rows(source.pipeline, &builder_, &wording_);
  if (const auto found = shared_sources_.find(source.job); found != shared_sources_.end())
    rows.read_result(found->second);
  else if (source_uses_.at(source.job) > 1 && !source.is_reread)
    shared_sources_[source.job] = share(&rows, relation.at);
  for (const auto& [id, path] : relation.scan->paths) {
    const auto repeated = source.repeated_names.find(path.at(0));
    read_column(id,
                repeated != source.repeated_names.end() ? rows::column_syntax({absl::StrCat("csv:", repeated->second)})
                                                        : rows::column_syntax(path, source.has_records),
                source, &rows);
  }
  return rows;
}

void Emitter::read_column(ColumnId id, const rows::Syntax& column, const Source& source, Pipeline* rows) const {
  const Expr value = in_form_of_type(builder_.column(id), source.has_cells);
  rows->read_as(id, syntax_of(value, [&column](const Expr&) { return column; }));
}

Pipeline Emitter::project(const Relation& relation) {
  Pipeline rows = emit(relation.input());
  std::vector<Output> outputs = relation.outputs;
  std::erase_if(outputs, [wanted = needed(relation)](const Output& output) { return !wanted.contains(output.id); });
  if (std::ranges::all_of(outputs, &Expr::is_column, &Output::value)) {
    rows.alias(outputs);
    return rows;
  }
  std::vector<Selected> columns;
  for (const Output& output : outputs) columns.push_back({output.value, output.id});
  rows.select(&columns, relation.at);
  return rows;
}

Pipeline Emitter::unite(const Relation& relation) {
  Pipeline first = emit(relation.inputs[0]);
  std::vector<Selected> columns = first.keep(needed(relation));
  first.select(&columns, relation.at);
  Pipeline second = emit(relation.inputs[1]);
  second.select(&columns, relation.at);
  first.link(linking_stage("union"), std::move(second), relation.at, "UNION ALL");
  return first;
}

Pipeline Emitter::recursion(const Relation& relation) {
  if (builder_.has_live_source || relation.is_live)
    builder_.fail(relation.at, "WITH RECURSIVE is not supported in a live job, or with --emit changes",
                  "write its result to a file in a finite job, and read that");
  Pipeline rows = emit(relation.input());
  std::vector<Selected> columns = rows.keep(needed(*relation.input())), results;
  rows.select(&columns, relation.at);
  std::vector<rows::ListItem> items;
  const auto add = [&](const char* setting, const std::vector<Expr>& values) {
    std::vector<rows::Syntax> arguments;
    for (const Expr& value : values) arguments.push_back(rows.syntax(value));
    items.push_back({rows::call_syntax(setting, std::move(arguments))});
  };
  ColumnSet own, of_table = needed(*relation.input());
  for (const auto& [id, value] : relation.outputs) {
    const Expr& start = relation.partition.at(results.size() + 1);
    results.push_back({builder_.column(id), id, rows.syntax(start).text});
    items.push_back({rows.syntax(value), results.back().name});
    own.insert(of_table.extract(start.column));
  }
  if (relation.has_table) add("start", {relation.partition[0]});
  const bool is_left = relation.join == JoinKind::kLeft;
  const std::vector<Expr> others(relation.conditions.begin() + (is_left ? 1 : 0), relation.conditions.end());
  const JoinConditions split = split_conditions(is_left ? conjuncts_of(relation.conditions[0]) : others, own, of_table);
  for (const auto& [a, b] : split.keys) add("on", {builder_.keys().match_key(a), builder_.keys().match_key(b)});
  if (is_left) add("outer", {relation.conditions[0]});
  if (!others.empty()) add("while", {all_of(others)});
  if (relation.is_distinct) add("once", {});
  add("rounds", {integer_expr(static_cast<int64_t>(relation.limit.value_or(0)))});
  rows.add("recurse", ListArguments{std::move(items)}, relation.at, "WITH RECURSIVE");
  rows.reset(results);
  states_[&relation] = relation.is_distinct ? "all rows" : "its input, and the rows of two rounds";
  return rows;
}

void Emitter::unnest(const Relation& relation, Pipeline* rows) {
  const Output& element = relation.outputs.at(0);
  ColumnSet others = needed(relation);
  others.erase(element.id);
  std::vector<Selected> columns = rows->keep(others);
  columns.push_back({element.value, element.id});
  rows->select(&columns, relation.at);
  rows->add("unnest", ListArguments{{{columns.back().column()}}}, relation.at,
            wording_.of(builder_.column(element.id)));
}
}  // namespace rs::sql
