#include "node/jobs/diagnosis.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <map>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "api/operation_text.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/time/time_warnings.h"
#include "format/text/utf8_bytes.h"
#include "node/jobs/part_statuses.h"
#include "operators/over/over.h"

namespace rs {
namespace {
constexpr double kSaturatedShare = 0.8;  // A task that is this busy sets the pace.
constexpr double kWorkingShare = 0.5;    // So does one that is this busy, if nothing else explains the pace.
constexpr double kBlockedShare = 0.2;    // Every connection is full now and then, but not for this share of the time.
constexpr uint64_t kBacklogBytes = 64u << 20;
constexpr uint32_t kHotKeyPercent = 40;   // Of the input of the key's task.
constexpr uint32_t kOnlyKeyPercent = 80;  // The same in a stage with one task, where no skew can show.
constexpr double kSkewedShare = 0.6;      // The other tasks of a skewed stage are at most this busy, relative to it.
constexpr uint64_t kFarAheadMs = 60'000;
constexpr uint64_t kOverdueStartMs = 30'000;
constexpr size_t kShownOperationBytes = 60;

// The last line that a program wrote to standard error, if the details of the reason have any.
std::string_view last_stderr_line(std::string_view reason) {
  constexpr std::string_view kStart = "\nstderr: ";
  const size_t begin = reason.find(kStart);
  if (begin == std::string_view::npos) return {};
  std::string_view lines = reason.substr(begin + kStart.size());
  for (const std::string_view later : {"\ntuple: ", "\nsystem: ", "\nnext: "})
    lines = lines.substr(0, lines.find(later));
  return lines.substr(lines.rfind('\n') + 1);
}

// The first line of a reason and the program's last words, as the end of a sentence.
std::string closing_clause(std::string_view reason) {
  std::string clause = shown_text(reason.substr(0, reason.find('\n')));
  if (const std::string_view said = last_stderr_line(reason); !said.empty())
    absl::StrAppend(&clause, " (", shown_text(said, 2 * kShownOperationBytes), ")");
  return clause.ends_with('.') ? clause : clause + ".";
}

std::string rough_duration(uint64_t ms) {
  const uint64_t seconds = ms / 1000;
  if (seconds < 120) return absl::StrCat(std::max<uint64_t>(seconds, 1), " s");
  if (seconds < 2 * 3600) return absl::StrCat(seconds / 60, " min");
  return seconds < 48 * 3600 ? absl::StrCat(seconds / 3600, " h") : absl::StrCat(seconds / (24 * 3600), " days");
}

std::string share_text(double share) { return absl::StrCat(std::lround(std::clamp(share, 0.0, 1.0) * 100), " %"); }

struct StageCondition {
  uint32_t number = 0;
  size_t tasks = 0;
  const TaskCondition* busiest = nullptr;
  double total_busy = 0, most_blocked = 0;
  bool retried = false;
};

class Diagnostician {
 public:
  explicit Diagnostician(const JobCondition& condition);
  JobDiagnosis diagnose() const;

 private:
  JobDiagnosis ended() const;
  JobDiagnosis waiting(const JobWait& wait) const;
  std::string stopped_table_advice(const std::string& reason) const;
  bool keeps_up() const;
  JobDiagnosis with_costly_view(JobDiagnosis why) const;
  JobDiagnosis with_lost_rows(JobDiagnosis why) const;
  std::optional<JobDiagnosis> held_watermark() const;
  JobDiagnosis limited_by_intake() const;
  std::optional<JobDiagnosis> lagging_sink() const;
  std::optional<JobDiagnosis> bottleneck() const;
  JobDiagnosis slow(const StageCondition& stage) const;
  JobDiagnosis without_bottleneck() const;
  std::string more_tasks(const StageCondition& stage) const;
  std::string name_of(uint32_t stage) const;  // "stage 1 (grep x)"
  std::string command(const char* verb) const { return absl::StrCat("rainstorm ", verb, " ", job_.id); }

