// The task processes of this node, as children of its guardian. Belongs to the node's loop.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "control/node_worker.h"
#include "io/child.h"
#include "worker/task_process.h"

namespace rs {
class JobChildren {
 public:
  // `own_path`: of this executable, which runs `rainstorm task`.
  JobChildren(io::Children* children, std::string own_path) : children_(*children), own_path_(std::move(own_path)) {}

  Status start(const ProcessOrder& order, const TaskStart& start, std::string log);  // log: its path for people
  void kill(const ProcessOrder& order);           // its end is told by step(), as any other
  std::optional<ProcessOrder> kill(int64_t pid);  // nullopt: no task of this node
  std::string hear(const ProcessReport& report);  // Returns its log.
  // V11: if the process of `order` has written the fill of this plan, it returns true, and start() will give that
  // process the order of the heir instead of making another. Its end is then told only if it comes after that.
  bool keep_for(const ProcessOrder& order, const Uuid& spec, const ProcessOrder& heir);
  struct Ended {
    ProcessOrder order;
    ProcessEnd end;
  };
  std::vector<Ended> step();
  size_t size() const { return running_.size(); }
  bool runs(const std::string& job) const;        // a process of it
  bool uses(const std::string& directory) const;  // Whether it is the TaskStart::directory of a process.

 private:
  struct Running {
    ProcessOrder order;
    std::unique_ptr<io::Child> child;
    std::string start;  // what it has not read of it
    std::string log;
    std::string directory;
    int64_t pid = 0;            // as it said
    bool may_continue = false;  // See TaskStart.
    Uuid written_spec = {};     // See FillReport.
    bool awaits_start = false;
  };
  std::optional<ProcessEnd> look_at(Running* running);

  io::Children& children_;
  const std::string own_path_;
  std::vector<Running> running_;
};
}  // namespace rs
