// A join with a small local table becomes a `lookup`, so that the rows of the other input stay in their tasks.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "operators/join/lookup/lookup.h"
#include "plan/syntax/job_text.h"
#include "rows/expr/printer.h"
#include "sql/algebra/keys.h"
#include "sql/emit/emitter.h"

namespace rs::sql {
namespace {
constexpr double kLeastRowsPerTableRow = 10, kLeastRowsPerColumnarRow = 3;
constexpr double kLeastCellBytes = 4;
constexpr double kRowsOfCheapTable = 20'000;  // It is loaded in the time that a join needs to start.
constexpr size_t kLongestLookupCondition = 16u << 10;

// The verb takes these names as plain words.
bool is_plain_column(const std::vector<std::string>& path) {
  return path.size() == 1 && !path[0].empty() &&
         std::ranges::all_of(path[0], [](char c) { return absl::ascii_isalnum(c & 0xff) || c == '_'; });
}

std::string unused_prefix(const std::vector<std::string>& names) {
  for (int number = 1;; ++number) {
    std::string prefix = absl::StrCat("t", number, "_");
    if (std::ranges::none_of(names, [&](auto& name) { return absl::StartsWithIgnoreCase(name, prefix); }))
      return prefix;
  }
}

// The verb takes words, of which the first name the table as the user has.
// Returns the keys of the table, and leaves in `split` what the verb has to compare.
std::optional<std::vector<LookupKey>> lookup_keys(const Scan& table, const PlanBuilder& builder,
                                                  JoinConditions* split) {
  std::vector<LookupKey> keys;
  for (auto& [of_left, of_table] : split->keys) {
    // The verb compares by value. That is the same as by bytes if all keys of the table are words.
    const bool is_text =
        of_table.is_call("collate") && of_table.has_type(TypeKind::kText) && of_left.is_call("collate");
    if (is_text) std::tie(of_left, of_table) = std::pair(of_left.arguments[0], of_table.arguments[0]);
    if (!of_table.is_column() || builder.facts(of_table.column).has_mark || of_table.has_type(TypeKind::kBoolean) ||
        !is_plain_column(table.paths.at(of_table.column)))
      return std::nullopt;
    // An update can reload the table, so nothing that its content decides may make the verb differ from a join.
    if (table.source->is_reread && !of_table.type.is_integer() && !of_table.has_type(TypeKind::kDate))
      return std::nullopt;
    keys.push_back({table.paths.at(of_table.column)[0], is_text,
                    of_table.type.is_inferred && !of_table.has_type(TypeKind::kText)});
  }
  return keys.empty() ? std::nullopt : std::optional(keys);
}
}  // namespace

// Returns nothing unless the relation only picks columns of a source that nothing else reads, and rows of a columnar
// one.
std::optional<Emitter::FilteredScan> Emitter::as_scan(const Relation& relation) const {
  using enum Relation::Kind;
  if (relation.kind == kScan && relation.scan->source->is_reread) return FilteredScan{*relation.scan};
  if (consumers_.at(&relation) > 1 && !is_read_twice(relation)) return std::nullopt;
  if (relation.kind == kScan && source_uses_.at(relation.scan->source->job) == 1) return FilteredScan{*relation.scan};
  // A lookup takes only a table whose keys are unique, and so are its rows then.
  const bool is_distinct = relation.kind == kAggregate && relation.calls.empty();
  std::optional<FilteredScan> table =
      relation.kind == kProject || relation.kind == kFilter || is_distinct ? as_scan(*relation.input()) : std::nullopt;
  if (!table || (relation.kind != kProject && !table->scan.source->is_reread)) return std::nullopt;
  if (relation.kind == kFilter) {
    table->conditions.insert(table->conditions.end(), relation.conditions.begin(), relation.conditions.end());
    table->of_conditions.paths.insert(table->scan.paths.begin(), table->scan.paths.end());
    return table;
  }
  const Scan input = std::exchange(table->scan, {table->scan.source});
  for (const Output& output : relation.outputs) {
    if (!needed(relation).contains(output.id)) continue;
    if (!output.value.is_column()) return std::nullopt;
    table->scan.paths[output.id] = input.paths.at(output.value.column);
  }
  return table;
}

bool Emitter::is_read_twice(const Relation& relation) const {
  if (consumers_.at(&relation) != 2 || sinks_.size() > 1 || !builder_.optimizes || builder_.has_live_source)
    return false;
  const Relation* step = &relation;
  while (step->kind == Relation::Kind::kFilter || step->kind == Relation::Kind::kProject) {
    step = step->input().get();
    if (step->scan == nullptr && consumers_.at(step) > 1) return false;
  }
  return step->scan != nullptr && step->scan->source->is_reread && step->scan->source->read_lookup &&
         relation.rows <= kRowsOfCheapTable;
}

// Loading a row into the table costs several times as much as sending one to a join.
bool Emitter::suits_lookup(const Relation& join, const Source& table) const {
  const Relation &left = *join.inputs[0], &right = *join.inputs[1];
  if (!table.read_lookup || left.has_windows) return false;
  const bool is_cheap = table.is_reread && right.rows <= kRowsOfCheapTable && left.table_rows >= kRowsOfCheapTable;
  if (!is_cheap && left.rows < right.rows * (table.is_reread ? kLeastRowsPerColumnarRow : kLeastRowsPerTableRow))
    return false;
  const double least_bytes = right.rows * static_cast<double>(needed(right).size() + 1) * kLeastCellBytes;
  if (table.is_reread &&
      static_cast<double>(lookup_bytes_) + least_bytes > static_cast<double>(table.most_lookup_bytes))
    return false;
  // An update of a live job must find the same plan whatever has become of the file, and only a source is protected
  // from being overwritten.
  return std::ranges::none_of(sinks_, [&](const Sink& sink) {
    return sink.relation->is_live || sink.text().find(table.file_name) != std::string::npos;
  });
}

std::optional<std::vector<std::string>> Emitter::lookup_options(const FilteredScan& table,
                                                                const ColumnSet& added) const {
  std::vector<std::string> names;
  for (const ColumnId id : added) {
    const std::vector<std::string>& path = table.scan.paths.at(id);
    if (table.scan.source->is_reread ? !is_plain_column(path) : path.size() != 1) return std::nullopt;
    names.push_back(path[0]);
  }
  if (!table.scan.source->is_reread) return {{"add=all"}};
  std::vector<std::string> options = {"add=" + absl::StrJoin(names, ",")};
  if (table.conditions.empty()) return options;
  const Expr condition = all_of(table.conditions);
  const std::string text = expr_text(condition, [&](const Expr& column) {
    return syntax_of(in_form_of_type(column, false), [&](const Expr&) {
      return rows::column_syntax(table.of_conditions.paths.at(column.column), true);
    });
  });
  if (uses_now(condition) || text.size() > kLongestLookupCondition) return std::nullopt;
  options.push_back("where=" + text);
  return options;
}

std::optional<Pipeline> Emitter::lookup(const Relation& join) {
  if (!builder_.optimizes) return std::nullopt;
  const Relation &left = *join.inputs[0], &right = *join.inputs[1];
  const std::optional<FilteredScan> table = as_scan(right);
  if (!table || !suits_lookup(join, *table->scan.source)) return std::nullopt;
  const Source& source = *table->scan.source;
  JoinConditions split = split_conditions(join.conditions, columns_of(left), columns_of(right));
  const bool needs_match = !emits_unmatched(type_of_verb(join.join));
  if (!needs_match && !split.others.empty()) return std::nullopt;
  const std::optional<std::vector<LookupKey>> keys = lookup_keys(table->scan, builder_, &split);
  const std::optional<std::vector<std::string>> options = keys ? lookup_options(*table, needed(right)) : std::nullopt;
  if (!keys || !options) return std::nullopt;
  const std::optional<PinnedLookup> read = source.read_lookup(*options, *keys);
  if (!read) return std::nullopt;
  const size_t bytes = source.is_reread ? read->table->rows.size() + read->table->schema.size()
                                        : encode_lookup_table(*read->table).size();
  if (lookup_bytes_ + bytes > source.most_lookup_bytes) return std::nullopt;
  lookup_bytes_ += bytes;

  Pipeline rows = emit(join.inputs[0]);
  std::vector<Selected> columns = rows.keep(needed(left));
  std::vector<size_t> places;
  for (const auto& [of_left, of_table] : split.keys)
    places.push_back(Pipeline::include(
        of_left.is_column() && builder_.facts(of_left.column).has_mark ? join_key(of_left) : of_left, &columns));
  rows.select(&columns, join.at);
  std::vector<std::string> pairs;
  for (size_t i = 0; i < keys->size(); ++i) {
    pairs.push_back(columns[places[i]].name + "=" + (*keys)[i].name);
    rows.note_use(columns[places[i]].name);
  }
  const std::string prefix = unused_prefix(rows.names());
  StageSpec stage = lookup_stage(source.pipeline.source, *options);
  stage.argv.insert(stage.argv.end(), {"prefix=" + prefix, "on", absl::StrJoin(pairs, ",")});
  if (source.is_reread) {
    stage.table = read->table;
    stage.reads = read->pin;
  }
  rows.add(std::move(stage), join.at, join_words(join));
  for (const ColumnId id : needed(right))
    read_column(id, rows::column_syntax({prefix + table->scan.paths.at(id)[0]}), source, &rows);
  rows.forget_names();
  // The other conditions could fail on the nulls of a row without a match, so they come in a later stage.
  const Expr key = builder_.keys().key_or_null(split.keys[0].second);
  if (join.join != JoinKind::kLeft) rows.filter(needs_match ? is_not_null(key) : test_expr("is_null", {key}), join.at);
  if (!split.others.empty()) rows.filter(all_of(split.others), join.at);
  states_[&join] = "the second input, in each task";
  return rows;
}
}  // namespace rs::sql
