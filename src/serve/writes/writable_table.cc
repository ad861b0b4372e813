#include "serve/writes/writable_table.h"

#include <algorithm>
#include <cmath>
#include <ranges>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"
#include "pgwire/replies.h"
#include "rows/formats/json_columns_writer.h"
#include "rows/formats/jsonb.h"
#include "rows/value/characters.h"
#include "rows/value/convert.h"

namespace rs::serve {
WritableTable::WritableTable(sql::WrittenTable written, const views::Definition& view, std::set<std::string> dependents,
                             uint64_t catalog_version)
    : written_(std::move(written)),
      config_(table::config_of(written_.definition)),
      view_(view),
      dependents_(std::move(dependents)),
      catalog_version_(catalog_version),
      view_columns_(views::columns_of(view).value()),
      layout_(views::layout_of(view_columns_)) {
  RS_CHECK(view_columns_.size() == types().size() && std::ranges::is_permutation(view.key, key()),
           "the view of a table has its columns and its key");
  for (const DataType& type : types()) {
    wire_types_.push_back(wire_type_of(type));
    std::string& member = members_.emplace_back(members_.empty() ? "{" : ",");
    rows::put_json_string(type.name, &member);
    member += ':';
  }
}

bool WritableTable::feeds(const std::string& view, const Catalog& catalog) const {
  if (catalog.version == catalog_version_) return dependents_.contains(absl::AsciiStrToLower(view));
  const WritableTables tables = writable_tables(catalog.script_text, catalog);
  const auto current = tables.find(absl::AsciiStrToLower(name()));
  return current != tables.end() && current->second->feeds(view, catalog);
}

StatusOr<size_t> WritableTable::place_of(const std::string& column) const {
  const auto found =
      std::ranges::find_if(types(), [&](const DataType& type) { return absl::EqualsIgnoreCase(type.name, column); });
  if (found != types().end()) return static_cast<size_t>(found - types().begin());
  const auto put_name = [](std::string* out, const DataType& type) { *out += type.name; };
  return pgwire::sql_error(ErrorId::kNoColumn, "42703", "the table " + name() + " has no column `" + column + "`",
                           "the columns are " + absl::StrJoin(types(), ", ", put_name));
}

// A value that no client could be sent would make each query of its row fail.
StatusOr<std::string> WritableTable::row_of(std::span<const rows::Value> values) {
  std::string row;
  for (size_t i = 0; i < types().size(); ++i) {
    const bool is_null = is_null_in(i, values[i]);
    const rows::Value value = is_null ? rows::Value() : values[i];
    const auto refused = [&](const char* state, const std::string& problem) {
      return pgwire::sql_error(ErrorId::kRowRefused, state,
                               absl::StrCat("the column ", types()[i].name, " of ", name(), " ", problem));
    };
    const size_t most = columns()[i].most_characters;
    if (is_null && columns()[i].is_required) return refused("23502", "cannot be null");
    // It would fail the windows of the table, which may be unable to delete it.
    if (columns()[i].has_watermark && rows::as_time(value).value_or(rows::Value()).is_null())
      return refused("23514", "is its event time, so it cannot be null or infinite");
    if (most > 0 && !is_null && rows::count_characters(value.text()) > most)
      return refused("22001", absl::StrCat("holds at most ", most, " characters"));
    scratch_.clear();
    const bool exceeds_json =
        types()[i].kind == DataType::Kind::kJson && value.type == rows::Type::kFloat && !std::isfinite(value.real);
    if (exceeds_json || !put_value(i, value, &scratch_)) return refused("22003", "cannot hold this value");
    rows::put_json_member(value, rows::Write::Kind::kJsonWithNan, &row.append(members_[i]));
  }
  row += '}';
  return row;
}

std::vector<rows::Value> WritableTable::values_of(std::string_view row) {
  arena_.clear();
  parsed_.clear();
  json_.members(rows::Value::of_json(row), &arena_, &parsed_);
  std::vector<rows::Value> values(types().size());
  for (size_t i = 0; i < values.size() && i < parsed_.size(); ++i) values[i] = parsed_[i].second;
  return values;
}

bool WritableTable::is_null_in(size_t column, const rows::Value& value) const {
  return types()[column].kind == DataType::Kind::kJson ? rows::is_sql_null(value) : value.is_null();
}

// It appends the length and the binary form that PostgreSQL has for the value.
bool WritableTable::put_value(size_t column, const rows::Value& value, std::string* out) {
  std::string bytes;
  const bool is_null = is_null_in(column, value);
  const bool fits = is_null || writer_.write(wire_types_[column], value, true, &bytes);
  put_varint(out, is_null ? 0 : bytes.size() + 1);
  *out += bytes;
  return fits;
}

WritableTable::Key WritableTable::key_of(std::span<const rows::Value> values) {
  Key result;
  for (const uint32_t column : view_.key | std::views::take(views::kKeyColumns))
    views::put_key_part(view_columns_[column], values[column], &result.bytes);
  result.part_bytes = result.bytes.size();
  for (const uint32_t column : key()) put_value(column, values[column], &result.bytes);
  return result;
}

std::string WritableTable::key_text(std::span<const rows::Value> values) {
  constexpr size_t kShownCharacters = 60;
  std::vector<std::string> names, texts;
  for (const uint32_t column : key()) {
    names.push_back(types()[column].name);
    std::string& text = texts.emplace_back();
    writer_.write(wire_types_[column], values[column], false, &text);
    text.resize(rows::bytes_of_characters(text, kShownCharacters));
  }
  return absl::StrCat("(", absl::StrJoin(names, ", "), ")=(", absl::StrJoin(texts, ", "), ")");
}

uint64_t WritableTable::hash_of(std::span<const rows::Value> values) {
  scratch_.clear();
  for (size_t i = 0; i < types().size(); ++i) put_value(i, values[i], &scratch_);
  return hash64(scratch_) | 1;
}

StatusOr<std::optional<std::string>> WritableTable::find(const Key& key, views::Snapshot* snapshot, size_t view) {
  const std::string parts = key.bytes.substr(0, key.part_bytes);
  std::optional<std::string> found;
  RS_RETURN_IF_ERROR(snapshot->scan(view, {0, parts, parts}, [&](std::string_view, const views::CountedRow& counted) {
    if (key_of_stored(counted.row).bytes == key.bytes) found = layout_.json_of(counted.row);
    return !found;
  }));
  return found;
}

WritableTables writable_tables(const std::string& script, const Catalog& catalog) {
  const std::vector<sql::Statement> statements = sql::parse_script(script).value_or(sql::Script()).statements;
  WritableTables tables;
  for (auto statement = statements.begin(); statement != statements.end(); ++statement) {
    const std::string name = absl::AsciiStrToLower(statement->definition.name.text);
    if (statement->kind == sql::Statement::Kind::kTable || statement->kind == sql::Statement::Kind::kView)
      tables.erase(name);
    const std::optional<size_t> view = statement->is_written ? views::find_view(catalog.views, name) : std::nullopt;
    StatusOr<sql::WrittenTable> written = view ? sql::written_table(*statement) : absl::NotFoundError(name);
    if (!written.ok()) continue;
    std::set<std::string> dependents;
    for (const sql::Statement& later : std::ranges::subrange(statement + 1, statements.end())) {
      const auto depends = [&](const std::string& used) { return used == name || dependents.contains(used); };
      if (later.kind == sql::Statement::Kind::kView && std::ranges::any_of(later.tables, depends))
        dependents.insert(absl::AsciiStrToLower(later.definition.name.text));
    }
    tables[name] = std::make_shared<WritableTable>(*std::move(written), catalog.views[*view], std::move(dependents),
                                                   catalog.version);
  }
  return tables;
}
}  // namespace rs::serve
