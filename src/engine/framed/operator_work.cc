// Divides each epoch into steps of the session, and decides what follows a failed one (E15). The state is changed step
// by step, and the task commits all changes and output of the epoch together.
#include "engine/framed/operator_work.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "base/time.h"
#include "base/variants.h"
#include "engine/errors/kept_errors.h"
#include "engine/errors/place.h"
#include "engine/framed/records.h"
#include "engine/framed/session.h"
#include "engine/framed/timed_input.h"
#include "engine/program/program_error.h"
#include "engine/program/whole_input_work.h"
#include "format/text/field.h"
#include "format/text/scan.h"

namespace rs {
namespace framed {
namespace {
constexpr int64_t kBackoffNs = 50 * kMillisecond;  // After the first failure. It doubles with each further one.
constexpr int64_t kStartPollNs = 5 * kMillisecond, kIdlePollNs = 100 * kMillisecond;
constexpr int64_t kPollAfterStepNs = 2 * kSecond;  // So that what the step wrote to stderr reaches the log.
constexpr int64_t kSlowStartNs = 30 * kSecond;
constexpr size_t kErrorTextBytes = 4000, kRowTextBytes = 1000;

std::string end_of(const std::string& text, size_t bytes) {
  const size_t begin = text.size() - std::min(text.size(), bytes);
  return std::string(absl::StripTrailingAsciiWhitespace(absl::string_view(text).substr(begin)));
}

std::unique_ptr<AggregateState> make_operator_state(const ProgramSpec& program, Scratch* scratch) {
  if (follows_event_time(program)) return std::make_unique<TimedState>(scratch);
  return std::make_unique<KeyedState>(scratch);
}

// The times of the first and the last line of some records.
std::pair<int64_t, int64_t> times_ms_of(std::string_view records) {
  RS_CHECK(records.size() > 1, "there is a record");
  const size_t last = records.rfind('\n', records.size() - 2) + 1;
  return {floor_to_ms(parse_timed_line(parse_record(records).line).time),
          floor_to_ms(parse_timed_line(parse_record(records.substr(last)).line).time)};
}

class OperatorWork : public StatefulOperator {
 public:
  OperatorWork(const TaskSpec& spec, std::unique_ptr<AggregateState> state, Chain* chain, io::Children* children,
               io::Clock* clock, const ProgramPolicy& policy)
      : program_(*spec.program),
        task_(spec.name),
        policy_(policy),
        ends_with_input_(std::ranges::count(program_.env, std::string(kEndsWithInputVariable)) > 0),
        chain_(chain),
        clock_(clock),
        whole_state_(std::move(state)),
        timed_(dynamic_cast<TimedState*>(whole_state_.get())),
        state_(timed_ != nullptr ? timed_->keyed() : dynamic_cast<KeyedState*>(whole_state_.get())),
        session_(program_, policy.limits, policy.output_bytes, state_, children),
        outage_(policy.outage) {}

  void chunk(size_t, Chunk chunk) override {
    open_.push_back(state_ ? std::move(chunk) : without_keys(std::move(chunk)));
  }
  void discard() override { open_.clear(); }
  void seal() override {
    RS_CHECK(part_ == Part::kDone && !session_.in_step(), "one epoch at a time");
    closing_ = std::exchange(open_, {});
    sort_by_split(&closing_);
    changes_.clear();
    part_ = Part::kSealed;
  }

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    const int64_t now_ns = clock_->now_ns();
    if (part_ == Part::kSealed) RS_RETURN_IF_ERROR(open_epoch(closed, now_ns));
    if (part_ == Part::kSlice) RS_RETURN_IF_ERROR(take_slice());
    if (part_ == Part::kExit) {
      if (session_.close(now_ns, wake)) part_ = Part::kDone;
    } else if (part_ != Part::kDone) {
      RS_RETURN_IF_ERROR(advance(now_ns, wake));
    }
    if (state_ != nullptr && !session_.in_step()) RS_RETURN_IF_ERROR(state_->status());
    if (part_ != Part::kDone) return false;
    close_epoch();
    if (timed_ == nullptr) return true;
    RS_ASSIGN_OR_RETURN(hold_ms, state_->first_hold_ms());
    oldest_time_ = hold_ms == StateStore::kNeverDue ? kEndOfTime : hold_ms * 1000;
    return true;
  }

