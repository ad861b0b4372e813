#include "worker/in_place_update.h"

#include <utility>

#include "base/variants.h"
#include "control/layout.h"
#include "lifecycle/live_fill.h"

namespace rs {
struct InPlaceUpdate::Attempt {
  ~Attempt() {
    if (fill) fill->feed().leave(false);
  }
  void set(FillReport::State state, std::string failure = "") { report = {spec, state, std::move(failure)}; }
  bool has(FillReport::State state) const { return report && report->state == state; }

  Uuid spec;
  SubmittedJob next;
  TaskId log_id;
  LogContents nothing;
  std::unique_ptr<Log> log;
  int64_t begun_ns = 0;
  std::optional<KeptLayout> kept;  // It is set once the tasks have stopped.
  std::optional<LiveFill> fill;
  bool has_ended_snapshot = false;
  std::optional<FillReport> report;
};

std::vector<std::optional<uint32_t>> origins_of(const SubmittedJob& next) {
  std::vector<std::optional<uint32_t>> origins;
  origins.reserve(next.origins.size());
  for (const uint32_t origin : next.origins)
    origins.push_back(origin == kNewGroup ? std::nullopt : std::optional(origin));
  return origins;
}

InPlaceUpdate::InPlaceUpdate(Deps deps) : deps_(std::move(deps)) {}
InPlaceUpdate::~InPlaceUpdate() = default;

bool InPlaceUpdate::see(const JobRecord& record) {
  const InPlaceFill* const fill = in_place_fill(record);
  const bool is_filler = fill != nullptr && fill->filler == deps_.self;
  wanted_ = is_filler ? record.next.value().spec : Uuid();
  drained_ = is_filler ? fill->drained : std::nullopt;
  return attempt_ == nullptr || !attempt_->kept || attempt_->spec == wanted_;
}

void InPlaceUpdate::take(const NextPlan& piece) {
  if (piece.spec != plan_.spec) plan_ = {piece.spec};
  plan_.bytes += piece.bytes;
  plan_.last = piece.last;
}

// The members can leave a fill only between two epochs.
bool InPlaceUpdate::read_step(const IdleCircuit& circuit) {
  if (attempt_ == nullptr) return false;
  if (attempt_->spec == wanted_) return attempt_->fill && attempt_->fill->feed().step(circuit);
  give_up();
  return true;
}

// The files of its log are deleted only with those of the layout, so it leaves as few as it can.
void InPlaceUpdate::give_up() {
  const std::unique_ptr<Attempt> attempt = std::move(attempt_);
  Log* const log = attempt->log.get();
  if (log != nullptr && log->status().ok() && !attempt->has_ended_snapshot) log->trim(log->durable_end() + 1);
}

void InPlaceUpdate::begin() {
  Attempt& attempt = *(attempt_ = std::make_unique<Attempt>());
  attempt.spec = wanted_;
  StatusOr<SubmittedJob> next = decode_job(std::exchange(plan_, {}).bytes);
  if (!next.ok() || !kept_members({deps_.before, next->graph, origins_of(*next), next->filled}))
    return attempt.set(FillReport::State::kDeclined);
  attempt.next = *std::move(next);
  attempt.log_id =
      TaskId(first_fill_log(attempt.next, deps_.before).value + static_cast<uint32_t>(attempt.next.filled.size()));
  attempt.log = deps_.stores->open(attempt.log_id, deps_.self, &attempt.nothing, deps_.woken).value();
}

// A fill that reads the logs of other tasks would fence them, so it needs the drained job.
StatusOr<io::Wake> InPlaceUpdate::open_fill(Attempt* attempt) {
  UpdatePlan plan{deps_.before, attempt->next.graph, origins_of(attempt->next), attempt->next.filled};
  MemberIds members = kept_members(plan).value();
  const LiveFill& fill = attempt->fill.emplace(
      std::move(plan), std::move(members),
      LiveFill::Deps{deps_.stores, first_fill_log(attempt->next, deps_.before), deps_.self, attempt->log.get(),
                     deps_.scratch(attempt->next), deps_.woken, deps_.woken, deps_.woken, deps_.warn});
  attempt->begun_ns = deps_.clock->now_ns();
  if (!fill.can_run_beside() || !attempt->nothing.records.empty()) {
    attempt->fill.reset();
    attempt->set(FillReport::State::kDeclined);
  }
  return io::Wake{io::Wake::Kind::kAgain};
}

StatusOr<io::Wake> InPlaceUpdate::step_beside(Attempt* attempt) const {
  LiveFill& fill = attempt->fill.value();
  const io::Wake wake = fill.step();
  RS_ASSIGN_OR_RETURN(is_ready, fill.is_ready());
  const int64_t patience_ns = attempt->begun_ns + kFillPatienceNs;
  const bool waits = !fill.has_begun() && deps_.clock->now_ns() < patience_ns;
  if (is_ready || (!fill.has_begun() && !waits)) attempt->set(FillReport::State::kCaughtUp);
  return waits && wake.kind == io::Wake::Kind::kIdle ? io::Wake{io::Wake::Kind::kAt, patience_ns} : wake;
}

// The next log begins with all that the circuit has appended to its own, so that must be durable too.
StatusOr<io::Wake> InPlaceUpdate::step_drained(Attempt* attempt) const {
  LiveFill& fill = attempt->fill.value();
  KeptLayout& kept = attempt->kept.value();
  if (!attempt->has_ended_snapshot) {
    RS_ASSIGN_OR_RETURN(step, fill.finish_step(kept));
    if (step != io::Wake::Kind::kDone) return io::Wake{step};
    RS_RETURN_IF_ERROR(fill.leave_views(&kept));
    fill.end_snapshot(kept, deps_.self);
    attempt->has_ended_snapshot = true;
  }
  RS_RETURN_IF_ERROR(deps_.stores->failure());
  if (!deps_.stores->waits() || broken(Variant::kFillReportedEarly)) attempt->set(FillReport::State::kWritten);
  return io::Wake{};
}

io::Wake InPlaceUpdate::step() {
  if (attempt_ != nullptr && attempt_->spec != wanted_) {
    if (attempt_->fill && attempt_->fill->has_begun()) return {};  // See read_step().
    give_up();
  }
  if (attempt_ == nullptr && plan_.last && plan_.spec == wanted_) begin();
  if (attempt_ == nullptr || (attempt_->report && !attempt_->has(FillReport::State::kCaughtUp))) return {};
  Attempt* const attempt = attempt_.get();
  const Status open = attempt->log->status();
  if (absl::IsUnavailable(open)) return {};
  const StatusOr<io::Wake> wake = !open.ok()       ? open
                                  : !attempt->fill ? open_fill(attempt)
                                  : attempt->kept  ? step_drained(attempt)
                                                   : step_beside(attempt);
  if (!wake.ok()) attempt->set(FillReport::State::kFailed, deps_.words(wake.status()));
  return wake.value_or(io::Wake());
}

std::optional<FillReport> InPlaceUpdate::report() const {
  return attempt_ != nullptr ? attempt_->report : std::nullopt;
}

uint64_t InPlaceUpdate::fill_rows() const {
  return attempt_ != nullptr && attempt_->fill ? attempt_->fill->rows_read() : 0;
}

std::optional<Epoch> InPlaceUpdate::drained_epoch() const {
  const bool waits = attempt_ != nullptr && attempt_->spec == wanted_ && attempt_->has(FillReport::State::kCaughtUp) &&
                     !attempt_->kept;
  return waits ? drained_ : std::nullopt;
}

void InPlaceUpdate::finish(KeptLayout kept) { attempt_->kept = std::move(kept); }

std::unique_ptr<Succession> InPlaceUpdate::release() {
  if (attempt_ == nullptr || !attempt_->has(FillReport::State::kWritten)) return nullptr;
  const TaskId circuit = views_task(deps_.before).value();
  auto unused = std::make_shared<KeptLayout>(std::move(attempt_->kept.value()));
  const Epoch last = unused->tasks.at(circuit).inbox.last;
  const uint64_t log_bytes = deps_.stores->live_bytes(circuit) + attempt_->log->live_bytes();
  KeptLayout kept = attempt_->fill.value().take_effect(unused.get());
  return std::make_unique<Succession>(attempt_->spec, last, std::move(kept), log_bytes, std::move(unused));
}
}  // namespace rs
