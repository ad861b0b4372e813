#include "node/jobs/part_statuses.h"

#include <algorithm>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"

namespace rs {
namespace {
constexpr uint32_t kCostlyViewPercent = 20;

std::string cause_line(std::string_view text) { return shown_text(text.substr(0, text.find('\n'))); }

class PartJudge {
 public:
  PartJudge(const JobParts& plan, const std::vector<const ProcessReport*>& reports,
            const std::optional<JobWait>& stall);
  PartStatus source(const JobParts::Source& source) const;
  PartStatus result(const JobParts::Result& result) const;

 private:
  const TaskFacts* facts_of_task(TaskId task) const { return tasks_.contains(task) ? tasks_.at(task) : nullptr; }
  const InputSymptoms* input_at(uint32_t slot) const {
    return pacer_ != nullptr && slot < pacer_->inputs.size() ? &pacer_->inputs[slot] : nullptr;
  }
  const ResultSymptoms* symptoms_of(const JobParts::Result& result) const;
  std::string outage_of(const JobParts::Result& sink) const;
  std::optional<BacklogSymptoms> backlog_of(const JobParts::Result& sink) const;
  uint32_t busy_percent_of(const JobParts::Result& view) const;
  bool add_sources(const JobParts::Result& result, PartStatus* part) const;
  std::optional<PartCount> count_of_part(const std::vector<JobParts::Count>& counts, uint64_t inputs) const;
  std::optional<PartCount> count_of_result(const JobParts::Result& result) const;