  // The process starts before the first line arrives, so that a slow start overlaps with the wait for it.
  Status between_epochs(io::Wake* wake) override {
    if (has_ended()) return Ok();
    const int64_t now_ns = clock_->now_ns();
    RS_RETURN_IF_ERROR(start_once());
    RS_RETURN_IF_ERROR(session_.poll(now_ns));
    note_slow_start(now_ns);
    if (session_.is_starting()) {
      *wake = {io::Wake::Kind::kAt, now_ns + kStartPollNs};
    } else if (now_ns < poll_until_ns_) {
      *wake = {io::Wake::Kind::kAt, now_ns + kIdlePollNs};
    }
    return Ok();
  }

  Deadline deadline(const TimeProgress&) override {
    if (state_ == nullptr || has_ended()) return {};
    const auto micros = [](std::optional<int64_t> ms) {
      return ms && *ms < kEndOfTime / 1000 ? *ms * 1000 : kEndOfTime;
    };
    const int64_t timer = micros(state_->first_timer_ms()), expiry = micros(session_.next_expiry_ms());
    return timed_ != nullptr ? Deadline{expiry, timer} : Deadline{std::min(timer, expiry)};
  }

  void recall(std::string_view change) override { history_ = ProgramHistory::decode(change); }
  const std::vector<Chunk>& changes() const override { return changes_; }
  AggregateState* state() override { return whole_state_.get(); }
  uint64_t held_bytes() const override { return session_.held_bytes(); }
  int64_t oldest_open_time() const override { return oldest_time_; }
  ProgramCounts counts() const override { return {.retries = retries_}; }

 private:
  // What the closing epoch needs next.
  enum class Part {
    kSealed,
    kSlice,   // In event time: the next lines that the watermark has passed take the place of the epoch's lines.
    kWhole,   // A step with the due timers and all lines.
    kTimers,  // That has failed for good. The timers get a step of their own before the search.
    kSearch,  // Steps with the pieces and probes of bisection_.
    kEnd,     // A step with the remaining timers and `end`.
    kExit,
    kDone,
  };

  // An early end fires all timers, so the task's commits record it as such.
  bool has_ended() const { return ends_with_input_ && policy_.fired_timers->until == kEndOfTime; }

  Status start_once() {
    if (std::exchange(started_, true)) return Ok();
    if (state_) history_ = ProgramHistory::decode(state_->history());
    return session_.start();
  }

  void note_slow_start(int64_t now_ns) {
    if (!session_.is_starting()) note_at_ns_ = 0;
    if (session_.is_starting() && note_at_ns_ == 0) note_at_ns_ = now_ns + kSlowStartNs;
    if (note_at_ns_ == 0 || now_ns < note_at_ns_ || policy_.outage.events == nullptr) return;
    note_at_ns_ = kNever;
    policy_.outage.events->task_noted(
        policy_.outage.task, "still waiting for the operator `" + program_.stage + "` to say that it is ready");
  }

  Status open_epoch(const ClosedEpoch& closed, int64_t now_ns) {
    RS_CHECK(closing_.empty() || closing_.front().epoch == closed.epoch, "the input is this epoch's");
    closed_ = closed;
    if (has_ended()) {
      RS_CHECK(closing_.empty(), "no line follows the end of the input");
      enter(Part::kDone);
      return Ok();
    }
    RS_RETURN_IF_ERROR(start_once());
    RS_RETURN_IF_ERROR(session_.poll(now_ns));
    session_.expire(time_ms());
    if (timed_ != nullptr) return queue_lines();
    if (state_) due_ = state_->timers_until(time_ms());
    enter(closing_.empty() && due_.empty() ? after_lines() : Part::kWhole);
    return Ok();
  }

  Status queue_lines() {
    for (const Chunk& chunk : std::exchange(closing_, {})) {
      std::string waiting;
      RS_RETURN_IF_ERROR(
          timed_->add(chunk, closed_.progress.lowest(), &waiting, std::bind_front(&OperatorWork::drop_if_late, this)));
      if (!waiting.empty())
        changes_.push_back(make_chunk(closed_.epoch, {}, PayloadKind::kEntries, std::move(waiting), 0));
    }
    enter(Part::kSlice);
    return Ok();
  }

