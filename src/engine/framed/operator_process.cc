#include "engine/framed/operator_process.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/time.h"
#include "engine/program/program_error.h"
#include "engine/task/chunk.h"

namespace rs::framed {
namespace {
constexpr size_t kQueueBytes = size_t{1} << 20;  // Enough to fill the pipe.
constexpr int64_t kGraceNs = 5 * kSecond;        // To exit after closing its output, or to end a step after `error`.
}  // namespace

OperatorProcess::OperatorProcess(std::unique_ptr<io::Child> child, Hello hello, BatchBounds bounds)
    : child_(std::move(child)), hello_(hello), bounds_(bounds) {
  send("hello", absl::StrCat("version=1\nkeyed=", hello.keyed ? 1 : 0, "\n", hello.rows ? "rows=1\n" : "",
                             hello.event_time ? "event_time=1\n" : ""));
}

void OperatorProcess::queue(std::shared_ptr<const std::string> bytes) {
  queued_bytes_ += bytes->size();
  if (!bytes->empty()) queue_.push_back(std::move(bytes));
}

void OperatorProcess::send(std::string_view name, std::string body) {
  send(name, std::make_shared<const std::string>(std::move(body)));
}

void OperatorProcess::send(std::string_view name, std::shared_ptr<const std::string> body) {
  RS_CHECK(body->empty() || body->back() == '\n', "a body consists of complete lines");
  queue(std::make_shared<const std::string>(frame_header(name, body->size())));
  queue(std::move(body));
}

void OperatorProcess::begin_step(int64_t time_ms, int64_t now_ns, std::optional<int64_t> watermark_ms) {
  RS_CHECK(phase_ == Phase::kIdle, "one step at a time, in a process that is ready");
  phase_ = Phase::kInStep;
  step_ended_ = false;
  step_began_ns_ = now_ns;
  result_ = {};
  failure_.reset();
  std::string settings = absl::StrCat("time=", time_ms, "\n");
  if (watermark_ms) absl::StrAppend(&settings, "watermark=", *watermark_ms, "\n");
  send("step", std::move(settings));
}

void OperatorProcess::end_step() {
  RS_CHECK(!step_ended_, "a step ends once");
  step_ended_ = true;
  send("flush", std::string());
}

bool OperatorProcess::has_room() const { return queued_bytes_ < kQueueBytes; }

bool OperatorProcess::takes_input() const { return phase_ == Phase::kInStep && !step_ended_ && has_room(); }

StatusOr<bool> OperatorProcess::pump(int64_t now_ns, std::span<char> buffer) {
  if (phase_ == Phase::kGone) return false;
  // The exit is looked up first, so that the read sees everything that the process wrote before it.
  const io::ChildExit exit = child_->exit();
  bool wrote = false, received = false;
  RS_RETURN_IF_ERROR(write(&wrote));
  const Phase before = phase_;
  RS_RETURN_IF_ERROR(read(now_ns, buffer, &received));
  if (phase_ == Phase::kStarting && answered_hello_ && queue_.empty()) {
    phase_ = Phase::kIdle;
    was_ready_ = true;
  }
  if (phase_ == Phase::kIdle && before != Phase::kIdle) {
    child_->rest();
    return true;
  }
  if (exit.exited && !received) lose(how_it_ended(exit) + (answered_hello_ ? "" : " before it was ready"));
  check_bounds(now_ns);
  return wrote || received;
}

Status OperatorProcess::write(bool* moved) {
  while (!queue_.empty()) {
    const std::string_view rest = std::string_view(*queue_.front()).substr(written_);
    const StatusOr<size_t> taken = child_->write(rest);
    if (absl::IsUnavailable(taken.status())) break;  // It has closed its input, and its exit will tell why.
    if (!taken.ok()) return taken.status();
    RS_CHECK(*taken <= rest.size(), "a pipe takes no more than it is given");
    if (*taken == 0) break;
    *moved = true;
    queued_bytes_ -= *taken;
    written_ += *taken;
    if (*taken < rest.size()) continue;
    queue_.pop_front();
    written_ = 0;
  }
  return Ok();
}

Status OperatorProcess::read(int64_t now_ns, std::span<char> buffer, bool* moved) {
  // A process that writes without end must not keep the task from its messages.
  for (size_t total = 0; total < kQueueBytes && phase_ != Phase::kGone;) {
    RS_ASSIGN_OR_RETURN(got, child_->read(buffer));
    if (got.kind == io::ReadResult::Kind::kEof && !kill_at_ns_) kill_at_ns_ = now_ns + kGraceNs;
    if (got.kind != io::ReadResult::Kind::kData) break;
    *moved = true;
    total += got.size;
    const Status fed = reader_.feed({buffer.data(), got.size});
    for (std::optional<Frame> frame = reader_.next(); frame && phase_ != Phase::kGone; frame = reader_.next())
      RS_RETURN_IF_ERROR(receive(*std::move(frame), now_ns));
    if (phase_ != Phase::kGone) RS_RETURN_IF_ERROR(fed);
  }
  return Ok();
}

Status OperatorProcess::receive(Frame frame, int64_t now_ns) {
  const std::string& name = frame.name;
  const bool in_step = phase_ == Phase::kInStep || phase_ == Phase::kFailing;
  if (name == "error") {
    receive_error(frame.body, now_ns);
  } else if (name == "ready" && !answered_hello_) {
    return receive_ready(frame);
  } else if (name == "done" && in_step && step_ended_ && queue_.empty()) {
    phase_ = Phase::kIdle;
    kill_at_ns_.reset();
  } else if (name == "out" && in_step) {
    result_.bytes += frame.body.size();
    const bool is_short =
        !result_.output.empty() && result_.output.back().size() + frame.body.size() <= kChunkBytes / 4;
    if (is_short) {
      result_.output.back() += frame.body;
    } else {
      result_.output.push_back(std::move(frame.body));
    }
  } else if ((name == "put" || name == "delete" || name == "timer") && in_step) {
    result_.bytes += frame.body.size();
    result_.changes.push_back(std::move(frame));
  } else {
    const char* const when = in_step ? "during a step" : answered_hello_ ? "between steps" : "instead of `ready`";
    return absl::InvalidArgumentError(absl::StrCat("it sent a frame `", name, "` ", when, ": ", excerpt(frame.body)));
  }
  return Ok();
}

Status OperatorProcess::receive_ready(const Frame& frame) {
  if (find_setting(frame.body, "version") != "1")
    return absl::InvalidArgumentError("its `ready` does not say version=1: " + excerpt(frame.body));
  const std::optional<std::string_view> expire = find_setting(frame.body, "expire");
  if (expire && (!absl::SimpleAtoi(std::string(*expire), &expire_ms_) || expire_ms_ <= 0))
    return absl::InvalidArgumentError("`expire` must be a positive number of milliseconds, not " + excerpt(*expire));
  if (hello_.event_time && find_setting(frame.body, "event_time") != "1")
    return absl::InvalidArgumentError("the stage has --event-time, but its `ready` does not say event_time=1");
  takes_rows_ = find_setting(frame.body, "rows") == "1";
  needs_all_keys_at_end_ = find_setting(frame.body, "partial") == "until-end";
  takes_partial_state_ = needs_all_keys_at_end_ || find_setting(frame.body, "partial") == "1";
  answered_hello_ = true;
  return Ok();
}

void OperatorProcess::receive_error(std::string_view body, int64_t now_ns) {
  if (phase_ == Phase::kFailing) return;
  const std::string_view record = body.empty() ? body : take_line(&body);
  failure_ = Failure{
      .how = "it reported an error", .record = std::string(record), .text = std::string(body), .reported = true};
  if (phase_ != Phase::kInStep) return lose("");
  phase_ = Phase::kFailing;
  kill_at_ns_ = now_ns + kGraceNs;
  if (!step_ended_) end_step();
}

void OperatorProcess::check_bounds(int64_t now_ns) {
  if (kill_at_ns_ && now_ns >= *kill_at_ns_) lose("killed: it closed its standard output");
  if (phase_ != Phase::kInStep) return;
  const auto ms = static_cast<uint64_t>((now_ns - step_began_ns_) / kMillisecond);
  if (bounds_.timeout_ms > 0 && ms > bounds_.timeout_ms) lose("killed: it took longer than --batch-timeout");
  if (result_.bytes > bounds_.output_bytes) lose("killed: " + too_much_output(bounds_.output_bytes));
}

// A failure that the process has reported itself says more than the way in which it then ended.
void OperatorProcess::lose(std::string how) {
  if (phase_ == Phase::kGone) return;
  const bool reported = failure_ && phase_ != Phase::kIdle;
  if (!reported && !how.empty()) failure_ = Failure{.how = std::move(how)};
  RS_CHECK(failure_.has_value(), "a process is lost for a reason");
  child_->kill();
  phase_ = Phase::kGone;
  result_ = {};
}
}  // namespace rs::framed
