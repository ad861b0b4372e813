// What one task process keeps in HyDFS through its node: the logs of its tasks, what they append to a file, and the
// storage requests of their connectors. Belongs to the node's loop.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "control/submitted_job.h"
#include "hydfs/writer.h"
#include "node/files/log_chain.h"
#include "node/jobs/task_requests.h"
#include "storage/service.h"
#include "worker/node_message.h"

namespace rs {
// The log of a task: a chain of files (node/files/log_chain.h) whose names begin so. Each layout of a job has its own
// logs, but for the sources. Ids behind those of the tasks are of the layout before (control/layout.h).
std::string log_name(const SubmittedJob& job, uint32_t layout, TaskId task);
Uuid sink_writer(const SubmittedJob& job, uint32_t layout, TaskId task);
// With which an incarnation opens that writer. It takes the next one each time it drops something, and never comes to
// those of a newer incarnation.
hydfs::WriterEpoch sink_epoch(Incarnation incarnation);
// Logs of a former layout are opened by all who read them, and by who deletes them, as this writer: it fences their
// last one, and none of the others.
constexpr Incarnation kReaderOfFormer{UINT64_MAX};
inline bool is_former(const SubmittedJob& job, TaskId task) {
  return task.value >= job.graph.tasks.size() && task < kFirstFillLog;
}

class TaskStores {
 public:
  struct Options {
    const SubmittedJob& job;  // borrowed, as all below
    uint32_t layout = 0;
    Incarnation incarnation;  // writes as this one: older ones are fenced, and this one by newer ones
    uint64_t segment_bytes = files::LogChainOptions().segment_bytes;  // of the logs
    storage::Service* storage = nullptr;
    std::function<bool()> is_congested = nullptr;  // True while messages to the process wait for room.
    bool continues_circuit = false;                // The record has an heir.
  };
  // `say`: to the process. What was asked of the file system is told to deps.news.
  TaskStores(const files::Deps& deps, const Options& options, std::function<void(NodeMessage)> say);
  ~TaskStores();

  // One of OpenLog, AppendLog, TrimLog, OpenSink, AppendSink, DropSink, StorageRequest, CancelRequest. False: it breaks
  // the protocol, as a task that is not there does, or a record before the log was opened.
  bool handle(NodeMessage message);
  int64_t step() { return requests_.step(); }
  void decongested();  // No message to the process waits any more.

 private:
  class TaskLog;
  class TaskSink;
  bool open_log(const OpenLog& order);
  bool open_sink(TaskId task);

  const files::Deps& deps_;
  const Options options_;
  const std::function<void(NodeMessage)> say_;
  std::map<TaskId, std::unique_ptr<TaskLog>> logs_;
  std::map<TaskId, std::unique_ptr<TaskSink>> sinks_;
  TaskRequests requests_;
};
}  // namespace rs