  // Each key sees its rows and timers in the order of time, so a row cannot follow a later timer.
  bool drop_if_late(const TimedRow& row) const {
    FiredTimers* const fired = policy_.fired_timers;
    if (fired == nullptr || row.time >= fired->until) return false;
    if (++fired->late_rows > kMostKeptLateRows) return true;
    const Status why = make_error(ErrorId::kLateRow, "a later timer had fired during a pause");
    const Status kept = policy_.late_rows->refuse(row.line.substr(0, row.line.size() - 1), why);
    RS_CHECK(kept.ok(), "a late row never fails the job");
    return true;
  }

  // During a pause the watermark stops after the last row, and time moves on only to the timers that are due (T5).
  void follow_pause() {
    if (closed_.status.pause_time == kNoWatermark) return;
    RS_CHECK(policy_.fired_timers != nullptr, "the task commits how far timers have fired");
    const std::vector<Timer> due = state_->timers_until(floor_to_ms(closed_.status.pause_time));
    if (due.empty()) return;
    watermark_ms_ = std::max(watermark_ms_, due.back().time_ms);
    policy_.fired_timers->until = std::max(policy_.fired_timers->until, due.back().time_ms * 1000);
  }

  // At the end of the input time stops at the last line, since a timer that sets the next one would never end.
  Status take_slice() {
    const int64_t watermark = closed_.progress.lowest();
    RS_ASSIGN_OR_RETURN(slice, timed_->take_slice(closed_.epoch, watermark));
    closing_ = std::move(slice.chunks);
    has_more_slices_ = !slice.is_last;
    if (!closing_.empty()) watermark_ms_ = floor_to_ms(slice.last_micros);
    if (slice.is_last && watermark != kNoWatermark && watermark != kEndOfTime) watermark_ms_ = floor_to_ms(watermark);
    if (slice.is_last) follow_pause();
    due_ = state_->timers_until(watermark_ms_);
    enter(closing_.empty() && due_.empty() ? after_lines() : Part::kWhole);
    return Ok();
  }

  // The timers before a piece get a step of their own, so that no line is blamed for the failure of one.
  void choose_timers_of_piece() {
    RS_CHECK(bisection_.has_value(), "a search is under way");
    const std::string_view piece = bisection_->input();
    due_.clear();
    if (piece.empty() || bisection_->is_probe()) return;
    const auto [first_ms, last_ms] = times_ms_of(piece);
    const bool has_earlier_timers = !state_->timers_until(first_ms).empty();
    watermark_ms_ = has_earlier_timers ? first_ms : last_ms;
    due_ = state_->timers_until(watermark_ms_);
    if (has_earlier_timers) enter(Part::kTimers);
  }

  void close_epoch() {
    RS_CHECK(due_.empty() && !bisection_, "every timer and every line is settled");
    closing_.clear();
    std::string payload = history_.encode();
    if (state_) {
      if (!payload.empty()) state_->set_history(payload);
      payload = state_->take_changes();
    }
    if (!payload.empty())
      changes_.push_back(make_chunk(closed_.epoch, {}, PayloadKind::kEntries, std::move(payload), 0));
  }

  int64_t time_ms() const { return std::max<int64_t>(closed_.time_ns / kMillisecond, 0); }
  Part after_lines() const {
    const bool ends = closed_.final || (ends_with_input_ && closed_.progress.lowest() == kEndOfTime);
    return has_more_slices_ ? Part::kSlice : ends ? Part::kEnd : Part::kDone;
  }
  void enter(Part part) {
    part_ = part;
    tries_ = 0;
  }

  Status advance(int64_t now_ns, io::Wake* wake) {
    if (now_ns < again_ns_) {
      *wake = {io::Wake::Kind::kAt, again_ns_};
      return Ok();
    }
    if (!session_.in_step()) session_.begin(next_step());
    RS_ASSIGN_OR_RETURN(outcome, session_.run(now_ns, wake));
    note_slow_start(now_ns);
    if (!outcome) return Ok();
    *wake = {io::Wake::Kind::kAgain};
    poll_until_ns_ = now_ns + kPollAfterStepNs;
    if (!outcome->failure) return succeeded(outcome->output);
    return part_ == Part::kSearch ? narrow_down(*outcome->failure, now_ns) : retry(*outcome->failure, now_ns);
  }

