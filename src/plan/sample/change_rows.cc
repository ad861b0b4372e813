#include "plan/sample/change_rows.h"

#include <utility>

#include "connectors/changes.h"
#include "format/data_type.h"
#include "format/json/scanner.h"
#include "format/text/scan.h"

namespace rs {
TableSample with_rows_of_changes(const SourceSpec& source, TableSample sample) {
  const bool is_debezium = change_format_of(source.settings) == ChangeFormat::kDebezium;
  JsonPath value;
  if (has_change_messages(source)) value.push_back({"value"});
  if (value.empty() && !is_debezium) return sample;
  std::vector<JsonPath> paths = {value, value};
  if (is_debezium) {
    paths[0].push_back({"after"});
    paths[1].insert(paths[1].end(), {{"payload"}, {"after"}});
    const DataType envelope = parse_schema(sample.schema.value_or("")).value_or(DataType());
    if (const DataType* const row = envelope.member("after")) sample.schema = schema_text(*row);
  }
  JsonScanner scanner(std::move(paths));
  std::string rows;
  for_each_line(live_sample(sample).text, [&](std::string_view line) {
    if (!scanner.scan(line)) return;
    const JsonSpan& row = scanner.found(scanner.found(0).kind == JsonSpan::Kind::kObject ? 0 : 1);
    if (row.kind == JsonSpan::Kind::kObject) rows.append(row.in(line)).push_back('\n');
  });
  sample.text = std::move(rows);
  sample.whole = false;
  sample.end.clear();
  return sample;
}
}  // namespace rs
