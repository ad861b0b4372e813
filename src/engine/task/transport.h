// The world as one task sees it: whom it can tell something, what it is started with.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "engine/log/former_state.h"
#include "engine/log/log.h"
#include "engine/sink.h"
#include "engine/source/source.h"
#include "engine/task/message.h"
#include "io/child.h"
#include "io/clock.h"
#include "io/file.h"
#include "io/runner.h"

namespace rs {
// Delivers messages between tasks. Between two incarnations messages of one channel stay in order or are lost with
// the connection, which both ends are told by Broken.
class Transport {
 public:
  virtual ~Transport() = default;
  virtual void send(TaskId to, Incarnation incarnation, Message message) = 0;
};

// Who holds authority over incarnations (E11): each is higher than any before of its task.
class Incarnations {
 public:
  virtual ~Incarnations() = default;
  virtual Incarnation current(TaskId task) = 0;
};

// What a task reports to whoever runs the job. Called on the task's thread.
class JobEvents {
 public:
  virtual ~JobEvents() = default;
  virtual void task_finished(TaskId task) = 0;  // E18: its final epoch is durable and acknowledged
  virtual void task_drained(TaskId task) = 0;   // Drain: all that was taken in is acknowledged
  virtual void task_failed(TaskId task, Status why) = 0;
  virtual void task_noted(TaskId, const std::string& /*text*/) {}  // A note for the user; the job goes on.
  // The task is waiting for its program to work again. An empty cause means that it no longer is.
  virtual void task_waits(TaskId, const std::string& /*cause*/) {}
  // The same for the server of a source or sink. This waiting has no time limit, and is never a failure.
  virtual void task_waits_for_server(TaskId, const std::string& /*cause*/) {}
};

class CircuitReader;
class Scratch;
class Task;
class KeyFilters;
struct TaskWorld;

// Opens the two ends of a job. The engine knows no connector by name (connectors/job_connectors.h).
class Connectors {
 public:
  virtual ~Connectors() = default;
  virtual std::unique_ptr<Source> open_source(const SourceContext& context) = 0;
  // The task of a sink that keeps no token: a local file or standard output (E12a).
  virtual std::unique_ptr<Task> make_local_sink(TaskId id, Incarnation self, const TaskWorld& world,
                                                std::function<void()> woken) = 0;
};

// How long a job waits for a failing program (E15).
struct RetryTime {
  std::optional<uint64_t> for_ms = {};  // The value of --retry-for, if it was given. UINT64_MAX: without limit.
  bool endless = false;                 // The job's input has no end, so the default is to retry without limit.
};

// What a member of a circuit has in place of the fields with the same names in TaskWorld.
struct MemberWorld {
  Scratch* scratch = nullptr;
  FormerStage former = {};
};

struct TaskWorld {
  io::Clock* clock;
  io::Directory* directory;
  io::Children* children;
  Transport* transport;
  Incarnations* incarnations;
  LogStore* logs;
  JobEvents* events;
  SinkStore* sinks = nullptr;        // SinkMode::kToken
  Connectors* connectors = nullptr;  // For sources, and for sinks without tokens.
  FormerStage former;                // where a task begins whose log or output holds nothing
  io::File* stream_in = nullptr;     // See SourceContext::stream.
  io::File* stream_out = nullptr;    // SinkMode::kStream
  bool on_cluster = false;           // A task that fails is started again, and only the task itself bounds its memory.
  RetryTime retry = {};
  bool autoscales = false;     // The job's rates are measured every second, so its epochs must stay short.
  Scratch* scratch = nullptr;  // This task's memory budget and temporary files. Null: everything stays in memory.
  // Tells whether a source task runs on a node with a replica of Split::file. It is a hint, and may be null.
  std::function<bool(TaskId source, uint32_t file)> stores_file = nullptr;
  // The tasks exchange deadlines, so that an idle job closes no epochs (E22). Earlier releases do not know them.
  bool rests = true;
  const KeyFilters* key_filters = nullptr;  // Null unless the job has joins and runs in one process.
  io::Runner* runner = nullptr;             // For a second thread of a source (E25). Without it, one thread does all.
  std::map<TaskId, MemberWorld> members = {};  // If the task runs a circuit, it has at least its other members.
  CircuitReader* circuit_reader = nullptr;     // Null unless the job can be updated while it runs.
};
}  // namespace rs