  Step next_step() {
    if (timed_ != nullptr && part_ == Part::kSearch) choose_timers_of_piece();
    Step step{.time_ms = time_ms(), .timers = due_, .is_end = part_ == Part::kEnd};
    if (timed_ != nullptr) step.watermark_ms = watermark_ms_;
    if (part_ == Part::kWhole) step.input = closing_;
    if (part_ == Part::kEnd && state_) step.timers = state_->timers_until(INT64_MAX);
    if (part_ == Part::kSearch) add_piece(&step);
    if (timed_ != nullptr && policy_.timers_hold_time) step.hold_ms = first_time_ms(step);
    witness_.clear();
    if (!step.input.empty()) witness_ = witness_of(step);
    return step;
  }

  // The event time of the step's first line or timer.
  int64_t first_time_ms(const Step& step) const {
    RS_CHECK(timed_ != nullptr, "the lines begin with their times");
    int64_t time_ms = watermark_ms_;
    if (!step.timers.empty()) time_ms = std::min(time_ms, step.timers.front().time_ms);
    if (!step.input.empty())
      time_ms = std::min(time_ms, floor_to_ms(parse_timed_line(first_record(step.input.front()).line).time));
    return std::max<int64_t>(time_ms, 0);
  }

  void add_piece(Step* step) const {
    const std::string_view piece = bisection_->input();
    step->is_probe = bisection_->is_probe();
    if (piece.empty()) return;
    if (!state_) {
      step->input = {make_chunk(closed_.epoch, {}, PayloadKind::kLines, std::string(piece), count_newlines(piece))};
      return;
    }
    step->input = {chunk_of(piece)};
    if (const Record record = parse_record(piece); record.has_state) step->probe_value.emplace(record.value);
  }

  // The first line of a step is the only one whose state the engine knows.
  std::string witness_of(const Step& step) const {
    const std::string& payload = *step.input.front().payload;
    if (!state_) return payload.substr(0, line_end(payload, 0));
    Record record = first_record(step.input.front());
    record.has_state = true;
    record.value = state_->value(record.key);
    if (step.probe_value) record.value = *step.probe_value;
    std::string text;
    put_record(&text, record);
    return text;
  }

  Status succeeded(const std::vector<std::string>& output) {
    const bool had_work = part_ != Part::kSearch || !bisection_->input().empty();
    if (had_work) outage_.end();
    explained_ &= !had_work;
    due_.clear();
    if (part_ == Part::kSearch) {
      bisection_->succeeded();
      end_search_if_done();
    } else if (part_ == Part::kTimers && bisection_) {
      enter(Part::kSearch);
    } else if (part_ == Part::kTimers) {
      begin_search();
    } else {
      if (part_ == Part::kEnd && ends_with_input_) policy_.fired_timers->until = kEndOfTime;
      enter(part_ == Part::kEnd ? Part::kExit : after_lines());
    }
    if (!witness_.empty()) history_.passed(witness_);
    for (const std::string& lines : output) RS_RETURN_IF_ERROR(emit(lines));
    return Ok();
  }

  Status emit(std::string_view lines) {
    while (!lines.empty()) {
      const size_t size = line_end(lines, std::min(kChunkBytes, lines.size()) - 1);
      const Run all{0, static_cast<uint32_t>(size)};
      RS_RETURN_IF_ERROR(chain_->process(Batch{lines.substr(0, size), {&all, 1}}));
      lines.remove_prefix(size);
    }
    return Ok();
  }

  // A new process clears whatever has gone wrong in the old one, such as a connection. With a quarantine, failures are
  // routine, so a process that has survived its error is replaced only once for each epoch, and in an outage.
  Status retry(const Failure& failure, int64_t now_ns) {
    RS_CHECK(tries_ < policy_.tries, "a try was left");
    const bool can_search = policy_.quarantine != nullptr && part_ == Part::kWhole && !closing_.empty();
    if (++tries_ < policy_.tries) {
      log_event(LogLevel::kInfo, "an operator's step failed",
                {{"task", task_}, {"how", failure.how}, {"text", failure.text}});
      if ((tries_ == 1 || !can_search) && !broken(Variant::kOperatorCacheSurvives)) session_.stop();
      ++retries_;
      again_ns_ = now_ns + (kBackoffNs << (tries_ - 1));
      return Ok();
    }
    if (!can_search) {
      --tries_;
      ++retries_;
      return await_recovery(error_of(failure, ""), now_ns);
    }
    if (due_.empty() || timed_ != nullptr) {
      begin_search();
    } else {
      enter(Part::kTimers);
    }
    return Ok();
  }

