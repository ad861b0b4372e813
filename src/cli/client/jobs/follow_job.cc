#include "cli/client/jobs/follow_job.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "cli/client/failover.h"
#include "cli/client/files/download.h"
#include "cli/client/jobs/job_definition.h"
#include "cli/client/jobs/job_render.h"
#include "cli/client/jobs/jobs.h"
#include "cli/notes.h"
#include "cli/progress.h"
#include "engine/time/time_warnings.h"

namespace rs {
namespace {
constexpr int64_t kLeastNapMs = 10, kMostNapMs = 400, kNapWithOutputMs = 50;  // between two questions
constexpr int64_t kNapShare = 16;                                             // of the time that the job takes
constexpr int64_t kPatientMs = 60'000;                                        // with nodes that do not answer
constexpr int64_t kWaitingMs = 5'000;                                         // what a job waits for so long is told

class JobFollower {
 public:
  JobFollower(const FollowJob& what, const Console& console, const ClientBackend& backend, ApiClient* client,
              const std::function<bool()>& cancelled)
      : what_(what),
        console_(console),
        backend_(backend),
        client_(client),
        failover_(client),
        cancelled_(cancelled),
        job_(what.job),
        at_(number_in(what.job, "output_begin")),
        begun_ms_(backend.now_ms()),
        heard_ms_(begun_ms_),
        progress_(console) {
    RS_CHECK(client_ != nullptr && !text_in(job_, "job").empty(), "a job that runs is followed by its id");
  }

  StatusOr<Json> run() {
    for (;;) {
      const uint64_t before = at_;
      // What the job committed before it ended is in the output when that is read behind its end.
      const bool ended = is_over();
      Status round = what_.shows_output ? read_output() : Ok();
      if (what_.display != nullptr && shown_.ok() && round.ok()) shown_ = what_.display->take("");
      if (console_.out_fault()) return job_;
      RS_RETURN_IF_ERROR(shown_);
      if (round.ok() && ended) return job_;
      if (round.ok()) round = ask();
      RS_RETURN_IF_ERROR(judge(round));
      if (cancelled_ && cancelled_()) return absl::CancelledError("cancelled");
      const int64_t most_ms = at_ > before ? kNapWithOutputMs : kMostNapMs;
      const int64_t share_ms = (backend_.now_ms() - begun_ms_) / kNapShare;
      if (!is_over()) backend_.nap(std::clamp(share_ms, kLeastNapMs, most_ms));
    }
  }

 private:
  bool is_over() const { return has_ended(job_) || (what_.until_changed && !flag_in(job_, "changing")); }

  Status read_output() {
    const ContentCall call{.name = text_in(job_, "output"),
                           .parameters = "from=" + std::to_string(at_),
                           .bytes = [this](std::string_view bytes) {
                             RS_CHECK(!bytes.empty(), "a beat of the stream is no output");
                             progress_.clear();
                             if (what_.display == nullptr) console_.out(bytes);
                             if (what_.display != nullptr && shown_.ok()) shown_ = what_.display->take(bytes);
                             at_ += bytes.size();
                             return Ok();
                           }};
    return download(call, client_).status();
  }

  Status ask() {
    io::HttpCall call{.target = job_target(text_in(job_, "job")), .answer_ms = kJobAnswerMs};
    RS_ASSIGN_OR_RETURN(answer, failover_.send(&call));
    Json job = read_json(answer);
    if (text_in(job, "job").empty()) return make_error(ErrorId::kApiAnswer, "unexpected response from the node");
    job_ = std::move(job);
    show();
    return Ok();
  }

  // Ok: go on. Others know as much of the job as the node that fell silent.
  Status judge(const Status& round) {
    const int64_t now_ms = backend_.now_ms();
    if (round.ok()) return heard_ms_ = now_ms, Ok();
    const auto id = error_id(round);
    const bool passes = id == ErrorId::kNoJob ||  // the node that leads has not heard of it yet
                        id == ErrorId::kUnreachable || id == ErrorId::kTimedOut || id == ErrorId::kFsTimedOut ||
                        id == ErrorId::kNoQuorum || id == ErrorId::kMetaAway;
    if (!passes || now_ms - heard_ms_ > kPatientMs) return round;
    client_->change_to_another();  // If none answers, the same node is asked again.
    return Ok();
  }

  void show() {
    const Progress now{.bytes_done = number_in(job_, "bytes_in"),
                       .bytes_total = number_in(job_, "bytes_total"),
                       .tuples_in = number_in(job_, "tuples_in"),
                       .tuples_out = number_in(job_, "tuples_out"),
                       .seconds = real_in(job_, "seconds")};
    if (what_.shows_progress && what_.display != nullptr) what_.display->show_progress(now, &progress_);
    if (what_.shows_progress && what_.display == nullptr) progress_.show(now);
    const std::string waits = text_in(job_, "state") == "WAITING" ? waiting_text(job_) : "";
    const int64_t now_ms = backend_.now_ms();
    if (what_.warns_of_time && !is_over()) warn_of_time(now_ms);
    // The wait lasts as long as its cause does, although a program may write something else at each attempt.
    if (const std::string cause = waits.empty() ? "" : failure_of(job_).message; cause != waits_) {
      waits_ = cause;
      waits_since_ms_ = now_ms;
      told_ = false;
    }
    if (waits.empty() || told_ || !what_.shows_notes || now_ms - waits_since_ms_ < kWaitingMs) return;
    told_ = true;
    progress_.clear();
    if (what_.display != nullptr) what_.display->clear();
    console_.err(note_line(waits, false));
  }

  void warn_of_time(int64_t now_ms) {
    TimeWarnings::Facts facts{number_in(job_, "late_rows"), number_in(job_, "ahead_rows")};
    if (const auto holder = job_.find("held_by"); holder != job_.end() && text_in(*holder, "state") == "disconnected")
      facts.disconnected = text_in(*holder, "partition");
    if (facts.late_rows > 0) facts.inferred_time = facts_in(job_).inferred_time;
    facts.is_sql = job_.contains("sql");
    for (const std::string& warning : time_warnings_.update(facts, now_ms * kMillisecond)) {
      progress_.clear();
      if (what_.display != nullptr) what_.display->clear();
      console_.err(warning_line(warning, false));
    }
  }

  const FollowJob& what_;
  const Console& console_;
  const ClientBackend& backend_;
  ApiClient* const client_;
  Failover failover_;
  const std::function<bool()>& cancelled_;
  Json job_;
  uint64_t at_;  // of the output: what was shown
  const int64_t begun_ms_;
  int64_t heard_ms_;
  ProgressLine progress_;
  Status shown_;  // The display's error, which no other node can cure.
  TimeWarnings time_warnings_;
  std::string waits_;
  int64_t waits_since_ms_ = 0;
  bool told_ = false;  // what it waits for
};
}  // namespace

StatusOr<Json> follow_job(const FollowJob& what, const Console& console, const ClientBackend& backend,
                          ApiClient* client, const std::function<bool()>& cancelled) {
  return JobFollower(what, console, backend, client, cancelled).run();
}
}  // namespace rs
