#include "embedded/preview.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "connectors/changes.h"
#include "embedded/embedded.h"
#include "embedded/journal/null_log.h"
#include "io/memory_directory.h"
#include "io/real/guardian.h"
#include "io/real/real.h"
#include "plan/bind/inputs.h"
#include "plan/table/recognize.h"

namespace rs {
namespace {
constexpr uint64_t kPreviewMemoryBytes = uint64_t{256} << 20;
constexpr char kPreviewOutput[] = "output";

StatusOr<JobPlan> plan_preview(JobSpec job, const std::vector<std::string>& samples, io::MemoryDirectory* files) {
  PlanOptions options{.cores = 1, .memory_bytes = kPreviewMemoryBytes, .quarantine = "refused"};
  std::vector<InputFile> first;
  for (size_t input = 0; input < samples.size(); ++input) {
    const Sample sample{input == 0 ? "sample" : absl::StrCat("sample-", input + 1), samples[input], false,
                        io::real_clock()->wall_ns() / kSecond};
    RS_ASSIGN_OR_RETURN(file, read_sample_instead(input, sample, &job, files));
    (input == 0 ? first : options.joined.emplace_back().files).push_back(std::move(file));
  }
  for (StageSpec& stage : job.stages) stage.parallel = stage.parallel_most = 0;
  job.sink = {.json = job.sink.json};
  for (size_t i = 0; i < job.branches.size(); ++i) {  // A preview shows only the last sink.
    job.branches[i].sink = {};
    job.branches[i].sink.scheme = "file";
    job.branches[i].sink.path = absl::StrCat("branch-", i);
  }
  job.describes_outputs = true;
  RS_ASSIGN_OR_RETURN(plan, plan_job(job, first, options));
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
  const EmbeddedWorld world{.clock = clock.get(),
                            .directory = files,
                            .children = children,
                            .runner = runner.get(),
                            .logs = &logs,
                            .stream_out = output.get(),
                            .signals = [&] { return clock->now_ns() < deadline_ns ? 0 : 1; }};
  const RunOptions options{.memory_bytes = kPreviewMemoryBytes};
  const RunWatch watch{.warn = [warnings](const std::string& text) { warnings->push_back(text); }};
  EmbeddedJob job(plan, world, options, watch);
  RS_RETURN_IF_ERROR(job.start());
  runner->join();
  return job.report();
}
}  // namespace

StatusOr<InputFile> read_sample_instead(size_t input, const Sample& given, JobSpec* job, io::MemoryDirectory* files) {
  const auto& [path, text, is_whole, now_seconds] = given;
  files->put(path, text);
  SourceSpec& source = job->source_of(input);
  // A sample has only the values of messages, so they are plain rows unless they have Debezium's envelope.
  const bool has_changes = !has_change_messages(source) || change_format_of(source.settings) == ChangeFormat::kDebezium;
  source.scheme = "file";
  source.paths = {{path}};
  source.dates = {.first_start = now_seconds};
  std::erase_if(source.settings, [&](const auto& setting) {
    const bool is_about_changes = setting.first == "changes" || setting.first == "key";
    return setting.first != "multiline" && !(is_about_changes && has_changes);
  });
  if (source.format != TableFormat::kNone) {
    const auto sample = [&](size_t) { return TableSample{given.path, given.text, true}; };
    RS_ASSIGN_OR_RETURN(table, recognize_table(input_job(*job, input), 1, sample));
    table.has_all_names &= is_whole || table.format != TableFormat::kJson;
    source.table = std::move(table);
  }
  RS_ASSIGN_OR_RETURN(stat, files->stat(path));
  return InputFile{.path = path, .at_start = stat};
}

StatusOr<Preview> preview_job(JobSpec job, const std::vector<std::string>& samples, bool runs_programs) {
  RS_CHECK(samples.size() == job.inputs(), "each input has a sample");
  io::MemoryDirectory files;
  RS_ASSIGN_OR_RETURN(plan, plan_preview(std::move(job), samples, &files));
  const ProgramSpec* const program = first_program(plan);
  if (program != nullptr && !runs_programs)
    return make_error(ErrorId::kReadOnlyToken, "`" + program->stage + "` runs a program, and this token is read-only",
                      {{"next", "preview the stages before it, or use a token that was created without --read-only"}});
  RS_ASSIGN_OR_RETURN(children, program != nullptr ? io::start_guardian() : std::unique_ptr<io::Children>());
  Preview preview{.shape = plan.outputs.back().shape, .warnings = plan.notes};
  RS_ASSIGN_OR_RETURN(report, run_preview(plan, children.get(), &files, &preview.warnings));
  if (report.end == RunEnd::kStopped)
    return make_error(ErrorId::kInspectionLimit, absl::StrCat("the preview did not finish in ", kPreviewSeconds, " s"),
                      {{"next", "give it a shorter sample, or preview fewer stages"}});
  preview.lines = files.content(kPreviewOutput);
  preview.lines.resize(preview.lines.rfind('\n') + 1);
  for (const std::string& path : plan.quarantines()) preview.refused += files.content(path);
  preview.input_lines = report.tuples_in;
  return preview;
}
}  // namespace rs
