// A batch program gets one process for each epoch's input, and the next one is started ahead. Its stdin ends with the
// input, each line that it writes is a tuple, and its exit code is the verdict. A batch that keeps failing is retried
// for the job's retry time, or is run in pieces until the bad lines are found (E15). Either way the epoch is one
// commit.
#include "engine/program/program_work.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "base/rules.h"
#include "base/variants.h"
#include "engine/errors/place.h"
#include "engine/program/batch_process.h"
#include "engine/program/border_check.h"
#include "engine/program/program_error.h"
#include "format/text/scan.h"

namespace rs {
namespace {
constexpr uint64_t kClusterOutputBytes = 1u << 30;  // of one batch; in `run` --memory bounds it
constexpr int64_t kBackoffNs = 50'000'000;          // after the first failure; then twice as long each time
constexpr uint64_t kTellingLines = 100;  // A check of a shorter batch is repeated once, on a batch of this length.

// The planner knows every option with which these look beyond a line (plan/programs/beyond_line.h), so they need no
// check. cat qualifies only without arguments, since it would print a named file once for each batch.
bool is_judged_by_planner(const std::vector<std::string>& argv) {
  return argv[0] == "cut" || argv[0] == "grep" || (argv[0] == "cat" && argv.size() == 1);
}

class ProgramWork : public StatefulOperator {
 public:
  ProgramWork(const TaskSpec& spec, Chain* chain, io::Children* children, io::Clock* clock, const ProgramPolicy& policy)
      : spec_(*spec.program),
        task_(spec.name),
        policy_(policy),
        chain_(chain),
        children_(children),
        clock_(clock),
        outage_(policy.outage) {
    if (!policy.tries_borders || is_judged_by_planner(spec_.argv)) check_from_lines_ = UINT64_MAX;
  }
  // A job that stops between tries has an error that quotes the program's last words, so they are dropped here.
  ~ProgramWork() override {
    if (!first_failure_) return;
    first_failure_->child().stderr_tail();
    if (process_) process_->child().stderr_tail();
  }

  void chunk(size_t, Chunk chunk) override { overlay_.push_back(without_keys(std::move(chunk))); }
  void discard() override { overlay_.clear(); }
  void seal() override {
    RS_CHECK(!process_ && !check_ && !bisection_, "one epoch at a time");
    closing_ = std::move(overlay_);
    overlay_.clear();
    sort_by_split(&closing_);
    tries_ = 0;
    emitted_bytes_ = 0;
  }

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    if (closing_.empty()) return continue_epoch(wake);  // An empty epoch needs no process.
    RS_CHECK(closing_.front().epoch == closed.epoch, "the input is this epoch's");
    if (check_) return continue_epoch(wake);
    if (!process_) {
      if (clock_->now_ns() < again_ns_) {
        *wake = {io::Wake::Kind::kAt, again_ns_};
        return false;
      }
      RS_RETURN_IF_ERROR(start_try(closed));
    }
    const StatusOr<bool> exited = process_->pump(clock_->now_ns(), buffer_, &output_, wake);
    if (!exited.ok() || !*exited) return exited;
    const std::string failure = process_->failure(spec_);
    if (!failure.empty() && !bisection_) return retry(failure, wake);
    RS_RETURN_IF_ERROR(failure.empty() ? accept(closed) : narrow_down(failure));
    return continue_epoch(wake);
  }

  const std::vector<Chunk>& changes() const override { return changes_; }
  void recall(std::string_view change) override { history_ = ProgramHistory::decode(change); }
  ProgramCounts counts() const override { return {retries_, unread_}; }
  uint64_t held_bytes() const override { return output_.size() + (bisection_ ? emitted_bytes_ : 0); }

 private:
  Status start_next() {
    RS_CHECK(children_ != nullptr && !next_, "somebody starts programs, one ahead");
    StatusOr<std::unique_ptr<io::Child>> child = children_->start(batch_command(spec_, policy_.limits));
    if (!child.ok()) return program_not_started(spec_, child.status());
    next_ = *std::move(child);
    return Ok();
  }

