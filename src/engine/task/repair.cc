#include "engine/task/repair.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/variants.h"
#include "format/text/field.h"
#include "format/typed_rows.h"

namespace rs {
namespace {
// A copy of one version of a task's stateless work, whose results are dropped.
class TrialRun final : private ChunkSink {
 public:
  TrialRun(const TaskSpec& version, size_t input, size_t max_line_bytes)
      : router_(version, this, max_line_bytes, input), chain_(version, &router_, input) {
    router_.set_refuse([this](std::string_view, const Status& why, uint32_t) {
      has_refused_ |= error_id(why) != ErrorId::kLateRow;
      return Ok();
    });
    router_.begin(Epoch(1), Origin());
  }

  // Returns whether no step refuses a line. An error, such as the overflow of a sum, is not the fault of one line.
  StatusOr<bool> accepts(const Batch& batch, const SetClocks& clocks) {
    std::vector<PartitionClock> copies;
    copies.reserve(clocks.size());
    SetClocks own;
    for (const PartitionClock* clock : clocks) own.push_back(clock ? &copies.emplace_back(*clock) : nullptr);
    router_.set_clocks(std::move(own));
    has_refused_ = false;
    const Status status = chain_.process(batch);
    router_.set_clocks({});
    if (!status.ok()) forget();
    if (!status.ok() && !has_refused_) return status;
    return !has_refused_;
  }

  void forget() { router_.discard(); }

 private:
  void made(size_t, Chunk) override {}

  ChunkRouter router_;
  Chain chain_;
  bool has_refused_ = false;
};

class RepairGate final : public Emitter {
 public:
  RepairGate(const TaskSpec& task, size_t input, ChunkRouter* router, Emitter* planned)
      : router_(*router), planned_(*planned) {
    for (size_t version = 0; version <= task.repairs.size(); ++version) {
      const TaskSpec spec = version_of(task, version);
      trials_.push_back(std::make_unique<TrialRun>(spec, input, router->max_line_bytes()));
      if (version > 0) repairs_.push_back(std::make_unique<Chain>(chain_of(spec, input), router->end_of(version)));
    }
  }

  // A batch that the plan accepts is passed on whole, so an epoch that has ended before gives the same chunks (E7).
  Status emit(const Batch& batch) override {
    const bool is_sound =
        trials_[0]->accepts(batch, router_.clocks()).value_or(false) && !broken(Variant::kRepairTakesAllRows);
    const Status status = is_sound ? pass(0, batch) : pass_each_line(batch);
    for (const std::unique_ptr<TrialRun>& trial : trials_) trial->forget();
    return status;
  }

 private:
  Status pass_each_line(const Batch& batch) {
    Status status;
    size_t index = 0;
    for (const Run& run : batch.runs) {
      for_each_line(text_of(batch, run), [&](std::string_view line) {
        const auto begin = static_cast<uint32_t>(line.data() - batch.text.data());
        const Run one{begin, begin + static_cast<uint32_t>(line.size()) + 1};
        Batch alone = batch;
        alone.runs = {&one, 1};
        if (batch.keyed) alone.keys = batch.keys.subspan(index++, 1);
        if (status.ok()) status = pass_line(alone);
      });
    }
    return status;
  }

  Status pass_line(Batch line) {
    RS_CHECK(line.runs.size() == 1, "the choice of a version does not depend on the neighbours of a line (E3)");
    if (accepts(0, line) && !broken(Variant::kRepairTakesAllRows)) return pass(0, line);
    failpoint("repair.row");
    std::string record;
    Run all;
    if (line.typed != nullptr) {  // It has only the columns that the plan uses.
      RS_ASSIGN_OR_RETURN(whole, line.typed->whole_row(line.runs[0].begin));
      record = whole + "\n";
      all.end = static_cast<uint32_t>(record.size());
      line = {.text = record, .runs = {&all, 1}, .file = line.file, .file_name = line.file_name};
    }
    size_t version = 1;
    while (version < repairs_.size() && !accepts(version, line)) ++version;
    return pass(version, line);
  }

  bool accepts(size_t version, const Batch& line) {
    return trials_[version]->accepts(line, router_.clocks()).value_or(true);
  }

  Status pass(size_t version, const Batch& batch) {
    RS_CHECK(version <= repairs_.size(), "the task has this version");
    router_.turn_to(version);
    return version == 0 ? planned_.emit(batch) : repairs_[version - 1]->process(batch);
  }

  ChunkRouter& router_;
  Emitter& planned_;
  std::vector<std::unique_ptr<TrialRun>> trials_;  // By version.
  std::vector<std::unique_ptr<Chain>> repairs_;    // The versions from 1 on.
};
}  // namespace

TaskSpec version_of(const TaskSpec& task, size_t version) {
  TaskSpec spec = task;
  spec.repairs.clear();
  if (version == 0) return spec;
  const Repair& repair = task.repairs.at(version - 1);
  const std::vector<uint32_t> numbers = chain_numbers(task);
  RS_CHECK(repair.chains.size() == numbers.size(), "a repair has each chain of its task");
  for (size_t i = 0; i < numbers.size(); ++i) chain_of(spec, numbers[i]) = repair.chains[i];
  size_t next = 0;
  for (OutputSpec& output : spec.outputs)
    if (output.combine) output.combine = repair.combiners.at(next++);
  RS_CHECK(next == repair.combiners.size(), "a repair has one combiner for each output that combines");
  return spec;
}

bool has_repairs(const Graph& graph) {
  return std::ranges::any_of(graph.tasks,
                             [](const TaskSpec& task) { return !task.repairs.empty() || !task.input_repair.empty(); });
}

void remove_repairs(Graph* graph) {
  for (TaskSpec& task : graph->tasks) {
    task.repairs.clear();
    task.input_repair.clear();
  }
}

std::unique_ptr<Emitter> make_repair_gate(const TaskSpec& task, size_t input, ChunkRouter* router, Emitter* planned) {
  RS_CHECK(!task.repairs.empty(), "a failing line has somewhere to go");
  return std::make_unique<RepairGate>(task, input, router, planned);
}

StatusOr<Chunk> InputRepair::apply(const Chunk& chunk) {
  RS_CHECK(chunk.payload != nullptr, "the chunk is in memory");
  payload_.clear();
  tuples_ = 0;
  RS_RETURN_IF_ERROR(chain_.process_chunk(chunk));
  if (payload_.empty()) return Chunk{.payload = std::make_shared<const std::string>()};
  Chunk repaired = make_chunk(chunk.epoch, chunk.origin, kind_, std::move(payload_), tuples_);
  repaired.partition = chunk.partition;
  repaired.place = chunk.place;
  if (repaired.place) repaired.place->exact = false;
  return repaired;
}

Status InputRepair::emit(const Batch& batch) {
  kind_ = batch.keyed ? PayloadKind::kKeyed : PayloadKind::kLines;
  size_t index = 0;
  for (const Run& run : batch.runs) {
    for_each_line(text_of(batch, run), [&](std::string_view line) {
      const std::string_view whole(line.data(), line.size() + 1);
      ++tuples_;
      if (!batch.keyed) return void(payload_ += whole);
      put_string(&payload_, batch.keys[index++]);
      put_string(&payload_, whole);
    });
  }
  return Ok();
}

Status InputRepair::refuse(std::string_view line, const Status& why) {
  return refusals_ != nullptr ? refusals_->refuse(line, why) : why;
}
}  // namespace rs
