// A workload and a seed make a job: the graph, the input files on the simulated disk, and what must come out.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/graph.h"
#include "engine/log/task_log.h"
#include "io/sim/world.h"
#include "lifecycle/job_change.h"
#include "sim/reference.h"
#include "sim/workload.h"

namespace rs::sim {
struct Output {
  TaskId task;
  SinkMode mode = SinkMode::kAppend;
  std::string path;
  Expected expected;
  std::optional<std::string> old = std::nullopt;  // what stood there before: kTemporary may leave it
  std::optional<Expected> other = std::nullopt;   // of the other stream
  // If it is set, the result depends on what another output holds, and only the whole of it is checked.
  std::function<Expected(const io::SimDisk&)> expected_now = nullptr;
};

struct FutureLog {
  std::string path;
  std::string to_come;  // What its writer will append.
};

class ModeledEnds;

struct NextLayout {
  Graph graph;
  JobIdentity identity = {};
  std::vector<std::optional<uint32_t>> origins = {};  // JobChange::groups
  std::vector<uint32_t> filled = {};                  // JobChange::filled
  std::function<void(Epoch last)> begins = nullptr;   // To be called when the layout is durable.
};

struct Job {
  Graph graph;
  std::vector<Output> outputs;
  std::vector<TaskId> mortal;  // tasks that die alone
  bool lies = false;           // a stage claims to be TRANSPARENT and is not: it may stop with NONDETERMINISM
  std::shared_ptr<uint64_t> errors_due =
      std::make_shared<uint64_t>(0);             // batches until a moody operator fails; 0: never
  bool keeps_state = true;                       // else each start begins anew
  uint64_t total = 0;                            // lines of the input
  std::vector<FutureLog> logs;                   // of a tail
  std::vector<std::string> objects;              // The texts of an input in S3.
  std::vector<std::vector<std::string>> topics;  // For each input in Kafka: the texts of its partitions.
  Range topic_partitions = {0, 0};               // The knob of that name.
  bool has_schemas = false;                      // See the knob `schemas`.
  std::string stream, other_stream;              // the other one is not what a state has begun with
  uint64_t state_bytes = 0;                      // A task spills what exceeds this. Zero: it has no scratch space.
  std::set<std::string> checked_outputs;         // Their servers reject each line with kRejectedWord.
  bool has_key_filters = false;                  // See the knob `key_filters`.
  bool adds_sink_channel = false;                // The quarantine gets its channel from the sink after a rejection.
  std::shared_ptr<ModeledEnds> changes;          // If it is set, it has all sources and sinks, and checks the results.
  std::function<StatusOr<NextLayout>(const ComparedJob&)> plan_again;  // With other numbers of tasks. It may be null.
  bool updates_live = false;                                           // See the knob `live_updates`.
  JobIdentity identity;                                                // Only a job with `plan_again` has one.
  // If it is set, it is called for each record of an epoch that the pacer appends to its log.
  std::function<void(const SourceRecord&)> pacer_records;
  std::function<void(const TaskSpec&)> task_restarts;  // The same for each incarnation of a task but its first.
  std::optional<uint64_t> keys_at_rest;  // An endless job ends only when its joins together hold at most so many keys.
  bool rejects(const std::string& output, std::string_view lines) const;
  bool endless() const { return graph.source.endless; }
};

Job make_job(const Workload& workload, io::SimWorld* world);
void keep_backlogs(uint64_t bytes, Graph* graph);  // See the knob `backlog_bytes`.
}  // namespace rs::sim
