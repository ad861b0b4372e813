// Checks, previews and submits a job that was sent as text.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "api/secrets.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/job_request.h"
#include "cli/client/submit.h"
#include "cli/client/submit_table.h"
#include "cli/format.h"
#include "cli/inspect/draft_error.h"
#include "cli/inspect/inspector.h"
#include "cli/inspect/row_table.h"
#include "cli/inspect/stored_lines.h"
#include "cli/inspect/stored_plan.h"
#include "cli/options.h"
#include "cli/query/sources.h"
#include "cli/result/changing_result.h"
#include "connectors/range/range.h"
#include "embedded/preview.h"
#include "format/packer.h"
#include "format/packing.h"
#include "io/surroundings.h"
#include "node/client_machine.h"
#include "plan/bind/inputs.h"
#include "plan/bind/lookup_tables.h"
#include "plan/bind/output_names.h"
#include "plan/bind/schema_files.h"
#include "plan/syntax/job_file.h"
#include "plan/syntax/job_text.h"
#include "plan/table/ends.h"
#include "plan/table/recognize.h"

namespace rs {
namespace {
// True if the first line that is neither blank nor a comment begins a YAML document or sets a field of a job file.
bool is_job_file_text(const std::string& text) {
  for (const absl::string_view line : absl::StrSplit(text, '\n', absl::SkipWhitespace())) {
    const std::string first(absl::StripLeadingAsciiWhitespace(line));
    if (first.starts_with('#')) continue;
    return first.starts_with("---") || std::ranges::any_of(job_fields(), [&](std::string_view field) {
             return first.starts_with(std::string(field) + ":");
           });
  }
  return false;
}

bool is_installed(const std::string& program) {
  const std::string path = io::environment("PATH").value_or("/usr/bin:/bin");
  for (const absl::string_view directory : absl::StrSplit(path, ':', absl::SkipEmpty()))
    if (local_directory()->stat(absl::StrCat(directory, "/", program)).value_or(io::FileStat()).executable) return true;
  return false;
}

Status needs_local_files(const std::string& message, const std::string& advice) {
  return make_error(ErrorId::kNeedsLocalFiles, message, {{"next", advice + ", or use rainstorm submit"}});
}

std::string first_name(const SourceSpec& source) { return source.paths.empty() ? "" : source.paths[0].text; }

// The column of an error in a compiled job, or in the query of a stage, is no place in the text of the editor.
Status without_place(const Status& error) {
  constexpr std::string_view kPlaceDetail = "where";
  ErrorReport report = report_of(error);
  for (auto& [name, value] : report.details)
    if (name == kPlaceDetail) name = "in";
  return make_error(report.row->id, report.message, report.details);
}

class Draft {
 public:
  explicit Draft(const InspectorContext& context)
      : context_(context), order_(context.start.order), call_(storage_calls(context.client)) {
    command_.kind = ClientCommand::Kind::kSubmit;
    command_.json = command_.detach = true;
    command_.name = order_.name;
    command_.submitted_by = order_.submitted_by;
    if (order_.quarantine) command_.on_error = "quarantine";
    if (order_.rate > 0) command_.rate = absl::StrFormat("%f/s", order_.rate);
    parse();
  }

  Json check() {
    if (!job_) return response();
    const size_t errors = errors_.size();
    for (size_t input = 0; input < job_->inputs(); ++input) check_source(job_->source_of(input));
    check_programs();
    add(check_output_names(*job_, nullptr));
    const JobSpec typed = *job_;
    if (errors == errors_.size() && !has_local_input(*job_))
      add_unless_forbidden(recognize_tables("", &*job_, context_), first_name(job_->source));
    const std::optional<ClusterPlan> planned = plan();
    if (errors_.empty()) try_samples(typed);
    Json json = response();
    if (!planned || !errors_.empty()) return json;
    json.update({{"endless", job_->unbounded()}, {"columns", result_shape(*job_).columns}, {"stages", Json::array()}});
    for (size_t i = 0; i < planned->stages.size(); ++i) {
      const PlannedStage& stage = planned->stages[i];
      const uint32_t group = planned->outputs.at(i + 1).places.at(0).group;
      json["stages"].push_back(
          {{"text", stage.text}, {"stage", group}, {"kind", stage.kind}, {"shuffled", stage.shuffled}});
    }
    return json;
  }

