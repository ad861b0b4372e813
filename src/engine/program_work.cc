// A program at level 0 (design.md section 5): one process for each epoch's input, the next one already started. Its
// stdin ends with the input, each line it writes is a tuple, its exit code is the verdict.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/variants.h"
#include "engine/border_check.h"
#include "engine/durable_task.h"
#include "engine/program_error.h"

namespace rs {
namespace {
constexpr int kTries = 4;                   // E15
constexpr int64_t kBackoffNs = 50'000'000;  // after the first failure; then twice as long each time
constexpr uint64_t kTellingLines = 100;     // A check of a shorter batch is repeated once, on a batch of this length.

// The planner knows every option with which these look beyond a line (plan/beyond_line.h), so they need no check.
// cat qualifies only without arguments, since it would print a named file once for each batch.
bool is_judged_by_planner(const std::vector<std::string>& argv) {
  return argv[0] == "cut" || argv[0] == "grep" || (argv[0] == "cat" && argv.size() == 1);
}

class ProgramWork : public EpochWork {
 public:
  ProgramWork(const TaskSpec& spec, Chain* chain, io::Children* children, io::Clock* clock, bool tries_borders)
      : spec_(*spec.program), chain_(chain), children_(children), clock_(clock) {
    if (!tries_borders || is_judged_by_planner(spec_.argv)) check_from_lines_ = UINT64_MAX;
  }
  // A job that stops between tries has an error that quotes the program's last words, so they are dropped here.
  ~ProgramWork() override {
    if (!first_failure_) return;
    first_failure_->child().stderr_tail();
    if (process_) process_->child().stderr_tail();
  }

  void chunk(Chunk chunk) override { overlay_.push_back(without_keys(std::move(chunk))); }
  void discard() override { overlay_.clear(); }
  void seal() override {
    RS_CHECK(!process_ && !check_, "one epoch at a time");
    closing_ = std::move(overlay_);
    overlay_.clear();
    sort_by_split(&closing_);
    tries_ = 0;
  }

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    if (closing_.empty()) return true;  // nothing to do: no process
    RS_CHECK(closing_.front().epoch == closed.epoch && tries_ < kTries, "this epoch's input, and a try that is left");
    if (check_) return go_on_checking(wake);
    if (!process_) {
      if (clock_->now_ns() < again_ns_) {
        *wake = {io::Wake::Kind::kAt, again_ns_};
        return false;
      }
      RS_RETURN_IF_ERROR(start_try(closed));
    }
    const StatusOr<bool> exited = process_->pump(clock_->now_ns(), buffer_, &output_, wake);
    if (!exited.ok() || !*exited) return exited;
    if (!ended_well(spec_, process_->child().exit())) return retry(closed, wake);
    unread_ += process_->left_input_unread();
    first_failure_.reset();
    process_.reset();
    if (needs_check(closed)) {
      check_.emplace(spec_, children_, input(), output_, clock_->now_ns() - started_ns_);
      check_from_lines_ = lines() < kTellingLines ? kTellingLines : UINT64_MAX;
    }
    RS_RETURN_IF_ERROR(emit_output());  // The task commits none of it before this function returns true.
    return check_ ? go_on_checking(wake) : true;
  }

  const std::vector<Chunk>& changes() const override { return no_changes_; }
  ProgramCounts counts() const override { return {retries_, unread_}; }
  uint64_t held_bytes() const override { return output_.size(); }

 private:
  Status start_next() {
    RS_CHECK(children_ != nullptr && !next_, "somebody starts programs, one ahead");
    StatusOr<std::unique_ptr<io::Child>> child = children_->start({.argv = spec_.argv, .env = spec_.env});
    if (!child.ok()) return program_not_started(spec_, child.status());
    next_ = *std::move(child);
    return Ok();
  }

  std::vector<std::string_view> input() const {
    std::vector<std::string_view> parts;
    for (const Chunk& chunk : closing_) parts.emplace_back(*chunk.payload);
    return parts;
  }

  uint64_t lines() const {
    uint64_t lines = 0;
    for (const Chunk& chunk : closing_) lines += chunk.tuples;
    return lines;
  }

  bool needs_check(const ClosedEpoch& closed) const {
    return lines() >= check_from_lines_ && !(closed.final && lines() == 1);
  }

  Status start_try(const ClosedEpoch& closed) {
    if (!broken(Variant::kRetryKeepsOutput)) output_.clear();
    RS_RETURN_IF_ERROR(next_ ? Ok() : start_next());
    if (tries_ > 0) next_->defer_stderr();  // If it fails again, it only repeats what the first try said.
    process_.emplace(std::move(next_), input());
    started_ns_ = clock_->now_ns();
    // A process that is started ahead could hold a lock for which the trials of a check would wait.
    return closed.final || needs_check(closed) ? Ok() : start_next();
  }

  StatusOr<bool> retry(const ClosedEpoch& closed, io::Wake* wake) {
    ++tries_;
    if (tries_ == kTries) {
      return program_failed(spec_, process_->child(),
                            absl::StrCat("epoch ", closed.epoch.value, ", split ", closing_.front().origin.split,
                                         " and what follows it"));
    }
    ++retries_;
    if (first_failure_) {
      process_->child().stderr_tail();
    } else {
      process_->child().kill();  // It may have left children behind.
      first_failure_ = std::move(process_);
    }
    process_.reset();
    again_ns_ = clock_->now_ns() + (kBackoffNs << (tries_ - 1));
    *wake = {io::Wake::Kind::kAt, again_ns_};
    return false;
  }

  StatusOr<bool> go_on_checking(io::Wake* wake) {
    const StatusOr<bool> passed = check_->step(clock_->now_ns(), buffer_, wake);
    if (passed.ok() && *passed) check_.reset();
    return passed;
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
  Chain* chain_;
  io::Children* children_;
  io::Clock* clock_;
  std::vector<Chunk> overlay_, closing_, no_changes_;
  std::unique_ptr<io::Child> next_;
  std::optional<BatchProcess> process_;
  std::optional<BatchProcess> first_failure_;  // Holds its last words, which are shown if a later try succeeds.
  std::optional<BorderCheck> check_;
  uint64_t check_from_lines_ = 1;  // The next batch of at least so many lines is checked.
  int tries_ = 0;                  // of this epoch that failed
  int64_t started_ns_ = 0, again_ns_ = 0;
  uint64_t retries_ = 0, unread_ = 0;
  std::string output_;
  std::vector<char> buffer_ = std::vector<char>(1u << 20);
};
}  // namespace

std::unique_ptr<EpochWork> make_program_work(const TaskSpec& spec, Chain* chain, io::Children* children,
                                             io::Clock* clock, bool tries_borders) {
  RS_CHECK(spec.program && !spec.program->argv.empty(), "a task that folds nothing runs a program");
  return std::make_unique<ProgramWork>(spec, chain, children, clock, tries_borders);
}
}  // namespace rs