  std::vector<std::string_view> input() const {
    std::vector<std::string_view> parts;
    if (bisection_ && !bisection_->input().empty()) parts.push_back(bisection_->input());
    if (bisection_) return parts;
    for (const Chunk& chunk : closing_) parts.emplace_back(*chunk.payload);
    return parts;
  }

  uint64_t lines() const {
    if (bisection_) return bisection_->is_probe() ? 0 : count_newlines(bisection_->input());
    uint64_t lines = 0;
    for (const Chunk& chunk : closing_) lines += chunk.tuples;
    return lines;
  }

  bool needs_check(const ClosedEpoch& closed) const {
    return lines() >= check_from_lines_ && !(closed.final && lines() == 1 && !bisection_);
  }

  Status start_try(const ClosedEpoch& closed) {
    if (!broken(Variant::kRetryKeepsOutput)) output_.clear();
    RS_RETURN_IF_ERROR(next_ ? Ok() : start_next());
    if (tries_ > 0) next_->defer_stderr();  // If it fails again, it only repeats what the first try said.
    process_.emplace(std::move(next_), input(), BatchBounds{policy_.limits.timeout_ms, policy_.output_bytes});
    started_ns_ = clock_->now_ns();
    // A process that is started ahead could hold a lock for which the trials of a check would wait.
    return closed.final || needs_check(closed) ? Ok() : start_next();
  }

  // The task commits none of the output before run() returns true.
  Status accept(const ClosedEpoch& closed) {
    unread_ += process_->left_input_unread();
    first_failure_.reset();
    process_.reset();
    if (needs_check(closed)) {
      check_.emplace(spec_, children_, input(), output_, clock_->now_ns() - started_ns_, policy_.limits);
      if (policy_.tries_repeated_lines) check_->try_repeated_lines();
      check_from_lines_ = lines() < kTellingLines ? kTellingLines : UINT64_MAX;
    }
    if (!input().empty()) outage_.end();
    if (bisection_ && bisection_->is_probe()) output_.clear();
    if (bisection_) bisection_->succeeded();
    if (!bisection_) history_.passed(*closing_.back().payload);
    emitted_bytes_ += output_.size();
    if (emitted_bytes_ > policy_.output_bytes) return give_up(too_much_output(policy_.output_bytes), "");
    return emit_output();
  }

  Status give_up(const std::string& how, const std::string& last_words) const {
    const Chunk& first = closing_.front();
    return program_failed(spec_, how, last_words,
                          absl::StrCat("epoch ", first.epoch.value, ", split ", first.origin.split, " onward"),
                          policy_.outage.on_cluster);
  }

  StatusOr<bool> retry(const std::string& failure, io::Wake* wake) {
    RS_CHECK(tries_ < policy_.tries, "a try was left");
    const bool was_last = tries_ + 1 == policy_.tries;
    if (was_last && policy_.quarantine != nullptr) {
      begin_bisection();
      return continue_epoch(wake);
    }
    if (was_last) {
      RS_ASSIGN_OR_RETURN(at_ns, outage_.retry(clock_->now_ns(), give_up(failure, last_words_of(process_->child()))));
      pause_until(at_ns);
    } else {
      again_ns_ = clock_->now_ns() + (kBackoffNs << tries_++);
    }
    ++retries_;
    if (first_failure_) {
      process_->child().stderr_tail();
    } else {
      process_->child().kill();  // It may have left children behind.
      first_failure_ = std::move(process_);
    }
    process_.reset();
    *wake = {io::Wake::Kind::kAt, again_ns_};
    return false;
  }

  // A process that was started ahead may have connected during the outage, so the next attempt gets a new one.
  void pause_until(int64_t at_ns) {
    again_ns_ = at_ns;
    next_.reset();
  }

  void begin_bisection() {
    RS_CHECK(first_failure_.has_value(), "a batch is tried several times before it is halved");
    first_failure_->child().stderr_tail();
    first_failure_.reset();
    process_->child().stderr_tail();
    process_.reset();
    std::string batch;
    for (const std::string_view part : input()) batch += part;
    bisection_.emplace(std::move(batch), &history_,
                       [this] { return later_lines(policy_.with_held_input(overlay_), policy_.outage.inbox); });
  }