  Json preview() {
    if (job_) check_programs();
    // A preview shows final rows, so it does not matter whether the sink could take others back.
    if (job_ && job_->sink.is_stdout() && needs_weights_on_terminal(*job_))
      job_->sink.settings.emplace("changes", "weights");
    if (job_) plan();
    std::vector<std::string> samples;
    for (size_t input = 0; errors_.empty() && input < job_->inputs(); ++input) {
      StatusOr<std::string> sample = input == 0 && order_.sample ? *order_.sample : sample_of(input);
      add(sample.status(), first_name(job_->source_of(input)));
      samples.push_back(std::move(sample).value_or(""));
    }
    const StatusOr<Preview> run = errors_.empty() ? preview_job(*job_, samples, !order_.read_only) : Preview();
    add(run.status());
    return describe(run.value_or(Preview()));
  }

  StatusOr<Json> submit() {
    RS_RETURN_IF_ERROR(first_error_);
    std::string printed;
    Console console = context_.console;
    console.out = [&printed](std::string_view text) { printed += text; };
    const auto never = [] { return false; };
    const Status status = run_submit(command_, console, context_.backend, context_.client, never).status();
    Json job = read_json(printed);
    RS_CHECK(!status.ok() || has(job, "job"), "a detached submission prints its job");
    if (!has(job, "job")) return status;
    return job;
  }

 private:
  void add(const Status& error, std::string_view near = {}) {
    if (error.ok()) return;
    first_error_.Update(error);
    const bool is_in_script = report_of(error).message.starts_with(kDraftFile);
    errors_.push_back(draft_error(is_compiled_ && !is_in_script ? without_place(error) : error, order_.text, near));
  }

  // A text is not wrong because the token may not ask the server of a source for its columns.
  void add_unless_forbidden(const Status& error, std::string_view near = {}) {
    if (order_.kind == InspectionOrder::Kind::kCheck && error_id(error) == ErrorId::kReadOnlyToken)
      is_partial_ = true;
    else
      add(error, near);
  }

  Json response() const {
    Json json = {{"errors", errors_}, {"warnings", warnings_}};
    if (!is_partial_) return json;
    json["partial"] = true;
    json["warnings"].push_back(
        "the job was not checked against the columns of its sources, because a read-only token cannot make the node "
        "connect to other systems");
    return json;
  }

  void parse() {
    if (is_job_file_text(order_.text)) {
      command_.words = {std::string(kDraftFile)};
      context_.files->put(command_.words[0], order_.text);
      StatusOr<JobFile> file = load_job_file(command_.words[0], context_.console, context_.files);
      add(file.status());
      if (!file.ok()) return;
      for (const Status& fault : file->faults) add(fault);
      if (errors_.empty()) job_ = std::move(file->job);
    } else {
      command_.words = {std::string(absl::StripTrailingAsciiWhitespace(order_.text))};
      if (names_job_file(command_.words[0]) || command_.words[0].ends_with(".sql")) command_.words[0] += ' ';
      if (sql::looks_like_sql(command_.words[0]))
        compile({.text = command_.words[0], .path = std::string(kDraftFile)});
      else
        take_job(parse_job(command_.words[0]));
    }
    if (job_ && sql::has_query_stage(*job_)) compile({.job = job_});
    if (job_) refuse_local_files(*job_, order_.sample.has_value());
    if (job_) refuse_local_sink(*job_);
    if (job_ && !may_read(*job_)) job_.reset();
    if (!errors_.empty() || is_partial_) return;
    ClientCommand command = command_;  // It receives the options of a job file.
    add(read_job_definition(command.words[0], context_.console, context_.backend, context_.client, &command).status());
    add(option_fields(command).status());
    emits_changes_ = !command.emit.empty();
    quarantines_ = !command.on_error.empty() && command.on_error != "fail";
  }

  void take_job(StatusOr<JobSpec> job) {
    add(job.status());
    job_ = job.ok() ? std::optional(*std::move(job)) : std::nullopt;
  }

  void compile(const Query& query) {
    const StatusOr<sql::CompiledQuery> compiled = compile_query(query, [this](JobSpec* job) { return inspect(job); });
    job_.reset();
    if (!errors_.empty()) return;       // A source was refused.
    is_compiled_ = !query.is_script();  // The errors of a stage are placed within its query.
    if (!compiled.ok()) return add_unless_forbidden(compiled.status());
    if (compiled->explains)
      return add(make_error(ErrorId::kQuery, "`EXPLAIN` is not a job", {{"next", "remove it, or use rainstorm sql"}}));
    is_compiled_ = true;
    take_job(compiled_job(*compiled, query, context_.console, context_.files));
    if (job_ && order_.sample && job_->inputs() > 1 && query.is_script())
      add(make_error(ErrorId::kQuery, "your own lines can replace the source only in a query that has just one",
                     {{"next", "clear the lines to preview the query on its sources"}}));
  }

