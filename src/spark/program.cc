#include "spark/program.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "connectors/file/inputs.h"
#include "connectors/file/output.h"
#include "format/packing.h"
#include "format/text/python_text.h"
#include "plan/job_text.h"
#include "plan/pattern_files.h"
#include "plan/plan.h"
#include "plan/table/recognize.h"
#include "spark/library.h"
#include "spark/stages.h"

namespace rs {
namespace {
constexpr char kProgramForm[] = R"("""A PySpark job. Run it with: spark-submit [--master URL] THIS_FILE$0

job() says what it does; the functions below it say how. Lines are bytes, without their line end.
Executors must see the input files at the same paths as the driver, which writes the output.
"""
$1
$2

def job(run: Run) -> None:
$3

$4if __name__ == "__main__":
    $5
)";

class ProgramWriter {
 public:
  ProgramWriter(const RunOptions& options, io::Directory& files, const SparkLaunch& launch)
      : options_(options), files_(files), launch_(launch), job_(options.job) {}

  StatusOr<SparkProgram> write() {
    job_.former_tables = true;  // The verbs of the row engine have no translation.
    RS_RETURN_IF_ERROR(take_in_patterns(&files_, &job_));
    RS_RETURN_IF_ERROR(look_at_inputs());
    for (StageSpec& stage : job_.stages) stage.parallel_most = 0;  // Spark chooses the number of tasks.
    const bool batches = job_.source.unbounded() && to_file();
    RS_ASSIGN_OR_RETURN(plan, plan_job(job_, {}, {.state = batches}));
    RS_ASSIGN_OR_RETURN(table, resolve_columns(job_));
    RS_ASSIGN_OR_RETURN(stages, translate_stages(job_, table, batches));
    RS_ASSIGN_OR_RETURN(names, input_names());
    notes_ = plan.notes;
    notes_.insert(notes_.end(), stages.notes.begin(), stages.notes.end());
    for (const std::string& statement : stages.setup) put(statement);
    if (job_.source.unbounded())
      put_stream(names, stages);
    else
      put_batch(names, stages, table.header);
    const char* const start = launch_.monitored ? "submit_monitored(job)" : "submit(job)";
    const PythonSupport support = python_support(body_ + start);
    return SparkProgram{absl::Substitute(kProgramForm, from_stdin() ? " INPUT..." : "", support.imports,
                                         support.constants, body_, support.definitions, start),
                        notes_};
  }

 private:
  bool from_stdin() const { return job_.source.is_stdin(); }
  bool to_file() const { return job_.sink.is_local_file(); }
  void put(const std::string& statement, size_t depth = 1) {
    RS_CHECK(statement.find('\n') == statement.npos, "a statement is one line");
    if (statement.empty() && (body_.empty() || body_.ends_with("RDD:\n"))) return;
    body_.append(statement.empty() ? 0 : 4 * depth, ' ').append(statement).append("\n");
  }

  bool is_parquet(const InputPath& input) const {
    const auto file = files_.open(input.path, io::OpenMode::kRead);
    return file.ok() && packing_of(**file).value_or(Packing::kNone) == Packing::kParquet;
  }

  Status look_at_inputs() {
    const bool is_table = job_.source.format != TableFormat::kNone;
    const SourceSpec copy{{"file", {{launch_.stdin_copy}}}};
    StatusOr<std::vector<InputPath>> found = expand_inputs(launch_.stdin_copy.empty() ? job_.source : copy, files_);
    if (found.ok()) inputs_ = *found;
    if (is_table || error_id(found.status()) != ErrorId::kNoInput) RS_RETURN_IF_ERROR(found.status());
    if (job_.source.parquet || job_.sink.parquet ||
        std::ranges::any_of(inputs_, [this](const InputPath& input) { return is_parquet(input); }))
      return not_in_spark("Parquet", "the generated program reads and writes only text", "omit --engine spark");
    if (to_file())
      RS_RETURN_IF_ERROR(check_output(job_.sink.path, job_.source, inputs_, options_.working_directory, files_));
    if (!is_table) return Ok();
    if (inputs_.empty())
      return not_in_spark("a table on standard input", "the program is generated for the columns of a specific file",
                          "specify the file: csv:FILE or json:FILE");
    const auto sample = [this](size_t i) {
      StatusOr<TableSample> taken = sample_file(inputs_[i].path, inputs_[i].stat.size, files_);
      if (taken.ok() && from_stdin()) taken->name = "standard input";
      return taken;
    };
    RS_ASSIGN_OR_RETURN(table, recognize_table(job_, inputs_.size(), sample));
    RS_CHECK(table.files.size() == inputs_.size(), "each file has its layout");
    for (size_t i = 0; i < inputs_.size(); ++i) {
      RS_ASSIGN_OR_RETURN(beginning, sample(i));
      layouts_.push_back(layout_arguments(table.files[i], beginning.text));
    }
    job_.source.table = table;
    return Ok();
  }

  // The program checks the header, so that a later file with other columns is not misread.
  static std::string layout_arguments(const RecordLayout& layout, std::string_view beginning) {
    if (layout.kind == RecordLayout::Kind::kLines) return "";
    if (layout.kind == RecordLayout::Kind::kJson) return ", records=JsonRecords()";
    return absl::Substitute(", header=$0, records=CsvRecords($1$2)", python_bytes(beginning.substr(0, layout.offset)),
                            dialect_variable(layout.dialect), layout.cr_ends_rows ? ", cr_ends_rows=True" : "");
  }

  // Returns an expression for the list of the input files.
  StatusOr<std::string> input_names() const {
    if (from_stdin()) return launch_.monitored ? python_strs({launch_.stdin_copy}) : "input_arguments()";
    RS_CHECK(!job_.source.paths.empty(), "all sources but stdin have a path");
    if (job_.source.scheme == "dir") return absl::Substitute("folder_files($0)", python_str(job_.source.paths[0].text));
    std::vector<std::string> items;
    for (const PathPattern& path : job_.source.paths) {
      const std::optional<std::string> text = path.glob ? python_glob(path.text) : path.text;
      if (!text)
        return not_in_spark(path.text, "it has a quoted character within brackets", "use ? instead of the brackets");
      const char* const search = job_.source.unbounded() ? "*find_files($0, required=False)" : "*find_files($0)";
      items.push_back(absl::Substitute(path.glob ? search : "$0", python_str(*text)));
    }
    return absl::Substitute("[$0]", absl::StrJoin(items, ", "));
  }

  void put_source(const std::string& names) {
    const bool may_be_packed = inputs_.empty() || std::ranges::any_of(inputs_, &InputPath::packed);
    const char* const decode = may_be_packed ? ", decode=unpack" : "";
    if (std::ranges::adjacent_find(layouts_, std::not_equal_to()) == layouts_.end())
      return put(
          absl::Substitute("lines = read_files(run, $0$1$2)", names, decode, layouts_.empty() ? "" : layouts_[0]));
    if (!launch_.monitored)
      notes_.push_back("the files start differently, so the program lists each file that exists now");
    put("lines = run.context.union([");
    for (size_t i = 0; i < inputs_.size(); ++i)
      put(absl::Substitute("read_files(run, [$0]$1$2),", python_str(inputs_[i].path), decode, layouts_[i]), 2);
    put("])");
  }

  void put_batch(const std::string& names, const SparkStages& stages, const std::string& header) {
    put_source(names);
    for (const std::string& statement : stages.statements) put(statement);
    put("");
    std::string blocks = "fetch(run, lines)";
    if (job_.sink.csv) blocks = absl::Substitute("csv_file($0, $1)", python_bytes(header), blocks);
    put(to_file() ? absl::Substitute("write_file(run, $0, $1)", blocks, python_str(job_.sink.path))
                  : absl::Substitute("write_stdout(run, $0)", blocks));
  }

  void put_stream(const std::string& names, const SparkStages& stages) {
    RS_CHECK(!job_.source.table && !job_.sink.csv, "a log is no table");
    put("");
    put("def transform(lines: RDD, store: Store) -> RDD:");
    for (const std::string& statement : stages.statements) put(statement, 2);
    put("return lines", 2);
    put("");
    put(absl::Substitute("follow(run, lambda: $0, transform, checkpoint=$1, identity=\"$2\"$3)", names,
                         launch_.monitored ? python_str(launch_.checkpoint) : "sys.argv[0] + \".checkpoint\"",
                         absl::Hex(hash64(one_line(job_))),
                         to_file() ? absl::StrCat(", output=", python_str(job_.sink.path)) : ""));
    notes_.push_back("on Spark a log may only grow: the job stops when one is rotated");
  }

  const RunOptions& options_;
  io::Directory& files_;
  const SparkLaunch& launch_;
  JobSpec job_;
  std::vector<InputPath> inputs_;
  std::vector<std::string> layouts_;  // For each file of a table, the arguments that say how to read it.
  std::vector<std::string> notes_;
  std::string body_;
};
}  // namespace

Status check_for_spark(const RunOptions& options) {
  const JobSpec& job = options.job;
  const bool bounded = !job.source.unbounded();
  const std::string in_cluster = (job.source.on_cluster() ? job.source.scheme : job.sink.scheme) + ":";
  const struct {
    bool applies;
    const char *what, *why, *next = "omit it, or use the embedded engine";
  } refusals[] = {
      {job.source.on_cluster() || job.sink.on_cluster(), in_cluster.c_str(), "Spark has no client for it",
       "use file:, and copy with rainstorm fs get and fs put"},
      {job.sink.path == "/dev/stdout" || job.sink.path == "/dev/stderr" || job.sink.path.starts_with("/dev/fd/") ||
           job.sink.path.starts_with("/proc/self/"),
       "a file descriptor as the sink", "the driver has its own file descriptors", "write to stdout: or to a file"},
      {options.state && bounded, "--state without tail:", "Spark does not resume a job over files",
       "omit it; the output is still written completely or not at all"},
      {options.state && (options.fresh || options.overwrite), options.fresh ? "--fresh" : "--overwrite",
       "a checkpoint and its output are never discarded",
       "omit it; to start over, remove the output and choose another --state"},
      {options.emit_changes && bounded, "--emit changes without tail:", "a job over files has only final values"},
      {!options.quarantine.empty(), "--on-error quarantine", "the first rejected line ends a Spark job"},
      {options.program_limits != ProgramLimits(), "--batch-timeout, --program-memory or --program-processes",
       "programs have only the limits of their executor"},
      {options.rate > 0, "--rate", "its tasks are not rate-limited"},
      {options.max_line_bytes < RunOptions().max_line_bytes, "--max-line", "Spark does not limit the length of a line"},
  };
  for (const auto& refusal : refusals)
    if (refusal.applies) return not_in_spark(refusal.what, refusal.why, refusal.next);
  return Ok();
}

StatusOr<SparkProgram> spark_program(const RunOptions& options, io::Directory& files, const SparkLaunch& launch) {
  RS_RETURN_IF_ERROR(check_for_spark(options));
  return ProgramWriter(options, files, launch).write();
}
}  // namespace rs
