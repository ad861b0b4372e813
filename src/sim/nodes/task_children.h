// The task processes of simulated nodes. `rainstorm task` is a process of its own in the simulated world, with the real
// TaskProcess in it, and its network begins at its node's host. It ends by itself, by a signal, or after the death of
// its node (the guardian's promise). A signal takes a while, and by a fault a long one: so tasks outlive their node,
// and the record that named them.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "io/child.h"
#include "io/memory_sorted_file.h"
#include "io/sim/wire.h"
#include "worker/task_process.h"

namespace rs::sim {
class TaskLife;
// Sees all that tasks say and hear. A process that it crashes on the way neither says nor hears anything more.
class TaskObserver {
 public:
  virtual ~TaskObserver() = default;
  virtual void boots(const TaskLife&, const SubmittedJob&) {}  // before its first step
  virtual void says(const TaskLife&, io::ConnectionId, const io::Frame&) {}
  virtual void hears(const TaskLife&, const io::NetEvent&) {}
  virtual void leaves(const TaskLife&, const Status&) {}  // by itself
};

class TaskLife final : public io::Loop {
 public:
  struct Place {
    io::HostId host;
    std::shared_ptr<io::SimProcess> process;  // An heir shares it with its filler (V11).
    bool has_disk = false;                    // It can read the files of its node (H20).
    io::MemorySortedFiles* view_files = nullptr;
    std::unique_ptr<Succession> succession = {};  // What that filler has left.
  };
  // `ended`: it has nothing more to do.
  TaskLife(io::SimWire* wire, Place place, const SubmittedJob& job, const TaskStart& start,
           const std::vector<TaskObserver*>& observers, std::function<void()> ended);
  io::Wake step() override;
  io::ProcessId process() const { return process_->id; }
  io::HostId host() const { return host_; }
  const std::string& job() const { return job_; }
  const JobRecord& begun_with() const { return begun_with_; }  // the job's record as it was then
  ProcessId number() const { return number_; }                 // in its job
  Incarnation incarnation() const { return incarnation_; }
  const Status& status() const { return task_->status(); }
  std::unique_ptr<Succession> release() { return task_->release(); }

 private:
  const io::HostId host_;
  const std::string job_;
  const JobRecord begun_with_;
  const ProcessId number_;
  const Incarnation incarnation_;
  const std::function<void()> ended_;
  const std::shared_ptr<io::SimProcess> process_;
  const std::unique_ptr<io::Children> children_;
  std::unique_ptr<io::Network> network_;
  std::unique_ptr<TaskProcess> task_;
};

class TaskChildren {
 public:
  explicit TaskChildren(io::SimWire* wire) : wire_(*wire), random_(wire->world().seed, "task children") {}

  // What a node on `host` starts: tasks here, everything else among `others`.
  std::unique_ptr<io::Children> of_node(io::HostId host, io::Children* others);

  std::vector<const TaskLife*> living() const;         // in the order in which they were started
  void crash(const TaskLife& life);                    // in the middle of its step
  void end(const TaskLife& life, int signal);          // as kill does; between two events
  void spare(const TaskLife& life, int64_t until_ns);  // its node's SIGKILL has no effect before then
  int64_t most_signal_ns = 1'000'000;                  // until a node's SIGKILL takes effect, at most
  // Changes the graph that a process starts with: small epochs for small inputs, or a stage that differs in each life.
  std::function<void(Graph*, Incarnation)> scale = [](Graph*, Incarnation) {};
  std::vector<TaskObserver*> observers;         // borrowed
  bool have_disks = false;                      // See TaskLife::Place.
  io::MemorySortedFiles* view_files = nullptr;  // It is borrowed. With it, one job may have views.

 private:
  struct Task {  // as long as it runs, or its node looks at it
    io::HostId host;
    std::string start;  // its stdin
    std::shared_ptr<io::SimProcess> process;
    std::unique_ptr<Succession> succession;  // It is set between a filler's life and that of its heir.
    std::unique_ptr<TaskLife> life;
    io::ChildExit exit;
    std::string last_words;
    bool watched = true;
    int64_t spared_ns = 0;
  };
  class OfNode;
  class Handle;
  void boot(uint64_t number);
  void finish_life(uint64_t number);
  void end(uint64_t number, const io::ChildExit& exit, const std::string& last_words);
  void after(int64_t most_ns, std::function<void()> event);

  io::SimWire& wire_;
  io::SimRandom random_;
  std::map<uint64_t, Task> children_;
  uint64_t last_ = 0;
};
}  // namespace rs::sim