  Status narrow_down(const std::string& failure) {
    const std::string last_words = last_words_of(process_->child());
    process_.reset();
    const std::string_view piece = bisection_->input();
    const Bisection::Finding finding = bisection_->failed();
    if (finding == Bisection::Finding::kNothingYet) return Ok();
    if (finding != Bisection::Finding::kPoison)
      return wait_out(finding, give_up(absl::StrCat(failure, ", ", bisection_->describe_outage()), last_words));
    const size_t offset = bisection_->offset_of(piece);
    const QuarantineRow row{.place = place_of(offset),
                            .code = error_row(ErrorId::kProgramFailed).number,
                            .stage = policy_.stage,
                            .reason = failure,
                            .last_words = last_words,
                            .line = std::string(piece.substr(0, piece.size() - 1))};
    log_event(LogLevel::kInfo, "the program fails on a line",
              {{"task", task_}, {"place", row.place}, {"reason", failure}});
    policy_.quarantine->keep(row, offset);
    return Ok();
  }

  Status wait_out(Bisection::Finding finding, const Status& why) {
    if (finding == Bisection::Finding::kBroken) {
      RS_ASSIGN_OR_RETURN(at_ns, outage_.retry(clock_->now_ns(), why));
      pause_until(at_ns);
    } else if (const std::optional<int64_t> at_ns = outage_.await_witness(clock_->now_ns(), why)) {
      pause_until(*at_ns);
    } else {
      bisection_->blame_unproven();
    }
    return Ok();
  }

  // Of the line at this offset of the batch.
  std::string place_of(size_t offset) const {
    auto chunk = closing_.begin();
    for (; offset >= chunk->bytes(); ++chunk) offset -= chunk->bytes();
    if (!chunk->place) return absl::StrCat("task ", absl::CEscape(task_), " epoch ", chunk->epoch.value);
    InputPlace place = *chunk->place;
    if (place.exact) place.offset += offset;
    return place_text(place);
  }

  StatusOr<bool> step_check(io::Wake* wake) {
    StatusOr<bool> passed = check_->step(clock_->now_ns(), buffer_, wake);
    if (passed.ok() || policy_.refuses_repeated_lines || !check_->has_repeated_lines()) return passed;
    if (error_id(passed.status()) != ErrorId::kBeyondLine || policy_.outage.events == nullptr) return true;
    check_from_lines_ = UINT64_MAX;
    policy_.outage.events->task_noted(
        policy_.outage.task,
        absl::StrCat("`", spec_.stage,
                     "` treats repeated lines differently, but each batch forgets the earlier lines, so the results of "
                     "this job may be wrong; start a new job with a verb such as `dedup` instead"));
    return true;
  }

  // Between two runs of the program. Returns true if the epoch needs no further one.
  StatusOr<bool> continue_epoch(io::Wake* wake) {
    if (check_) {
      const StatusOr<bool> passed = step_check(wake);
      if (!passed.ok() || !*passed) return passed;
      check_.reset();
    }
    if (bisection_ && bisection_->done()) bisection_.reset();
    if (bisection_) {
      *wake = {io::Wake::Kind::kAgain};
      return false;
    }
    // Only the last commit is sure to stay in the log, so each one repeats the history.
    changes_.clear();
    if (std::string history = history_.encode(); !history.empty())
      changes_.push_back({.payload = std::make_shared<const std::string>(std::move(history))});
    return true;
  }

  Status emit_output() {
    for (size_t begin = 0; begin < output_.size();) {
      size_t end = begin + std::min(kChunkBytes, output_.size() - begin);
      end = output_.find('\n', end - 1) + 1;
      RS_CHECK(end > begin, "the output ends with its last line");
      Run all{0, static_cast<uint32_t>(end - begin)};
      RS_RETURN_IF_ERROR(chain_->process(Batch{std::string_view(output_).substr(begin, end - begin), {&all, 1}}));
      begin = end;
    }
    output_.clear();
    return Ok();
  }

