#include "embedded/preview.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "connectors/changes.h"
#include "embedded/embedded.h"
#include "embedded/journal/null_log.h"
#include "embedded/scripted_run.h"
#include "io/memory_directory.h"
#include "io/real/guardian.h"
#include "io/real/real.h"
#include "plan/bind/inputs.h"
#include "plan/sample/recognize.h"

namespace rs {
namespace {
constexpr uint64_t kPreviewMemoryBytes = uint64_t{256} << 20;
constexpr char kPreviewOutput[] = "output";

StatusOr<std::vector<InputFile>> read_samples_instead(size_t input, std::span<const Sample> samples, JobSpec* job,
                                                      io::MemoryDirectory* files) {
  RS_CHECK(!samples.empty(), "an input has a file");
  SourceSpec& source = job->source_of(input);
  // A sample has only the values of messages, so they are plain rows unless they have Debezium's envelope.
  const ChangeFormat format = change_format_of(source.settings);
  const bool has_changes =
      has_change_messages(source) ? format == ChangeFormat::kDebezium : format != ChangeFormat::kEvents;
  source.scheme = "file";
  source.paths.clear();
  source.dates = {.first_start = samples[0].now_seconds};
  std::erase_if(source.settings, [&](const auto& setting) {
    const bool is_about_changes = setting.first == "changes" || setting.first == "key";
    return setting.first != "multiline" && !(is_about_changes && has_changes);
  });
  std::vector<InputFile> read;
  for (const Sample& sample : samples) {
    files->put(sample.path, sample.text);
    source.paths.push_back({sample.path});
    RS_ASSIGN_OR_RETURN(stat, files->stat(sample.path));
    read.push_back({.path = sample.path, .at_start = stat});
  }
  if (source.format == TableFormat::kNone) return read;
  const auto sample = [&](size_t file) { return TableSample{samples[file].path, samples[file].text, true}; };
  RS_ASSIGN_OR_RETURN(table, recognize_table(input_job(*job, input), samples.size(), sample));
  table.has_all_names &= samples[0].is_whole || table.format != TableFormat::kJson;
  source.table = std::move(table);
  return read;
}

// A file keeps its directories, because their names may give columns.
StatusOr<std::vector<InputFile>> read_preview_input(size_t input, std::vector<Sample> samples, JobSpec* job,
                                                    io::MemoryDirectory* files) {
  const std::string name = input == 0 ? "sample" : absl::StrCat("sample-", input + 1);
  std::vector<std::string> paths;
  for (Sample& sample : samples) {
    sample.path = paths.emplace_back(sample.path.empty() ? name : name + "/" + sample.path);
    sample.is_whole = false;
    sample.now_seconds = io::real_clock()->wall_ns() / kSecond;
  }
  SourceSpec& source = job->source_of(input);
  drop_binary_format(&source);
  RS_ASSIGN_OR_RETURN(read, read_samples_instead(input, samples, job, files));
  if (source.table && source.table->syntax.directories.empty())
    add_directory_columns(input_job(*job, input), paths, &*source.table);
  return std::move(read);
}

StatusOr<JobPlan> plan_preview(JobSpec job, std::vector<std::vector<Sample>> samples, io::MemoryDirectory* files) {
  PlanOptions options{.cores = 1, .memory_bytes = kPreviewMemoryBytes, .quarantine = "refused"};
  std::vector<ResolvedInput> inputs;
  for (size_t input = 0; input < samples.size(); ++input) {
    RS_ASSIGN_OR_RETURN(read, read_preview_input(input, std::move(samples[input]), &job, files));
    inputs.push_back({std::move(read)});
  }
  for (StageSpec& stage : job.stages) stage.parallel = stage.parallel_most = 0;
  job.sink = {.options = job.sink.is_stdout() && job.sink.json ? job.sink.options : TableWords(),
              .json = job.sink.json};
  for (const uint32_t branch : job.sinks()) {
    if (branch == 0) continue;
    SinkSpec& sink = job.sink_of(branch);
    sink = {.json = sink.json};
    sink.scheme = "file";
    sink.path = absl::StrCat("branch-", branch);
    options.sinks[branch].is_stream = true;
  }
  job.describes_outputs = true;
  RS_ASSIGN_OR_RETURN(plan, plan_job(job, inputs, options));
  for (Graph& segment : plan.segments) {
    for (TaskSpec& task : segment.tasks) {
      if (!task.sink || !task.sink->refused) continue;
      task.sink->mode = SinkMode::kStream;
      files->put(task.sink->path, "");
    }
  }
  plan.outputs.back().shape = result_shape(std::move(job));
  return std::move(plan);
}

const ProgramSpec* first_program(const JobPlan& plan) {
  for (const Graph& segment : plan.segments)
    for (const TaskSpec& task : segment.tasks)
      if (task.program) return &*task.program;
  return plan.programs.empty() ? nullptr : &plan.programs.front();
}

StatusOr<RunReport> run_preview(const JobPlan& plan, io::Children* children, io::MemoryDirectory* files,
                                std::vector<std::string>* warnings) {
  files->put(kPreviewOutput, "");
  RS_ASSIGN_OR_RETURN(output, files->open(kPreviewOutput, io::OpenMode::kReadWrite));
  const std::unique_ptr<io::Clock> clock = io::real_clock();
  const std::unique_ptr<io::Runner> runner = io::thread_runner(*clock);
  const int64_t deadline_ns = clock->now_ns() + kPreviewSeconds * kSecond;
  NullLogStore logs;
  EmbeddedWorld world{.clock = clock.get(),
                      .directory = files,
                      .children = children,
                      .runner = runner.get(),
                      .logs = &logs,
                      .stream_out = output.get(),
                      .signals = [&] { return clock->now_ns() < deadline_ns ? 0 : 1; }};
  std::vector<std::unique_ptr<io::File>> branches;  // A preview shows only the last sink, so nobody reads these.
  for (const TaskSpec& task : plan.segments.back().tasks) {
    if (!task.sink || task.sink->refused || task.sink->branch_id == 0) continue;
    files->put(task.sink->path, "");
    RS_ASSIGN_OR_RETURN(file, files->open(task.sink->path, io::OpenMode::kReadWrite));
    world.devices[task.sink->branch_id] = branches.emplace_back(std::move(file)).get();
  }
  const RunOptions options{.memory_bytes = kPreviewMemoryBytes};
  const RunWatch watch{.warn = [warnings](const std::string& text) { warnings->push_back(text); }};
  EmbeddedJob job(plan, world, options, watch);
  RS_RETURN_IF_ERROR(job.start());
  runner->join();
  return job.report();
}
}  // namespace

StatusOr<InputFile> read_sample_instead(size_t input, const Sample& given, JobSpec* job, io::MemoryDirectory* files) {
  RS_ASSIGN_OR_RETURN(read, read_samples_instead(input, {&given, 1}, job, files));
  return std::move(read.at(0));
}

StatusOr<Preview> preview_job(JobSpec job, std::vector<std::vector<Sample>> samples, bool runs_programs) {
  RS_CHECK(samples.size() == job.inputs(), "each input has a sample");
  const bool has_branches = job.sinks().size() > 1;
  io::MemoryDirectory files;
  RS_ASSIGN_OR_RETURN(plan, plan_preview(std::move(job), std::move(samples), &files));
  const ProgramSpec* const program = first_program(plan);
  if (program != nullptr && !runs_programs)
    return make_error(ErrorId::kReadOnlyToken, "`" + program->stage + "` runs a program, and this token is read-only",
                      {{"next", "preview the stages before it, or use a token that was created without --read-only"}});
  RS_ASSIGN_OR_RETURN(children, program != nullptr ? io::start_guardian() : std::unique_ptr<io::Children>());
  Preview preview{.shape = plan.outputs.back().shape, .warnings = plan.notes};
  const StatusOr<RunReport> report = run_preview(plan, children.get(), &files, &preview.warnings);
  if (error_id(report.status()) == ErrorId::kIo && has_branches)  // Files in memory fail only when they are full.
    return make_error(ErrorId::kInspectionLimit, "one of the results is too large for a preview",
                      {{"next", "preview one result at a time"}});
  RS_RETURN_IF_ERROR(report.status());
  if (report->end == RunEnd::kStopped)
    return make_error(ErrorId::kInspectionLimit, absl::StrCat("the preview did not finish in ", kPreviewSeconds, " s"),
                      {{"next", "give it a shorter sample, or preview fewer stages"}});
  preview.lines = files.content(kPreviewOutput);
  preview.lines.resize(preview.lines.rfind('\n') + 1);
  for (const std::string& path : plan.quarantines()) preview.refused += files.content(path);
  preview.input_lines = report->tuples_in;
  return preview;
}
}  // namespace rs
