// A simulated user who looks after one versioned job (versioned_job.h) for its whole life. Two clients submit it at
// once. The owner then stops it, updates it and takes its database away, resumes it whenever it has stopped or failed,
// and finally checks its output. Orders whose outcome is unknown are sent again.
//
// The owner acts through the API alone, but decides by the job's record in the meta store, which is never stale.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/jobs/feed.h"
#include "sim/jobs/job_port.h"
#include "sim/jobs/versioned_job.h"
#include "sim/jobs/versioned_programs.h"
#include "sim/weather.h"

namespace rs::sim {
constexpr const char* kOwnedOutput = "owned";
bool is_owned(const JobRecord& record);  // True for the job of a JobOwner, a BranchingOwner or a ViewsOwner.

class JobOwner {
 public:
  // Draws the job by the workload's knobs, and begins to store its input. All arguments are borrowed.
  JobOwner(const Weather& workload, io::SimWorld* world, NodeCluster* cluster, Verdict* verdict);

  bool is_prepared() const;
  void begin();                            // Submits the job.
  void look();                             // Called between two events.
  bool may_fail(const Status& why) const;  // True if the owner has given the job's tasks this reason to fail.
  std::string waits_for() const;           // Empty once the result has been checked and the state is gone.
  const std::map<std::string, uint64_t>& counts() const { return counts_; }

 private:
  enum class Action { kStop, kUpdate, kIncompatibleUpdate, kOutage, kDrain };
  enum class Phase { kSubmitting, kLiving, kEnded, kChecked, kDone };
  using Answered = std::function<void(const StatusOr<JobAnswer>&)>;

  uint64_t knob(const char* name) { return workload_.knob(name).draw(&random_); }
  bool chance(const char* percent) { return random_.below(100) < knob(percent); }
  void draw_job();
  void draw_repair();
  void draw_actions();
  void store_input();
  JobRequest submission(const std::string& request_id) const;
  bool needs_remedy() const;
  JobRequest remedy() const;

  void submit(const std::string& request_id);
  void read_record();
  void judge_end();
  void tend_running();
  void act(Action action);
  void update(const std::string& text, bool compatible);
  void finish_endless();
  void repair();
  void tend_stopped();
  void ask_after_end();
  void check_result(const std::string& output, const std::string& quarantine);
  void look_for_files();

  // Until the answer has come, look() does nothing else.
  void order(JobOrder order, const Answered& answered);
  void read(const storage::Target& target, const std::function<void(std::string)>& done);
  void wait_up_to(int64_t ns);
  void breach(Invariant invariant, const std::string& what);

  const Weather& workload_;
  io::SimWorld& world_;
  NodeCluster& cluster_;
  Verdict& verdict_;
  io::SimRandom random_;
  JobPort jobs_;
  StreamPort storage_;
  Database database_;
  std::deque<Feed> feeds_;  // The input, and then the files with the rules.

  // What was drawn.
  VersionedJob job_;
  JobRequest request_;
  storage::Target output_;
  std::string_view flaw_;
  int64_t duration_ns_ = 0;
  bool endless_ = false, brief_retention_ = false;
  bool corrects_ = false;  // The remedy for the flaw is another file or limit, and not a quarantine.
  bool removes_ = false;   // A second client removes the job when it has stopped.
  std::deque<Action> actions_;
  int64_t gap_ns_ = 0;  // The longest time between two actions.

  // What has happened.
  Phase phase_ = Phase::kSubmitting;
  std::optional<JobRecord> record_;
  io::Revision looked_;
  size_t submitters_ = 2, version_ = 1;
  bool busy_ = false, removed_ = false, stop_sent_ = false, drain_sent_ = false, outage_begun_ = false;
  bool amended_ = false;  // A resume with changes was sent.
  bool remedied_ = false, overtaken_ = false, last_line_sent_ = false, partial_ = false;
  int64_t next_ns_ = 0;
  std::string last_answer_;
  std::map<std::string, uint64_t> counts_;
};
}  // namespace rs::sim
