#include "engine/framed/session.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "base/time.h"
#include "base/variants.h"
#include "engine/framed/records.h"
#include "engine/framed/timed_input.h"
#include "engine/program/program_error.h"

namespace rs::framed {
namespace {
using Phase = OperatorProcess::Phase;
constexpr size_t kStderrTailBytes = 4000;  // Room for the traceback of a script that fails before it speaks.
constexpr int64_t kExitNs = 2 * kSecond;
// The pipes are polled. A small step is answered within a fraction of a millisecond, so the first naps are short.
constexpr int64_t kShortNapNs = kMillisecond / 4, kNapNs = kMillisecond;

bool sends_rows(const ProgramSpec& program) { return std::ranges::count(program.env, kRowsVariable) > 0; }

Status wrong_kind_of_input(const ProgramSpec& program) {
  RS_CHECK(program.framed, "only an operator has a handshake");
  const bool rows = sends_rows(program);
  return make_error(
      ErrorId::kOperatorProtocol,
      absl::StrCat("stage `", program.stage, "` gets ", rows ? "rows" : "lines", ", but its program works on ",
                   rows ? "lines" : "rows"),
      {{"next", absl::StrCat("write the stage as: operator ", rows ? "" : "--rows ", command_text(program))}});
}

// Sends a list of keys or pairs in frames of about one chunk.
class ListSender {
 public:
  ListSender(OperatorProcess* process, std::string_view name) : process_(process), name_(name) {}
  void add(std::string_view key, std::optional<std::string_view> value = std::nullopt) {
    body_.append(key).push_back('\n');
    if (value) body_.append(*value).push_back('\n');
    if (body_.size() >= kChunkBytes) flush();
  }
  void flush() {
    if (!body_.empty()) process_->send(name_, std::exchange(body_, {}));
  }

