#include "plan/bind/external_plan.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "format/table/cells.h"
#include "format/table/record_view.h"
#include "format/text/scan.h"
#include "format/text/utf8_bytes.h"
#include "plan/bind/bind.h"
#include "plan/table/recognize.h"

namespace rs {
namespace {
// The name of a column has a space where its header has a line break, so such a header is dropped by its text.
void skip_broken_header(std::string text, SourceTable* table) {
  if (text.starts_with(kByteOrderMark)) text.erase(0, kByteOrderMark.size());
  RecordScanner(csv_layout(*table)).rewrite(text);
  std::vector<std::string>& skipped = table->syntax.skipped;
  bool is_header = table->has_header && skipped.empty();  // Otherwise `skipped` has each line above the rows.
  for_each_line(std::string_view(text).substr(0, line_begin(text, text.size())), [&](std::string_view record) {
    const auto trimmed = [](std::string_view line) { return line.substr(0, line.find_last_not_of('\r') + 1); };
    const size_t end = record.find(kCellBreak);
    const bool is_first = std::exchange(is_header, false);
    if (end != record.npos && (is_first || std::ranges::count(skipped, trimmed(record.substr(0, end))) > 0))
      put_as_utf8(trimmed(record), table->encoding, &skipped.emplace_back());
  });
}
}  // namespace

template <class Fields>
void fields_of(SinkContent& content, Fields& f) {
  f(choice(content.format, SinkContent::Format::kJson), content.header, content.table_shape, content.parquet,
    content.partitioning);
}

bool has_external_end(const JobSpec& job) {
  return job.source.is_external() || job.any_sink(&SinkSpec::is_external) ||
         std::ranges::any_of(job.joined, &SourceSpec::is_external);
}

bool reaches_cluster(const JobSpec& job) {
  const auto is_there = [](const auto& end) { return end.connector().location == Location::kCluster; };
  return is_there(job.source) || job.any_sink(is_there) || std::ranges::any_of(job.joined, is_there);
}

bool needs_sample(const SourceSpec& source) { return source.format == TableFormat::kCsv; }

StatusOr<SourceTable> recognize_external(const JobSpec& job, std::string sample) {
  const SourceSpec& source = job.source;
  RS_CHECK(source.is_external() && source.format != TableFormat::kNone, "the source is a table in another system");
  const std::string name = source.scheme + ":" + source.paths.at(0).text;
  std::vector<TableSample> samples;
  if (needs_sample(source) && !sample.empty()) samples.push_back(live_sample({name, std::move(sample)}));
  if (awaits_header(job, samples))
    return make_error(ErrorId::kTableUnclear, name + " is empty, so its columns are not known",
                      {{"next", "name them: csv:" + name + " columns=a,b,c"}});
  RS_ASSIGN_OR_RETURN(table, recognize_table(job, samples.size(), [&](size_t file) { return samples[file]; }));
  if (!samples.empty() && source.scheme.ends_with("s3")) skip_broken_header(std::move(samples[0].text), &table);
  return std::move(table);
}

RecordLayout csv_layout(const SourceTable& table) {
  return {.kind = RecordLayout::Kind::kCsv,
          .dialect = table.dialect,
          .comment = table.syntax.comment,
          .backslashes = table.syntax.backslashes};
}

StatusOr<SinkContent> sink_content(const JobSpec& job, uint32_t branch) {
  using Format = SinkContent::Format;
  const SinkSpec& sink = job.sink_of(branch);
  RS_CHECK(sink.is_external(), "other sinks are told nothing");
  RS_ASSIGN_OR_RETURN(layout, bind_sink(job, branch));
  SinkContent content{.format = sink.csv ? Format::kCsv : sink.json ? Format::kJson : Format::kLines};
  content.header = std::move(layout.header);
  content.table_shape = std::move(layout.table_shape);
  content.parquet = std::move(layout.parquet);
  content.partitioning = std::move(layout.partitioning);
  return content;
}

std::string encode_sink_content(SinkContent content) { return absl::Base64Escape(write_fields(std::move(content))); }

std::optional<SinkContent> decode_sink_content(std::string_view text) {
  std::string bytes;
  SinkContent content;
  if (!absl::Base64Unescape(std::string(text), &bytes) || !read_fields(bytes, &content)) return std::nullopt;
  return content;
}

std::string output_name(const SinkSpec& sink) {
  std::string name = sink.path;
  while (sink.is_external() && name.ends_with('/')) name.pop_back();
  return name;
}
}  // namespace rs