  // A source is sampled only if the job would be allowed to read it. The lines of a preview replace the first one.
  StatusOr<sql::SourceSize> inspect(JobSpec* job) {
    if (order_.sample && replaced_source_.empty()) replaced_source_ = one_line({.source = job->source});
    const bool is_replaced = one_line({.source = job->source}) == replaced_source_;
    refuse_local_files(*job, is_replaced);
    if (!errors_.empty() || !may_read(*job)) return first_error_;
    sql::SourceSize first;
    for (size_t input = is_replaced ? 1 : 0; input < job->inputs(); ++input) {
      RS_ASSIGN_OR_RETURN(size, inspect_through_node(input, context_.client, job));
      if (input == 0) first = {size.bytes, size.rows};
    }
    if (!is_replaced || job->source.format == TableFormat::kNone) return first;
    const auto sample = [this](size_t) { return TableSample{"sample", order_.sample.value_or(""), true}; };
    RS_ASSIGN_OR_RETURN(table, recognize_table(input_job(*job, 0), 1, sample));
    job->source.table = std::move(table);
    return first;
  }

  void refuse_local_files(const JobSpec& job, bool has_sample) {
    for (size_t input = has_sample ? 1 : 0; input < job.inputs(); ++input) {
      const SourceSpec& source = job.source_of(input);
      if (source.on_cluster()) continue;
      add(needs_local_files(source.is_stdin() ? "the job has no source" : "the source is not in the cluster",
                            "begin with stream:NAME or hydfs:NAME"),
          first_name(source));
    }
    for (const StageSpec& stage : job.stages) {
      if (is_lookup(stage))
        add(needs_local_files("lookup reads its table from your machine", "join a hydfs: file instead"), stage.text);
      if (stage.kind == StageSpec::Kind::kProgram && stage.argv[0].find('/') != std::string::npos)
        add(needs_local_files(stage.argv[0] + " is a path on your machine", "name a program in the PATH of the nodes"),
            stage.argv[0]);
    }
    if (has_schema_file(job))
      add(needs_local_files("schema= names a file on your machine", "use a schema registry"), "schema=");
  }

  void refuse_local_sink(const JobSpec& job) {
    if (job.sink.is_local_file() || (job.sink.is_table() && !job.sink.on_cluster()))
      add(needs_local_files("the sink is not in the cluster", "end with > stream:NAME or > hydfs:NAME"),
          job.sink.path.empty() ? (job.sink.json ? "json:-" : "csv:-") : job.sink.path);
  }

  // An inspector reads with the node's own rights.
  bool may_read(const JobSpec& job) {
    for (size_t input = 0; order_.read_only && input < job.inputs(); ++input) {
      for (const PathPattern& path : job.source_of(input).paths) {
        if (!holds_job_text(path.text)) continue;
        add(job_text_is_hidden(path.text), path.text);
        return false;
      }
    }
    return true;
  }

  void check_source(const SourceSpec& source) {
    if (source.connector().location != Location::kCluster) return;  // Only a table is looked at, for its columns.
    add(source.scheme == "stream" ? call_(storage::Stat{{.name = first_name(source)}}).status()
                                  : list_cluster_files(source, call_).status(),
        first_name(source));
  }

  // The names in JSON or after `parse` are known only from the rows, so a check refuses what a preview would refuse. It
  // runs no program and connects to no server.
  void try_samples(const JobSpec& typed) {
    std::vector<std::string> samples;
    for (size_t input = 0; input < job_->inputs(); ++input) {
      StatusOr<std::string> sample = job_->source_of(input).on_cluster() ? sample_of(input) : absl::NotFoundError("");
      if (!sample.ok() || sample->empty()) return;
      samples.push_back(*std::move(sample));
    }
    const Status run = preview_job(typed, samples, false).status();
    if (error_id(run) != ErrorId::kReadOnlyToken && error_id(run) != ErrorId::kInspectionLimit) add(run);
  }

  // To the parser, a misspelled verb is a program. The other nodes are assumed to have the programs of this one.
  void check_programs() {
    for (const StageSpec& stage : job_->stages) {
      const std::string& name = stage.argv[0];
      if (stage.kind != StageSpec::Kind::kProgram || name.find('/') != name.npos || is_installed(name)) continue;
      const std::string verb = near_verb(name);
      add(make_error(ErrorId::kProgramStart, "`" + name + "` is neither a verb nor a program on " + context_.start.node,
                     {{"next", verb.empty() ? "see rainstorm help verbs" : "did you mean " + verb + "?"}}));
    }
  }

