#include "plan/sample/recognize.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/quote.h"
#include "base/rules.h"
#include "codecs/container.h"
#include "codecs/packed_file.h"
#include "codecs/xlsx/xlsx.h"
#include "format/binary_input.h"
#include "format/table/cells.h"
#include "format/table/directory_columns.h"
#include "format/table/live_records.h"
#include "format/table/record_view.h"
#include "format/table/table_view.h"
#include "format/text/json_field.h"
#include "format/text/scan.h"
#include "format/text/utf8_bytes.h"
#include "operators/planning/named_columns.h"
#include "plan/sample/avro_tables.h"
#include "plan/sample/change_rows.h"
#include "plan/sample/columns.h"
#include "plan/sample/csv_shape.h"
#include "plan/sample/doubtful_rows.h"
#include "plan/sample/doubtful_values.h"
#include "plan/sample/ends.h"
#include "plan/sample/json_shape.h"
#include "plan/sample/short_rows.h"
#include "plan/sample/spelled_values.h"
#include "plan/sample/type_sample.h"
#include "plan/sample/united_schema.h"
#include "plan/sample/widened_tables.h"
#include "plan/sample/workbooks.h"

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

StatusOr<TableOptions> typed_options(const JobSpec& job) {
  TableWords words = job.source.options;
  if (job.source.codec == &kXlsxCodec)
    for (const std::string_view name : sheet_option_names()) words.erase(std::string(name));
  RS_ASSIGN_OR_RETURN(options, parse_table_options(words, false, job.source.format));
  if (!options.offsets.empty())
    return make_error(ErrorId::kBadValue, "offset= is only for jobs submitted directly to a node's API",
                      {{"next", "use header=N to specify the line on which the table starts"}});
  if (options.syntax.glued || !options.syntax.orders.empty() || !options.syntax.skipped.empty() ||
      options.syntax.has_fields || options.has_all_names)
    return make_error(ErrorId::kBadValue,
                      "complete=, fields=, glued=, order= and preamble= are detected, and cannot be given",
                      {{"next", "omit the option"}});
  if (has_only_short_rows(words) && !job.rules().rejects_ambiguous_rows)
    return make_error(ErrorId::kBadValue, "a job under the rules of an older version cannot have ragged=short",
                      {{"next", "start a new job, on a cluster after upgrading all nodes"}});
  options.rules = &job.rules();
  options.reads_logs = job.rules().reads_log_tables && job.rules().recognizes_exact_csv;
  // A sink that adds no apostrophes would turn a guarded formula into a live one.
  const auto of_sink = job.sink.options.find("formulas");
  if (of_sink != job.sink.options.end() && of_sink->second == "keep" && !job.source.options.contains("formulas") &&
      job.source.format == TableFormat::kCsv && job.rules().recognizes_exact_csv)
    options.guards_formulas = false;
  if (!job.rules().reads_table_syntax) {
    options.comment = '\0';
    options.backslashes = false;
  }
  return std::move(options);
}

// The members of an object stand for it.
template <class Names>
std::vector<std::string> leaf_names(const Names& names) {
  const std::set<std::string> paths(names.begin(), names.end());
  std::vector<std::string> leaves;
  for (const std::string& path : names) {
    const auto member = paths.lower_bound(path + ".");
    if (member == paths.end() || !member->starts_with(path + ".")) leaves.push_back(path);
  }
  return leaves;
}

// Such a source has the whole of each object at hand, and finds its layout when it opens it (table_view.h).
bool reads_objects(const JobSpec& job) { return job.rules().reads_formats_alike && job.source.scheme.ends_with("s3"); }

// Makes one line of each record in the sample of a log or stream, as the job will. Returns true if any had several.
bool join_sample(const JobSpec& job, const RecordLayout& layout, std::string* text) {
  if (!is_live(job.source) || job.source.is_external() || !job.rules().reads_formats_alike) return false;
  const std::string lines = *text;
  join_live_records(layout, lines, true, text->data());
  return *text != lines;
}

// `counts` has the number of files in which each name occurs.
std::vector<std::string> partial_names(const std::map<std::string, size_t>& counts, size_t files) {
  std::vector<std::string> names;
  for (const auto& [name, count] : counts)
    if (count < files) names.push_back(name);
  return names;
}

