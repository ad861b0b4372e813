#include "plan/table/recognize.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "format/packed_file.h"
#include "format/table/cells.h"
#include "format/table/record_view.h"
#include "format/text/json_field.h"
#include "format/text/regex.h"
#include "format/text/scan.h"
#include "plan/table/columns.h"
#include "plan/table/csv_shape.h"

namespace rs {
namespace {
using Samples = std::function<StatusOr<TableSample>(size_t)>;

size_t mark_bytes(std::string_view text) { return text.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0; }

std::string encoding_text(const TableSample& sample, Encoding given) {
  if (sample.utf16) return "UTF-16";
  const std::string_view text = sample.text;
  const bool sound = is_utf8(sample.whole ? text : text.substr(0, text.find_last_of("\r\n")));
  return given == Encoding::kUtf8 || (given == Encoding::kAuto && sound) ? "UTF-8" : "Windows-1252";
}

StatusOr<SourceTable> recognize_json(size_t files, const Samples& samples) {
  SourceTable table{.format = TableFormat::kJson};
  std::set<std::string> names;
  for (size_t file = 0; file < files; ++file) {
    StatusOr<TableSample> sample = samples(file);
    if (!sample.ok()) return sample.status();
    std::string& text = sample->text;
    text.erase(0, text.find_first_not_of(" \t\r\n", mark_bytes(text)));
    const bool array = text.starts_with('[');
    const std::string_view first = without_spaces(std::string_view(text).substr(0, text.find_first_of("\r\n")));
    const bool torn_line = text.compare(line_end(text, 0), 2, "{\"") == 0;  // A new record follows an open one.
    const bool spans_lines =
        text.starts_with('{') && !torn_line && (!first.ends_with('}') || text.find('\n') == text.npos);
    table.files.push_back({array || spans_lines ? RecordLayout::Kind::kJson : RecordLayout::Kind::kLines});
    if (file == 0)
      table.description = absl::StrCat(array         ? "a JSON array"
                                       : spans_lines ? "JSON objects"
                                                     : "JSON Lines",
                                       " in ", encoding_text(*sample, Encoding::kAuto));
    RecordScanner scanner(table.files.back());
    scanner.rewrite(text);
    const size_t last = sample->end.find_last_not_of(" \t\r\n");
    if (scanner.in_array() && (sample->whole || (last != text.npos && sample->end[last] != ']')))
      return make_error(ErrorId::kBrokenJson, sample->name + " ends inside a JSON array");
    table.has_all_names &= sample->whole;
    for_each_line(text, [&](std::string_view line) {
      std::string record;
      put_as_utf8(line, Encoding::kAuto, &record);
      table.has_all_names &= is_blank_line(record) || collect_json_names(record, &names);
    });
  }
  table.names.assign(names.begin(), names.end());
  table.has_all_names &= !names.empty();
  table.description += "; columns: " + names_text(table.names);
  return table;
}

// Only its own numbers say which mark a column has. Between commas a point is the rule, unless some column differs.
std::vector<DecimalMark> decimal_marks(const std::vector<MarksSeen>& seen, char separator) {
  const bool plain = separator == ',' && std::ranges::none_of(seen, &MarksSeen::comma);
  std::vector<DecimalMark> marks;
  for (const MarksSeen& column : seen) {
    if (column.point == column.comma)
      marks.push_back(plain ? DecimalMark::kPlain : DecimalMark::kAuto);
    else
      marks.push_back(column.point ? DecimalMark::kPoint : DecimalMark::kComma);
  }
  return marks;
}

void describe(const TableSample& sample, const CsvShape& shape, const TableOptions& options, SourceTable* table) {
  const std::string encoding = encoding_text(sample, options.encoding);
  const char quote = table->dialect.quote;
  table->description = absl::StrCat(
      "CSV in ", encoding, ", separator ", separator_name(table->dialect.separator), ", ",
      quote == '"'    ? "double"
      : quote == '\'' ? "single"
                      : "no",
      " quotes, ", shape.header_line > 0 ? absl::StrCat("header in line ", shape.header_line) : "no header",
      "; columns: ", names_text(table->names));
  if (encoding == "Windows-1252" && options.encoding == Encoding::kAuto)
    table->notes.push_back(sample.name + " is not valid UTF-8; reading it as Windows-1252");
  if (options.header) return;
  if (shape.has_title)
    table->notes.push_back(
        absl::StrCat(sample.name, " has its header in line ", shape.header_line, "; the lines above it are skipped"));
  if (shape.header_line > 0 && !shape.header_is_sure)
    table->notes.push_back(absl::StrCat("line ", shape.header_line, " of ", sample.name, " is taken as the header (",
                                        names_text(shape.names), "); if that is wrong, set header=N or header=none"));
  if (shape.header_line == 0 && options.columns.empty())
    table->notes.push_back(sample.name + " has no header; its columns are named 1, 2 and so on");
}

// Only a person knows whether such a row is data, so it stays, with a note.
bool ends_with_totals(const TableSample& sample) {
  std::string_view text = sample.whole ? sample.text : sample.end;
  text = text.substr(0, text.find_last_not_of("\r\n,;\t| ") + 1);
  const size_t line_break = text.find_last_of("\r\n");
  const Regex label(R"((?i)^[,;\t|" ]*((grand )?total[se]?|totaal|sum(me|ma|a)?|gesamt\w*)[:" ]*[,;\t|])",
                    Regex::Prefer::kFirst);
  return line_break != text.npos && label.matches(text.substr(line_break + 1));
}

Status other_table(const std::string& name, const CsvShape& shape, const SourceTable& table) {
  const auto text = [](const std::vector<std::string>& names, CsvDialect dialect) {
    return names_text(names) + " (separator " + separator_name(dialect.separator) + ")";
  };
  return make_error(ErrorId::kTableUnclear,
                    name + " has different columns, quotes or separators from the files before it",
                    {{"this", text(shape.names, shape.layout.dialect)},
                     {"before", text(table.names, table.dialect)},
                     {"next", "convert them to one format first: 'csv:FILE | select A,B > csv:NEW separator=comma'"}});
}

StatusOr<SourceTable> recognize_csv(const JobSpec& job, size_t files, const Samples& samples) {
  const StatusOr<TableOptions> options = parse_table_options(job.source.options);
  if (!options.ok()) return options.status();
  if (!options->offsets.empty())
    return make_error(ErrorId::kBadValue, "offset= is only for jobs submitted directly to a node's API",
                      {{"next", "use header=N to specify the line on which the table starts"}});
  const std::vector<std::string> wanted = names_in_job(job);
  SourceTable table{.encoding = options->encoding, .ragged = options->ragged};
  std::vector<MarksSeen> seen;
  for (size_t file = 0; file < files; ++file) {
    const StatusOr<TableSample> sample = samples(file);
    if (!sample.ok()) return sample.status();
    table.files.emplace_back();
    if (sample->whole && sample->text.find_first_not_of(" \t\r\n", mark_bytes(sample->text)) == std::string::npos)
      continue;
    const StatusOr<CsvShape> shape = find_csv_shape(*sample, *options, wanted);
    if (!shape.ok()) return shape.status();
    table.files.back() = shape->layout;
    if (ends_with_totals(*sample))
      table.notes.push_back(sample->name +
                            " seems to end with a row of totals, which counts as data unless a `where` excludes it");
    if (table.names.empty()) {
      table.names = shape->names;
      table.has_header = shape->header_line > 0;
      table.dialect = shape->layout.dialect;
      seen.resize(table.names.size());
      describe(*sample, *shape, *options, &table);
    }
    if (shape->names != table.names || shape->layout.dialect != table.dialect)
      return other_table(sample->name, *shape, table);
    RS_CHECK(shape->marks.size() == seen.size(), "all files have the same columns");
    for (size_t i = 0; i < seen.size(); ++i)
      seen[i] = {seen[i].point || shape->marks[i].point, seen[i].comma || shape->marks[i].comma};
  }
  if (table.names.empty()) return make_error(ErrorId::kTableUnclear, "the table is empty and has no header");
  table.decimals = options->decimals.empty() ? decimal_marks(seen, table.dialect.separator) : options->decimals;
  table.decimals.resize(seen.size(), options->decimals.size() == 1 ? options->decimals[0] : DecimalMark::kAuto);
  std::vector<std::string> with_comma;
  for (size_t i = 0; i < seen.size(); ++i)
    if (table.decimals[i] == DecimalMark::kComma) with_comma.push_back(table.names[i]);
  if (!with_comma.empty()) table.description += "; decimal comma in: " + names_text(with_comma);
  return table;
}
}  // namespace

StatusOr<TableSample> take_sample(io::File& text, std::string name, uint64_t size, bool patient) {
  constexpr int kWaitMs = 50, kWaits = 10;
  TableSample sample{std::move(name), std::string(std::min<uint64_t>(size, kSampleBytes), '\0')};
  size_t filled = 0;
  for (int waits = 0; filled < sample.text.size() && !sample.whole && waits <= kWaits;) {
    const StatusOr<io::ReadResult> got = text.read(filled, std::span(sample.text).subspan(filled));
    if (!got.ok()) return got.status();
    filled += got->size;
    sample.whole = got->kind == io::ReadResult::Kind::kEof;
    if (got->kind != io::ReadResult::Kind::kWait) continue;
    waits += !patient && count_newlines({sample.text.data(), filled}) >= 2;
    text.await_data(kWaitMs);
  }
  sample.text.resize(filled);
  sample.whole |= filled == size;
  return sample;
}

StatusOr<TableSample> sample_file(const std::string& path, uint64_t size, io::Directory& directory) {
  StatusOr<std::unique_ptr<io::File>> file = directory.open(path, io::OpenMode::kRead);
  const StatusOr<Packing> packing = file.ok() ? packing_of(**file) : file.status();
  if (!packing.ok())
    return make_error(ErrorId::kInputUnread, absl::StrCat("could not read ", path, ": ", packing.status().message()));
  const bool plain = *packing == Packing::kNone;
  const std::unique_ptr<io::File> text = unpacked(*std::move(file), *packing, path);
  StatusOr<TableSample> sample = take_sample(*text, path, plain ? size : UINT64_MAX);
  if (!sample.ok()) return sample;
  sample->utf16 = *packing == Packing::kUtf16;
  if (char end[4096]; plain && !sample->whole) {
    RS_CHECK(size > sizeof end, "the file is longer than its sample");
    sample->end.assign(end, text->read(size - sizeof end, end).value_or(io::ReadResult{}).size);
  }
  return sample;
}

StatusOr<SourceTable> recognize_table(const JobSpec& job, size_t files, const Samples& sample) {
  RS_CHECK(job.source.format != TableFormat::kNone, "the source is a table");
  return job.source.format == TableFormat::kJson ? recognize_json(files, sample) : recognize_csv(job, files, sample);
}
}  // namespace rs