  const JobParts& plan_;
  std::map<TaskId, const TaskFacts*> tasks_;  // Those that run.
  std::map<TaskId, int64_t> counted_ns_;      // For each of those.
  std::map<TaskId, uint32_t> views_after_;    // The number of views that share each task.
  const TaskSymptoms* pacer_ = nullptr;       // Null if its last report may be outdated.
  std::string hold_;                          // Why no result advances. It is empty if they do.
  uint64_t fill_rows_ = 0;
};

PartJudge::PartJudge(const JobParts& plan, const std::vector<const ProcessReport*>& reports,
                     const std::optional<JobWait>& stall)
    : plan_(plan) {
  using enum ProcessReport::State;
  for (const ProcessReport* report : reports)
    if (report != nullptr && (report->state == kRunning || report->state == kFinished))
      for (const TaskFacts& task : report->tasks) {
        tasks_.emplace(task.task, &task);
        counted_ns_.emplace(task.task, report->metrics ? report->metrics->at_ns : 0);
      }
  for (const ProcessReport* report : reports) fill_rows_ += report != nullptr ? report->fill_rows : 0;
  if (tasks_.contains(plan.pacer) && (!stall || stall->cause != JobCause::kMissingNode))
    pacer_ = &tasks_.at(plan.pacer)->symptoms;
  if (stall)
    hold_ = "the job is waiting for " + cause_line(stall->reason);
  else if (pacer_ == nullptr || pacer_->inputs.empty())
    hold_ = "the job is starting";
  for (const JobParts::Result& result : plan.results) {
    if (result.is_view())
      for (const TaskId task : result.tasks) ++views_after_[task];
    if (!hold_.empty() || pacer_->delay_ms < kNoticeableMs) continue;
    const std::optional<BacklogSymptoms> backlog = backlog_of(result);
    if (backlog && backlog->is_full)
      hold_ = absl::StrCat("the input is waiting, because the backlog of the sink ", result.name,
                           " is full; raise --backlog, or remove the sink with --accept-loss");
    if (!backlog && !outage_of(result).empty())
      hold_ = absl::StrCat("the job is waiting for the sink ", result.name, ", which is down");
  }
}

PartStatus PartJudge::source(const JobParts::Source& source) const {
  using enum PartState;
  const InputSymptoms* const input = input_at(source.slot);
  if (input == nullptr) return {PartKind::kSource, source.name, kUnknown, hold_};
  const PartState state = !input->stop.empty()                                                   ? kStopped
                          : !input->outage.empty()                                               ? kDown
                          : input->quiet_ms >= kNoticeableMs && input->behind_ms < kNoticeableMs ? kQuiet
                                                                                                 : kReading;
  std::optional<PartCount> count = count_of_part(source.counts, uint64_t{1} << source.slot);
  if (count) count->total = count->rows;
  return {.kind = PartKind::kSource,
          .name = source.name,
          .status = state,
          .cause = cause_line(state == kStopped ? input->stop : input->outage),
          .lag_ms = input->behind_ms,
          .count = count};
}

std::optional<PartCount> PartJudge::count_of_part(const std::vector<JobParts::Count>& counts, uint64_t inputs) const {
  PartCount sum;
  for (const JobParts::Count& count : counts) {
    const TaskFacts* const task = facts_of_task(count.task);
    if (task == nullptr || count.place >= task->counts.size()) return std::nullopt;
    sum.rows += task->counts[count.place].tuples;
    sum.at_ns = counted_ns_.at(count.task);
  }
  for (const JobParts::Source& each : plan_.sources)
    if (const InputSymptoms* const input = input_at(each.slot); input != nullptr && (inputs >> each.slot & 1) != 0)
      sum.behind_bytes += input->lag_bytes;
  return sum;
}

std::optional<PartCount> PartJudge::count_of_result(const JobParts::Result& result) const {
  std::optional<PartCount> count = count_of_part(result.counts, result.inputs);
  if (!count) return count;
  if (const ResultSymptoms* const own = symptoms_of(result); result.is_alert && own != nullptr && own->is_filled)
    count->firing_keys = own->firing_keys;
  if (result.is_view()) count->fill_rows = fill_rows_;
  // The sinks of one transaction have one writer, which does not tell their rows apart.
  const bool has_own_writers = std::ranges::count(plan_.results, result.writers, &JobParts::Result::writers) == 1;
  if (result.is_view() || !has_own_writers) return count;
  uint64_t written = 0;
  for (const TaskId writer : result.writers) {
    if (facts_of_task(writer) == nullptr) return count;
    written += facts_of_task(writer)->tuples_out;
  }
  count->total = written;
  return count;
}

const ResultSymptoms* PartJudge::symptoms_of(const JobParts::Result& result) const {
  const TaskFacts* const task = result.reporter ? facts_of_task(*result.reporter) : nullptr;
  return task != nullptr && result.place < task->symptoms.results.size() ? &task->symptoms.results[result.place]
                                                                         : nullptr;
}

std::string PartJudge::outage_of(const JobParts::Result& sink) const {
  for (const TaskId writer : sink.writers)
    if (const TaskFacts* const task = facts_of_task(writer); task != nullptr && !task->outage.empty())
      return cause_line(task->outage);
  return "";
}

std::optional<BacklogSymptoms> PartJudge::backlog_of(const JobParts::Result& sink) const {
  const TaskFacts* const task = sink.writers.empty() ? nullptr : facts_of_task(sink.writers[0]);
  return task != nullptr ? task->symptoms.backlog : std::nullopt;
}

uint32_t PartJudge::busy_percent_of(const JobParts::Result& view) const {
  double percent = 0;
  for (const TaskId id : view.tasks)
    if (const TaskFacts* const task = facts_of_task(id))
      percent += static_cast<double>(task->symptoms.busy_percent) / views_after_.at(id);
  return static_cast<uint32_t>(percent);
}

// Sets the lag, and the source that is missing with its cause. Returns true if all sources have been read once.
bool PartJudge::add_sources(const JobParts::Result& result, PartStatus* part) const {
  bool is_filled = true;
  for (const JobParts::Source& each : plan_.sources) {
    const InputSymptoms* const input = input_at(each.slot);
    if ((result.inputs >> each.slot & 1) == 0 || input == nullptr) continue;
    is_filled &= input->is_filled;
    part->lag_ms = std::max(part->lag_ms.value_or(0), input->behind_ms + pacer_->delay_ms);
    const PartStatus status = source(each);
    if (is_healthy(status) || !part->missing_source.empty()) continue;
    part->missing_source = each.name;
    part->cause = absl::StrCat("the source ", each.name,
                               status.status == PartState::kStopped ? " has stopped: " : " is down: ", status.cause);
  }
  return is_filled;
}

PartStatus PartJudge::result(const JobParts::Result& result) const {
  using enum PartState;
  PartStatus part{.kind = result.is_view() ? PartKind::kView : PartKind::kSink, .name = result.name, .cause = hold_};
  part.count = count_of_result(result);
  const ResultSymptoms* const own = symptoms_of(result);
  bool is_filled = add_sources(result, &part);
  if (result.is_view()) {
    is_filled = own != nullptr ? own->is_filled : !hold_.empty();
    part.busy_percent = busy_percent_of(result);
  }
  const BacklogSymptoms backlog = backlog_of(result).value_or(BacklogSymptoms());
  const std::string waiting =
      backlog.rows == 0 ? "" : absl::StrCat(backlog.rows, backlog.rows == 1 ? " row is" : " rows are", " waiting");
  if (part.lag_ms) *part.lag_ms += backlog.age_ms;
  if (const std::string outage = outage_of(result); !outage.empty() || !backlog.failure.empty()) {
    part.status = outage.empty() ? kFailed : kDown;
    part.cause =
        absl::StrCat(outage.empty() ? cause_line(backlog.failure) : outage, waiting.empty() ? "" : "; ", waiting);
  } else if (backlog.age_ms >= kNoticeableMs) {
    part.status = kBehind;
    part.cause = waiting;
  } else if (own != nullptr && !own->error.empty()) {
    part.status = kFailed;
    part.cause = cause_line(own->error);
  } else if (!is_filled && (result.is_view() || part.cause.empty())) {
    part.status = kFilling;
  } else {
    part.status = !part.cause.empty() ? kStale : part.lag_ms >= kNoticeableMs ? kBehind : kCurrent;
  }
  return part;
}
}  // namespace

std::vector<PartStatus> part_statuses(const std::vector<const ProcessReport*>& reports,
                                      const std::optional<JobWait>& stall) {
  const auto describing =
      std::ranges::find_if(reports, [](const ProcessReport* report) { return report != nullptr && report->parts; });
  if (describing == reports.end()) return {};
  const JobParts& plan = *(*describing)->parts;
  const PartJudge judge(plan, reports, stall);
  std::vector<PartStatus> parts;
  for (const JobParts::Source& source : plan.sources) parts.push_back(judge.source(source));
  for (const JobParts::Result& result : plan.results) parts.push_back(judge.result(result));
  if (const PartStatus* const costly = costliest_view(parts))
    for (PartStatus& part : parts)
      if (part.status == PartState::kBehind && part.cause.empty())
        part.cause = "the view " + costly->name + " takes most of the job's time";
  return parts;
}

const PartStatus* costliest_view(const std::vector<PartStatus>& parts) {
  const auto most = std::ranges::max_element(parts, {}, &PartStatus::busy_percent);
  if (most == parts.end() || most->busy_percent < kCostlyViewPercent) return nullptr;
  const auto is_close = [most](const PartStatus& part) { return 3 * part.busy_percent > 2 * most->busy_percent; };
  return std::ranges::count_if(parts, is_close) == 1 ? &*most : nullptr;
}
}  // namespace rs
