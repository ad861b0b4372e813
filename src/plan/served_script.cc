#include "plan/served_script.h"

#include <utility>

#include "base/bytes.h"
#include "base/fields.h"
#include "base/hash.h"
#include "plan/job.h"
#include "plan/query.h"
#include "views/layout.h"

namespace rs {
namespace {
struct DescribedTable {
  std::string name, schema;
  std::vector<uint32_t> marked_columns = {};  // Those with a scale that the schema omits (sql/dialect.h).
  std::vector<uint32_t> lengths = {};         // For each column, the n of its varchar(n) or character(n), or zero.
};
struct DescribedScript {
  std::string script;
  std::vector<DescribedTable> tables = {};
};

template <class Fields>
void fields_of(DescribedTable& table, Fields& f) {
  f(table.name, table.schema, table.marked_columns, table.lengths);
}
template <class Fields>
void fields_of(DescribedScript& described, Fields& f) {
  f(described.script, described.tables);
}
}  // namespace

std::string description_of_script(const JobSpec* job) {
  const std::optional<std::string> script = served_script(listed_query(job));
  if (!script) return "";
  DescribedScript described{*script};
  for (const DataType& table : job->query->tables) {
    DescribedTable& each = described.tables.emplace_back(DescribedTable{table.name, schema_text(table)});
    for (uint32_t place = 0; place < table.children.size(); ++place)
      if (!table.children[place].is_number() && table.children[place].scale > 0) each.marked_columns.push_back(place);
    for (const DataType& column : table.children)
      each.lengths.push_back(column.kind == DataType::Kind::kText ? static_cast<uint32_t>(column.precision) : 0);
  }
  const std::string fields = write_fields(described);
  std::string bytes;
  put_fixed(&bytes, hash64(fields));
  return bytes + fields;
}

// The commit lets another thread go on with the file.
StatusOr<std::unique_ptr<io::SortedFile>> describe_script(const JobSpec* job,
                                                          StatusOr<std::unique_ptr<io::SortedFile>> file) {
  const std::string description = description_of_script(job);
  if (!file.ok() || description.empty()) return file;
  (*file)->put(views::kDescriptionKey, description);
  RS_RETURN_IF_ERROR((*file)->commit());
  return file;
}

uint64_t version_of_description(std::string_view bytes) { return ByteReader(bytes).fixed<uint64_t>(); }

ScriptDescription read_description(std::string_view bytes) {
  DescribedScript described;
  if (bytes.size() < sizeof(uint64_t) || !read_fields(bytes.substr(sizeof(uint64_t)), &described)) return {};
  ScriptDescription description{std::move(described.script)};
  for (const DescribedTable& table : described.tables) {
    DataType columns = parse_schema(table.schema).value_or(DataType()).named(table.name);
    for (const uint32_t place : table.marked_columns)
      if (place < columns.children.size()) columns.children[place].scale = 1;
    for (size_t place = 0; place < table.lengths.size() && place < columns.children.size(); ++place)
      if (table.lengths[place] > 0) columns.children[place].precision = static_cast<int>(table.lengths[place]);
    description.tables.push_back(std::move(columns));
  }
  return description;
}
}  // namespace rs