  Status await_recovery(const Status& why, int64_t now_ns) {
    session_.stop();
    RS_ASSIGN_OR_RETURN(at_ns, outage_.retry(now_ns, why));
    again_ns_ = at_ns;
    if (!std::exchange(explained_, true)) explain(why);
    return Ok();
  }

  // A job that keeps retrying never shows its error, so the traceback and the record are noted when the wait begins.
  void explain(const Status& why) const {
    if (policy_.outage.events == nullptr) return;
    std::string text;
    for (const auto& [name, value] : report_of(why).details) {
      if (name == "stderr") absl::StrAppend(&text, "\n", value);
      if (name == "tuple") absl::StrAppend(&text, "\nThe record: ", value);
    }
    if (text.empty()) return;
    const char* const or_quarantine =
        policy_.quarantine == nullptr ? ", or set bad lines aside with --on-error quarantine" : "";
    policy_.outage.events->task_noted(policy_.outage.task,
                                      absl::StrCat("`", program_.stage, "` failed:", text,
                                                   "\nUnless this is an outage, fix the operator", or_quarantine, "."));
  }

  std::string search_text(const Chunk& chunk) const { return state_ ? records_of(chunk) : *chunk.payload; }

  std::string later_text() const {
    if (!state_) return later_lines(policy_.with_held_input(open_), policy_.outage.inbox);
    std::vector<Chunk> later;
    if (policy_.outage.inbox != nullptr) later = policy_.outage.inbox->early_chunks();
    if (later.empty()) later = policy_.with_held_input(open_);
    return later.empty() ? "" : records_of(later.back());
  }

  void begin_search() {
    std::string batch;
    chunk_offsets_.clear();
    for (const Chunk& chunk : closing_) {
      chunk_offsets_.push_back(batch.size());
      batch += search_text(chunk);
    }
    has_more_slices_ = timed_ != nullptr;  // The timers after the last line still have to fire.
    bisection_.emplace(std::move(batch), &history_, [this] { return later_text(); });
    enter(Part::kSearch);
  }

  void end_search_if_done() {
    if (!bisection_->done()) return;
    bisection_.reset();
    due_.clear();
    enter(after_lines());
  }

  Status narrow_down(const Failure& failure, int64_t now_ns) {
    const std::string_view piece = bisection_->input();
    const Bisection::Finding finding = bisection_->failed();
    if (finding == Bisection::Finding::kBroken)
      return await_recovery(error_of(failure, ", " + bisection_->describe_outage()), now_ns);
    if (finding == Bisection::Finding::kUnproven) {
      const Status why = error_of(failure, ", " + bisection_->describe_outage());
      const std::optional<int64_t> at_ns = outage_.await_witness(now_ns, why);
      if (!at_ns) bisection_->blame_unproven();
      again_ns_ = at_ns.value_or(0);
      session_.stop();
    }
    if (finding == Bisection::Finding::kPoison) quarantine(piece, failure);
    end_search_if_done();
    return Ok();
  }

  void quarantine(std::string_view piece, const Failure& failure) {
    const size_t offset = bisection_->offset_of(piece);
    std::string_view line = state_ ? parse_record(piece).line : piece;
    if (timed_ != nullptr) line = parse_timed_line(line).line;
    const QuarantineRow row{.place = place_of(offset),
                            .code = error_row(ErrorId::kProgramFailed).number,
                            .stage = policy_.stage,
                            .reason = failure.how,
                            .last_words = words_of(failure, kRowTextBytes),
                            .line = std::string(line.substr(0, line.size() - 1))};
    log_event(LogLevel::kInfo, "the program fails on a line",
              {{"task", task_}, {"place", row.place}, {"reason", row.reason}});
    policy_.quarantine->keep(row, offset);
  }

  // Of the line at this offset of the searched batch. The place of a keyed chunk is never exact.
  std::string place_of(size_t offset) const {
    const auto index =
        static_cast<size_t>(std::ranges::upper_bound(chunk_offsets_, offset) - chunk_offsets_.begin()) - 1;
    RS_CHECK(index < closing_.size(), "the batch consists of the epoch's chunks");
    if (!closing_[index].place) return absl::StrCat("task ", absl::CEscape(task_), " epoch ", closed_.epoch.value);
    InputPlace place = *closing_[index].place;
    if (place.exact) place.offset += offset - chunk_offsets_[index];
    return place_text(place);
  }