  const JobCondition& condition_;
  const JobInfo& job_;
  std::map<uint32_t, StageCondition> stages_;
  const StageCondition* busiest_ = nullptr;  // Null if no task has reported.
  const TaskSymptoms* pacer_ = nullptr;      // Null until the job reads input.
};

Diagnostician::Diagnostician(const JobCondition& condition) : condition_(condition), job_(condition.job) {
  for (const TaskCondition& task : condition.tasks) {
    StageCondition& stage = stages_[task.stage];
    stage.number = task.stage;
    ++stage.tasks;
    if (stage.busiest == nullptr || task.busy > stage.busiest->busy) stage.busiest = &task;
    stage.total_busy += task.busy;
    stage.most_blocked = std::max(stage.most_blocked, task.blocked);
    stage.retried |= task.symptoms.retried;
    if (task.symptoms.is_pacer && task.stage == 0) pacer_ = &task.symptoms;
  }
  for (const auto& [number, stage] : stages_)
    if (busiest_ == nullptr || stage.busiest->busy >= busiest_->busiest->busy) busiest_ = &stage;
}

// What stops the job comes first, then what it waits for by design, and then the slowest stage.
JobDiagnosis Diagnostician::diagnose() const {
  if (job_.state == "FINISHED" || job_.state == "FAILED" || job_.state == "CANCELED") return ended();
  if (condition_.wait) return waiting(*condition_.wait);
  for (const TaskCondition& task : condition_.tasks)
    if (!task.symptoms.row_error.empty())
      return {JobCause::kRowError, closing_clause(task.symptoms.row_error),
              "it goes on by itself when that row changes; or change the query with an update", task.stage};
  if (const std::optional<JobDiagnosis> sink = lagging_sink()) return *sink;
  if (keeps_up()) return with_lost_rows(held_watermark().value_or(limited_by_intake()));
  return with_lost_rows(with_costly_view(bottleneck().value_or(without_bottleneck())));
}

JobDiagnosis Diagnostician::with_costly_view(JobDiagnosis why) const {
  const PartStatus* const view = costliest_view(job_.parts);
  if (view == nullptr || (why.cause != JobCause::kSlowStage && why.cause != JobCause::kHotKey)) return why;
  absl::StrAppend(&why.text, " The view ", shown_text(view->name), " takes most of the time.");
  if (why.cause == JobCause::kHotKey) return why;
  why.subject = view->name;
  why.next = "simplify or drop that view, or move it to a job of its own";
  return why;
}

// A job can keep up and still drop rows. The counts cover its whole life, so they do not change the severity.
JobDiagnosis Diagnostician::with_lost_rows(JobDiagnosis why) const {
  const JobTime time = job_.event_time.value_or(JobTime());
  const auto add = [&why](const TimeAdvice& advice) {
    absl::StrAppend(&why.text, " ", advice.what, ".");
    absl::StrAppend(&why.next, why.next.empty() ? "" : "; ", advice.next);
  };
  if (time.late_rows > 0)
    add(late_rows_advice(time.late_rows, LateCause::kUnknown, !job_.sql.empty(),
                         shown_text(inferred_event_time(job_.text))));
  if (time.ahead_rows > 0) add(ahead_rows_advice(time.ahead_rows, !job_.sql.empty()));
  return why;
}

std::string Diagnostician::name_of(uint32_t stage) const {
  const auto known = stages_.find(stage);
  if (known == stages_.end() || known->second.busiest->operation.empty()) return absl::StrCat("stage ", stage);
  const std::string_view operation = without_task_count(known->second.busiest->operation);
  const size_t last_bar = operation.substr(0, kShownOperationBytes).rfind(" | ");
  const bool omits_steps = operation.size() > kShownOperationBytes && last_bar != std::string_view::npos;
  return absl::StrCat("stage ", stage, " (",
                      shown_text(omits_steps ? operation.substr(0, last_bar) : operation, kShownOperationBytes),
                      omits_steps ? " | ...)" : ")");
}

JobDiagnosis Diagnostician::ended() const {
  const std::string resume = job_.resumable_until_wall_ns != 0 ? command("resume") : "";
  if (job_.state == "CANCELED")
    return {JobCause::kStopped, "The job was stopped.", resume.empty() ? "" : "continue it with " + resume};
  if (job_.state == "FINISHED")
    return {JobCause::kFinished,
            job_.partial ? "The job was drained before the end of its input." : "The job has finished."};
  const std::optional<uint32_t> stage = stage_in_reason(job_.reason);
  std::string next = condition_.on_cluster ? "see the details with " + command("jobs") : "";
  if (!resume.empty()) next += "; fix the cause, and continue with " + resume;
  return {JobCause::kFailed,
          absl::StrCat("The job has failed", stage ? " in " + name_of(*stage) : "", ": ", closing_clause(job_.reason)),
          next, stage};
}

JobDiagnosis Diagnostician::waiting(const JobWait& wait) const {
  RS_CHECK(!wait.reason.empty(), "a job waits for something");
  JobDiagnosis why{.cause = wait.cause, .stage = wait.stage, .subject = wait.subject};
  const bool is_overdue = wait.cause == JobCause::kStarting && wait.waited_ms >= kOverdueStartMs;
  why.text = absl::StrCat(wait.stage ? name_of(*wait.stage) : "the job",
                          is_overdue ? " has waited " + rough_duration(wait.waited_ms) : " is waiting", " for ",
                          closing_clause(wait.reason));
  if (is_overdue) why.next = "check rainstorm status, and the task's log with " + command("logs");
  why.bottleneck = wait.stage && wait.cause == JobCause::kRetries;
  if (wait.cause == JobCause::kRetries) why.next = "see the error with " + command("logs");
  if (wait.cause == JobCause::kFullDisk) why.next = "free space or add a node; rainstorm fs du shows what is stored";
  if (wait.cause == JobCause::kMissingNode) why.next = "see which nodes are down with rainstorm node ls";
  if (wait.cause == JobCause::kMetaStore) why.next = "check the meta store with rainstorm status";
  if (wait.cause == JobCause::kServer) why.next = "check that server; the job continues by itself when it responds";
  if (wait.cause == JobCause::kSlowStorage) why.next = "check the disks with rainstorm status";
  if (wait.cause == JobCause::kStoppedTable) why.next = stopped_table_advice(wait.reason);
  return why;
}

// The reason has the code of the error, and the place of a line that is to blame (engine/source/input_health.cc).
std::string Diagnostician::stopped_table_advice(const std::string& reason) const {
  const auto has_code = [&reason](ErrorId id) {
    return absl::StrContains(reason, absl::StrFormat("has stopped: RS%04d", error_row(id).number));
  };
  const std::string again = condition_.on_cluster ? command("resume") + " " : "a restart of the job with ";
  if (has_code(ErrorId::kStreamExpired) || has_code(ErrorId::kSourceVanished))
    return "restore the input, or continue after the gap with " + again + "--skip-missing";
  if (absl::StrContains(reason, "; where: ") || absl::StrContains(reason, "; tuple: "))
    return "set bad lines aside with on_error=quarantine in the source of the table, or with " + again +
           "--on-error quarantine";
  return "fix the cause; the job tries that source again by itself";
}

// Busy time alone cannot tell: a batch program is always busy while input flows, because it gets smaller batches when
// it has time to spare. The job keeps up if the pacer runs out of work and its epochs are committed promptly.
bool Diagnostician::keeps_up() const {
  if (pacer_ == nullptr || pacer_->limit == IntakeLimit::kNone || pacer_->delay_ms >= kNoticeableMs) return false;
  RS_CHECK(busiest_ != nullptr, "the pacer is a task of stage 0");
  if (pacer_->quiet_ms >= kNoticeableMs && busiest_->busiest->busy >= kSaturatedShare) return false;
  if (pacer_->limit == IntakeLimit::kRate) return true;
  // A source also has nothing to offer while it fetches a backlog from another node.
  const uint64_t unread = job_.bytes_total - std::min(job_.bytes_total, job_.bytes_in);
  return job_.endless ? job_.lag_bytes < kBacklogBytes : unread == 0;
}

// When all partitions fall silent, one of them is the lowest by chance. It is blamed only if the others went on
// without it, or are far ahead.
std::optional<JobDiagnosis> Diagnostician::held_watermark() const {
  RS_CHECK(pacer_ != nullptr, "the job keeps up");
  if (!job_.event_time) return std::nullopt;
  const JobTime& time = *job_.event_time;
  const bool is_disconnected = time.partition_state == "disconnected";
  if ((time.partition_state != "waiting" && !is_disconnected) || pacer_->watermark_age_ms < kNoticeableMs)
    return std::nullopt;
  const int64_t lowest = time.watermark_micros.value_or(kNoWatermark), highest = pacer_->highest_watermark;
  const uint64_t ahead_ms =
      highest > lowest ? (static_cast<uint64_t>(highest) - static_cast<uint64_t>(lowest)) / 1000 : 0;
  const bool others_went_on = highest > lowest && pacer_->quiet_ms + kNoticeableMs / 2 < pacer_->watermark_age_ms;
  if (!is_disconnected && !others_went_on && ahead_ms < kFarAheadMs) return std::nullopt;
  JobDiagnosis why{.cause = JobCause::kWatermark, .stage = 0, .subject = time.partition};
  why.text = absl::StrCat("Partition ", shown_text(time.partition), " of ", name_of(0), " has held the watermark for ",
                          rough_duration(pacer_->watermark_age_ms), ", because ",
                          is_disconnected ? "its shipper is disconnected" : "it has no newer rows");
  if (time.watermark_micros && ahead_ms > 0)
    absl::StrAppend(&why.text, "; others are ", rough_duration(ahead_ms), " ahead");
  why.text += ".";
  why.next = is_disconnected ? "restart its shipper" : "check its producer, or let quiet partitions pass with idle=";
  return why;
}

JobDiagnosis Diagnostician::limited_by_intake() const {
  RS_CHECK(pacer_ != nullptr && pacer_->limit != IntakeLimit::kNone, "the job keeps up");
  if (pacer_->limit == IntakeLimit::kRate)
    return {JobCause::kRateLimit,
            absl::StrFormat("%s is held to the job's rate limit of %.10g %s per second.", name_of(0),
                            pacer_->rate_limit, pacer_->rate_limit == 1 ? "line" : "lines"),
            condition_.on_cluster ? "change the limit with " + command("update") + " 'JOB TEXT' --rate N"
                                  : "raise --rate, or leave it out",
            0};
  if (pacer_->quiet_ms < kNoticeableMs) return {JobCause::kKeepingUp, "The job keeps up with its input."};
  return {JobCause::kNoInput, absl::StrCat(name_of(0), " has had no input for ", rough_duration(pacer_->quiet_ms), "."),
          "if you expect input, check its producer", 0};
}

// A sink that waits for its output need not be busy. All sinks share the job's epochs, so the others then wait for it.
std::optional<JobDiagnosis> Diagnostician::lagging_sink() const {
  const TaskCondition* slowest = nullptr;
  std::set<uint32_t> sinks;
  for (const TaskCondition& task : condition_.tasks) {
    if (!task.writes_output) continue;
    sinks.insert(task.stage);
    if (slowest == nullptr || task.pending_ms > slowest->pending_ms) slowest = &task;
  }
  if (sinks.size() < 2 || slowest->pending_ms < kNoticeableMs) return std::nullopt;
  return JobDiagnosis{
      JobCause::kSlowStorage,
      absl::StrCat(name_of(slowest->stage), " holds the job back: its results have waited ",
                   rough_duration(slowest->pending_ms), " to be written, and the other sinks wait for it."),
      "check that output, or move its branch to a job of its own", slowest->stage, true};
}

// A saturated task sets the pace. Without one, the last stage that is blocked stands right before the culprit.
std::optional<JobDiagnosis> Diagnostician::bottleneck() const {
  if (busiest_ == nullptr) return std::nullopt;
  for (const auto& [number, stage] : stages_)
    if (stage.retried && (&stage == busiest_ || busiest_->busiest->busy < kSaturatedShare)) return slow(stage);
  if (busiest_->busiest->busy >= kSaturatedShare) return slow(*busiest_);
  for (auto entry = stages_.rbegin(); entry != stages_.rend(); ++entry) {
    const StageCondition& blocked = entry->second;
    if (blocked.most_blocked < kBlockedShare) continue;
    const StageCondition* culprit = nullptr;
    for (const uint32_t receiver : blocked.busiest->receivers) {
      const auto found = stages_.find(receiver);
      if (found != stages_.end() && (culprit == nullptr || found->second.busiest->busy > culprit->busiest->busy))
        culprit = &found->second;
    }
    if (culprit != nullptr && culprit->busiest->busy >= kBlockedShare) return slow(*culprit);
    const uint32_t number = culprit != nullptr ? culprit->number : blocked.number;
    return JobDiagnosis{JobCause::kSlowStorage,
                        name_of(number) + " limits the job: it is waiting for its results to be written.",
                        condition_.on_cluster ? "check the disks with rainstorm status" : "", number, true};
  }
  return busiest_->busiest->busy >= kWorkingShare ? std::optional(slow(*busiest_)) : std::nullopt;
}

JobDiagnosis Diagnostician::slow(const StageCondition& stage) const {
  RS_CHECK(stage.tasks > 0 && stage.busiest != nullptr, "a stage is known by its tasks");
  const TaskCondition& task = *stage.busiest;
  JobDiagnosis why{.cause = JobCause::kSlowStage, .stage = stage.number, .bottleneck = true};
  why.text = name_of(stage.number) + " limits the job: ";
  if (stage.retried) {
    why.cause = JobCause::kRetries;
    why.text += "its program keeps failing and is retried.";
    if (condition_.on_cluster) why.next = "see the error with " + command("logs");
    return why;
  }
  const bool is_alone = stage.tasks == 1;
  const double others = is_alone ? 0 : (stage.total_busy - task.busy) / static_cast<double>(stage.tasks - 1);
  if (others <= kSkewedShare * task.busy &&
      task.symptoms.top_key_percent >= (is_alone ? kOnlyKeyPercent : kHotKeyPercent)) {
    why.cause = JobCause::kHotKey;
    why.subject = task.symptoms.top_key;
    absl::StrAppend(&why.text, "the hot key \"", shown_text(why.subject), "\" is ", task.symptoms.top_key_percent,
                    " % of the input of task ", task.number, ", which is busy ", share_text(task.busy), " of the time",
                    is_alone ? "" : " while the others average " + share_text(others), ".");
    why.next = "more tasks will not help; filter that key out, or use a key with more values";
    return why;
  }
  const std::string who = is_alone ? "it" : absl::StrCat("the busiest of its ", stage.tasks, " tasks");
  absl::StrAppend(&why.text, who, " is busy ", share_text(task.busy), " of the time.");
  why.next = more_tasks(stage);
  return why;
}

std::string Diagnostician::more_tasks(const StageCondition& stage) const {
  if (stage.busiest->operation.starts_with("> ")) return "";
  if (stage.number > 0 && condition_.on_cluster && !stage.busiest->rescalable) return "";
  if (stage.number == 0)
    return "if one of its steps is costly, give that step tasks of its own with a prefix such as 4x";
  if (!condition_.on_cluster) return absl::StrCat("give it more tasks with a prefix such as ", 2 * stage.tasks, "x");
  // The autoscaler would undo a rescale beyond the range.
  const size_t tasks = std::min<size_t>(2 * stage.tasks, stage.busiest->most_tasks.value_or(UINT32_MAX));
  if (tasks <= stage.tasks) return "allow it more tasks: widen its range with " + command("update") + " 'JOB TEXT'";
  return absl::StrCat("give it more tasks: ", command("rescale"), " ", stage.number, " ", tasks);
}

JobDiagnosis Diagnostician::without_bottleneck() const {
  const bool measured = std::ranges::all_of(condition_.tasks, &TaskCondition::measured);
  if (pacer_ != nullptr && measured && pacer_->delay_ms >= kNoticeableMs)
    return {JobCause::kSlowStorage,
            absl::StrCat("No stage is busy, but the input of ", name_of(0), " has waited ",
                         rough_duration(pacer_->delay_ms), " to be committed, so a disk or a connection is slow."),
            condition_.on_cluster ? "check the nodes and their disks with rainstorm status" : "", 0};
  if (job_.changing) return {JobCause::kStarting, "The job is finishing its input in flight before it changes."};
  if (pacer_ == nullptr || !measured) return {JobCause::kStarting, "The job's tasks are starting."};
  return {JobCause::kKeepingUp, "The job is running, and no stage is busy enough to limit it."};
}
}  // namespace

JobDiagnosis diagnose(const JobCondition& condition) {
  JobDiagnosis why = Diagnostician(condition).diagnose();
  RS_CHECK(why.text.ends_with('.') && why.text.find('\n') == std::string::npos, "a diagnosis is one sentence");
  RS_CHECK(why.stage || !why.bottleneck, "the bottleneck is a stage");
  why.text[0] = absl::ascii_toupper(static_cast<unsigned char>(why.text[0]));
  return why;
}

std::string shown_text(std::string_view text, size_t most_bytes) {
  const bool is_text = is_utf8(text);
  std::string shown;
  const auto starts_c1_control = [text](size_t at) {
    return text[at] == '\xc2' && at + 1 < text.size() && static_cast<unsigned char>(text[at + 1]) < 0xa0;
  };
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    const auto byte = static_cast<unsigned char>(c);
    const bool is_control =
        byte < 0x20 || byte == 0x7f || starts_c1_control(at) || (at > 0 && starts_c1_control(at - 1));
    if (shown.size() >= most_bytes && !(is_text && (byte & 0xc0) == 0x80)) return shown + "...";
    if (c == '\t')
      shown += "\\t";
    else if (is_control || (byte >= 0x80 && !is_text))
      absl::StrAppendFormat(&shown, "\\x%02x", byte);
    else
      shown += c;
  }
  return shown;
}

std::optional<uint32_t> stage_in_reason(std::string_view reason) {
  constexpr std::string_view kTaskLine = "\ntask: ", kStage = " of stage ";
  const size_t begin = reason.find(kTaskLine);
  if (begin == std::string_view::npos) return std::nullopt;
  const std::string_view line = reason.substr(begin + 1, reason.find('\n', begin + 1) - begin - 1);
  const size_t at = line.rfind(kStage);
  uint32_t stage = 0;
  if (at == std::string_view::npos) return std::nullopt;
  const auto read = std::from_chars(line.data() + at + kStage.size(), line.data() + line.size(), stage);
  return read.ec == std::errc() ? std::optional(stage) : std::nullopt;
}
}  // namespace rs
