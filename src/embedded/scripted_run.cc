#include "embedded/scripted_run.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "connectors/alert.h"
#include "connectors/stdio/pipe_source.h"
#include "embedded/embedded.h"
#include "embedded/journal/null_log.h"
#include "embedded/preview.h"
#include "io/real/guardian.h"
#include "io/real/real.h"
#include "plan/bind/output_names.h"

namespace rs {
namespace {
constexpr uint64_t kScriptedMemoryBytes = uint64_t{1} << 30;
constexpr uint32_t kScriptedWindowEpochs = 4;
// A change of time takes one epoch for each stage that has a clock of its own.
constexpr uint64_t kEpochsUntilQuiet = 8;

// The time of the sources. Even its monotonic time stands still, so that a slow machine makes no input idle.
class ScriptedClock final : public io::Clock {
 public:
  explicit ScriptedClock(int64_t start_ns) : start_ns_(start_ns) {}
  int64_t now_ns() override { return kSecond + static_cast<int64_t>(waited_.get() + ticks_.get()); }
  int64_t wall_ns() override { return start_ns_ + static_cast<int64_t>(waited_.get()); }
  void wait(int64_t ns) { waited_.add(static_cast<uint64_t>(ns)); }
  void tick() { ticks_.add(1); }  // It lets the pacer open another epoch.

 private:
  const int64_t start_ns_;
  Counter waited_, ticks_;
};

// The time of all other tasks, whose timeouts must run. It is so far ahead that a source's timer is always due.
class RunningClock final : public io::Clock {
 public:
  explicit RunningClock(ScriptedClock* scripted) : scripted_(*scripted) {}
  int64_t now_ns() override { return real_->now_ns() + 2 * kLongestScriptNs; }
  int64_t wall_ns() override { return scripted_.wall_ns(); }

 private:
  const std::unique_ptr<io::Clock> real_ = io::real_clock();
  ScriptedClock& scripted_;
};

// An endless input. It calls `poll` whenever the pacer finds nothing in it.
class ScriptedInput final : public io::File {
 public:
  explicit ScriptedInput(std::function<void()> poll) : poll_(std::move(poll)) {}
  StatusOr<io::ReadResult> read(uint64_t, std::span<char> to) override {
    if (unread.empty()) return poll_(), io::ReadResult{.kind = io::ReadResult::Kind::kWait};
    const size_t size = unread.copy(to.data(), to.size());
    unread.remove_prefix(size);
    return io::ReadResult{.kind = io::ReadResult::Kind::kData, .size = size};
  }
  Status append(std::string_view) override { return read_only(); }
  Status pwrite(uint64_t, std::string_view) override { return read_only(); }
  Status fdatasync() override { return read_only(); }
  Status preallocate(uint64_t) override { return read_only(); }
  StatusOr<uint64_t> size() override { return read_only(); }
  StatusOr<int64_t> lock(std::string_view) override { return read_only(); }

  std::string_view unread;

 private:
  static Status read_only() { return absl::UnimplementedError("an input can only be read"); }
  const std::function<void()> poll_;
};

// Keeps what decides the lines: their format, and how they show changes.
void write_to_device(uint32_t branch, bool with_weights, SinkSpec* sink) {
  const bool takes_deletions = sink->connector().takes_deletions;
  if (sink->codec != nullptr || sink->connector().takes_rows) sink->options.clear();
  std::erase_if(sink->settings, [](const auto& setting) {
    return setting.first == "changes" ? setting.second == "upserts" : !setting.first.starts_with(kAlertSetting);
  });
  if (with_weights && takes_deletions && !is_alert(*sink)) sink->settings["changes"] = "weights";
  sink->codec = nullptr;
  sink->partitions.clear();
  sink->scheme = "file";
  sink->path = absl::StrCat("output-", branch);
}

class ScriptedRun {
 public:
  ScriptedRun(const RunOptions& options, const Script& script)
      : options_(options), script_(script), clock_(script.wall_ns) {}

