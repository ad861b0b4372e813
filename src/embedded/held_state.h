// What this process holds of a state: its lock, its journal, and the states of its drained tasks. A job that serves
// views keeps all that from one run to the next, so that a statement costs only what it changes (design.md V9, V10).
//
// One thread uses it at a time. While a job runs, that is the thread of its control.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "embedded/state_folder.h"
#include "engine/graph.h"
#include "engine/spill/scratch.h"

namespace rs {
class EmbeddedJob;
struct EmbeddedWorld;
struct LayoutMove;
struct UpdatePlan;

class HeldState {
 public:
  // Unless it `lasts` for several runs, it has no thread between them, so that the process can fork its guardian.
  explicit HeldState(bool lasts);
  ~HeldState();

  const std::shared_ptr<io::Directory>& directory() const;
  StatusOr<StateFolder*> lock(const std::string& folder, uint64_t nonce);  // See StateFolder::lock().

  // These enclose the life of the tasks of one layout. The first sets the members of *world that concern logs and
  // states. The last follows the end of their threads, and returns the status of the journal.
  Status prepare_job(uint32_t layout, const Graph& graph, EmbeddedWorld* world);
  void attach(EmbeddedJob* job);
  Status end_job(EmbeddedJob* job);

  // While the job runs, this begins the fill of its next update, if that can run beside it.
  Status begin_update(UpdatePlan plan, ScratchOptions scratch);
  StatusOr<bool> is_ready_for_update();  // See LiveUpdate::is_ready(). It is also true without such a fill.
  uint64_t fill_rows() const;            // See LiveFill::rows_read(). It is zero without such a fill.
  void cancel_update();

  // The first makes the logs of the next layout durable, and returns its number. It sets LayoutMove::writer. The second
  // says that the job's record now names that layout.
  StatusOr<uint32_t> write_next_layout(LayoutMove move);
  void note_next_layout(uint32_t layout);

 private:
  class Parts;
  const std::unique_ptr<Parts> parts_;
};
}  // namespace rs