  std::optional<ClusterPlan> plan() {
    JobSpec job = *job_;
    job.describes_outputs = true;
    StatusOr<ClusterPlan> planned = check_cluster_job(std::move(job), false, emits_changes_);
    add(planned.status());
    if (!planned.ok()) return std::nullopt;
    warnings_ = planned->notes;
    return *std::move(planned);
  }

  // The newest lines of a stream, unless its header is needed. Otherwise the beginning of the first file with data.
  StatusOr<std::string> sample_of(size_t input) const {
    const JobSpec alone = input_job(*job_, input);
    const SourceSpec& source = alone.source;
    RS_CHECK(source.on_cluster(), "local sources were refused");
    if (source.is_generated()) return range_beginning(source, kSampleBytes);
    if (source.is_external())
      return make_error(ErrorId::kNotYet, "a preview does not read from " + source.scheme + ":",
                        {{"next", "give the preview a sample"}});
    if (source.scheme == "stream" && source.format != TableFormat::kCsv) {
      RS_ASSIGN_OR_RETURN(last, read_last_lines({.name = first_name(source)}, 0, kSampleBytes, call_));
      return std::move(last.lines);
    }
    if (source.scheme == "stream") {
      RS_ASSIGN_OR_RETURN(samples, sample_live_source(alone, call_));
      return std::move(samples.at(0).text);
    }
    RS_ASSIGN_OR_RETURN(files, list_cluster_files(source, call_));
    const auto file = std::ranges::find_if(files, [](const InputFile& each) { return each.at_start.size > 0; });
    if (file == files.end()) return std::string();
    RS_ASSIGN_OR_RETURN(sample, sample_cluster_file(*file, call_));
    if (const Packing packing = packing_of(sample.text); packing == Packing::kGzip || packing == Packing::kZstd) {
      sample.text = unpack_beginning(packing, sample.text, kSampleBytes);
      sample.whole &= sample.text.size() < kSampleBytes;
    }
    if (packing_of(sample.text) != Packing::kNone)
      return make_error(ErrorId::kInputKind, "hydfs:" + file->path + " is binary or in UTF-16",
                        {{"next", "give the preview a sample"}});
    if (!sample.whole) sample.text.resize(sample.text.rfind('\n') + 1);
    return std::move(sample.text);
  }

  Json describe(const Preview& preview) {
    constexpr size_t kMaxRefusedRows = 20, kMaxBytes = size_t{1} << 20;
    for (const std::string& warning : preview.warnings)
      if (std::ranges::count(warnings_, warning) == 0) warnings_.push_back(warning);
    size_t end = 0;
    for (uint64_t rows = 0; rows < order_.rows && end < std::min(preview.lines.size(), kMaxBytes); ++rows)
      end = preview.lines.find('\n', end) + 1;
    Json table = row_table(preview.shape, std::string_view(preview.lines).substr(0, end), order_.rows);
    Json refused = quarantine_rows(preview.refused, false);
    const Json late = quarantine_rows(preview.refused, true);
    if (!refused.empty() && !quarantines_)
      warnings_.push_back("the stages refuse " + count_of(refused.size(), "line", "lines") +
                          " of the sample; without a quarantine, the first such line fails the job");
    if (!late.empty()) warnings_.push_back("the sample has " + count_of(late.size(), "late row", "late rows"));
    refused.insert(refused.end(), late.begin(), late.end());
    if (refused.size() > kMaxRefusedRows) refused.erase(refused.begin() + kMaxRefusedRows, refused.end());
    table.update({{"more", end < preview.lines.size()}, {"input_lines", preview.input_lines}, {"refused", refused}});
    table.update(response());
    return table;
  }

  const InspectorContext& context_;
  const InspectionOrder& order_;
  const StorageCall call_;
  ClientCommand command_;
  std::optional<JobSpec> job_;   // Not set if the text does not parse.
  bool is_compiled_ = false;     // Further errors are about another text than that of the editor.
  std::string replaced_source_;  // The source of a query for which the sample stands.
  bool is_partial_ = false;      // A part of the check was left out.
  bool emits_changes_ = false, quarantines_ = false;
  Status first_error_;
  Json errors_ = Json::array();
  std::vector<std::string> warnings_;
};
}  // namespace

Json check_draft(const InspectorContext& context) { return Draft(context).check(); }
Json preview_draft(const InspectorContext& context) { return Draft(context).preview(); }

StatusOr<Json> submit_draft(const InspectorContext& context) {
  RS_CHECK(!context.start.order.read_only, "the node has refused a read-only token");
  return Draft(context).submit();
}
}  // namespace rs
