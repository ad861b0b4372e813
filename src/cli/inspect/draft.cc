// Checks, previews and submits a job that was sent as text.
#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "api/secrets.h"
#include "base/check.h"
#include "base/error.h"
#include "base/pending_name.h"
#include "cli/client/jobs/job_request.h"
#include "cli/client/jobs/submit.h"
#include "cli/client/jobs/submit_table.h"
#include "cli/format.h"
#include "cli/inspect/draft_columns.h"
#include "cli/inspect/draft_error.h"
#include "cli/inspect/finite_query.h"
#include "cli/inspect/input_sample.h"
#include "cli/inspect/inspector.h"
#include "cli/inspect/row_table.h"
#include "cli/inspect/stored_plan.h"
#include "cli/options.h"
#include "cli/query/sources.h"
#include "embedded/preview.h"
#include "io/surroundings.h"
#include "node/client_machine.h"
#include "plan/bind/inputs.h"
#include "plan/bind/lookup_tables.h"
#include "plan/bind/output_names.h"
#include "plan/bind/schema_files.h"
#include "plan/sample/recognize.h"
#include "plan/syntax/compiled_stage.h"
#include "plan/syntax/job_file.h"
#include "plan/syntax/job_text.h"
#include "serve/script_objects.h"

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

// A script serves its materialized views unless it ends with a query. This returns the name of the last one.
std::optional<std::string> last_served_view(const std::string& script) {
  std::optional<std::string> name;
  for (const serve::ScriptObject& object : serve::objects_of_script(script)) {
    if (!object.is_relation() && object.end == "-") return std::nullopt;
    if (object.kind == serve::ScriptObject::Kind::kMaterializedView) name = object.name;
  }
  return name;
}

struct InspectedInput {
  std::optional<SourceTable> table;
  InputSize size;
};
// A check compiles several scripts, but looks at each source once.
using InspectedInputs = std::map<std::string, StatusOr<InspectedInput>>;

enum class DraftSources : uint8_t { kAsWritten, kFinite };

class Draft {
 public:
  Draft(const InspectorContext& context, InspectionOrder order, DraftSources sources, InspectedInputs* inspected)
      : context_(context),
        order_(std::move(order)),
        ends_sources_(sources == DraftSources::kFinite),
        call_(storage_calls(context.client)),
        inspected_(*inspected) {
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
      add_unless_forbidden(recognize_tables({}, &*job_, context_), first_name(job_->source));
    const std::optional<JobPlan> planned = plan();
    if (errors_.empty() && !command_.serve) try_samples(typed);
    Json json = response();
    if (command_.serve) json["serves_views"] = true;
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
    std::vector<std::vector<Sample>> samples;
    Json inputs = Json::array();
    for (size_t input = 0; job_ && errors_.empty() && input < job_->inputs(); ++input) {
      const SourceSpec& source = job_->source_of(input);
      StatusOr<InputSample> sample;
      if (input == 0 && order_.sample)
        sample = InputSample{InputSample::Part::kOwn, {{.text = *order_.sample}}};
      else
        sample = sample_input(*job_, input, call_);
      add(sample.status(), first_name(source));
      if (!sample.ok()) break;
      // The compiler makes rows of constants from a range.
      if (!is_compiled_ || !source.is_generated() || sample->part != InputSample::Part::kAll)
        inputs.push_back(describe_sample(source, *sample));
      if (source.settings.contains("from") && sample->part != InputSample::Part::kOwn)
        warn("a preview ignores from=, so its sample may have lines that the job would skip");
      samples.push_back(std::move(sample->files));
    }
    if (!job_ || !errors_.empty()) return describe(Preview(), Json::array());
    if (const size_t sinks = job_->sinks().size(); sinks > 1)
      warn(absl::StrCat("the job has ", sinks, " results, and a preview shows only the last one"));
    // Unlike cells, JSON tells null from empty text. With types=, it also keeps NaN and the infinities.
    const bool replaces_cells = is_script_ && !job_->sink.json;
    if (replaces_cells) job_->sink = {.options = {{"types", ""}}, .json = true};
    const StatusOr<Preview> run = run_on(samples);
    add(run.status());
    if (!run.ok()) return describe(Preview(), Json::array());
    Json table = describe(*run, inputs);
    if (replaces_cells && !run->shape.columns.empty()) table["format"] = "columns";
    return table;
  }