  std::string words_of(const Failure& failure, size_t bytes) {
    return end_of(failure.reported ? failure.text : session_.last_words(), bytes);
  }

  Status error_of(const Failure& failure, const std::string& finding) {
    const std::string where = absl::StrCat("epoch ", closed_.epoch.value);
    ErrorReport report = report_of(program_failed(program_, failure.how + finding, words_of(failure, kErrorTextBytes),
                                                  where, policy_.outage.on_cluster));
    RS_CHECK(!report.details.empty(), "the error ends with advice");
    if (!failure.record.empty()) report.details.emplace(report.details.end() - 1, "tuple", shown_line(failure.record));
    return make_error(report.row->id, report.message, report.details);
  }

  const ProgramSpec& program_;
  const std::string task_;
  const ProgramPolicy policy_;
  const bool ends_with_input_;
  Chain* const chain_;
  io::Clock* const clock_;
  const std::unique_ptr<AggregateState> whole_state_;  // Null without keys.
  TimedState* const timed_;                            // The same object, if the operator follows event time.
  KeyedState* const state_;                            // The part of it that holds values and timers.
  Session session_;
  Outage outage_;
  ProgramHistory history_;
  std::vector<Chunk> open_;
  bool started_ = false;
  bool explained_ = false;  // The user has seen the cause of the current outage.
  uint64_t retries_ = 0;
  int64_t watermark_ms_ = -1;         // In event time: that of the latest step. No timer is earlier than zero.
  int64_t oldest_time_ = kEndOfTime;  // In event time: the earliest hold of a timer.
  int64_t again_ns_ = 0, poll_until_ns_ = 0, note_at_ns_ = 0;

  // The closing epoch.
  ClosedEpoch closed_;
  Part part_ = Part::kDone;
  bool has_more_slices_ = false;
  int tries_ = 0;  // The failed steps of this part.
  std::vector<Chunk> closing_, changes_;
  std::vector<Timer> due_;  // Until they have fired.
  std::string witness_;     // Becomes that of history_ if the current step succeeds.
  std::optional<Bisection> bisection_;
  std::vector<size_t> chunk_offsets_;  // Where each chunk begins in the searched batch.
};
}  // namespace
}  // namespace framed

bool has_keyed_operator(const Graph& graph, TaskId task) {
  const TaskSpec& spec = graph.tasks[task.value];
  if (!spec.program || !spec.program->framed || spec.in.empty()) return false;
  const TaskSpec& sender = graph.tasks[graph.channels[spec.in[0].value].from.value];
  return std::ranges::any_of(sender.outputs, [&](const OutputSpec& output) {
    return output.routing == Routing::kHash && std::ranges::count(output.channels, spec.in[0]) > 0;
  });
}

std::unique_ptr<AggregateState> make_task_state(const Graph& graph, TaskId task) {
  if (const OperatorSpecPtr& fold = graph.tasks[task.value].fold)
    return keeps_errors(graph.tasks[task.value]) ? std::make_unique<KeptErrors>(fold->make_state())
                                                 : fold->make_state();
  if (has_whole_input(graph.tasks[task.value])) return make_collected_lines();
  if (!has_keyed_operator(graph, task)) return nullptr;
  return framed::make_operator_state(*graph.tasks[task.value].program, nullptr);
}

std::unique_ptr<StatefulOperator> make_operator_work(const TaskSpec& spec, bool keyed, Chain* chain,
                                                     io::Children* children, io::Clock* clock,
                                                     const ProgramPolicy& policy, Scratch* scratch) {
  RS_CHECK(spec.program && spec.program->framed && !spec.program->argv.empty(), "the task runs an operator");
  RS_CHECK(keyed || !framed::follows_event_time(*spec.program), "only keys have timers");
  std::unique_ptr<AggregateState> state = keyed ? framed::make_operator_state(*spec.program, scratch) : nullptr;
  return std::make_unique<framed::OperatorWork>(spec, std::move(state), chain, children, clock, policy);
}
}  // namespace rs
