#include "plan/bind/sink_table.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "operators/join/dedup_within.h"
#include "operators/program_traits.h"
#include "plan/syntax/spelling.h"
#include "plan/table/columns.h"
#include "rows/expr/bind.h"

namespace rs {
namespace {
const RowColumn* fixed_column(const RowBuilder& rows, const std::string& name) {
  const auto found = std::ranges::find(rows.columns(), name, &RowColumn::name);
  return found == rows.columns().end() ? nullptr : &*found;
}

// A key of records must be one of their members, and not a part of one.
bool is_result_column(const RowBuilder& rows, const std::string& name) {
  return rows.is_open() ? name.find_first_of(".[") == std::string::npos : fixed_column(rows, name) != nullptr;
}

bool computes_one_row_per_key(const StageSpec& stage, const RowBuilder& before) {
  if (stage.type() == VerbType::kDistinct) return stage.argv.size() > 1 || !before.keys().empty();
  return stage.type() == VerbType::kAggregate;
}

// True for a stage that only filters or orders rows, or adds columns to them.
bool keeps_result_key(const StageSpec& stage, const RowBuilder& before) {
  using enum VerbType;
  const VerbDescriptor* verb = verb_of_stage(stage);
  if (verb == nullptr) return !stage.framed && program_traits(stage.argv[0]).columns == ColumnRule::kKeeps;
  if (verb->type == kTop) return !before.window();  // A new window replaces window_start and window_end.
  return selects_rows(verb->type) || verb->type == kKey || verb->type == kLookup || verb->type == kDistinct;
}

ColumnType column_type_of(std::optional<rows::Type> type) {
  switch (type.value_or(rows::Type::kNull)) {
    case rows::Type::kBoolean:
      return ColumnType::kBoolean;
    case rows::Type::kInteger:
      return ColumnType::kInteger;
    case rows::Type::kDecimal:
      return ColumnType::kNumber;
    case rows::Type::kFloat:
      return ColumnType::kFloat;
    case rows::Type::kTime:
      return ColumnType::kTime;
    case rows::Type::kDuration:
      return ColumnType::kDuration;
    case rows::Type::kText:
      return ColumnType::kText;
    case rows::Type::kJson:
      return ColumnType::kJson;
    default:
      return ColumnType::kUnknown;
  }
}
}  // namespace

void ResultKey::follow(const StageSpec& stage, const RowBuilder& before, const RowBuilder& after) {
  RS_CHECK(stage.input == 0, "the stage is on the way from the first input to the sink");
  const VerbDescriptor* verb = verb_of_stage(stage);
  if (verb != nullptr && computes_one_row_per_key(stage, before)) {
    const size_t keys = after.is_plain() ? 0 : after.facts.keys;
    RS_CHECK(keys <= after.columns().size(), "the result of an aggregate begins with its key");
    names_.clear();
    lost_at_.clear();
    for (size_t i = 0; i < keys; ++i) names_.push_back(after.columns()[i].name);
  } else if (verb != nullptr && verb->type == VerbType::kDedup) {
    follow_dedup(stage, before);
  } else if (verb != nullptr && verb->type == VerbType::kProject && verb->plan_rows != nullptr) {
    follow_columns(stage, before, after);
  } else if (!keeps_result_key(stage, before)) {
    lose(stage);
  }
}

// With `within`, a key has a row for each period. Without any columns, the rows keep the key that they have.
void ResultKey::follow_dedup(const StageSpec& stage, const RowBuilder& before) {
  if (has_within_clause(stage.arguments)) return;
  std::vector<std::string> names;
  for (const RowColumn& column : before.keys()) names.push_back(column.name);
  size_t end = 0;
  RowBuilder rows = before;
  for (const rows::ListItem& item : rows::parse_list(stage.arguments, &end).value_or(std::vector<rows::ListItem>())) {
    if (item.name == "keep") continue;
    const StatusOr<RowColumn> column = rows.compile_item(item, stage.arguments);
    if (!column.ok()) return lose(stage);
    names.push_back(column->name);
  }
  if (names.empty() && !before.window()) return;
  if (names.empty() || !std::ranges::all_of(names, [&](const auto& name) { return is_result_column(before, name); }))
    return lose(stage);
  if (before.inherited_window()) return;
  if (before.window()) names.insert(names.begin(), {"window_start", "window_end"});
  names_ = std::move(names);
  lost_at_.clear();
}

// A member of a record has no slot until a stage names it, so it is followed by its name.
void ResultKey::follow_columns(const StageSpec& stage, const RowBuilder& before, const RowBuilder& after) {
  for (std::string& name : names_) {
    const RowColumn* const old = fixed_column(before, name);
    const RowColumn* const named = fixed_column(after, name);
    if (old == nullptr) {
      if (after.is_open() ? named != nullptr : named == nullptr) return lose(stage);
    } else if (named == nullptr || named->slot != old->slot) {
      const auto renamed = std::ranges::find(after.columns(), old->slot, &RowColumn::slot);
      if (renamed == after.columns().end()) return lose(stage);
      name = renamed->name;
    }
  }
}

void ResultKey::lose(const StageSpec& stage) {
  if (!names_.empty()) lost_at_ = stage.text;
  names_.clear();
}

StatusOr<std::vector<std::string>> ResultKey::for_sink(const SinkSpec& sink, RowBuilder* rows) const {
  const auto setting = sink.settings.find("key");
  if (sink.settings.contains("mode")) {
    if (setting == sink.settings.end()) return std::vector<std::string>();
    return make_error(ErrorId::kBadSink, "key= replaces rows, but mode=append keeps all of them",
                      {{"next", "remove one of the two"}});
  }
  std::vector<RowColumn> columns = rows->keys();
  if (setting != sink.settings.end()) {
    RS_ASSIGN_OR_RETURN(named, rows->find_all(std::vector<std::string>{"key=", setting->second}));
    columns = std::move(named);
  }
  if (columns.empty() && names_.empty() && !lost_at_.empty())
    rows->notes.push_back(absl::StrCat("rows are appended to the table, because `", lost_at_,
                                       "` drops or changes their key; after the URL, key=COLUMN,... names a key, and "
                                       "mode=append accepts this"));
  std::vector<std::string> names, candidates = columns.empty() ? names_ : std::vector<std::string>();
  for (const RowColumn& column : columns) {
    if (!is_result_column(*rows, column.name))
      return make_error(ErrorId::kBadSink, "the key `" + column.name + "` is not a column of the result",
                        {{"next", "give it a name, as in `by id = user.id` or `by id = field(1)`"}});
    candidates.push_back(column.name);
  }
  for (std::string& name : candidates)
    if (std::ranges::count(names, name) == 0) names.push_back(std::move(name));
  return names;
}

void spell_non_finite_keys(const std::vector<std::string>& key, RowBuilder* rows) {
  constexpr std::string_view kSpelled = "if(typeof(key) = 'float' and not isfinite(key), cast(key as text), key)";
  for (const std::string& name : key) {
    const RowColumn* const found = fixed_column(*rows, name);
    if (found == nullptr || found->type.value_or(rows::Type::kFloat) != rows::Type::kFloat) continue;
    RowColumn column = *found;
    const rows::Scope scope{.column = [&](const rows::Syntax&) { return rows::BoundColumn{.slot = column.slot}; }};
    column.slot = rows->compute(
        rows::bind_expression(rows::parse_expression(kSpelled).value(), kSpelled, scope).value().expression);
    rows->set(column);
  }
}

TableShape table_shape_of(const RowBuilder& rows, std::vector<std::string> key) {
  TableShape shape{.open = rows.is_open(), .key = std::move(key)};
  for (const RowColumn& column : rows.columns())
    if (is_result_column(rows, column.name)) shape.columns.push_back({column.name, column_type_of(column.type)});
  return shape;
}

std::string describe_table_sink(const JobSpec& job) {
  RS_CHECK(job.sink.connector().takes_rows, "the sink is a table");
  const std::string bytes = resolve_columns(job).value_or(TableStages()).table_shape;
  const std::vector<std::string> key = decode_table_shape(bytes).value().key;
  const std::string how = key.empty() ? "appends" : "upserts by " + absl::StrJoin(key, ", ");
  return absl::StrCat(job.sink.scheme, ":", job.sink.path, " (", how, ")");
}
}  // namespace rs