StatusOr<SourceTable> recognize_json(const JobSpec& job, size_t files, const Samples& samples) {
  RS_ASSIGN_OR_RETURN(options, typed_options(job));
  const bool live = is_live(job.source);
  SourceTable table{.format = TableFormat::kJson, .syntax = {.comment = options.syntax.comment}};
  table.description = "JSON Lines";
  table.multiline = options.multiline;
  table.unique = options.unique;
  const bool has_syntax = job.rules().reads_table_syntax;
  const bool by_lines = options.multiline == false || (live && !reads_objects(job));
  std::map<std::string, size_t> counts;
  TypeSample types;
  DoubtfulValues doubts(job.source, job.stages);
  DataType declared{DataType::Kind::kStruct};
  std::vector<std::string> conflicts;
  JsonNames names{.paths = {options.columns.begin(), options.columns.end()}, .in_order = options.columns};
  for (size_t file = 0; file < files; ++file) {
    RS_ASSIGN_OR_RETURN(sample, samples(file));
    sample.text.erase(0, sample.text.find_first_not_of(" \t\r\n", mark_bytes(sample.text)));
    if (options.multiline != false && join_sample(job, {RecordLayout::Kind::kJson}, &sample.text))
      table.multiline = true;
    RS_ASSIGN_OR_RETURN(shape,
                        find_json_shape(sample, {!has_syntax, by_lines && has_syntax, table.syntax.comment}, &names));
    if (live && shape.layout.kind != RecordLayout::Kind::kLines) table.multiline = true;
    for (const std::string& path : shape.paths)
      if (names.paths.contains(path)) ++counts[path];
    if (job.source.samples_types && job.source.codec == nullptr && file < kMostSamples)
      types.add_records(sample.text, shape.layout);
    if (job.source.codec == nullptr) doubts.add_records(sample.text, shape.layout);
    if (takes_debezium_types(job) && sample.schema)
      unite_types(parse_schema(*sample.schema).value_or(declared), &declared, &conflicts);
    table.files.push_back(shape.layout);
    table.syntax.glued |= shape.layout.kind == RecordLayout::Kind::kGluedJson;
    if (file == 0) table.numeric_dates = members_with_numeric_dates(sample);
    if (file == 0) table.description = absl::StrCat(shape.description, " in ", encoding_text(sample, Encoding::kAuto));
  }
  RS_RETURN_IF_ERROR(doubts.check(job));
  doubts.add_notes(&table.notes);
  if (live) table.files.assign(1, {});
  table.sampled_types = types.type(job.rules());
  table.schema = schema_text(declared);
  if (takes_debezium_types(job) && live && names.paths.empty())
    table.notes.emplace_back(
        "the source has no row yet, so the job cannot take its types from Debezium's schemas, and sinks will guess "
        "them; to avoid that, start the job anew after the first message");
  for (const DataType& column : declared.children)
    if (names.paths.insert(column.name).second) names.in_order.push_back(column.name);
  table.names.assign(names.paths.begin(), names.paths.end());
  if (job.sink.csv && job.rules().flattens_records && has_syntax) table.names = names.in_order;
  table.has_all_names = names.complete && !job.source.unbounded() && !names.paths.empty();
  table.partial_names = partial_names(counts, files);
  table.description += "; columns: " + names_text(leaf_names(names.paths));
  return table;
}

Status other_format(const TableSample& sample, const std::string& wanted) {
  const std::string kind(binary_input_kind(sample.text));
  const std::string found = sample.codec != nullptr ? "; it is " + std::string(sample.codec->title)
                            : kind.empty()          ? ""
                                                    : "; it seems to be " + kind;
  return make_error(
      ErrorId::kInputKind,
      sample.name + (wanted[0] == 'A' || wanted[0] == 'E' ? " is not an " : " is not a ") + wanted + " file" + found,
      {{"next", sample.codec != nullptr ? "read it with " + std::string(sample.codec->name) + ":"
                : kind.empty()          ? "narrow the pattern, or read it with csv:, json: or file:"
                                        : "narrow the pattern, or convert the file first"}});
}

// A member that only a sample shows, such as the key of a map, follows its parent.
std::vector<std::string> in_schema_order(const std::set<std::string>& names, const DataType& columns) {
  std::map<std::string, size_t> places;
  for (const std::string& path : member_paths(columns)) places.emplace(path, places.size());
  std::multimap<size_t, std::string> ordered;
  for (const std::string& name : names) {
    std::string parent = name;
    while (!places.contains(parent) && parent.find('.') != parent.npos) parent.resize(parent.rfind('.'));
    ordered.emplace(places.contains(parent) ? places.at(parent) : places.size(), name);
  }
  std::vector<std::string> list;
  for (auto& [place, name] : ordered) list.push_back(std::move(name));
  return list;
}