  StatusOr<ScriptedResult> run(std::vector<std::string>* warnings) {
    StatusOr<JobPlan> plan = make_plan(false);
    if (error_id(plan.status()) == ErrorId::kNeedsRetractions && is_valid_) plan = make_plan(true);
    RS_RETURN_IF_ERROR(plan.status());
    RS_RETURN_IF_ERROR(prepare(&*plan));
    *warnings = plan->notes;
    RS_CHECK(inputs_.empty() == script_.steps.empty(), "steps are driven by the reading of an endless input");
    ScriptedResult result;
    StatusOr<RunReport> report = execute(*std::move(plan), warnings);
    result.failure = report.status();
    if (!report.ok()) return result;
    if (report->end == RunEnd::kStopped && is_done_.get() == 0)
      return make_error(ErrorId::kInspectionLimit,
                        absl::StrCat("the test did not finish in ", kScriptedRunSeconds, " s"));
    result.report = *std::move(report);
    result.steps.resize(script_.steps.size());
    for (const auto& [branch, file] : outputs_) {
      std::string& text = result.all[branch];
      text.resize(size_of(*file));
      if (!text.empty()) RS_RETURN_IF_ERROR(file->read(0, text).status());
      // A `limit` may have ended the job before its last step.
      for (size_t step = 0, begin = 0; step < script_.steps.size(); ++step) {
        const size_t end = step < sizes_.size() ? sizes_[step].at(branch) : text.size();
        RS_CHECK(begin <= end && end <= text.size(), "an output only grows");
        result.steps[step][branch] = text.substr(begin, end - begin);
        begin = end;
      }
    }
    return result;
  }

 private:
  static size_t size_of(io::File& file) { return file.stat().value_or(io::FileStat()).size; }

  StatusOr<ResolvedInput> replace_source(size_t input, JobSpec* job) {
    RS_CHECK(script_.inputs.contains(input), "each input has its first lines");
    SourceSpec& source = job->source_of(input);
    if (source.scheme == "range") {
      RS_ASSIGN_OR_RETURN(resolved, source.connector().resolve(source, nullptr));
      source.dates = {.first_start = script_.wall_ns / kSecond};
      if (source.format == TableFormat::kNone || source.table)
        return ResolvedInput{std::move(resolved.files), std::move(resolved.config)};
      return make_error(ErrorId::kBadSource, "a test cannot read range: as a table");
    }
    const bool is_live = !script_.steps.empty() && (source.unbounded() || source.is_stdin());
    Sample sample{absl::StrCat("input-", input + 1), script_.inputs.at(input), !source.unbounded(),
                  script_.wall_ns / kSecond};
    for (const Script::Step& step : script_.steps)
      if (step.lines.contains(input)) sample.text += step.lines.at(input);
    drop_binary_format(&source);
    RS_ASSIGN_OR_RETURN(file, read_sample_instead(input, sample, job, &files_));
    if (!is_live) return ResolvedInput{.files = {std::move(file)}};
    source.scheme = "tail";
    inputs_.try_emplace(input, [this] { advance(); }).first->second.unread = script_.inputs.at(input);
    return ResolvedInput();
  }

  // A test must not pass if the job could not run with its real ends. `replaced` knows the columns of the inputs.
  Status check_as_written(const JobSpec& replaced) {
    RS_CHECK(replaced.inputs() == options_.job.inputs(), "each input has been replaced by one");
    JobSpec job = options_.job;
    for (size_t input = 0; input < job.inputs(); ++input) {
      SourceSpec& source = job.source_of(input);
      if (source.codec == nullptr) source.table = replaced.source_of(input).table;
    }
    RS_RETURN_IF_ERROR(check_output_names(job, nullptr));
    Status planned = plan_job(job, {}, {.emit_changes = options_.emit_changes}).status();
    is_valid_ = planned.ok();
    return planned;
  }

  StatusOr<JobPlan> make_plan(bool with_weights) {
    JobSpec job = options_.job;
    PlanOptions plan{.cores = 1,
                     .emit_changes = options_.emit_changes,
                     .memory_bytes = kScriptedMemoryBytes,
                     .max_line_bytes = options_.max_line_bytes,
                     .quarantine = options_.quarantine.empty() ? "" : "refused",
                     .program_limits = options_.program_limits};
    std::vector<ResolvedInput> inputs;
    for (size_t input = 0; input < job.inputs(); ++input) {
      RS_ASSIGN_OR_RETURN(replaced, replace_source(input, &job));
      inputs.push_back(std::move(replaced));
    }
    if (!with_weights) RS_RETURN_IF_ERROR(check_as_written(job));
    for (StageSpec& stage : job.stages) {
      stage.parallel = stage.kind == StageSpec::Kind::kProgram ? std::min(stage.parallel, 1U) : 0;  // 1x means batches.
      stage.parallel_most = 0;
    }
    for (const uint32_t branch : job.sinks()) {
      write_to_device(branch, with_weights, &job.sink_of(branch));
      plan.sinks[branch].is_stream = true;
    }
    return plan_job(job, inputs, plan);
  }

