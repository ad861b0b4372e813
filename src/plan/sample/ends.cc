#include "plan/sample/ends.h"

#include <algorithm>

#include "base/check.h"
#include "base/rules.h"
#include "connectors/sample/sample.h"
#include "format/data_type.h"
#include "format/table/marks.h"
#include "operators/ends/rows/strict_table.h"
#include "plan/sample/columns.h"
#include "plan/sample/short_rows.h"

namespace rs {
bool is_live(const SourceSpec& source) {
  return source.unbounded() || source.scheme == "stream" || source.is_view() || source.is_external() ||
         sample::is_sample(source);
}

std::vector<std::string> names_in_files(const SourceTable& table) {
  const auto added = std::ssize(parse_schema(table.syntax.directories).value_or(DataType()).children);
  RS_CHECK(added <= std::ssize(table.names), "the columns of directories are the last ones");
  return {table.names.begin(), table.names.end() - added};
}

bool matches_headers(const SourceTable& table) {
  return table.has_header && table.syntax.skipped.empty() && !table.syntax.is_log();
}

std::string new_feature_of_ends(const JobSpec& job) {
  const SourceSpec& source = job.source;
  if (!job.sink.partitions.empty()) return "partitioned output";
  if (job.sink.is_external()) return job.sink.scheme + ":";
  if (job.sink.json) return "the sink json:";
  if (job.sink.csv && job.sink.scheme == "stream") return "the sink csv:stream:";
  if (source.format == TableFormat::kNone) return "";
  if (is_live(source)) return "a table in " + source.scheme + ":";
  for (const auto& [name, value] : source.options) {
    if (source.format == TableFormat::kJson || !is_released_option(name)) return "the option " + name + "=";
  }
  return "";
}

VerbPtr table_reader(const JobSpec& job, bool parsed_next, std::string file_filter) {
  RS_CHECK(job.source.table.has_value(), "the table was looked at");
  const SourceTable& table = *job.source.table;
  ReadRows rows{
      .dialect = table.dialect, .encoding = table.encoding, .ragged = table.ragged, .has_header = table.has_header};
  if (table.format == TableFormat::kCsv) rows.names = names_in_files(table);
  for (const RecordLayout& file : table.files) rows.offsets.push_back(file.offset);
  if (!job.rules().reads_table_syntax) return read_rows_verb(std::move(rows));
  const bool knows_marks = job.rules().has_exact_csv && table.format == TableFormat::kCsv;
  const bool removes_guards = knows_marks && table.guards_formulas && table.dialect.quote == '"';
  RowSyntax syntax = table.syntax;
  if (!job.rules().has_directory_columns && table.format == TableFormat::kJson) syntax.directories.clear();
  parsed_next &= syntax.directories.empty();  // A malformed row is refused as it stands in its file.
  ReadTable reader{std::move(rows), std::move(syntax), is_live(job.source),   parsed_next,
                   knows_marks,     removes_guards,    std::move(file_filter)};
  if (!job.rules().rejects_ambiguous_rows || table.format != TableFormat::kCsv)
    return read_table_verb(std::move(reader));
  return read_strict_table_verb(std::move(reader), has_only_short_rows(job.source.options));
}

VerbPtr csv_writer(const JobSpec& job, const WriteRows& rows, const std::vector<std::string>& names) {
  const SinkSpec& sink = job.sink;
  RS_CHECK(sink.csv, "the sink is a CSV table");
  const bool partitioned = !sink.partitions.empty();
  const bool needs_lines = partitioned || sink.scheme == "stream" || sink.scheme == "kafka";
  if (job.rules().has_exact_csv) return write_table_verb({rows, names, partitioned, needs_lines});
  return needs_lines ? write_stream_rows_verb({rows}) : write_rows_verb(rows);
}

std::string csv_header_of(const JobSpec& job, const WriteRows& rows, const std::vector<std::string>& names) {
  return (job.rules().has_exact_csv ? exact_header : csv_header)(names, rows.separator, rows.guards_formulas);
}

bool has_exact_ends(const Graph& graph) {
  const bool has_table = std::ranges::any_of(
      graph.tasks, [](const TaskSpec& task) { return task.sink && find_sink(task.sink->connector)->takes_rows; });
  // The planner adds these steps to name a partition, and to spell a key that is not finite.
  const auto is_added = [has_table](const rows::Step& step) {
    const auto calls = [expression = rows::expression_of(step)](std::string_view name) {
      return expression != nullptr && std::ranges::any_of(expression->nodes, [name](const rows::Node& node) {
               return node.kind == rows::Node::Kind::kCall && node.text == name;
             });
    };
    return calls("partition_part") || (has_table && calls("typeof") && calls("isfinite"));
  };
  const auto is_exact = [&](const OperatorSpecPtr& spec) {
    if (const rows::Program* program = spec->row_input().program) return std::ranges::any_of(program->steps, is_added);
    const auto* const verb = dynamic_cast<const Verb*>(spec.get());
    constexpr StoredForm kExactForms[] = {ReadMarkedTable::kForm, WriteTable::kForm, CheckParquetTypes::kForm};
    return verb != nullptr && std::ranges::count(kExactForms, verb->form()) > 0;
  };
  const auto has_exact = [&](const std::vector<OperatorSpecPtr>& chain) {
    return std::ranges::any_of(chain, is_exact);
  };
  return std::ranges::any_of(graph.tasks, [&](const TaskSpec& task) {
    return std::ranges::any_of(chain_numbers(task), [&](uint32_t number) { return has_exact(chain_of(task, number)); });
  });
}
}  // namespace rs