  const ProgramSpec& spec_;
  const std::string task_;
  const ProgramPolicy policy_;
  Chain* chain_;
  io::Children* children_;
  io::Clock* clock_;
  Outage outage_;
  std::vector<Chunk> overlay_, closing_, changes_;
  std::unique_ptr<io::Child> next_;
  std::optional<BatchProcess> process_;
  std::optional<BatchProcess> first_failure_;  // Holds its last words, which are shown if a later try succeeds.
  std::optional<BorderCheck> check_;
  ProgramHistory history_;
  std::optional<Bisection> bisection_;
  uint64_t emitted_bytes_ = 0;     // of this epoch
  uint64_t check_from_lines_ = 1;  // The next batch of at least so many lines is checked.
  int tries_ = 0;                  // of this epoch that failed
  int64_t started_ns_ = 0, again_ns_ = 0;
  uint64_t retries_ = 0, unread_ = 0;
  std::string output_;
  std::vector<char> buffer_ = std::vector<char>(1u << 20);
};
}  // namespace

ProgramPolicy program_policy(const Graph& graph, TaskId task, const TaskWorld& world, ChunkRouter* router,
                             const Inbox* inbox) {
  ProgramPolicy policy{.tries_borders = graph.rules().checks_batch_borders, .limits = graph.program_limits};
  policy.tries_repeated_lines = true;
  policy.refuses_repeated_lines = graph.rules().refuses_misleading_jobs;
  policy.outage = {world.retry, world.on_cluster, inbox, world.events, task};
  policy.late_rows = router;
  policy.timers_hold_time = graph.rules().holds_watermarks;
  if (router->has_quarantine() && !graph.quarantines_only_late_rows) policy.quarantine = router;
  // The leader starts a failed task four times, on other nodes if it can (L3). Those are the four tries.
  if (world.on_cluster && policy.quarantine == nullptr) policy.tries = 1;
  if (world.on_cluster) policy.output_bytes = kClusterOutputBytes;
  // A node is shared with other jobs. One limit that is set brings the defaults of the others.
  if (world.on_cluster && policy.limits.processes == 0) policy.limits.processes = io::ChildLimits().processes;
  if (policy.limits.memory_bytes > 0)
    policy.output_bytes = std::max<uint64_t>(policy.limits.memory_bytes, 2 * kLongestMadeLineBytes);
  policy.stage += graph.stages_before;
  if (!graph.stage_groups.empty()) {
    const auto group = std::ranges::count_if(std::span(graph.tasks).first(task.value + 1), begins_group) - 1;
    policy.stage += static_cast<uint32_t>(std::ranges::find(graph.stage_groups, group) - graph.stage_groups.begin());
    return policy;
  }
  for (uint32_t id = 1; id <= task.value; ++id) {
    if (begins_group(graph.tasks[id])) policy.stage += static_cast<uint32_t>(graph.tasks[id - 1].stages.size());
  }
  // The first stages of a later input run in the sources, but follow this stage in the job.
  for (auto place = graph.source_stages.rbegin(); place != graph.source_stages.rend(); ++place)
    if (*place + 1 >= policy.stage) --policy.stage;
  return policy;
}

std::string later_lines(std::vector<Chunk> open_epoch, const Inbox* inbox) {
  if (inbox != nullptr) std::ranges::move(inbox->early_chunks(), std::back_inserter(open_epoch));
  std::string lines;
  for (; !open_epoch.empty() && lines.size() < kChunkBytes; open_epoch.pop_back())
    lines += *without_keys(std::move(open_epoch.back())).payload;
  return lines;
}

std::unique_ptr<StatefulOperator> make_program_work(const TaskSpec& spec, Chain* chain, io::Children* children,
                                                    io::Clock* clock, const ProgramPolicy& policy) {
  RS_CHECK(spec.program && !spec.program->argv.empty(), "a task that folds nothing runs a program");
  return std::make_unique<ProgramWork>(spec, chain, children, clock, policy);
}
}  // namespace rs
