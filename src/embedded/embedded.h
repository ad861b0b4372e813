// The embedded engine: one process, every task a thread, channels are mailboxes. It is the engine of the cluster with
// one node: the same tasks, the same protocol; here a crash takes all of them together.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "connectors/job_connectors.h"
#include "embedded/event_queue.h"
#include "embedded/program_pipe.h"
#include "embedded/result_queue.h"
#include "embedded/run.h"
#include "embedded/run_view.h"
#include "engine/spill/scratch.h"
#include "engine/task/task.h"
#include "engine/time/time_warnings.h"
#include "io/runner.h"
#include "plan/plan.h"

namespace rs {
struct EmbeddedWorld {
  io::Clock* clock = nullptr;
  io::Clock* source_clock = nullptr;  // If it is set, source tasks use it instead, and close epochs without resting.
  io::Directory* directory = nullptr;
  io::Children* children = nullptr;  // null if the job has no program
  io::Runner* runner = nullptr;
  LogStore* logs = nullptr;
  bool is_replayable = true;  // The job has a state, so a later start may have to repeat its epochs.
  io::File* stream_in = nullptr;
  io::File* stream_out = nullptr;
  std::map<uint64_t, io::File*> devices = {};       // For the sinks that write to one, by SinkSpecPhysical::branch_id.
  Incarnation incarnation = Incarnation(1U << 20);  // Of all tasks. It rises with each start of a state.
  KeptLayout* kept = nullptr;                       // The tasks take their states from it, if it has them.
  CircuitReader* circuit_reader = nullptr;
  bool drains = false;             // takes nothing in, and ends when all that it has begun has settled
  bool line_by_line = false;       // Whole-stream programs are told not to buffer.
  bool signal_ends_input = false;  // Without a state: after a signal the programs finish what they were given.
  std::function<int()> signals;    // how many INT or TERM came so far
  // Set if the job may wait long between two writes to standard output. Returns true once nobody reads that.
  std::function<bool()> has_reader_left = nullptr;
  std::function<Status()> before_publishing = nullptr;  // Called before the job's files take their names.
  ClusterAccess cluster = {};
  RetryTime retry = {};
  const JobSpec* job = nullptr;  // For RunWatch::inspect.
  // It is called now and then on the thread that may write notes, and returns why the cluster is away, if it is.
  std::function<std::string()> report_outage = nullptr;
};

// The scratch space and the share of the memory for each task of the plan.
ScratchOptions scratch_options(const JobPlan& plan, const RunOptions& options, io::Directory* directory);

class EmbeddedJob : public io::Loop, Incarnations {
 public:
  EmbeddedJob(JobPlan plan, const EmbeddedWorld& world, const RunOptions& options, const RunWatch& watch);
  ~EmbeddedJob() override;
  Status start();                            // programs and loops; then the caller joins the runner
  io::Wake step() override;                  // the controller's own loop
  StatusOr<RunReport> report() const;        // after the join
  bool settled() const { return settled_; }  // after the join: it drained, and all that it had begun is in the output
  // Like settled(), but also true if a signal stopped the job.
  bool stopped_between_epochs() const { return stopped_between_epochs_; }
  // After the join, it moves the states to *kept that a later layout can take. Returns false if the views have none.
  bool release_states(KeptLayout* kept);
  // After start(), any thread may wake the control loop, or the task of the views.
  void wake() { world_.runner->wake(this); }
  void wake_views();
  bool published() const { return published_; }  // All its files have their names.
  // Returns the last epoch that every sink has written, and the last one that the receivers of any task have got. Any
  // thread may call it after start().
  std::pair<uint64_t, uint64_t> acknowledged_epochs() const;

 private:
  class Segment;  // transport and events of one graph

  Incarnation current(TaskId) override { return self_; }
  void take(const JobEvent& event);
  void note_outage(const JobEvent& event);
  bool has_blocking_outage() const;
  void fail(const Status& why);
  Status show_result();
  void show_tasks() const;
  void check_signals();
  void check_grace(int64_t now_ns);
  void check_memory();
  void check_time();
  void check_limits();
  void lose_reader();
  bool has_settled() const;
  void finish();
  void stop_all();
  void end_segment(size_t segment);
  Progress progress() const;
  std::string working_stage() const;
  std::vector<TaskProfile> profile(double seconds) const;
  bool all_finished() const;
  bool is_serving() const { return !options_.view_directory.empty() && !world_.drains; }

  JobPlan plan_;
  EmbeddedWorld world_;
  const RunOptions& options_;
  const RunWatch& watch_;
  const Incarnation self_;
  EventQueue events_;
  std::vector<std::unique_ptr<Segment>> segments_;
  std::vector<std::unique_ptr<ProgramPipe>> programs_;  // [i] stands between segments i and i + 1
  std::optional<ResultQueue> result_;                   // Replaces stream_out if the watch shows the result.
  std::shared_ptr<OutputBuffer> output_;  // Null unless the watch inspects the job. The watch may keep it.
  Status failure_;
  TimeWarnings time_warnings_;
  std::vector<std::string> warnings_;
  std::map<std::pair<size_t, TaskId>, std::string> outages_;  // By segment and task: why it waits for a server.
  std::string cluster_outage_;                                // See EmbeddedWorld::report_outage.
  RunEnd end_ = RunEnd::kFinished;
  bool stopping_ = false, drained_ = false, settled_ = false, stopped_between_epochs_ = false;
  int64_t tell_stopping_ns_ = INT64_MAX;
  int signals_seen_ = 0;
  int64_t started_ns_ = 0, ended_ns_ = 0, grace_until_ns_ = 0, next_progress_ns_ = 0;
  bool published_ = false, has_ended_input_ = false;
};
}  // namespace rs