StatusOr<SourceTable> recognize_binary(const JobSpec& job, size_t files, const Samples& samples) {
  const std::string title(job.source.codec->title);
  const bool unites = job.rules().unites_files;
  TableSample first;
  FileSchemas schemas(job);
  std::vector<std::string> conflicts;
  std::map<std::string, size_t> counts;
  size_t seen = 0;
  bool is_compressed = false;
  for (size_t file = 0; file < files && (unites || seen == 0); ++file) {
    RS_ASSIGN_OR_RETURN(sample, samples(file));
    if (sample.text.empty() && sample.schema.value_or("").empty() && job.source.codec != &kXlsxCodec) continue;
    if (sample.codec != nullptr ? sample.codec != job.source.codec : sample.schema == "")
      return other_format(sample, title);
    RS_ASSIGN_OR_RETURN(own, parse_schema(sample.schema.value_or("")));
    for (const DataType& column : own.children) ++counts[column.name];
    schemas.add(std::move(own));
    is_compressed |= sample.codec == nullptr;
    if (first.text.empty()) first = std::move(sample);
    ++seen;
  }
  RS_ASSIGN_OR_RETURN(table, recognize_json(job, std::min<size_t>(files, 1), [&](size_t) { return first; }));
  const DataType columns = schemas.united(&conflicts);
  table.schema = schema_text(columns);
  schemas.plan_reading(columns, &table);
  if (is_compressed && job.source.is_container()) table.multiline = true;
  table.partial_names = partial_names(counts, seen);
  if (!is_live(job.source)) table.files.assign(files, {});
  std::set<std::string> names(table.names.begin(), table.names.end());
  for (const std::string& path : member_paths(columns))
    if (unites || counts.contains(path)) names.insert(path);
  table.names.assign(names.begin(), names.end());
  if (job.rules().keeps_column_order) table.names = in_schema_order(names, columns);
  const bool is_listed = unites && !counts.empty() && lists_all_names(columns) && job.source.is_container();
  table.has_all_names = (is_listed && !job.source.unbounded()) || (files == 1 && table.has_all_names);
  table.description = title + "; columns: " + names_text(leaf_names(table.names));
  if (!conflicts.empty())
    table.notes.push_back("the files disagree on the type of " + names_text(conflicts) +
                          "; each value keeps the type that it has in its file");
  return std::move(table);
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
      "CSV in ", encoding, ", separator ", shape.spaces ? "space" : separator_name(table->dialect.separator), ", ",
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

Status unnamed_cells(const std::string& what, const CsvShape& shape) {
  std::string columns = "row";
  for (const std::string& name : shape.names) put_cell(name, {}, &columns.append(","));
  const std::string header = absl::StrCat("header=", shape.header_line, " columns=");
  return make_error(ErrorId::kTableUnclear, what,
                    {{"next", shape.row_width == shape.names.size() + 1
                                  ? "if the first cell is a row name, as R writes them, use csv:FILE " + header +
                                        quote_word(columns) + "; otherwise put the new name last"
                                  : "name all of the columns: csv:FILE " + header + "A,B,C"}});
}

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

// Combines the shapes of the files of one CSV table.
class CsvRecognizer {
 public:
  CsvRecognizer(const JobSpec& job, const TableOptions& options)
      : job_(job),
        options_(options),
        live_(is_live(job.source)),
        wanted_(names_in_job(job)),
        spelled_(job.source.options),
        doubts_(job.source, job.stages),
        table_{.encoding = options.encoding,
               .ragged = options.ragged,
               .has_all_names = !options.ragged || has_only_short_rows(job.source.options),
               .syntax = options.syntax,
               .guards_formulas = options.guards_formulas,
               .multiline = options.multiline} {}

  Status add(const TableSample& sample) {
    table_.files.emplace_back();
    const bool blank = sample.text.find_first_not_of(" \t\r\n", mark_bytes(sample.text)) == std::string::npos;
    if (blank) blank_file_ = sample.name;
    if (live_ ? !has_first_row(sample) : sample.whole && blank) return Ok();
    RS_ASSIGN_OR_RETURN(shape, find_declared_csv_shape(sample, job_.source.options, options_, wanted_));
    if (reads_objects(job_) && table_.has_header && shape.header_line == 0) return Ok();  // It continues another.
    table_.files.back() = shape.layout;
    if (options_.multiline == false && !shape.layout.cr_ends_rows)
      table_.files.back().kind = RecordLayout::Kind::kLines;
    if (std::string text = live_ ? sample.text : ""; !table_.multiline && join_sample(job_, shape.layout, &text))
      table_.multiline = true;
    table_.syntax.backslashes |= shape.layout.backslashes;
    if (!shape.layout.backslashes && sample.text.find("\\\\") != std::string::npos) literal_backslashes_ = sample.name;
    if (!live_) note_totals(sample.name, sample.whole ? sample.text : sample.end, &table_.notes);
    if (table_.names.empty()) {
      table_.names = shape.names;
      if (live_) first_text_ = sample.text;
      table_.numeric_dates = shape.numeric_dates;
      table_.has_header = shape.header_line > 0;
      table_.syntax.spaces = shape.spaces;
      table_.dialect = shape.layout.dialect;
      seen_.resize(table_.names.size());
      describe(sample, shape, options_, &table_);
    }
    RS_RETURN_IF_ERROR(add_columns(sample, shape));
    note_doubtful_rows(job_.source.options, wanted_, sample.name, shape, &table_.notes);
    if (shape.has_fields) {
      table_.syntax.has_fields = true;
      table_.syntax.comment = '#';
      return Ok();
    }
    if (!job_.rules().reads_table_syntax) return Ok();
    RS_RETURN_IF_ERROR(check_width(sample, shape));
    RS_RETURN_IF_ERROR(add_comments(sample, shape));
    if (live_) add_preamble(sample, shape);
    return Ok();
  }

  StatusOr<SourceTable> finish() && {
    if (table_.names.empty()) RS_RETURN_IF_ERROR(begin_without_rows());
    if (job_.source.scheme.ends_with("s3") || table_.multiline == true) skip_broken_header(first_text_, &table_);
    RS_RETURN_IF_ERROR(complete_orders());
    if (live_) table_.files.assign(1, {});
    if (live_ && !options_.columns.empty() && !options_.header) table_.has_header = true;  // It may arrive later.
    for (RecordLayout& file : table_.files) {
      file.comment = table_.syntax.comment;
      file.backslashes = table_.syntax.backslashes;
    }
    table_.decimals = marks_of_columns();
    RS_RETURN_IF_ERROR(doubts_.check(job_));
    doubts_.add_notes(&table_.notes);
    const bool doubts_commas = options_.decimals.empty() && table_.dialect.separator == ',';
    table_.sampled_types.kind = DataType::Kind::kStruct;
    const std::vector<std::string> names = types_.empty() ? table_.names : distinct_names(table_.names);
    for (size_t i = 0; i < types_.size(); ++i)
      table_.sampled_types.children.push_back(
          spelled_.type_of(i, types_[i].type(job_.rules(), doubts_commas)).named(names[i]));
    std::vector<std::string> with_comma;
    for (size_t i = 0; i < seen_.size(); ++i)
      if (table_.decimals[i] == DecimalMark::kComma) with_comma.push_back(table_.names[i]);
    if (!with_comma.empty()) table_.description += "; decimal comma in: " + names_text(with_comma);
    if (table_.syntax.backslashes && !literal_backslashes_.empty())
      table_.notes.push_back("another file uses backslash escapes, so \\\\ in " + literal_backslashes_ +
                             " is read as one backslash too; to confirm that, set escape=backslash");
    if (table_.syntax.backslashes) table_.description += "; a backslash escapes quotes";
    if (table_.syntax.comment != '\0')
      table_.description += std::string("; comments start with ") + table_.syntax.comment;
    return std::move(table_);
  }

 private:
  Status begin_without_rows() {
    if (!live_)
      return make_error(ErrorId::kTableUnclear, "the table is empty and has no header",
                        {{"where", blank_file_}, {"next", "give it a first line with the names of its columns"}});
    if (options_.columns.empty() || options_.header > 0u)
      return make_error(ErrorId::kTableUnclear, "the table has no header yet",
                        {{"next", "wait for its first line, or name its columns: columns=a,b,c"}});
    table_.names = options_.columns;
    table_.dialect = {options_.separator.value_or(','), options_.quote.value_or('"')};
    table_.description =
        "CSV, separator " + separator_name(table_.dialect.separator) + "; columns: " + names_text(table_.names);
    seen_.resize(table_.names.size());
    return Ok();
  }

  // Headers that share less than half of the shorter one probably belong to different tables.
  bool may_unite(const CsvShape& shape) const {
    const std::set<std::string> own(shape.names.begin(), shape.names.end()),
        known(table_.names.begin(), table_.names.end());
    if (!job_.rules().reads_table_syntax || (live_ && !reads_objects(job_)) || own.size() != shape.names.size() ||
        known.size() != table_.names.size())
      return false;
    const auto shared = std::ranges::count_if(own, [&](const std::string& name) { return known.contains(name); });
    return own == known ||
           (job_.rules().unites_files && table_.has_header && shape.header_line > 0 &&
            (job_.source.options.contains("unite") || shared * 2 >= std::min(std::ssize(own), std::ssize(known))));
  }

  Status add_columns(const TableSample& sample, const CsvShape& shape) {
    const bool same = shape.names == table_.names;
    if ((!same && !may_unite(shape)) || shape.layout.dialect != table_.dialect || shape.spaces != table_.syntax.spaces)
      return other_table(sample.name, shape, table_);
    RS_CHECK(shape.marks.size() == shape.names.size(), "each column has its marks");
    std::vector<uint32_t> order(shape.names.size());
    std::iota(order.begin(), order.end(), 0);
    if (!same) {
      first_difference_.Update(other_table(sample.name, shape, table_));
      const std::vector<uint32_t> known = column_positions(shape.names, table_.names);
      for (size_t i = 0; i < known.size(); ++i)
        if (known[i] == kAbsentColumn) table_.names.push_back(shape.names[i]);
      order = column_positions(table_.names, shape.names);
    }
    seen_.resize(order.size());
    for (size_t i = 0; i < seen_.size(); ++i) {
      const MarksSeen marks = order[i] == kAbsentColumn ? MarksSeen() : shape.marks[order[i]];
      seen_[i] = {seen_[i].point || marks.point, seen_[i].comma || marks.comma};
    }
    if (job_.source.samples_types && table_.files.size() <= kMostSamples) sample_types(shape, order);
    std::vector<DecimalMark> marks(shape.names.size());
    const std::vector<DecimalMark> known_marks = marks_of_columns();
    for (size_t i = 0; i < order.size(); ++i)
      if (order[i] != kAbsentColumn) marks[order[i]] = known_marks[i];
    doubts_.add_cells(shape.names, shape.rows, marks);
    table_.syntax.orders.resize(table_.files.size());
    table_.syntax.orders.back() = std::move(order);
    return Ok();
  }

  void sample_types(const CsvShape& shape, const std::vector<uint32_t>& order) {
    const std::vector<DecimalMark> marks = marks_of_columns();
    types_.resize(order.size());
    for (const std::vector<std::string>& row : shape.rows)
      for (size_t i = 0; i < order.size(); ++i)
        if (order[i] < row.size() && spelled_.add_cell(i, row[order[i]])) types_[i].add_cell(row[order[i]], marks[i]);
  }

  std::vector<DecimalMark> marks_of_columns() const {
    std::vector<DecimalMark> marks =
        options_.decimals.empty() ? decimal_marks(seen_, table_.dialect.separator) : options_.decimals;
    marks.resize(seen_.size(), options_.decimals.size() == 1 ? options_.decimals[0] : DecimalMark::kAuto);
    return marks;
  }

  // A file that has all columns in the table's order needs no positions.
  Status complete_orders() {
    std::vector<std::vector<uint32_t>>& orders = table_.syntax.orders;
    std::set<std::string> lacked;
    for (std::vector<uint32_t>& order : orders) {
      if (order.empty()) continue;
      order.resize(table_.names.size(), kAbsentColumn);
      for (size_t i = 0; i < order.size(); ++i)
        if (order[i] == kAbsentColumn) lacked.insert(table_.names[i]);
      if (std::ranges::is_sorted(order) && order.back() != kAbsentColumn) order.clear();
    }
    while (!orders.empty() && (live_ || orders.back().empty())) orders.pop_back();
    if (!lacked.empty() && !job_.source.options.contains("unite")) {
      const std::string names = names_text({lacked.begin(), lacked.end()});
      table_.notes.push_back("the headers of the files differ; these columns are null where a file lacks them: " +
                             names);
      table_.description += "; only in some files: " + names;
    }
    if (!live_ || first_difference_.ok()) return Ok();
    if (!table_.multiline) table_.multiline = true;
    return matches_headers(table_) ? Ok() : first_difference_;
  }

  // Nothing in the file says whether the cells without a name come first, as R's row names do, or last.
  Status check_width(const TableSample& sample, const CsvShape& shape) {
    const size_t names = shape.names.size();
    if (!options_.ragged || !options_.columns.empty() || shape.header_line == 0) return Ok();
    if (shape.row_width == 0 || shape.row_width == names) return Ok();
    if (shape.row_width < names && !shape.is_even) return Ok();  // Some rows omit their last cells.
    const std::string what = absl::StrCat("the header of ", sample.name, " has ", names,
                                          names == 1 ? " name" : " names", ", but ", shape.is_even ? "its" : "most",
                                          " rows have ", shape.row_width, shape.row_width == 1 ? " cell" : " cells");
    if (shape.is_even && shape.row_width > names) return unnamed_cells(what, shape);
    if (!std::exchange(warned_of_width_, true))
      table_.notes.push_back(what + "; the names are matched to the cells from the left");
    return Ok();
  }

  Status add_comments(const TableSample& sample, const CsvShape& shape) {
    const uint64_t line = shape.doubtful_line > 0 ? shape.doubtful_line : shape.comment_line;
    const std::string place = absl::StrCat("line ", line, " of ", sample.name, " starts with #");
    if (shape.doubtful_is_prose || (shape.comment_line > 0 && (shape.doubtful_line > 0 || options_.ragged)))
      return make_error(ErrorId::kTableUnclear, place + ", and may be either a comment or a row",
                        {{"next", "specify it: csv:FILE comment=#, or comment=none"}});
    if (line > 0 && !std::exchange(warned_of_comments_, true))
      table_.notes.push_back(place + (shape.doubtful_line > 0
                                          ? ", and is read as a row; if such lines are comments, set comment=#"
                                          : "; such lines are skipped as comments, unless you set comment=none"));
    if (shape.comments_above && shape.header_line == 0 && table_.files.size() == 1)
      table_.notes.push_back("the first lines of " + sample.name +
                             " start with #, and are skipped as comments unless you set comment=none");
    if (shape.comment_line > 0 || (live_ && shape.comments_above)) {
      table_.syntax.comment = '#';
      table_.syntax.guessed_comment = true;
    }
    return Ok();
  }

  // A live source has no offsets, and each new file repeats what stands above its rows.
  void add_preamble(const TableSample& sample, const CsvShape& shape) {
    if (shape.header_line == 1 && options_.columns.empty()) return;
    std::vector<std::string>& skipped = table_.syntax.skipped;
    const std::string_view above = std::string_view(sample.text).substr(0, shape.layout.offset);
    for_each_line(above.substr(mark_bytes(above)), [&](std::string_view line) {
      std::string text;
      put_as_utf8(line.substr(0, line.find_last_not_of('\r') + 1), options_.encoding, &text);
      if (!is_blank_line(text)) skipped.push_back(std::move(text));
    });
    std::ranges::sort(skipped);
    skipped.erase(std::unique(skipped.begin(), skipped.end()), skipped.end());
  }

  const JobSpec& job_;
  const TableOptions& options_;
  const bool live_;
  const std::vector<std::string> wanted_;
  SpelledValues spelled_;
  DoubtfulValues doubts_;
  SourceTable table_;
  std::vector<MarksSeen> seen_;
  std::vector<TypeSample> types_;
  std::string literal_backslashes_;  // A file that has two backslashes in a row, and no sign of escapes.
  std::string blank_file_, first_text_;
  Status first_difference_;  // Between two headers.
  bool warned_of_width_ = false, warned_of_comments_ = false;
};

StatusOr<SourceTable> recognize_csv(const JobSpec& job, size_t files, const Samples& samples) {
  RS_ASSIGN_OR_RETURN(options, typed_options(job));
  CsvRecognizer recognizer(job, options);
  for (size_t file = 0; file < files; ++file) {
    RS_ASSIGN_OR_RETURN(sample, samples(file));
    if (job.rules().reports_other_format && !sample.schema.value_or("").empty()) return other_format(sample, "CSV");
    RS_RETURN_IF_ERROR(recognizer.add(sample));
  }
  return std::move(recognizer).finish();
}

// Returns nothing for remote files, which a job reads by the names that the user knows.
std::vector<std::string> typed_file_names(const SourceSpec& source, std::span<const std::string> paths) {
  const bool are_spelled = source.scheme == "file" && source.paths.size() == paths.size() &&
                           std::ranges::none_of(source.paths, &PathPattern::glob);
  std::vector<std::string> names;
  for (size_t i = 0; i < paths.size() && !source.on_cluster(); ++i)
    names.push_back(are_spelled ? source.paths[i].text : paths[i].substr(paths[i].starts_with("./") ? 2 : 0));
  return names;
}

StatusOr<SourceTable> recognize_format(const JobSpec& job, size_t files, const Samples& whole_sample) {
  if (job.source.codec == &kXlsxCodec)
    return recognize_workbooks(job, whole_sample,
                               [&](const Samples& typed) { return recognize_binary(job, files, typed); });
  const auto with_rows = [&job](const Samples& samples) -> Samples {
    return [&job, &samples](size_t file) -> StatusOr<TableSample> {
      RS_ASSIGN_OR_RETURN(taken, samples(file));
      if (taken.codec == &kXlsxCodec) return workbook_is_not_text(taken.name);
      return with_rows_of_changes(job, std::move(taken));
    };
  };
  if (!avro_reading(job.source, job.rules()).empty())
    return recognize_avro_files(job, files, whole_sample,
                                [&](const Samples& typed) { return recognize_binary(job, files, with_rows(typed)); });
  const Samples sample = with_rows(whole_sample);
  if (job.source.codec != nullptr) return recognize_binary(job, files, sample);
  std::string warning;
  const auto noted = [&](size_t file) {
    StatusOr<TableSample> taken = sample(file);
    if (taken.ok() && warning.empty()) warning = binary_warning(taken->text, taken->name);
    return taken;
  };
  StatusOr<SourceTable> table =
      (job.source.format == TableFormat::kJson ? recognize_json : recognize_csv)(job, files, noted);
  if (table.ok()) table->syntax.directories.clear();
  if (warning.empty() || !job.rules().reports_other_format || job.source.connector().has_messages) return table;
  // The job itself warns when it reads the input, but it starts only if the columns that it uses were found.
  const bool starts =
      table.ok() &&
      (job.source.format == TableFormat::kJson || std::ranges::all_of(names_in_job(job), [&](const std::string& name) {
         return std::ranges::any_of(table->names,
                                    [&](const std::string& known) { return absl::EqualsIgnoreCase(known, name); });
       }));
  if (starts) return table;
  return make_error(ErrorId::kInputKind, warning, {{"next", "narrow the pattern, or convert the file first"}});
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

StatusOr<TableSample> sample_file(const std::string& path, uint64_t size, io::Directory& directory, bool decodes_rows) {
  StatusOr<std::unique_ptr<io::File>> file = directory.open(path, io::OpenMode::kRead);
  char head[kSignatureBytes];
  StatusOr<TableSample> sample = !file.ok() ? file.status()
                                 : is_workbook({head, (*file)->read(0, head).value_or(io::ReadResult{}).size})
                                     ? sample_workbook(**file, path)
                                     : sample_file(*std::move(file), path, size, decodes_rows);
  if (sample.ok() || error_id(sample.status())) return sample;
  return make_error(ErrorId::kInputUnread, absl::StrCat("could not read ", path, ": ", sample.status().message()));
}

StatusOr<TableSample> sample_file(std::unique_ptr<io::File> file, const std::string& name, uint64_t size,
                                  bool decodes_rows) {
  char first[kSignatureBytes] = {};
  RS_ASSIGN_OR_RETURN(got, file->read(0, first));
  const Packing packing = packing_of({first, got.size});
  const Codec* const codec = codec_of_file({first, got.size});
  std::string schema, definition;
  if (codec != nullptr) {
    RS_ASSIGN_OR_RETURN(columns, container_schema(*file, name, &definition));
    RS_CHECK(columns.has_value(), "a container has columns");
    schema = schema_text(*columns);
    if (!decodes_rows && lists_all_names(*columns))
      return TableSample{.name = name, .schema = schema, .codec = codec, .definition = definition};
  }
  const bool plain = packing == Packing::kNone;
  const std::unique_ptr<io::File> text = plain ? std::move(file) : as_text(std::move(file), name, "FILE", &schema);
  StatusOr<TableSample> sample = take_sample(*text, name, plain ? size : UINT64_MAX);
  if (!sample.ok()) return sample;
  sample->utf16 = packing == Packing::kUtf16;
  sample->schema = schema;
  sample->codec = codec;
  sample->definition = std::move(definition);
  if (char end[4096]; plain && !sample->whole) {
    RS_CHECK(size > sizeof end, "the file is longer than its sample");
    sample->end.assign(end, text->read(size - sizeof end, end).value_or(io::ReadResult{}).size);
  }
  return sample;
}

TableSample live_sample(TableSample sample) {
  sample.text.resize(line_begin(sample.text, sample.text.size()));
  sample.whole = false;
  return sample;
}

bool has_first_row(const TableSample& sample) {
  bool found = false;
  for_each_line(std::string_view(sample.text).substr(mark_bytes(sample.text)),
                [&found](std::string_view line) { found |= !is_blank_line(line) && !line.starts_with('#'); });
  return found;
}

bool awaits_header(const JobSpec& job, const std::vector<TableSample>& samples) {
  const TableWords& options = job.source.options;
  const bool has_header = options.contains("header") && options.at("header") != "none";
  return job.source.format == TableFormat::kCsv && (has_header || !options.contains("columns")) &&
         std::ranges::none_of(samples, has_first_row);
}

StatusOr<SourceTable> recognize_table(const JobSpec& job, size_t files, const Samples& sample) {
  const SourceSpec& source = job.source;
  RS_CHECK(source.format != TableFormat::kNone, "the source is a table");
  if (!source.options.contains("filename")) return recognize_format(job, files, sample);
  // A log changes its name when it is rotated, so a replay could give another.
  const bool has_names =
      source.scheme == "file" || source.scheme == "dir" || source.scheme == "hydfs" || source.scheme.ends_with("s3");
  if (!has_names || !job.rules().has_directory_columns)
    return make_error(ErrorId::kBadValue, "filename is not supported for " + source.scheme + ":",
                      {{"next", "add a constant column to each source, and combine them with UNION ALL"}});
  RS_ASSIGN_OR_RETURN(table, recognize_format(job, files, sample));
  const std::string& column = source.options.at("filename");
  if (std::ranges::none_of(table.names, [&](const std::string& name) { return absl::EqualsIgnoreCase(name, column); }))
    return std::move(table);
  return make_error(ErrorId::kBadValue, "the files have a column `" + column + "` of their own",
                    {{"next", "choose another name: filename = 'source_file'"}});
}

void add_directory_columns(const JobSpec& job, std::span<const std::string> paths, SourceTable* table) {
  RS_CHECK(table->syntax.directories.empty(), "the columns are added once");
  const TableOptions options = typed_options(job).value_or(TableOptions());
  if (!job.rules().has_directory_columns) return;
  const bool is_csv = table->format == TableFormat::kCsv;
  DataType columns = parse_schema(options.syntax.directories).value_or(DataType());
  if (columns.children.empty()) columns = directory_schema(paths.first(options.ignores_directories ? 0 : paths.size()));
  std::erase_if(columns.children, [&](const DataType& column) {
    if (std::ranges::count(table->partial_names, column.name) > 0)
      table->notes.push_back("only some files have the column " + column.name +
                             "; it is null in the others, whatever their directories say");
    return std::ranges::any_of(table->names, [&](const std::string& name) {
      return is_csv ? absl::EqualsIgnoreCase(name, column.name) : name == column.name;
    });
  });
  if (const auto named = job.source.options.find("filename"); named != job.source.options.end()) {
    std::erase_if(columns.children, [&](const DataType& column) { return column.name == named->second; });
    columns.children.insert(columns.children.begin(),
                            file_name_column(named->second, typed_file_names(job.source, paths)));
    if (!table->sampled_types.children.empty())
      table->sampled_types.children.push_back(
          {.kind = DataType::Kind::kText, .name = named->second, .is_inferred = true});
  }
  table->syntax.directories = schema_text(columns);
  if (columns.children.empty() && paths.empty() && !is_csv && job.source.unbounded() && !options.ignores_directories)
    table->syntax.directories = kAnyDirectories;
  if (columns.children.empty()) return;
  if (is_file_name_column(columns.children[0])) columns.children[0] = {DataType::Kind::kText, columns.children[0].name};
  table->description += "; from directories: " + names_text(member_paths(columns));
  if (table->names.empty()) return;  // Nothing was sampled, so every name is accepted.
  DataType schema = parse_schema(table->schema).value_or(DataType());
  for (const DataType& column : columns.children) {
    table->names.push_back(column.name);
    schema.children.push_back(column);
    if (is_csv) table->decimals.push_back(DecimalMark::kPlain);
  }
  if (!table->schema.empty()) table->schema = schema_text(schema);
}

RecordLayout csv_layout(const SourceTable& table) {
  return {.kind = RecordLayout::Kind::kCsv,
          .dialect = table.dialect,
          .comment = table.syntax.comment,
          .backslashes = table.syntax.backslashes};
}

}  // namespace rs
