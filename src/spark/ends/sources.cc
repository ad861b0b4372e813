#include "spark/ends/sources.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/file/inputs.h"
#include "connectors/file/output.h"
#include "format/data_type.h"
#include "format/packing.h"
#include "format/text/python_text.h"
#include "format/text/utf8_bytes.h"
#include "operators/spark_writer.h"
#include "plan/bind/inputs.h"
#include "plan/sample/input_files.h"
#include "plan/sample/recognize.h"
#include "plan/sample/workbooks.h"
#include "spark/ends/storage.h"

namespace rs::spark {
namespace {
bool holds_parquet(const InputPath& input, io::Directory& files) {
  const auto file = files.open(input.path, io::OpenMode::kRead);
  return file.ok() && packing_of(**file).value_or(Packing::kNone) == Packing::kContainer;
}

std::string records_argument(const RecordLayout& layout) {
  const std::string comment = layout.comment == '\0' ? "" : "comment=" + python_bytes(layout.comment);
  if (layout.kind == RecordLayout::Kind::kLines) return "";
  if (layout.kind != RecordLayout::Kind::kCsv) return ", records=JsonRecords(" + comment + ")";
  return absl::StrCat(", records=CsvRecords(", python_bytes(layout.dialect.separator), ", ",
                      layout.dialect.quote == '\0' ? "b\"\"" : python_bytes(layout.dialect.quote),
                      comment.empty() ? "" : ", ", comment, layout.cr_ends_rows ? ", cr_ends_rows=True" : "", ")");
}

// The program checks the header, so that a later file with other columns is not misread.
std::string layout_arguments(const RecordLayout& layout, std::string_view beginning) {
  const std::string_view header = beginning.substr(0, layout.offset);
  return (header.empty() ? "" : ", header=" + python_bytes(header)) + records_argument(layout);
}

// Returns the argument that lists the spellings of a remote table's header, or "" unless each sample has one.
std::string header_lines(JobSpec job, const std::vector<TableSample>& samples) {
  job.source.scheme = "file";  // Only the table of a local file records where its rows begin.
  std::set<std::string> lines;
  for (const TableSample& sample : samples) {
    const StatusOr<SourceTable> table = recognize_table(job, 1, [&](size_t) { return sample; });
    if (!table.ok()) continue;  // It is blank.
    if (!table->has_header || table->syntax.has_fields) return "";
    std::string_view line = std::string_view(sample.text).substr(0, table->files[0].offset);
    line = line.substr(0, line.find_last_not_of("\r\n") + 1);
    line.remove_prefix(line.rfind('\n') + 1);
    lines.insert(python_bytes(line.substr(line.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0)));
  }
  return lines.empty() ? "" : ", headers=[" + absl::StrJoin(lines, ", ") + "]";
}

StatusOr<std::string> fnmatch_pattern(const std::string& pattern) {
  if (const std::optional<std::string> text = python_glob(pattern)) return python_str(*text);
  return not_in_spark(pattern, "it has a quoted character within brackets", "use ? instead of the brackets");
}

// python/parquet.py converts each column to the type that is returned here.
TypedColumn column_of_parquet(const DataType& type) {
  using Kind = DataType::Kind;
  if (type.is_nested()) return {type.name, Type::kJson, true};
  if (type.kind >= Kind::kInt8 && type.kind <= Kind::kInt64) return {type.name, Type::kInteger};
  constexpr std::pair<Kind, Type> kTypes[] = {{Kind::kBoolean, Type::kBoolean}, {Kind::kFloat, Type::kFloat},
                                              {Kind::kDouble, Type::kFloat},    {Kind::kDecimal, Type::kDecimal},
                                              {Kind::kDate, Type::kDate},       {Kind::kTimestampUtc, Type::kTime},
                                              {Kind::kJson, Type::kJson}};
  const auto* const found = std::ranges::find(kTypes, type.kind, &std::pair<Kind, Type>::first);
  return {type.name, found == std::end(kTypes) ? Type::kText : found->second};
}

void note_directories(const JobSpec& job, const std::vector<std::string>& paths, SourceTable* table) {
  SourceTable extended = *table;
  add_directory_columns(job, paths, &extended);
  if (!extended.syntax.directories.empty() && !paths.empty())
    table->notes.push_back("on Spark, directories give no columns, so the rows lack " + extended.syntax.directories +
                           "; to accept that, add directories=none after the source");
}
}  // namespace

FileSource::FileSource(const EndContext& context, size_t input)
    : context_(context), input_(input), source_(context.job.source_of(input)) {
  RS_CHECK(!source_.unbounded(), "a source of files ends");
}

Status FileSource::look() {
  if (!source_.is_external()) RS_RETURN_IF_ERROR(look_at_local_files());
  if (source_.format == TableFormat::kNone) return Ok();
  if (!source_.is_external() && paths_.empty())
    return not_in_spark("a table on standard input", "the program is generated for the columns of a specific file",
                        "specify the file: csv:FILE, json:FILE or parquet:FILE");
  RS_RETURN_IF_ERROR(source_.is_container()  ? look_at_parquet()
                     : source_.is_external() ? look_at_remote_table()
                                             : look_at_local_table());
  SourceTable& table = source_.table.value();
  if (table.syntax.lacks_columns() || (source_.is_external() && !source_.is_container() && table.multiline == true))
    return not_in_spark("reading files with different headers, or remote JSON that spans lines",
                        "Spark reads all files by the same lines and positions", "use the embedded engine");
  std::vector<std::string> paths;
  for (const InputPath& path : paths_) paths.push_back(path.path);
  if (!source_.is_stdin()) note_directories(input_job(context_.job, input_), paths, &table);
  return Ok();
}

Status FileSource::look_at_local_files() {
  const bool is_copied = source_.is_stdin() && !context_.launch.stdin_copy.empty();
  const SourceAddress copy{"file", {{context_.launch.stdin_copy}}};
  const StatusOr<std::vector<InputPath>> found =
      is_copied ? expand_inputs(copy, context_.files) : list_inputs(source_, context_.files);
  if (found.ok()) paths_ = *found;
  if (source_.format != TableFormat::kNone || error_id(found.status()) != ErrorId::kNoInput)
    RS_RETURN_IF_ERROR(found.status());
  RS_RETURN_IF_ERROR(check_no_workbooks(source_, paths_, context_.files));
  const SinkSpec& sink = context_.job.sink;
  if (sink.is_local_file())
    RS_RETURN_IF_ERROR(check_output(sink.path, source_, paths_, context_.options.working_directory, context_.files));
  for (const InputPath& path : paths_) {
    const bool is_parquet = path.packed && holds_parquet(path, context_.files);
    if (is_parquet && !source_.is_container())
      return not_in_spark("reading the Parquet file " + path.path + " as text", "Spark reads it as columns",
                          "use parquet: as the source");
    if (!is_parquet && source_.is_container() && path.stat.size > 0)
      return make_error(ErrorId::kInputKind, path.path + " is not a Parquet file",
                        {{"next", "narrow the pattern to *.parquet, or read it with csv:, json: or file:"}});
  }
  return Ok();
}

Status FileSource::look_at_local_table() {
  const auto sample = [this](size_t i) {
    StatusOr<TableSample> taken = sample_file(paths_[i].path, paths_[i].stat.size, context_.files);
    if (taken.ok() && source_.is_stdin()) taken->name = "standard input";
    return taken;
  };
  RS_ASSIGN_OR_RETURN(table, recognize_table(input_job(context_.job, input_), paths_.size(), sample));
  RS_CHECK(table.files.size() == paths_.size(), "each file has its layout");
  for (size_t i = 0; i < paths_.size(); ++i) {
    RS_ASSIGN_OR_RETURN(beginning, table.files[i].offset > 0 ? sample(i) : TableSample());
    layouts_.push_back(layout_arguments(table.files[i], beginning.text));
  }
  source_.table = std::move(table);
  for (size_t i = 0; source_.format == TableFormat::kJson && i < paths_.size() && frame_.sample.empty(); ++i) {
    RS_ASSIGN_OR_RETURN(beginning, sample(i));
    note_json(beginning);
  }
  return Ok();
}

void FileSource::note_json(const TableSample& sample) {
  const SourceTable& table = *source_.table;
  const auto has_lines = [](const RecordLayout& layout) { return layout.kind == RecordLayout::Kind::kLines; };
  frame_.sample = sample.text;
  frame_.parses_json = table.syntax.comment == '\0' && !table.syntax.glued && !sample.utf16 &&
                       std::ranges::all_of(table.files, has_lines) &&
                       is_utf8(std::string_view(sample.text).substr(0, sample.text.rfind('\n')));
}

// As in the embedded engine, each record is one line, and the stages drop the lines above the rows wherever they recur.
Status FileSource::look_at_remote_table() {
  RS_ASSIGN_OR_RETURN(fields, probe("sample_objects"));
  RS_CHECK(fields.size() % 2 == 0, "each sample has a name and a text");
  std::vector<TableSample> samples;
  for (size_t i = 0; i < fields.size(); i += 2) samples.push_back(live_sample({fields[i], fields[i + 1]}));
  RS_ASSIGN_OR_RETURN(
      table, recognize_table(input_job(context_.job, input_), samples.size(), [&](size_t i) { return samples[i]; }));
  std::vector<std::string> names;
  for (const TableSample& sample : samples) names.push_back(sample.name);
  note_directories(input_job(context_.job, input_), names, &table);
  if (table.format == TableFormat::kCsv) arguments_ = header_lines(input_job(context_.job, input_), samples);
  source_.table = std::move(table);
  if (source_.format == TableFormat::kJson && !samples.empty()) note_json(samples[0]);
  return Ok();
}

Status FileSource::look_at_parquet() {
  RS_ASSIGN_OR_RETURN(fields, probe(source_.is_external() ? "describe_parquet" : "describe_parquet_files"));
  RS_CHECK(fields.size() == 2, "the answer has the columns in both notations");
  RS_ASSIGN_OR_RETURN(columns, parse_schema(fields[0]));
  frame_.parquet.emplace();
  for (const DataType& column : columns.children) frame_.parquet->push_back(column_of_parquet(column));
  arguments_ = ", " + python_str(fields[1]) + (context_.launch.monitored ? ", check=False" : "");
  const TableSample sample{.name = "the input", .whole = true, .schema = fields[0]};
  RS_ASSIGN_OR_RETURN(table, recognize_table(input_job(context_.job, input_), std::max<size_t>(paths_.size(), 1),
                                             [&](size_t) { return sample; }));
  source_.table = std::move(table);
  return Ok();
}

StatusOr<std::vector<std::string>> FileSource::probe(const std::string& function) const {
  RS_CHECK(context_.launch.probe != nullptr, "the caller can start Spark");
  SparkLaunch launch = context_.launch;
  launch.monitored = true;
  JobCode code;
  RS_ASSIGN_OR_RETURN(files, file_list({context_.options, context_.job, context_.files, launch}, &code));
  code.put(absl::Substitute("run.answer = $0(run, $1)", function, files));
  return launch.probe(assemble_program(code, "submit_probe"));
}

StatusOr<std::string> FileSource::file_list(const EndContext& context, JobCode* code) const {
  if (source_.is_stdin())
    return context.launch.monitored ? python_strs({context.launch.stdin_copy}) : "input_arguments()";
  RS_CHECK(!source_.paths.empty(), "all sources but standard input have a path");
  const PathPattern& first = source_.paths[0];
  if (source_.scheme == "dir") return absl::Substitute("folder_files($0)", python_str(first.text));
  if (source_.is_external()) {
    RS_ASSIGN_OR_RETURN(url, hadoop_url(context, source_.scheme, first.text, code));
    RS_ASSIGN_OR_RETURN(text, first.glob ? fnmatch_pattern(url) : python_str(url));
    return absl::Substitute("find_objects(run, $0$1)", text, first.glob ? ", is_pattern=True" : "");
  }
  std::vector<std::string> items;
  for (const PathPattern& path : source_.paths) {
    RS_ASSIGN_OR_RETURN(text, path.glob ? fnmatch_pattern(path.text) : python_str(path.text));
    items.push_back(path.glob ? "*find_files(" + text + ")" : text);
  }
  return absl::Substitute("[$0]", absl::StrJoin(items, ", "));
}

void FileSource::put_local_text(const std::string& files, const std::string& json_members, const std::string& order,
                                JobCode* code) const {
  const bool may_be_compressed = paths_.empty() || std::ranges::any_of(paths_, &InputPath::packed);
  const std::string decode = may_be_compressed ? ", decode=unpack" : "";
  const bool is_numbered = source_.table && !source_.table->syntax.orders.empty();
  if (!is_numbered && std::ranges::adjacent_find(layouts_, std::not_equal_to()) == layouts_.end()) {
    const bool is_shipped = source_.is_stdin() && context_.launch.monitored;
    const std::string layout = !json_members.empty() ? ", " + json_members : layouts_.empty() ? "" : layouts_[0];
    return code->put(absl::Substitute("$0 = $1(run, $2$3$4$5$6)", frame_name(input_),
                                      json_members.empty() ? "read_files" : "read_json", files, layout, decode,
                                      json_members.empty() ? "" : order, is_shipped ? ", ship=True" : ""));
  }
  RS_CHECK(json_members.empty(), "files of JSON Lines have one layout");
  if (!context_.launch.monitored)
    code->notes.push_back("the files start differently, so the program lists each file that exists now");
  code->put(frame_name(input_) + " = read_text_files(run, [");
  for (size_t i = 0; i < paths_.size(); ++i)
    code->put(absl::Substitute("    TextFile($0$1$2),", python_str(paths_[i].path), layouts_[i], decode));
  code->put(is_numbered ? "], numbered=True)" : "])");
}

Status FileSource::put(bool ordered, const std::string& json_members, JobCode* code) const {
  RS_ASSIGN_OR_RETURN(files, file_list(context_, code));
  const std::string order = ordered ? "" : ", ordered=False";
  if (context_.job.unbounded() && !source_.is_external()) code->put("run.is_careful = True");
  if (!source_.is_container() && !source_.is_external()) {
    put_local_text(files, json_members, order, code);
    return Ok();
  }
  const char* const read = !source_.is_external()   ? "read_parquet_files"
                           : source_.is_container() ? "read_parquet"
                                                    : "read_objects";
  code->put(absl::Substitute("$0 = $1(run, $2$3$4)", frame_name(input_), read, files, arguments_, order));
  if (!json_members.empty())
    code->put(absl::Substitute("$0 = parse_json_lines(run, $0, $1)", frame_name(input_), json_members));
  return Ok();
}
}  // namespace rs::spark