 private:
  OperatorProcess* process_;
  std::string_view name_;
  std::string body_;
};
}  // namespace

bool follows_event_time(const ProgramSpec& program) { return std::ranges::count(program.env, kEventTimeVariable) > 0; }

Session::Session(const ProgramSpec& program, const ProgramLimits& limits, uint64_t output_bytes, KeyedState* state,
                 io::Children* children)
    : program_(program), limits_(limits), output_bytes_(output_bytes), state_(state), children_(children) {}

Status Session::start() {
  RS_CHECK(children_ != nullptr && !closed_ns_, "no process is started after the end");
  if (process_) return Ok();
  io::ChildSpec command = batch_command(program_, limits_);
  command.env.emplace_back("RAINSTORM_OPERATOR=1");
  command.python_package = true;
  command.stderr_tail_bytes = kStderrTailBytes;
  StatusOr<std::unique_ptr<io::Child>> child = children_->start(command);
  if (!child.ok()) return program_not_started(program_, child.status());
  const Hello hello{
      .keyed = state_ != nullptr, .rows = sends_rows(program_), .event_time = follows_event_time(program_)};
  process_.emplace(*std::move(child), hello, BatchBounds{limits_.timeout_ms, output_bytes_});
  stale_.clear();
  cache_ = state_ == nullptr ? Cache::kWhole : Cache::kEmpty;
  if (state_ != nullptr && !state_->has_spilled()) fill_cache();
  return Ok();
}

// Returns true when a step can begin. A state on disk is sent as fast as the process takes it, unless it needs none.
bool Session::fill_cache() {
  const bool takes_part = process_->takes_partial_state(step_ && step_->is_end);
  if (cache_ != Cache::kFilling && state_ != nullptr && state_->has_spilled() && takes_part) cache_ = Cache::kPartial;
  if (cache_ == Cache::kPartial && !takes_part) {
    process_->send("clear", std::string());
    cache_ = Cache::kEmpty;
  }
  ListSender values(&*process_, "state");
  while ((cache_ == Cache::kEmpty || cache_ == Cache::kFilling) && (!state_->has_spilled() || process_->has_room())) {
    const bool done =
        state_->visit_values_step([&](std::string_view key, std::string_view value) { values.add(key, value); });
    cache_ = done ? Cache::kWhole : Cache::kFilling;
  }
  values.flush();
  return cache_ == Cache::kWhole || cache_ == Cache::kPartial;
}

void Session::replace_cache() {
  RS_CHECK(process_->takes_partial_state(step_->is_end),
           "only an operator that has offered it does without the other keys");
  process_->send("clear", std::string());
  for (const Timer& timer : step_->timers) keys_.insert(timer.key);
  for (const Chunk& chunk : step_->input)
    for_each_tuple(chunk, [this](std::string_view key, std::string_view) { keys_.insert(key); });
  stale_.assign(keys_.begin(), keys_.end());
}

Status Session::violation(std::string_view what) const {
  return make_error(ErrorId::kOperatorProtocol,
                    absl::StrCat("stage `", program_.stage, "` violated the operator protocol"),
                    {{"program", command_text(program_) + "  " + children_->redact(std::string(what))},
                     {"next", "write everything but frames to standard error; see rainstorm help operators"}});
}

StatusOr<bool> Session::pump(int64_t now_ns) {
  const StatusOr<bool> moved = process_->pump(now_ns, buffer_);
  if (absl::IsInvalidArgument(moved.status())) return violation(std::string(moved.status().message()));
  if (process_->disagrees()) return wrong_kind_of_input(program_);
  if (moved.value_or(false)) moved_ns_ = now_ns;
  return moved;
}

Status Session::poll(int64_t now_ns) {
  RS_CHECK(!step_, "a step serves the pipes itself");
  if (!process_) return Ok();
  RS_RETURN_IF_ERROR(pump(now_ns).status());
  if (process_->phase() != Phase::kGone || !process_->was_ready()) return Ok();
  log_event(LogLevel::kInfo, "an idle operator has ended",
            {{"stage", program_.stage}, {"how", process_->failure()->how}});
  stop();
  return Ok();
}

void Session::expire(int64_t time_ms) {
  if (state_ == nullptr || !process_ || process_->expire_ms() == 0) return;
  for (std::string& key : state_->unused_since(time_ms - process_->expire_ms())) {
    state_->set_value(key, std::nullopt, time_ms);
    stale_.push_back(std::move(key));
  }
}

std::optional<int64_t> Session::next_expiry_ms() {
  if (state_ == nullptr || !process_ || process_->expire_ms() == 0) return std::nullopt;
  const std::optional<int64_t> used_ms = state_->first_use_ms();
  return used_ms ? std::optional(*used_ms + process_->expire_ms()) : std::nullopt;
}

void Session::begin(Step step) {
  RS_CHECK(!step_ && keys_.empty(), "one step at a time");
  RS_CHECK(state_ != nullptr || step.timers.empty(), "only keys have timers");
  if (std::exchange(lost_, false)) stop();
  step_ = std::move(step);
  step_sent_ = false;
  next_chunk_ = 0;
}

void Session::open_step(int64_t now_ns) {
  expire(step_->time_ms);
  if (cache_ == Cache::kPartial) replace_cache();
  ListSender values(&*process_, "state"), forgotten(&*process_, "forget"), timers(&*process_, "timers");
  const auto send_value = [&](std::string_view key, std::optional<std::string_view> value) {
    (value ? values : forgotten).add(key, value);
  };
  std::optional<std::string_view> probe_key;
  if (step_->probe_value) probe_key = first_record(step_->input.front()).key;
  for (const std::string& key : std::exchange(stale_, {})) {
    if (key != probe_key) send_value(key, state_->value(key));
  }
  if (probe_key) {
    send_value(*probe_key, *step_->probe_value);
    keys_.insert(*probe_key);
  }
  values.flush();
  forgotten.flush();
  process_->begin_step(step_->time_ms, now_ns, step_->watermark_ms);
  for (const Timer& timer : step_->timers) {
    timers.add(timer.key, std::to_string(timer.time_ms));
    keys_.insert(timer.key);
  }
  timers.flush();
  step_sent_ = true;
}

// Chunks are converted as the pipe drains, so that this work overlaps with the operator's.
void Session::send_input() {
  while (process_->takes_input()) {
    if (next_chunk_ == step_->input.size()) {
      if (step_->is_end) process_->send("end", std::string());
      return process_->end_step();
    }
    const Chunk& chunk = step_->input[next_chunk_++];
    if (state_ == nullptr) {
      RS_CHECK(chunk.kind == PayloadKind::kLines, "an operator without keys gets plain lines");
      process_->send("lines", chunk.payload);
      continue;
    }
    std::string keys, lines, times;
    lines.reserve(chunk.bytes());
    for_each_tuple(chunk, [&](std::string_view key, std::string_view line) {
      keys_.insert(key);
      keys.append(key).push_back('\n');
      const TimedRow row = step_->watermark_ms ? parse_timed_line(line) : TimedRow{.line = line};
      if (step_->watermark_ms) absl::StrAppend(&times, row.time, "\n");
      lines.append(row.line);
    });
    if (!times.empty()) process_->send("times", std::move(times));
    if (keys != lines) process_->send("keys", std::move(keys));
    process_->send("lines", std::move(lines));
  }
}

StatusOr<std::optional<StepOutcome>> Session::run(int64_t now_ns, io::Wake* wake) {
  RS_CHECK(step_.has_value(), "a step has begun");
  RS_RETURN_IF_ERROR(start());
  if (!step_sent_ && process_->phase() == Phase::kIdle && fill_cache()) open_step(now_ns);
  send_input();
  RS_ASSIGN_OR_RETURN(moved, pump(now_ns));
  if (process_->phase() == Phase::kGone || (step_sent_ && process_->phase() == Phase::kIdle)) return finish_step();
  const int64_t nap_ns = now_ns - moved_ns_ < 4 * kNapNs ? kShortNapNs : kNapNs;
  *wake = moved ? io::Wake{io::Wake::Kind::kAgain} : io::Wake{io::Wake::Kind::kAt, now_ns + nap_ns};
  return std::optional<StepOutcome>();
}

StatusOr<std::optional<StepOutcome>> Session::finish_step() {
  // The process may have ended while its cache was being filled.
  while (cache_ == Cache::kFilling)
    if (state_->visit_values_step([](std::string_view, std::string_view) {})) cache_ = Cache::kEmpty;
  StepOutcome outcome{.failure = process_->failure()};
  StepResult result = process_->take_result();
  if (outcome.failure) {
    outcome.failure->text = children_->redact(std::move(outcome.failure->text));
    outcome.failure->record = children_->redact(std::move(outcome.failure->record));
  }
  if (outcome.failure || step_->is_probe) {
    if (!broken(Variant::kOperatorCacheSurvives)) stale_.insert(stale_.end(), keys_.begin(), keys_.end());
  } else {
    if (!step_->is_end || state_ == nullptr) RS_RETURN_IF_ERROR(apply(result.changes));
    outcome.output = std::move(result.output);
  }
  lost_ = process_->phase() == Phase::kGone;
  // clear() takes as long as the table once was, which small steps after a backlog should not pay for.
  if (keys_.size() < keys_.bucket_count() / 16) keys_ = decltype(keys_)();
  keys_.clear();
  step_.reset();
  return std::optional(std::move(outcome));
}

Status Session::apply(const std::vector<Frame>& changes) {
  for (const Timer& timer : step_->timers) state_->set_timer(timer.key, std::nullopt, step_->time_ms);
  for (const Frame& frame : changes) RS_RETURN_IF_ERROR(apply_frame(frame));
  if (state_ == nullptr || process_->expire_ms() == 0) return Ok();
  for (const std::string_view key : keys_) state_->touch(key, step_->time_ms);
  return Ok();
}

Status Session::apply_frame(const Frame& frame) {
  const bool is_delete = frame.name == "delete", is_put = frame.name == "put";
  for (std::string_view body = frame.body; !body.empty();) {
    const std::string_view key = take_line(&body);
    if (state_ == nullptr)
      return make_error(
          ErrorId::kOperatorProtocol,
          absl::StrCat("stage `", program_.stage, "` uses state or timers, but its lines have no keys"),
          {{"next",
            "put `by FIELD` before this stage; a job that has a name or a state must then start over with --fresh"}});
    if (!keys_.contains(key))
      return make_error(ErrorId::kOperatorProtocol,
                        absl::StrCat("stage `", program_.stage, "` changed the key ",
                                     excerpt(children_->redact(std::string(key))), ", which it had not received"),
                        {{"next", "use only the key of the current line or timer, and choose that key with `by`"}});
    if (!is_delete && body.empty()) return violation("a frame `" + frame.name + "` has an odd number of lines");
    const std::string_view second = is_delete ? std::string_view() : take_line(&body);
    int64_t time_ms = 0;
    if (is_delete || is_put) {
      state_->set_value(key, is_put ? std::optional(second) : std::nullopt, step_->time_ms);
    } else if (second.empty()) {
      state_->set_timer(key, std::nullopt, step_->time_ms);
    } else if (absl::SimpleAtoi(std::string(second), &time_ms)) {
      state_->set_timer(key, std::max<int64_t>(time_ms, 0), step_->time_ms, step_->hold_ms);
    } else {
      return violation("the time of a timer must be a whole number of milliseconds, not " + excerpt(second));
    }
  }
  return Ok();
}

std::string Session::last_words() { return process_ ? last_words_of(process_->child()) : ""; }

bool Session::close(int64_t now_ns, io::Wake* wake) {
  RS_CHECK(!step_, "the last step is over");
  if (!process_) return true;
  if (!closed_ns_) process_->child().close_stdin();
  closed_ns_ = closed_ns_.value_or(now_ns);
  // Its results are complete, so nothing that it does now is an error.
  if (!pump(now_ns).ok() || process_->phase() == Phase::kGone || now_ns - *closed_ns_ >= kExitNs) stop();
  if (process_) *wake = {io::Wake::Kind::kAt, now_ns + kNapNs};
  return !process_;
}
}  // namespace rs::framed
