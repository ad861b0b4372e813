// What the process of the views does for an InPlaceFill (design.md V11). It all runs on that process's one loop.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "control/process_report.h"
#include "control/submitted_job.h"
#include "engine/circuit/circuit_reader.h"
#include "engine/task/kept_layout.h"
#include "io/clock.h"
#include "io/runner.h"
#include "worker/node_stores.h"
#include "worker/succession.h"

namespace rs {
class InPlaceUpdate final : public CircuitReader {
 public:
  struct Deps {
    Graph before;  // As it was planned.
    Incarnation self;
    NodeStores* stores = nullptr;
    io::Clock* clock = nullptr;
    std::function<ScratchOptions(const SubmittedJob& next)> scratch;
    std::function<void()> woken;
    std::function<void(const std::string&)> warn;
    std::function<std::string(const Status&)> words;  // Returns an error as people may read it.
  };
  explicit InPlaceUpdate(Deps deps);
  ~InPlaceUpdate() override;  // REQUIRES: the circuit still exists, and takes no further step.

  // Returns false if the process must end, because it has stopped its tasks for an update that no longer needs it.
  bool see(const JobRecord& record);
  void take(const NextPlan& piece);
  bool read_step(const IdleCircuit& circuit) override;
  io::Wake step();

  bool is_active() const { return attempt_ != nullptr; }
  std::optional<FillReport> report() const;
  uint64_t fill_rows() const;  // See ProcessReport.
  // Returns the last epoch once the process should stop its tasks, and pass their states to finish().
  std::optional<Epoch> drained_epoch() const;
  void finish(KeptLayout kept);
  std::unique_ptr<Succession> release();  // It returns null unless the fill has been written.

 private:
  struct Attempt;
  void begin();
  void give_up();
  StatusOr<io::Wake> open_fill(Attempt* attempt);
  StatusOr<io::Wake> step_beside(Attempt* attempt) const;
  StatusOr<io::Wake> step_drained(Attempt* attempt) const;

  const Deps deps_;
  Uuid wanted_;  // The plan for which the record names this process as the filler.
  std::optional<Epoch> drained_;
  NextPlan plan_;  // As far as it has arrived.
  std::unique_ptr<Attempt> attempt_;
};

// The fields of UpdatePlan and FillSetup from those of the next plan.
std::vector<std::optional<uint32_t>> origins_of(const SubmittedJob& next);
}  // namespace rs
