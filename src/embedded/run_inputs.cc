#include "embedded/run_inputs.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "codecs/packed_file.h"
#include "connectors/file/input_digest.h"
#include "embedded/run_table.h"
#include "embedded/state_folder.h"
#include "embedded/text_end.h"
#include "format/file_view.h"
#include "format/table/record_view.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "lifecycle/rebuild.h"
#include "operators/registry.h"
#include "plan/bind/bind.h"
#include "plan/bind/dates.h"
#include "plan/bind/inputs.h"
#include "plan/bind/pending_time.h"
#include "plan/sample/avro_tables.h"
#include "plan/sample/doubtful_rows.h"
#include "plan/stored/stored_plan.h"
#include "plan/syntax/job_text.h"

namespace rs {
RunInputs::RunInputs(const Deps& deps, StateJob* record)
    : deps_(deps), record_(*record), stdin_(as_text(io::std_in(), "standard input", "FILE", &stdin_schema_)) {}

Status RunInputs::sample_stdin() {
  const JobSpec& job = deps_.site.job;
  const auto holds_rows_back = [](const StageSpec& stage) {
    const VerbDescriptor* verb = find_verb(stage.argv[0]);
    return verb != nullptr && (verb->traits.stateful || verb->traits.keys == KeyEffect::kSets);
  };
  const auto has_delay = [](const StageSpec& stage) { return stage.arguments.find("delay=") != std::string::npos; };
  const bool answers_early = deps_.options.emit_changes || std::ranges::none_of(job.stages, holds_rows_back) ||
                             std::ranges::any_of(job.stages, has_delay);
  // Rows that wait for a full sample would all seem to arrive at once.
  const bool patient = (!job.sink.is_stdout() || !answers_early) && std::ranges::none_of(job.stages, follows_arrival);
  for (size_t input = 0; input < count(); ++input) {
    const bool is_piped = source(input).is_stdin() && deps_.site.listed[input].files.empty();
    if (source(input).format == TableFormat::kNone || !is_piped) continue;
    RS_CHECK(!stdin_sample_, "a job reads standard input once");
    const std::string reading = may_have_earlier_rules() ? avro_reading_of_resent_pipe(source(input))
                                                         : reading_of_pipe(source(input), job.rules());
    if (!reading.empty()) stdin_ = as_text(io::std_in(), "standard input", "FILE", &stdin_schema_, reading);
    RS_ASSIGN_OR_RETURN(sample, take_sample(*stdin_, "standard input", UINT64_MAX, patient));
    stdin_ = std::make_unique<RewoundFile>(std::move(stdin_), sample.text, sample.whole);
    if (source(input).format == TableFormat::kCsv && !sample.whole)
      stdin_ = keeping_end(std::move(stdin_), &stdin_end_);
    sample.schema = stdin_schema_;
    stdin_sample_ = std::move(sample);
  }
  return Ok();
}

// The state is not locked yet. Whatever is wrong with it is reported when it is opened.
bool RunInputs::may_have_earlier_rules() const {
  const RunOptions& options = deps_.options;
  if (!options.state) return false;
  const auto record =
      options.fresh ? std::nullopt : read_job_record(*options.state, &deps_.directory).value_or(std::nullopt);
  const uint32_t revision = record             ? decode_plan(record->plan).value_or(StoredPlan()).graph.revision
                            : options.snapshot ? options.snapshot->job.graph.revision
                                               : deps_.site.job.revision.number;
  return !rules_of({.number = revision}).guards_external_data;
}

void RunInputs::warn_of_totals() const {
  std::vector<std::string> notes;
  if (!stdin_end_.empty() && deps_.watch.warn) note_totals("standard input", stdin_end_, &notes);
  for (const std::string& note : notes) deps_.watch.warn(note);
}

Status RunInputs::begin_change(std::vector<std::optional<uint32_t>> origins) {
  RS_ASSIGN_OR_RETURN(stored, decode_plan(record_.plan));
  origins_ = std::move(origins);
  StateJob& former = former_.emplace(record_);
  record_.joined.resize(count() - 1);
  for (size_t input = 0; input < count(); ++input) {
    const RunSite::Listed& listed = deps_.site.listed[input];
    if (is_added(input)) RS_RETURN_IF_ERROR(listed.missing);
    if (is_added(input) && source(input).is_stdin()) return update_refused("an update cannot add standard input");
    record_.set_input(
        input, is_added(input) ? StateInput{listed.files, listed.packed} : former.copy_of_input(*origins_[input]));
  }
  if (const std::optional<Uuid> id = external_id_of_inputs(stored.graph)) deps_.cluster.external().continue_job(*id);
  for (size_t input = 0; input < count(); ++input)
    if (is_added(input)) RS_RETURN_IF_ERROR(deps_.cluster.resolve_source(input, &record_));
  return Ok();
}

Graph RunInputs::former_graph() const {
  const StateJob& former = former_.value();
  Graph graph = decode_plan(former.plan).value().graph;
  graph.files = former.files;
  for (size_t i = 0; i < graph.joined.size(); ++i) graph.joined[i].files = former.joined.at(i).files;
  for (size_t input = 0; input < count(); ++input) {
    if (is_added(input)) continue;
    const uint32_t old = origins_[input].value();
    std::string& config = (old == 0 ? graph.source : graph.joined[old - 1].source).config;
    if (source(input).is_external())  // Its former address may be gone.
      config = respelled_like(former.copy_of_input(old).config, config);
    (old == 0 ? graph.find_logs : graph.joined[old - 1].find_logs) = deps_.site.log_finder(input);
    (old == 0 ? graph.files : graph.joined[old - 1].files) = record_.input(input).files;  // Some may have been renamed.
  }
  return graph;
}

StateJob RunInputs::record_to_save() const {
  StateJob record = record_;
  if (!former_) return record;
  record.set_input(0, former_->copy_of_input(0));
  record.joined = former_->joined;
  return record;
}

void RunInputs::take_listed_files() {
  record_.joined.resize(count() - 1);
  for (size_t input = 0; input < count(); ++input) {
    record_.input(input).files = deps_.site.listed[input].files;
    record_.input(input).packed = deps_.site.listed[input].packed;
  }
}

StatusOr<SourceTable> RunInputs::recognize(Start start, const JobSpec& alone, size_t input) {
  const std::vector<InputFile>& files = record_.input(input).files;
  if (stdin_sample_ && alone.source.is_stdin()) {
    RS_ASSIGN_OR_RETURN(table, recognize_table(alone, 1, [this](size_t) { return *stdin_sample_; }));
    if (!std::exchange(stdin_has_view_, true)) stdin_ = record_view(std::move(stdin_), table.files[0]);
    return std::move(table);
  }
  if (records_table(alone.source) && start == Start::kResumed)
    return recorded_table(alone.source.format, record_.input(input).table, files.size());
  if (start == Start::kOnlyPlanned && !deps_.options.only_connects && alone.source.is_external()) {
    // A plan is shown without the server, unless the job needs the columns.
    JobSpec job = deps_.site.job;
    StatusOr<SourceTable> table = recognize_table(alone, 0, nullptr);
    if (table.ok() && table->format == TableFormat::kJson) job.source_of(input).table = *table;
    if (job.source_of(input).table && bind_job(job).ok()) {
      table->description = "not sampled";
      return table;
    }
  }
  if (records_table(alone.source))
    return recognize_first_start(
        {alone, files, deps_.directory, deps_.cluster, deps_.watch, start == Start::kFirst, input});
  const bool decodes_all = alone.source.codec == nullptr || !alone.rules().reads_formats_alike;
  const bool needs_ends = alone.source.format == TableFormat::kCsv && are_cheap_to_read_twice(files);
  const auto sample_of = [&](size_t file) {
    StatusOr<TableSample> sample =
        sample_file(files[file].path, files[file].at_start.size, deps_.directory, decodes_all);
    if (needs_ends && sample.ok() && !sample->whole && sample->end.empty())
      sample->end = end_of_packed_file(files[file].path, deps_.directory);
    return sample;
  };
  RS_ASSIGN_OR_RETURN(table, recognize_table(alone, files.size(), sample_of));
  if (!alone.source.is_stdin()) add_directory_columns(alone, typed_paths(input), &table);
  return std::move(table);
}

// The recorded paths are absolute, but the working directory gives no columns unless the job spells it.
std::vector<std::string> RunInputs::typed_paths(size_t input) const {
  const bool is_absolute =
      std::ranges::any_of(source(input).paths, [](const PathPattern& path) { return path.text.starts_with('/'); });
  const std::string base = is_absolute ? "" : deps_.options.working_directory + "/";
  std::vector<std::string> paths;
  for (const InputFile& file : record_.input(input).files) {
    const std::string_view shared(file.path.begin(), std::ranges::mismatch(file.path, base).in1);
    paths.push_back(file.path.substr(shared.rfind('/') + 1));
  }
  return paths;
}

Status RunInputs::recognize_tables(Start start, JobSpec* job) {
  RS_CHECK(job->joined.size() == record_.joined.size(), "the record has each input");
  for (size_t input = 0; input < job->inputs(); ++input) {
    SourceSpec& spec = job->source_of(input);
    if (spec.format == TableFormat::kNone || spec.table) continue;
    RS_ASSIGN_OR_RETURN(table, recognize(is_added(input) ? Start::kFirst : start, input_job(*job, input), input));
    spec.table = std::move(table);
  }
  return Ok();
}

Status RunInputs::find_dates(int64_t wall_ns, JobSpec* job) {
  RS_CHECK(job->rules().checks_times, "older jobs store no dates");
  for (size_t input = 0; input < count(); ++input) {
    if (is_changing() && !is_added(input)) continue;
    std::vector<int64_t> of_objects;
    if (source(input).is_external() && !record_.input(input).config.empty()) {  // It has been resolved, and is cached.
      RS_ASSIGN_OR_RETURN(found, deps_.cluster.resolve_external_source(input));
      of_objects = std::move(found.input.dates);
    }
    std::vector<InputFile> files = record_.input(input).files;
    // Without a state, a file on standard input is read like a pipe, and is not listed.
    if (const std::optional<std::string> path =
            files.empty() && source(input).is_stdin() ? io::stdin_file() : std::nullopt)
      files.push_back({*path, deps_.directory.stat(*path).value_or(io::FileStat())});
    job->source_of(input).dates = dates_at_first_start(source(input), files, std::move(of_objects), wall_ns);
  }
  return Ok();
}

bool RunInputs::has_fixed_local_files(size_t input) const {
  return !source(input).on_cluster() && !source(input).unbounded();
}

Status RunInputs::complete_record(const JobSpec& job) {
  for (size_t input = 0; input < count(); ++input) {
    if (is_changing() && !is_added(input)) continue;
    const SourceSpec& spec = job.source_of(input);
    if (spec.table && records_table(spec)) record_.input(input).table = words_of(*spec.table);
    if (has_fixed_local_files(input)) RS_RETURN_IF_ERROR(digest_inputs(&record_.input(input).files, &deps_.directory));
  }
  return Ok();
}

Status RunInputs::compare_with_record() {
  RS_CHECK(record_.joined.size() + 1 == count(), "the state has the same sources");
  for (size_t input = 0; input < count(); ++input) {
    if (is_added(input)) continue;
    if (has_fixed_local_files(input)) recognize_inputs(&record_.input(input).files, &deps_.directory);
    RS_RETURN_IF_ERROR(check_same_stdin(input));
    if (!source(input).on_cluster() && deps_.watch.warn) warn_of_growth(input);
  }
  return Ok();
}

Status RunInputs::check_unchanged_since_finish() const {
  for (size_t input = 0; input < count(); ++input) {
    if (!has_fixed_local_files(input)) continue;
    for (const InputFile& file : record_.input(input).files) {
      const InputChange change = change_of_input(file, &deps_.directory);
      if (change == InputChange::kNone) continue;
      const std::string what = absl::StrCat(file.path, change == InputChange::kCertain ? " has" : " may have",
                                            " changed since the job read it, and the job has already finished");
      if (change == InputChange::kCertain && deps_.site.job.rules().guards_external_data)
        return make_error(ErrorId::kInputChanged, what,
                          {{"next", "add --fresh to run the job again, or choose another --state and output"}});
      if (deps_.watch.warn) deps_.watch.warn(what);
    }
  }
  return Ok();
}

bool RunInputs::reads_pipe() const {
  for (size_t input = 0; input < std::min(count(), record_.joined.size() + 1); ++input)
    if (source(input).is_stdin() && record_.input(input).files.empty()) return true;
  return false;
}

// What is committed came from the first file, so another one on standard input makes another job.
Status RunInputs::check_same_stdin(size_t input) const {
  const std::vector<InputFile>&recorded = record_.input(input).files, &now = deps_.site.listed[input].files;
  if (!source(input).is_stdin() || recorded.empty()) return Ok();
  if (!now.empty() && now[0].at_start.inode == recorded[0].at_start.inode) return Ok();
  return make_error(
      ErrorId::kJobChanged, "standard input is not the file that this state was started with",
      {{"where", recorded[0].path},
       {"next", "redirect that file again, choose another --state and output, or start over with --fresh"}});
}

void RunInputs::warn_of_growth(size_t input) const {
  const auto& warn = deps_.watch.warn;
  const RunSite::Listed& listed = deps_.site.listed[input];
  if (source(input).unbounded()) {
    if (error_id(listed.missing) == ErrorId::kNoInput)
      warn(report_of(listed.missing).message + "; reading what remains of the log and waiting for a new file");
    return;
  }
  const std::vector<InputFile>& recorded = record_.input(input).files;
  if (!source(input).is_stdin() && listed.files.size() > recorded.size())
    warn(absl::StrCat("there are ", listed.files.size(), " input files now; reading only the ", recorded.size(),
                      " that existed when the job first started"));
  for (const InputFile& file : recorded) {
    const StatusOr<io::FileStat> now = deps_.directory.stat(file.path);
    if (now.ok() && now->size > file.at_start.size)
      warn(absl::StrCat(file.path, " has grown since the job first started; reading only its original ",
                        file.at_start.size, " bytes"));
  }
}

// Progress bars write a CR without LF too, so it does not end a line. Only the first file is examined.
void RunInputs::warn_of_line_ends() const {
  const bool is_local_text = source(0).format == TableFormat::kNone && !source(0).on_cluster() && !record_.packed;
  if (!deps_.watch.warn || !is_local_text || record_.files.empty()) return;
  const std::string& path = record_.files[0].path;
  const StatusOr<std::unique_ptr<io::File>> file = deps_.directory.open(path, io::OpenMode::kRead);
  char bytes[4096];
  const std::string_view head(bytes, file.ok() ? (*file)->read(0, bytes).value_or(io::ReadResult{}).size : 0);
  if (head.find('\n') == head.npos && std::ranges::count(head, '\r') > 1)
    deps_.watch.warn(path + " seems to use CR line endings, so it is read as one line; convert it with tr '\\r' '\\n'");
}

std::vector<ResolvedInput> RunInputs::resolved() const {
  std::vector<ResolvedInput> inputs;
  for (size_t input = 0; input < count(); ++input) {
    const StateJob::InputFields recorded = record_.input(input);
    inputs.push_back({recorded.files, recorded.config, recorded.packed, deps_.site.log_finder(input)});
  }
  return inputs;
}

std::string RunInputs::description(size_t input) const {
  if (source(input).on_cluster()) return one_line({.source = source(input)});
  const std::vector<InputFile>& files = record_.input(input).files;
  if (source(input).is_stdin() && files.empty()) return "stdin:";
  uint64_t bytes = 0;
  for (const InputFile& file : files) bytes += file.at_start.size;
  return absl::StrCat(files.size() == 1 ? files[0].path : absl::StrCat(files.size(), " files"), " (", bytes, " bytes)");
}
}  // namespace rs
