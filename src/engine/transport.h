// The world as one task sees it: whom it can tell something, what it is started with.
#pragma once
#include <functional>

#include "engine/former_state.h"
#include "engine/log.h"
#include "engine/message.h"
#include "engine/sink.h"
#include "io/child.h"
#include "io/clock.h"
#include "io/file.h"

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
};

// Inputs whose bytes come over a network. Reading a file never waits (io/file.h), so a source asks before it reads, and
// says when it has read.
class Inputs {
 public:
  virtual ~Inputs() = default;
  // Are the bytes at hand that reading the lines of [begin, end) takes? These are the byte before `begin`, all up to
  // the first line end at or behind `end`, and another kReadBytes (split_reader.h), as far as the file goes. If not
  // they are asked for, and the task is woken when they are here. They stay until the same range is released.
  virtual bool ready(uint32_t file, uint64_t begin, uint64_t end) = 0;
  virtual void release(uint32_t file, uint64_t begin, uint64_t end) = 0;
};

struct TaskWorld {
  io::Clock* clock;
  io::Directory* directory;
  io::Children* children;
  Transport* transport;
  Incarnations* incarnations;
  LogStore* logs;
  JobEvents* events;
  SinkStore* sinks = nullptr;      // SinkMode::kToken
  Inputs* inputs = nullptr;        // null: files can be read at any time
  FormerStage former;              // where a task begins whose log or output holds nothing
  io::File* stream_in = nullptr;   // SourcePolicy::Input::kStream
  io::File* stream_out = nullptr;  // SinkMode::kStream
  bool on_cluster = false;         // A task that fails is started again, and only the task itself bounds its memory.
};
}  // namespace rs