  // True if the text has a query that was refused, and that may be valid once its sources end.
  bool may_be_only_for_preview() const {
    const auto has_failed = [](const auto& entry) { return !entry.second.ok(); };
    return is_live_query_ && !errors_.empty() && std::ranges::none_of(inspected_, has_failed);
  }

  // The result refers to this draft.
  std::vector<ScriptTable> tables() const {
    if (is_script_) return tables_in_script(order_.text);
    return typed_job_ ? tables_of_job(*typed_job_) : std::vector<ScriptTable>();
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
  void add(Status error, std::string_view near = {}) {
    if (error.ok()) return;
    if (is_script_) error = with_advice_for_cluster(error);
    first_error_.Update(error);
    ErrorReport report = report_of(error);
    const bool is_in_script = report.message.starts_with(kDraftFile);
    for (auto& [name, value] : report.details) value = in_typed_script(value);
    if (finite_script_) error = make_error(report.row->id, in_typed_script(report.message), report.details);
    errors_.push_back(draft_error(is_compiled_ && !is_in_script ? without_place(error) : error, order_.text, near));
  }

  std::string in_typed_script(const std::string& message) const {
    return finite_script_ ? with_original_places(message, *finite_script_, order_.text) : message;
  }

  void warn(const std::string& warning) {
    std::string text = in_typed_script(warning);
    if (std::ranges::count(warnings_, text) == 0) warnings_.push_back(std::move(text));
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
    const bool is_file = is_job_file_text(order_.text);
    command_.words = {is_file ? std::string(kDraftFile) : std::string(absl::StripTrailingAsciiWhitespace(order_.text))};
    std::string& argument = command_.words[0];
    if (is_file) context_.files->put(argument, order_.text);
    if (!is_file && (names_job_file(argument) || argument.ends_with(".sql"))) argument += ' ';
    is_script_ = !is_file && sql::looks_like_sql(argument);
    if (is_script_) {
      compile_script(argument);
    } else {
      StatusOr<JobFile> file = load_job(argument, context_.console, context_.files);
      if (!file.ok()) return add(file.status());
      for (const Status& fault : file->faults) add(fault);
      if (file->faults.empty()) job_ = std::move(file->job);
      typed_job_ = job_ || is_file ? job_ : complete_part_of(argument);
    }
    if (job_ && !is_script_ && sql::has_query_stage(*job_)) {
      JobSpec finite = *job_;
      is_live_query_ = end_sources(&finite);
      compile({.job = ends_sources_ ? finite : *job_});
    }
    if (job_) refuse_local_files(*job_, order_.sample.has_value());
    if (job_ && !(is_script_ && order_.kind == InspectionOrder::Kind::kPreview)) refuse_local_sink(*job_);
    if (job_ && !may_read(*job_)) job_.reset();
    if (!errors_.empty() || is_partial_) return;
    ClientCommand command = command_;  // It receives the options of a job file.
    add(read_job_definition(command.words[0], context_.console, context_.backend, context_.client, &command).status());
    add(option_fields(command).status());
    emits_changes_ = !command.emit.empty();
    quarantines_ = !command.on_error.empty() && command.on_error != "fail";
  }

  void compile_script(std::string script) {
    const std::optional<std::string> view = last_served_view(script);
    command_.serve = view && order_.kind != InspectionOrder::Kind::kPreview;
    if (view && !command_.serve) script += "\n;SELECT * FROM " + quoted_view(*view);
    FiniteScript finite(script);
    is_live_query_ = finite.was_endless();
    if (ends_sources_ && is_live_query_) finite_script_ = std::move(finite);
    compile({.text = finite_script_ ? finite_script_->text() : script,
             .path = std::string(kDraftFile),
             .serves_views = command_.serve});
  }

  void compile(Query query) {
    query.start_clock(context_.backend);
    const StatusOr<sql::CompiledQuery> compiled = compile_query(query, [this](JobSpec* job) { return inspect(job); });
    job_.reset();
    if (!errors_.empty()) return;       // A source was refused.
    is_compiled_ = !query.is_script();  // The errors of a stage are placed within its query.
    if (!compiled.ok()) return add_unless_forbidden(compiled.status());
    if (compiled->explains)
      return add(make_error(ErrorId::kQuery, "`EXPLAIN` is not a job", {{"next", "remove it, or use rainstorm sql"}}));
    is_compiled_ = true;
    StatusOr<JobSpec> job = compiled_job(*compiled, query, context_.console, context_.files);
    add(job.status());
    job_ = job.ok() ? std::optional(*std::move(job)) : std::nullopt;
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
      RS_ASSIGN_OR_RETURN(size, inspect_once(input, job));
      if (input == 0) first = {size.bytes, size.rows};
    }
    if (!is_replaced || job->source.format == TableFormat::kNone) return first;
    const auto sample = [this](size_t) { return TableSample{"sample", order_.sample.value_or(""), true}; };
    RS_ASSIGN_OR_RETURN(table, recognize_table(input_job(*job, 0), 1, sample));
    job->source.table = std::move(table);
    return first;
  }

