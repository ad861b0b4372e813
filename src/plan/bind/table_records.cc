#include "plan/bind/table_records.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/rules.h"
#include "codecs/container_reading.h"
#include "codecs/file_codec.h"
#include "connectors/external/csv_layout.h"
#include "connectors/multiline.h"
#include "format/packer.h"
#include "plan/sample/ends.h"
#include "plan/sample/select_files.h"

namespace rs {
namespace {
FileLayout layout_of_table(const SourceTable& table) {
  FileLayout layout{
      .records = csv_layout(table), .encoding = table.encoding, .ragged = table.ragged, .reading = table.reading};
  layout.refuses_long_rows = table.ragged && table.has_all_names;  // See plan/sample/short_rows.h.
  if (table.format == TableFormat::kJson)
    layout.records.kind = table.syntax.glued ? RecordLayout::Kind::kGluedJson : RecordLayout::Kind::kJson;
  return layout;
}

std::optional<FileLayout> layout_of_objects(const SourceSpec& source) {
  RS_CHECK(source.table.has_value(), "the table was recognized");
  const auto read = source.settings.find("read");
  const bool by_lines =
      source.table->multiline == false || (read != source.settings.end() && read->second != "in-order");
  FileLayout layout = layout_of_table(*source.table);
  if (!layout.reading.empty()) return layout;
  if (source.format == TableFormat::kJson)
    return by_lines || source.codec != nullptr ? std::nullopt : std::optional(layout);
  if (by_lines) layout.records.kind = RecordLayout::Kind::kLines;
  if (matches_headers(*source.table)) layout.names = names_in_files(*source.table);
  return layout;
}

// The planner reads no file of plain lines, so it goes by their names. `submit` decompresses what it uploads.
bool has_packed_lines(const JobSpec& job, const SourceSpec& source, std::span<const InputFile> files) {
  return job.rules().compresses_by_name && source.scheme == "hydfs" && source.format == TableFormat::kNone &&
         std::ranges::any_of(files, [](const InputFile& file) {
           return packing_of_name(file.path) != Packing::kNone && !file.path.starts_with(".jobs/uploads/");
         });
}

// The plans of earlier revisions hold offsets into the text of such files.
bool has_local_blocks(const JobSpec& job, const SourceSpec& source, std::span<const InputFile> files) {
  return job.rules().resolves_avro_schemas && source.codec->files->open_columns != nullptr && source.scheme == "file" &&
         std::ranges::all_of(files,
                             [](const InputFile& file) { return file.at_start.type == io::FileStat::Type::kRegular; });
}
}  // namespace

// `submit` uploads the rows of a container file as JSON Lines.
TableAccess table_access(const JobSpec& job, size_t input, std::span<const InputFile> files) {
  const SourceSpec& source = job.source_of(input);
  if (has_packed_lines(job, source, files)) return TableAccess::kInOrder;
  if (!job.rules().reads_formats_alike || !source.table || source.is_stdin()) return TableAccess::kAsText;
  const bool has_containers = source.is_container() && !files.empty() && !files[0].path.starts_with(".jobs/uploads/");
  const bool is_multiline = source.table->multiline == true;
  if (has_containers && !is_multiline && (source.codec->files->has_footer || has_local_blocks(job, source, files)))
    return TableAccess::kColumnar;
  const bool has_ranges = source.scheme == "hydfs" || source.scheme == "stream";
  return has_ranges && (has_containers || is_multiline) ? TableAccess::kInOrder : TableAccess::kAsText;
}

void bind_table_records(const JobSpec& job, size_t input, std::span<const InputFile> files, SourceBinding* bound) {
  const SourceSpec& source = job.source_of(input);
  bound->packed |= has_packed_lines(job, source, files);
  if (!source.table) return;
  RS_CHECK(bound->multiline.empty(), "a table takes no multiline=");
  const SourceTable& table = *source.table;
  if (source.is_external() && source.format == TableFormat::kCsv && job.rules().has_exact_csv)
    bound->config = with_csv_layout(std::move(bound->config), csv_layout(table));
  if (!job.rules().reads_formats_alike || source.connector().has_messages) return;
  const TableAccess access = table_access(job, input, files);
  const bool in_order = access == TableAccess::kInOrder;
  if (access == TableAccess::kColumnar) {
    bound->packed = true;
    bound->columnar = source.codec->name;
    if (source.codec->files->has_footer && columns_of_reading(table.reading).children.empty()) return;
    bound->config = source.is_external() ? with_table_layout(std::move(bound->config), layout_of_table(table), "")
                                         : encode_table_layout(layout_of_table(table));
  } else if (source.is_external()) {
    bound->config =
        with_table_layout(std::move(bound->config), layout_of_objects(source), file_filter_of(job, input, table));
  } else if (in_order && !is_live(source)) {
    bound->packed = true;
    bound->config = encode_table_layout(layout_of_table(table));
  } else if (in_order || (source.unbounded() && table.multiline == true)) {
    bound->multiline = Multiline::rule_of_table(layout_of_table(table).records);
  } else if (!table.reading.empty() && !source.on_cluster() && !files.empty() &&
             !files[0].path.starts_with(".jobs/uploads/")) {
    bound->config = encode_table_layout(layout_of_table(table));
  }
}
}  // namespace rs
