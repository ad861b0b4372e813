#include "plan/sample/widened_tables.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/rules.h"
#include "codecs/widening.h"
#include "connectors/changes.h"
#include "plan/released/sampling.h"
#include "plan/sample/united_schema.h"

namespace rs {
namespace {
// A sampled path may continue within a map or a JSON value, whose keys keep their case.
void spell_like_columns(const DataType& columns, std::vector<std::string>* names) {
  const std::vector<std::string> paths = member_paths(columns);
  const std::set<std::string> exact(paths.begin(), paths.end());
  std::map<std::string, std::string> by_lower_case;
  for (const std::string& path : paths) by_lower_case.emplace(absl::AsciiStrToLower(path), path);
  for (std::string& name : *names) {
    for (size_t end = name.size(); end != name.npos && end > 0; end = name.rfind('.', end - 1)) {
      const auto known = by_lower_case.find(absl::AsciiStrToLower(name.substr(0, end)));
      if (known == by_lower_case.end()) continue;
      if (!exact.contains(name.substr(0, end))) name.replace(0, end, known->second);
      break;
    }
  }
}

// A REAL that has met exact numbers, and no DOUBLE, must have room for their digits.
void widen_inferred_reals(DataType* type) {
  if (type->kind == DataType::Kind::kFloat && type->is_inferred) type->kind = DataType::Kind::kDouble;
  for (DataType& child : type->children) widen_inferred_reals(&child);
}
}  // namespace

void FileSchemas::add(DataType columns) {
  if (schemas_.empty() || schemas_.back() != columns) schemas_.push_back(std::move(columns));
}

bool FileSchemas::stores_types() const {
  return job_.source.is_container() && (job_.source.codec == &kParquetCodec || job_.source.codec == &kAvroCodec);
}

// A later file can change what an earlier one needs, as by having both Fee and fee, so there are two rounds.
DataType FileSchemas::widest(std::vector<std::string>* conflicts) const {
  DataType all{DataType::Kind::kStruct};
  for (int round = 0; round < (schemas_.size() > 1 ? 2 : 1); ++round)
    for (const DataType& own : schemas_) widen_types(own, &all, conflicts);
  widen_inferred_reals(&all);
  return all;
}

DataType FileSchemas::united(std::vector<std::string>* conflicts) const {
  if (stores_types() && job_.rules().widens_stored_types) return widest(conflicts);
  DataType all{DataType::Kind::kStruct};
  for (const DataType& own : schemas_) unite_types(own, &all, conflicts);
  return all;
}

bool FileSchemas::differ_from(const DataType& columns) const {
  return schemas_.size() > 1 && std::ranges::any_of(schemas_, [&columns](const DataType& own) {
           return codecs::widening_of_rows(own, columns).changes_values();
         });
}

void FileSchemas::plan_reading(const DataType& columns, SourceTable* table) const {
  if (!stores_types()) return;
  const SourceSpec& source = job_.source;
  ContainerReading reading{.options = {.has_all_types = true}, .revision = reading_revision(job_.revision.number)};
  if (!job_.rules().widens_stored_types) {
    if (std::vector<std::string> conflicts; differ_from(widest(&conflicts)))
      table->notes.emplace_back(kUnconvertedFilesWarning);
  } else if (source.is_external() || source.unbounded() || differ_from(columns)) {  // Not all files may be sampled.
    const DataType envelope{.kind = DataType::Kind::kStruct,
                            .children = {columns.named("before"), columns.named("after")}};
    reading.columns = schema_text(change_format_of(source.settings) == ChangeFormat::kDebezium ? envelope : columns);
  }
  if (job_.rules().widens_stored_types) spell_like_columns(columns, &table->names);
  // Otherwise only the text of a `json` value depends on the rules, and a type that holds one does not list all names.
  const bool may_have_json =
      source.codec == &kParquetCodec && job_.rules().has_all_parquet_types && !lists_all_names(columns);
  if (may_have_json || !reading.columns.empty()) table->reading = encode_container_reading(std::move(reading));
}
}  // namespace rs
