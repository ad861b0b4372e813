// The connections of the task processes that run on this node. Each job has a network with its own key, so that no
// process needs the cluster's. Belongs to the node's loop.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "control/job_record.h"
#include "control/submitted_job.h"
#include "io/network.h"
#include "node/jobs/task_stores.h"

namespace rs {
class TaskLinks {
 public:
  struct Deps {
    const files::Deps& files;  // borrowed
    storage::Service& storage;
    // A network of this node for one job (worker/task_process.h); its `wake` wakes the node's loop.
    std::function<std::unique_ptr<io::Network>(const SubmittedJob&)> network;
    uint64_t segment_bytes;  // of the logs of tasks
  };
  explicit TaskLinks(Deps deps) : deps_(std::move(deps)) {}

  // Processes that the record names, and their successors, may dial from now on.
  Status open(std::shared_ptr<const SubmittedJob> job, const JobRecord& record, const io::Endpoint& at);
  bool is_open(const std::string& job) const { return jobs_.contains(job); }
  bool is_open(const JobRecord& record) const;  // For the layout and the plan that the record names.
  void close(const std::string& job);
  void close_if(const std::function<bool(const std::string& job)>& is_gone);
  // What the job's record says now, for all its processes here, and those that come.
  void tell(const std::string& job, const Peers& peers);
  void stop(const std::string& job, Incarnation incarnation);
  // The first is true if that process is connected, and has not got this plan from the second.
  bool lacks_plan(const std::string& job, Incarnation incarnation, const Uuid& spec) const;
  void send_plan(const std::string& job, Incarnation incarnation, const Uuid& spec, std::string_view bytes);
  std::vector<ProcessReport> step();  // what the processes say of themselves
  int64_t repeat_requests();  // Returns when it is due again, at the latest after the next step of the file system.
  size_t connected() const;   // processes of all jobs

 private:
  struct Line {
    ProcessReport said;  // its incarnation is 0 until the first report
    std::unique_ptr<TaskStores> stores;
    std::deque<io::Frame> waiting;  // for room
    Uuid next_spec;                 // Of the last plan that it has got.
  };
  struct Job {
    std::shared_ptr<const SubmittedJob> job;  // shared with who starts its processes
    uint32_t layout = 0;
    Uuid spec;
    bool continues_circuit = false;
    Incarnation oldest{UINT64_MAX};  // that may dial
    std::unique_ptr<io::Network> network;
    std::map<io::ConnectionId, Line> lines;
    Peers peers;
  };
  void handle(Job* job, io::NetEvent event, std::vector<ProcessReport>* reports);
  void receive(Job* job, io::ConnectionId connection, io::Frame frame, std::vector<ProcessReport>* reports);
  static void say(Job* job, io::ConnectionId connection, NodeMessage message);
  static void pump(Job* job, io::ConnectionId connection, Line* line);

  const Deps deps_;
  std::map<std::string, Job> jobs_;
};
}  // namespace rs
