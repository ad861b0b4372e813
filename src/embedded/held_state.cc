#include "embedded/held_state.h"

#include <utility>

#include "embedded/embedded.h"
#include "embedded/journal/open_journal.h"
#include "embedded/update_queue.h"
#include "io/real/real.h"

namespace rs {
class HeldState::Parts {
 public:
  explicit Parts(bool is_lasting) : lasts(is_lasting) {}
  ~Parts() { close().IgnoreError(); }

  Status open_journal() {
    if (journal != nullptr && (!lasts || !journal->get()->status().ok())) close().IgnoreError();
    if (journal != nullptr) return Ok();
    RS_ASSIGN_OR_RETURN(opened, OpenJournal::open(folder->path(), directory.get()));
    journal = std::move(opened);
    if (lasts) runner->start(&updates.emplace(runner.get()), "update");
    return Ok();
  }

  Status close() {
    drop_states();
    if (updates) updates->close();
    runner->join();
    logs.reset();
    const Status closed = journal != nullptr ? journal->close() : Ok();
    updates.reset();
    journal.reset();
    return closed;
  }

  void drop_update() {
    if (update == nullptr) return;
    update->fill().feed().leave(false);
    updates->dispose(std::move(update));
  }
  void drop_states() {
    drop_update();
    kept = {};
  }

  Status open_update(UpdatePlan plan, LiveFill::Deps deps) {
    RS_ASSIGN_OR_RETURN(writer, journal->get()->take_incarnations());
    deps.writer = writer;
    RS_ASSIGN_OR_RETURN(opened, LiveUpdate::open(std::move(plan), {journal->get(), layout, last_tried,
                                                                   updates->with_wakers(std::move(deps))}));
    update = std::move(opened);
    if (update != nullptr) last_tried = update->next_layout();
    return Ok();
  }

  const bool lasts;
  const std::shared_ptr<io::Directory> directory = io::real_directory();
  const std::unique_ptr<io::Clock> clock = io::real_clock();
  const std::unique_ptr<io::Runner> runner = io::thread_runner(*clock);
  std::unique_ptr<StateFolder> folder;
  std::unique_ptr<OpenJournal> journal;
  std::optional<LayoutLogs> logs;
  std::optional<UpdateQueue> updates;  // It exists with the journal, if that lasts.
  uint32_t layout = 0, last_tried = 0;
  KeptLayout kept;  // Of that layout, while no job runs.
  bool has_served_file = false;
  std::shared_ptr<LiveUpdate> update;
  int64_t update_ns = 0;  // When it began.
};

HeldState::HeldState(bool lasts) : parts_(std::make_unique<Parts>(lasts)) {}
HeldState::~HeldState() = default;

const std::shared_ptr<io::Directory>& HeldState::directory() const { return parts_->directory; }

StatusOr<StateFolder*> HeldState::lock(const std::string& folder, uint64_t nonce) {
  if (parts_->folder == nullptr) {
    RS_ASSIGN_OR_RETURN(locked, StateFolder::lock(folder, nonce, parts_->directory.get()));
    parts_->folder = std::move(locked);
  }
  return parts_->folder.get();
}

Status HeldState::prepare_job(uint32_t layout, const Graph& graph, EmbeddedWorld* world) {
  Parts& held = *parts_;
  RS_RETURN_IF_ERROR(held.open_journal());
  layout == held.layout ? held.drop_update() : held.drop_states();
  held.layout = layout;
  RS_ASSIGN_OR_RETURN(incarnation, held.journal->get()->take_incarnations());
  world->logs = &held.logs.emplace(held.journal->get(), layout, graph);
  world->incarnation = incarnation;
  world->kept = &held.kept;
  if (held.updates) world->circuit_reader = &*held.updates;
  // A job that only drains has its views in a private file, unless it takes over that of its predecessor.
  held.has_served_file = !world->drains || !held.kept.tasks.empty();
  return held.logs->forget_others(incarnation);
}

void HeldState::attach(EmbeddedJob* job) {
  if (parts_->updates) parts_->updates->attach([job] { job->wake_views(); }, [job] { job->wake(); });
}

Status HeldState::end_job(EmbeddedJob* job) {
  Parts& held = *parts_;
  if (!held.lasts) return held.journal->close();  // The job's tasks use its queue until they are destroyed.
  held.updates->attach(nullptr, nullptr);
  held.update = held.updates->take();
  const Status status = held.journal->get()->sync();
  KeptLayout kept;
  const bool is_kept = status.ok() && held.has_served_file && job->release_states(&kept);
  if (!is_kept) held.drop_update();
  held.kept = is_kept ? std::move(kept) : KeptLayout();
  return status;
}

Status HeldState::begin_update(UpdatePlan plan, ScratchOptions scratch) {
  Parts& held = *parts_;
  cancel_update();
  if (!held.updates) return Ok();
  RS_RETURN_IF_ERROR(held.open_update(std::move(plan), {.scratch = std::move(scratch)}));
  held.update_ns = held.clock->now_ns();
  if (held.update != nullptr && !held.update->fill().can_run_beside()) held.drop_update();
  held.updates->run(held.update);
  return Ok();
}

StatusOr<bool> HeldState::is_ready_for_update() {
  const Parts& held = *parts_;
  if (held.update == nullptr) return true;
  RS_ASSIGN_OR_RETURN(is_ready, held.update->fill().is_ready());
  return is_ready || (!held.update->fill().has_begun() && held.clock->now_ns() >= held.update_ns + kFillPatienceNs);
}

uint64_t HeldState::fill_rows() const { return parts_->update != nullptr ? parts_->update->fill().rows_read() : 0; }

// The thread of the circuit makes its members leave the fill.
void HeldState::cancel_update() {
  if (parts_->update == nullptr) return;
  parts_->update.reset();
  parts_->updates->run(nullptr);
}

StatusOr<uint32_t> HeldState::write_next_layout(LayoutMove move) {
  Parts& held = *parts_;
  RS_RETURN_IF_ERROR(held.open_journal());
  if (!held.kept.tasks.empty() && move.layout == held.layout) {
    UpdatePlan plan{move.before, move.now, move.origins, move.filled};
    if (held.update != nullptr && !held.update->fill().has_plan(plan)) held.drop_update();
    if (held.update == nullptr)
      RS_RETURN_IF_ERROR(held.open_update(std::move(plan), {.scratch = move.scratch->options(), .warn = move.warn}));
  }
  RS_ASSIGN_OR_RETURN(writer, held.journal->get()->take_incarnations());
  move.writer = writer;
  if (held.update != nullptr) {
    RS_RETURN_IF_ERROR(held.update->finish(std::move(move), &held.kept));
    return held.update->next_layout();
  }
  held.drop_states();
  move.last_tried = held.last_tried;
  const StatusOr<uint32_t> next = rs::write_next_layout(std::move(move), held.journal->get());
  const Status durable = held.lasts ? held.journal->get()->sync() : held.close();
  return next.ok() && !durable.ok() ? durable : next;
}

void HeldState::note_next_layout(uint32_t layout) {
  Parts& held = *parts_;
  held.layout = layout;
  if (held.update == nullptr) return;
  auto unused = std::make_shared<KeptLayout>(std::move(held.kept));
  held.kept = held.update->take_effect(unused.get());
  held.updates->dispose(std::move(unused));
  held.updates->dispose(std::move(held.update));
}
}  // namespace rs