  Status prepare(JobPlan* plan) {
    if (!script_.steps.empty() && !plan->programs.empty())
      return make_error(
          ErrorId::kOptionClash,
          "`" + plan->programs[0].stage + "` runs as one process, so nothing shows when it has finished a step",
          {{"next", "give the test an input without steps"}});
    for (Graph& segment : plan->segments) {
      for (TaskSpec& task : segment.tasks) {
        if (!task.sink || !task.sink->refused) continue;
        task.sink->mode = SinkMode::kStream;
        files_.put(task.sink->path, "");
      }
      if (script_.steps.empty()) continue;
      segment.window_epochs = kScriptedWindowEpochs;
      segment.policy.live_min_ns = 0;
      segment.policy.tick_ns = 1;
    }
    RS_CHECK(outputs_.empty(), "a script is run once");
    const std::unique_ptr<io::Directory> disk = io::real_directory();
    for (const uint32_t branch : options_.job.sinks()) {
      RS_ASSIGN_OR_RETURN(file, disk->open_temporary(options_.temp_folder.empty() ? "/tmp" : options_.temp_folder));
      outputs_[branch] = std::move(file);
    }
    return Ok();
  }

  StatusOr<RunReport> execute(JobPlan plan, std::vector<std::string>* warnings) {
    RS_ASSIGN_OR_RETURN(children, io::start_guardian());
    RunningClock running(&clock_);
    const std::unique_ptr<io::Runner> runner = io::thread_runner(running);
    const int64_t deadline_ns = running.now_ns() + kScriptedRunSeconds * kSecond;
    NullLogStore logs;
    EmbeddedWorld world{.clock = &running,
                        .source_clock = script_.steps.empty() ? nullptr : &clock_,
                        .directory = &files_,
                        .children = children.get(),
                        .runner = runner.get(),
                        .logs = &logs,
                        .stream_out = outputs_.at(0).get(),
                        .signals = [&] { return is_done_.get() != 0 || running.now_ns() >= deadline_ns ? 1 : 0; }};
    for (const auto& [branch, file] : outputs_) world.devices[branch] = file.get();
    world.cluster.open_endless = [this](SourceContext context) {
      context.stream = &inputs_.at(context.input);
      return std::make_unique<PipeSource>(context);
    };
    const RunOptions options{.memory_bytes = kScriptedMemoryBytes, .program_limits = options_.program_limits};
    const RunWatch watch{.warn = [warnings](const std::string& text) { warnings->push_back(text); }};
    EmbeddedJob job(std::move(plan), world, options, watch);
    job_ = &job;
    RS_RETURN_IF_ERROR(job.start());
    runner->join();
    return job.report();
  }

  // It runs on the pacer's thread. Each step has two phases, for its time and for its lines, after one for the first
  // lines. A phase is over when the sinks have written several epochs that began after it.
  void advance() {
    if (is_done_.get() != 0) return;
    clock_.tick();
    if (std::ranges::any_of(inputs_, [](const auto& input) { return !input.second.unread.empty(); })) return;
    const auto [written, sent] = job_->acknowledged_epochs();
    if (quiet_at_ == 0) quiet_at_ = sent + kScriptedWindowEpochs + kEpochsUntilQuiet;
    if (written < quiet_at_) return;
    RS_CHECK(sent >= written, "an epoch is sent before it is written");
    quiet_at_ = 0;
    const size_t next = phase_ / 2;
    if (phase_++ % 2 == 1) {
      for (const auto& [input, lines] : script_.steps[next].lines) inputs_.at(input).unread = lines;
      return;
    }
    if (next > 0) {
      RS_CHECK(sizes_.size() == next - 1, "each step is measured once");
      sizes_.emplace_back();
      for (const auto& [branch, file] : outputs_) sizes_.back()[branch] = size_of(*file);
    }
    if (next == script_.steps.size()) return is_done_.set(1);
    clock_.wait(script_.steps[next].wait_ns);
  }

  const RunOptions& options_;
  const Script& script_;
  ScriptedClock clock_;
  io::MemoryDirectory files_;
  std::map<size_t, ScriptedInput> inputs_;
  std::map<uint32_t, std::unique_ptr<io::File>> outputs_;
  std::vector<std::map<uint32_t, size_t>> sizes_;  // Of the outputs, after each step.
  const EmbeddedJob* job_ = nullptr;
  bool is_valid_ = false;
  size_t phase_ = 0;
  uint64_t quiet_at_ = 0;
  Counter is_done_;
};
}  // namespace

void drop_binary_format(SourceSpec* source) {
  if (std::exchange(source->codec, nullptr) != nullptr) source->options.erase("schema");
}

StatusOr<ScriptedResult> run_scripted(const RunOptions& options, const Script& script,
                                      std::vector<std::string>* warnings) {
  RS_CHECK(script.steps.empty() || options.job.unbounded() || options.job.reads_stdin(), "steps need an endless input");
  return ScriptedRun(options, script).run(warnings);
}
}  // namespace rs
