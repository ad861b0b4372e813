// `rainstorm task`: one process of a job on a cluster. It runs the engine's tasks that live in it, connects them with
// their peers (channels.h), and keeps their logs, outputs and inputs through its node (node_message.h).
//
// One loop does all of it: it takes what the network brought, steps the tasks, and never blocks. The simulator runs the
// same class over virtual time.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "connectors/external/external.h"
#include "connectors/table/commit.h"
#include "control/job_record.h"
#include "control/submitted_job.h"
#include "io/child.h"
#include "io/clock.h"
#include "io/file.h"
#include "io/network.h"
#include "io/runner.h"
#include "io/sorted_file.h"
#include "worker/succession.h"

namespace rs {
constexpr char kViewsFolder[] =
    "/views";  // Beside TaskStart::programs. It has a directory for each job with views here.

struct TaskStart {     // what the node writes to the stdin of the process, which it reads to its end
  std::string job;     // encode_job()
  std::string record;  // encode_record(): the one that assigned it, never an older one (E11)
  ProcessId process;
  Incarnation incarnation;
  io::Endpoint node;                        // where its node listens for it
  io::Endpoint listen;                      // where it listens for its peers
  std::string log;                          // the file of its log; empty: none
  std::string programs;                     // the folder where its node keeps shipped programs (shipped_programs.h)
  std::string name;                         // of the node, for people
  uint16_t last_port = 0;                   // If the port of `listen` is taken, it tries the next ones up to this.
  std::string key_file;                     // of the cluster, for TLS
  uint64_t log_bytes = uint64_t{16} << 20;  // The log rotates like the node's (LogTarget).
  uint32_t log_files = 4;
  // Where the node has put the job's programs and files (shipped_programs.h). Older nodes use `programs` instead.
  std::string directory = {};
  std::vector<std::string> environment = {};  // "NAME=value" for its programs, to select the virtual environment.
  // The kReleaseLevel of the node. It is zero if an earlier release has started this binary, as during an upgrade.
  uint32_t node_level = 0;
  std::string connections = {};  // The node's setting: the path of its connections file, or empty for the default.
  std::string next_job = {};     // The plan of the update, if the process does its fill (JobRecord::fills_behind).
  // The node then leaves the stdin of the process open, because it may write the start of an heir there too (V11).
  bool may_continue = false;
};
bool may_fill_in_place(const SubmittedJob& job, ProcessId process);
bool is_whole_start(std::string_view bytes);  // It is true only with `may_continue`. Other starts end with their stdin.
std::string encode_start(const TaskStart& start);
StatusOr<TaskStart> decode_start(std::string_view bytes);

struct TaskProcessDeps {  // borrowed
  io::Clock* clock;
  io::Random* random;
  io::Network* network;                // of task_network(), whose wake steps this loop; listens at TaskStart::listen
  io::Children* children;              // null if no task of it runs a program
  int64_t pid = 0;                     // of this process
  io::Directory* directory = nullptr;  // For scratch space. Null: everything stays in memory.
  uint64_t default_memory_bytes = 0;   // With a directory: the limit for a job without --memory.
  // A job with external ends needs these two. Any thread may call `wake` to have this loop stepped.
  ExternalAccess external = {};
  std::function<void()> wake = nullptr;
  // Takes the memory of this process's states, and returns the fraction of the default budget that they may use.
  std::function<double(uint64_t held_bytes)> share_memory = nullptr;
  // See ScratchOptions. It needs a directory.
  std::function<StatusOr<std::unique_ptr<io::SortedFile>>()> create_view_file = nullptr;
  // Makes sure that the backends of the job's views on this node find this address.
  std::function<void(const table::CommitAddress&)> tell_commit_address = nullptr;
};

class TaskProcess final : public io::Loop {
 public:
  // kStateDamaged: `start` can't be read, or names no process of the job.
  // It uses the succession only if the record names this incarnation as its heir.
  static StatusOr<std::unique_ptr<TaskProcess>> make(TaskStart start, const TaskProcessDeps& deps,
                                                     std::unique_ptr<Succession> succession = nullptr);
  ~TaskProcess() override;
  // kDone: it has ended. status() says why; it is OK when nothing failed: the job has ended, a newer incarnation has
  // taken over, the node is gone.
  io::Wake step() override;
  const Status& status() const;
  std::unique_ptr<Succession> release();  // REQUIRES: it has ended. The result is null unless it has written a fill.

 private:
  class Parts;
  explicit TaskProcess(std::unique_ptr<Parts> parts);
  std::unique_ptr<Parts> parts_;
};

// The options of a Network between the processes of a job, and to the nodes that run them, but for `wake`. `self` must
// be one of its own for each process and each node: its cluster is the job.
io::NetworkOptions job_network(const SubmittedJob& job, const Uuid& self, const std::string& name,
                               const std::string& role);
io::NetworkOptions task_network(const SubmittedJob& job, const TaskStart& start);

// An error as people read it: its message, and each detail on a line of its own.
std::string error_words(const Status& why);

// The whole command: reads TaskStart from stdin, runs until the end. The exit code: 0, or 1 with the reason on stderr.
int run_task();
}  // namespace rs
