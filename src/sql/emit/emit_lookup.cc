// A join with a small local table becomes a `lookup`, so that the rows of the other input stay in their tasks.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "plan/syntax/words.h"
#include "rows/expr/printer.h"
#include "sql/algebra/keys.h"
#include "sql/emit/emitter.h"

namespace rs::sql {
namespace {
constexpr double kLeastRowsPerTableRow = 10;
// Each source task indexes the tables by itself, and on a cluster they are part of the plan.
constexpr size_t kMostLookupBytesOfScript = size_t{1} << 20;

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
StageSpec lookup_stage(const Source& table, const std::string& prefix, const std::vector<std::string>& pairs) {
  StageSpec stage{.kind = StageSpec::Kind::kVerb, .argv = {"lookup"}};
  for (const Token& word : split_words(table.job).value_or(std::vector<Token>())) stage.argv.push_back(word.text);
  stage.argv.insert(stage.argv.end(), {"add=all", "prefix=" + prefix, "on", absl::StrJoin(pairs, ",")});
  return stage;
}
}  // namespace

// Returns nothing unless the relation only picks columns of a source that nothing else reads.
std::optional<Scan> Emitter::as_scan(const Relation& relation) const {
  if (consumers_.at(&relation) > 1) return std::nullopt;
  if (relation.kind == Relation::Kind::kScan)
    return source_uses_.at(relation.scan->source->job) == 1 ? std::optional(*relation.scan) : std::nullopt;
  const std::optional<Scan> input =
      relation.kind == Relation::Kind::kProject ? as_scan(*relation.input()) : std::nullopt;
  if (!input) return std::nullopt;
  Scan scan{input->source};
  for (const Output& output : relation.outputs) {
    if (!needed(relation).contains(output.id)) continue;
    if (!output.value.is_column()) return std::nullopt;
    scan.paths[output.id] = input->paths.at(output.value.column);
  }
  return scan;
}

std::optional<Pipeline> Emitter::lookup(const Relation& join) {
  if (!builder_.optimizes) return std::nullopt;
  const Relation &left = *join.inputs[0], &right = *join.inputs[1];
  const std::optional<Scan> table = as_scan(right);
  if (!table || !table->source->lookup_bytes || left.has_windows) return std::nullopt;
  if (left.rows < right.rows * kLeastRowsPerTableRow) return std::nullopt;
  // An update of a live job must find the same plan whatever has become of the file, and only a source is protected
  // from being overwritten.
  const auto needs_source = [&](const Sink& sink) {
    return sink.relation->is_live || sink.text().find(table->source->file_name) != std::string::npos;
  };
  if (std::ranges::any_of(sinks_, needs_source)) return std::nullopt;
  JoinConditions split = split_conditions(join.conditions, columns_of(left), columns_of(right));
  RS_CHECK(join.join == JoinKind::kInner || split.others.empty(), "lowering has left a finite table only equalities");
  std::vector<LookupKey> keys;
  for (auto& [of_left, of_table] : split.keys) {
    // The verb compares by value. That is the same as by bytes if all keys of the table are words.
    const bool is_text =
        of_table.is_call("collate") && of_table.has_type(TypeKind::kText) && of_left.is_call("collate");
    if (is_text) std::tie(of_left, of_table) = std::pair(of_left.arguments[0], of_table.arguments[0]);
    if (!of_table.is_column() || builder_.facts(of_table.column).has_mark || of_table.has_type(TypeKind::kBoolean) ||
        !is_plain_column(table->paths.at(of_table.column)))
      return std::nullopt;
    keys.push_back({table->paths.at(of_table.column)[0], is_text,
                    of_table.type.is_inferred && !of_table.has_type(TypeKind::kText)});
  }
  const auto is_flat = [&](ColumnId id) { return table->paths.at(id).size() == 1; };
  if (keys.empty() || !std::ranges::all_of(needed(right), is_flat)) return std::nullopt;
  const std::optional<size_t> bytes = table->source->lookup_bytes(keys);
  if (!bytes || lookup_bytes_ + *bytes > kMostLookupBytesOfScript) return std::nullopt;
  lookup_bytes_ += *bytes;

  Pipeline rows = emit(join.inputs[0]);
  std::vector<Selected> columns = rows.keep(needed(left));
  std::vector<size_t> places;
  for (const auto& [of_left, of_table] : split.keys)
    places.push_back(Pipeline::include(
        of_left.is_column() && builder_.facts(of_left.column).has_mark ? join_key(of_left) : of_left, &columns));
  rows.select(&columns, join.at);
  std::vector<std::string> pairs;
  for (size_t i = 0; i < keys.size(); ++i) {
    pairs.push_back(columns[places[i]].name + "=" + keys[i].name);
    rows.note_use(columns[places[i]].name);
  }
  const std::string prefix = unused_prefix(rows.names());
  rows.add(lookup_stage(*table->source, prefix, pairs), join.at, join_words(join));
  for (const ColumnId id : needed(right))
    read_column(id, rows::column_syntax({prefix + table->paths.at(id)[0]}), *table->source, &rows);
  rows.forget_names();
  // The other conditions could fail on the nulls of a row without a match, so they come in a later stage.
  if (join.join == JoinKind::kInner)
    rows.filter(is_not_null(builder_.keys().key_or_null(split.keys[0].second)), join.at);
  if (!split.others.empty()) rows.filter(all_of(split.others), join.at);
  states_[&join] = "the second input, in each task";
  return rows;
}
}  // namespace rs::sql
