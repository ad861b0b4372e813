#include "plan/table/ends.h"

#include "base/check.h"

namespace rs {
bool is_live(const SourceSpec& source) {
  return source.unbounded() || source.scheme == "stream" || source.is_external();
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

VerbPtr table_reader(const JobSpec& job, bool parsed_next) {
  RS_CHECK(job.source.table.has_value(), "the table was looked at");
  const SourceTable& table = *job.source.table;
  ReadRows rows{
      .dialect = table.dialect, .encoding = table.encoding, .ragged = table.ragged, .has_header = table.has_header};
  if (table.format == TableFormat::kCsv) rows.names = table.names;
  for (const RecordLayout& file : table.files) rows.offsets.push_back(file.offset);
  if (job.former_tables) return read_rows_verb(std::move(rows));
  return read_table_verb({std::move(rows), table.syntax, is_live(job.source), parsed_next});
}

VerbPtr csv_writer(const SinkSpec& sink, const WriteRows& rows) {
  RS_CHECK(sink.csv, "the sink is a CSV table");
  const bool needs_lines = sink.scheme == "stream" || sink.scheme == "kafka";
  return needs_lines ? write_stream_rows_verb({rows}) : write_rows_verb(rows);
}
}  // namespace rs
