// Passes the rows on which a recorded epoch fails through the stages of an update (E24,
// docs/internals/design/updates.md#repairs). lifecycle/repair_plan.h decides which stages those are.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "engine/task/chunk_router.h"

namespace rs {
// Returns the task as it is planned for version 0, and with the operators of TaskSpec::repairs[version - 1] otherwise.
// The result has no repairs.
TaskSpec version_of(const TaskSpec& task, size_t version);
bool has_repairs(const Graph& graph);
void remove_repairs(Graph* graph);

// Returns the first step of the chain of a task with repairs. It gives each line to the first version that refuses
// nothing that is made of it, or else to the last one. `planned` is version 0. Both pointers must outlive the result.
std::unique_ptr<Emitter> make_repair_gate(const TaskSpec& task, size_t input, ChunkRouter* router, Emitter* planned);

// Applies TaskSpec::input_repair.
class InputRepair final : private Emitter {
 public:
  // `refusals` gets the lines that a step refuses. If it is null, such a line is an error.
  InputRepair(const TaskSpec& task, Emitter* refusals) : chain_(task.input_repair, this), refusals_(refusals) {}
  StatusOr<Chunk> apply(const Chunk& chunk);  // The result may have no bytes.

 private:
  Status emit(const Batch& batch) override;
  Status refuse(std::string_view line, const Status& why) override;

  Chain chain_;
  Emitter* const refusals_;
  std::string payload_;
  PayloadKind kind_ = PayloadKind::kLines;
  uint64_t tuples_ = 0;
};
}  // namespace rs