  StatusOr<InputSize> inspect_once(size_t input, JobSpec* job) {
    SourceSpec& source = job->source_of(input);
    const auto [entry, is_new] =
        inspected_.try_emplace(absl::StrCat(input, source.samples_types ? "+" : "-", one_line(*job)));
    if (is_new) {
      const StatusOr<InputSize> size = inspect_through_node(input, context_.client, job);
      entry->second = size.ok() ? StatusOr<InspectedInput>(InspectedInput{source.table, *size}) : size.status();
    }
    RS_RETURN_IF_ERROR(entry->second.status());
    source.table = entry->second->table;
    return entry->second->size;
  }

  void refuse_local_files(const JobSpec& job, bool has_sample) {
    for (size_t input = has_sample ? 1 : 0; input < job.inputs(); ++input) {
      const SourceSpec& source = job.source_of(input);
      if (source.on_cluster()) continue;
      add(needs_local_files(source.is_stdin() ? "the job has no source" : "the source is not in the cluster",
                            is_script_ ? "write FROM 'json:stream:NAME' or FROM 'csv:hydfs:NAME'"
                                       : "begin with stream:NAME or hydfs:NAME"),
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
      add(needs_local_files("the sink is not in the cluster", is_script_
                                                                  ? "write TO 'json:stream:NAME' or TO 'csv:hydfs:NAME'"
                                                                  : "end with > stream:NAME or > hydfs:NAME"),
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

  // A join can make more rows than fit into memory. Only the first ones are shown, so a limit may then help.
  StatusOr<Preview> run_on(const std::vector<std::vector<Sample>>& samples) const {
    const bool runs_programs = order_.kind == InspectionOrder::Kind::kPreview && !order_.read_only;
    StatusOr<Preview> run = preview_job(*job_, samples, runs_programs);
    if (error_id(run.status()) == ErrorId::kSpillFailed && is_compiled_) {
      JobSpec limited = *job_;
      limited.stages.push_back(compiled_stage("limit", LimitArguments{.limit = order_.rows + 1}));
      run = preview_job(std::move(limited), samples, runs_programs);
    }
    if (error_id(run.status()) != ErrorId::kSpillFailed) return run;
    return make_error(ErrorId::kInspectionLimit, "the job's rows do not fit into the memory of a preview",
                      {{"next", "give it a shorter sample, filter the rows earlier, or add a limit"}});
  }

  // The names in JSON or after `parse` are known only from the rows, so a check refuses what a preview would refuse. It
  // runs no program and connects to no server. A binary format has a schema, so its rows are not decoded.
  void try_samples(const JobSpec& typed) {
    std::vector<std::vector<Sample>> samples;
    for (size_t input = 0; input < job_->inputs(); ++input) {
      const SourceSpec& source = job_->source_of(input);
      if (!source.on_cluster() || source.codec != nullptr) return;
      StatusOr<InputSample> sample = sample_input(*job_, input, call_);
      if (!sample.ok() || sample->lines() == 0) return;
      samples.push_back(std::move(sample->files));
    }
    const Status run = preview_job(typed, std::move(samples), false).status();
    const std::optional<ErrorId> id = error_id(run);
    if (id != ErrorId::kReadOnlyToken && id != ErrorId::kInspectionLimit && id != ErrorId::kSpillFailed) add(run);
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

  std::optional<JobPlan> plan() {
    JobSpec job = *job_;
    job.describes_outputs = true;
    StatusOr<JobPlan> planned = check_cluster_job(std::move(job), false, emits_changes_);
    add(planned.status());
    if (!planned.ok()) return std::nullopt;
    warnings_ = planned->notes;
    return *std::move(planned);
  }

  Json describe(const Preview& preview, const Json& inputs) {
    constexpr size_t kMaxRefusedRows = 20, kMaxBytes = size_t{1} << 20;
    for (const std::string& warning : preview.warnings) warn(warning);
    size_t end = 0;
    for (uint64_t rows = 0; rows < order_.rows && end < std::min(preview.lines.size(), kMaxBytes); ++rows)
      end = preview.lines.find('\n', end) + 1;
    Json table = preview_table(preview.shape, std::string_view(preview.lines).substr(0, end));
    Json refused = quarantine_rows(preview.refused, false);
    const Json late = quarantine_rows(preview.refused, true);
    if (!refused.empty() && !quarantines_)
      warnings_.push_back("the stages refuse " + count_of(refused.size(), "line", "lines") +
                          " of the sample; without a quarantine, the first such line fails the job");
    if (!late.empty()) warnings_.push_back("the sample has " + count_of(late.size(), "late row", "late rows"));
    refused.insert(refused.end(), late.begin(), late.end());
    if (refused.size() > kMaxRefusedRows) refused.erase(refused.begin() + kMaxRefusedRows, refused.end());
    for (Json& row : refused) row["reason"] = in_typed_script(text_in(row, "reason"));
    table["inputs"] = inputs;
    table.update({{"more", end < preview.lines.size()}, {"input_lines", preview.input_lines}, {"refused", refused}});
    table.update(response());
    return table;
  }

  const InspectorContext& context_;
  const InspectionOrder order_;
  const bool ends_sources_;
  const StorageCall call_;
  InspectedInputs& inspected_;
  ClientCommand command_;
  bool is_script_ = false, is_live_query_ = false;
  std::optional<FiniteScript> finite_script_;  // It is set if it was compiled in place of the text.
  std::optional<JobSpec> typed_job_;           // What can be parsed of a one-liner or a job file.
  std::optional<JobSpec> job_;                 // Not set if the text does not parse.
  bool is_compiled_ = false;                   // Further errors are about another text than that of the editor.
  std::string replaced_source_;                // The source of a query for which the sample stands.
  bool is_partial_ = false;                    // A part of the check was left out.
  bool emits_changes_ = false, quarantines_ = false;
  Status first_error_;
  Json errors_ = Json::array();
  std::vector<std::string> warnings_;
};

// The editor shows such a query as valid, because it can be previewed, and says what a job needs.
Json with_obstacle(Json finite, const Json& error) {
  if (!list_in(finite, "errors").empty()) return finite;
  const std::string next = text_in(error, "next");
  finite.update({{"preview_only", true}, {"endless", true}});
  finite.erase("stages");
  finite["warnings"].push_back("the query cannot be submitted as it is: " + text_in(error, "message") +
                               (next.empty() ? "" : "; " + next));
  return finite;
}
}  // namespace

Json check_draft(const InspectorContext& context) {
  constexpr uint64_t kMostListedColumns = 1000;
  InspectedInputs inspected;
  const InspectionOrder& order = context.start.order;
  Draft draft(context, order, DraftSources::kAsWritten, &inspected);
  Json checked = draft.check();
  if (draft.may_be_only_for_preview())
    checked = with_obstacle(Draft(context, order, DraftSources::kFinite, &inspected).check(), checked["errors"][0]);
  checked["sources"] = describe_tables(draft.tables(), [&](const std::string& script) {
    const InspectionOrder listing{
        .kind = order.kind, .read_only = order.read_only, .rows = kMostListedColumns, .text = script};
    return Draft(context, listing, DraftSources::kAsWritten, &inspected).preview();
  });
  return checked;
}

Json preview_draft(const InspectorContext& context) {
  InspectedInputs inspected;
  return Draft(context, context.start.order, DraftSources::kFinite, &inspected).preview();
}

StatusOr<Json> submit_draft(const InspectorContext& context) {
  RS_CHECK(!context.start.order.read_only, "the node has refused a read-only token");
  InspectedInputs inspected;
  return Draft(context, context.start.order, DraftSources::kAsWritten, &inspected).submit();
}
}  // namespace rs
