// People who use a simulated cluster: they store inputs, submit jobs, read each output while it grows, and once more
// when its job has ended. They remove a job that has failed or was stopped, and are done when only its output is left.
// A client that loses its node submits again at another one, so a job may run twice, each time with its own output.
#pragma once
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/jobs/job_api.h"
#include "sim/invariants.h"
#include "sim/jobs/input_watch.h"
#include "sim/jobs/random_job.h"
#include "sim/nodes/node_cluster.h"

namespace rs::sim {
class JobClients {
 public:
  JobClients(NodeCluster* cluster, io::SimWorld* world, const InputWatch& input_watch, Verdict* verdict)
      : cluster_(*cluster),
        world_(*world),
        input_watch_(input_watch),
        verdict_(*verdict),
        random_(world->seed, "job clients") {}

  void store(const InputText& input) { inputs_.push_back({input}); }
  bool stored() const;
  void submit(RandomJob job, int64_t in_ns);
  bool stop(bool drain);  // some job that runs; false: there is none
  bool stop(const std::string& job, bool drain);
  void request(JobOrder order);          // at some node; it may be refused
  void remove(const std::string& file);  // At some node. It is not repeated if that fails.
  std::string waits_for() const;         // empty: all jobs have ended, and their outputs were read

  void serve(size_t node, NodeCore& core);
  void dies(size_t node);
  void look();  // at the records, between two events
  uint64_t submitted() const { return readers_.size(); }
  uint64_t lies_found() const { return lies_found_; }        // jobs that rightly failed with NONDETERMINISM
  uint64_t overtaken() const { return overtaken_; }          // Jobs that rightly failed because of retention.
  uint64_t quarantined() const { return quarantined_; }      // lines, of all jobs
  uint64_t drained_early() const { return drained_early_; }  // Jobs that finished with a part of their input.
  uint64_t filled_partitions() const {
    return filled_partitions_;
  }  // Of the outputs of jobs with RandomJob::has_partitions.

 private:
  struct Input {
    InputText text;
    std::unique_ptr<FileUpload> upload;
    bool stored = false;
  };
  struct Submission {
    RandomJob job;
    int64_t at_ns = 0;
    size_t node = 0;
    uint64_t tries = 0;
    std::unique_ptr<JobOperation> operation;
    bool done = false;
  };
  struct Reader {         // of the output of one job
    std::string id, job;  // the second is for people
    std::string output;   // what it reads now: the job's output, and then its quarantine
    uint64_t begin = 0;
    const RandomJob* submitted = nullptr;
    size_t node = 0;
    bool stopped = false, ended = false, whole = false, done = false;  // whole: the output was read to its end
    std::unique_ptr<FileDownload> download;
    std::unique_ptr<FileOperation> listing;  // of what the job keeps
    bool keeps = false, in_stream = false;
    bool drained = false;       // Somebody asked to drain it, which may cut its finite input short.
    bool complete = false;      // It has ended, and its output must be all of expected_of().
    bool resumable = false;     // The job keeps its state until it is removed.
    std::string seen, content;  // while the job ran; by the present download
    std::vector<std::string> seen_partitions, partitions;  // The same for each partition, if the job has_partitions.
    int64_t again_ns = 0, drain_ns = 0;
  };
  struct Request {  // of somebody, about a job that runs
    size_t node = 0;
    JobOrder order;
    std::unique_ptr<JobApi> api;
    std::unique_ptr<JobOperation> operation;
  };
  struct Removal {
    size_t node = 0;
    std::string file;
    std::unique_ptr<FileOperation> operation = {};
  };
  void store(Input* input, NodeCore& core);
  void submit(size_t number, NodeCore& core);
  void read(Reader* reader, NodeCore& core);
  void take(Reader* reader, const DownloadPiece& piece);
  void end_of_file(Reader* reader, const Status& status);
  void end_of_quarantine(Reader* reader);
  JobResult expected_of(const Reader& reader) const;
  void check_input(const JobRecord& record, const Reader& reader);
  std::string wrong_end(const Reader& reader) const;
  static std::string wrong_partitions(const Reader& reader);
  void look_for_files(Reader* reader, NodeCore& core);
  void see(const JobRecord& record);
  void drain_if_complete(Reader* reader);
  Reader* some_running();
  size_t some_node() { return random_.below(cluster_.size()); }
  void wake(size_t node);

  NodeCluster& cluster_;
  io::SimWorld& world_;
  const InputWatch& input_watch_;
  Verdict& verdict_;
  io::SimRandom random_;
  std::vector<Input> inputs_;
  std::deque<Submission> submissions_;     // readers point into it
  std::map<std::string, Reader> readers_;  // by job
  std::list<Request> requests_;
  std::list<Removal> removals_;
  io::Revision looked_;
  uint64_t lies_found_ = 0, overtaken_ = 0, quarantined_ = 0, drained_early_ = 0, filled_partitions_ = 0;
};
}  // namespace rs::sim
