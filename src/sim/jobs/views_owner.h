// A simulated user who adds, replaces and drops the views of one job on a cluster while its table changes, and cancels
// some of those updates (design.md V9 to V11). Each epoch that readers see must equal the queries on one version of the
// table. At the end all processes are killed, so that the logs must have everything too.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/changes/view_readers.h"
#include "sim/jobs/feed.h"
#include "sim/jobs/job_port.h"
#include "sim/weather.h"

namespace rs::sim {
class ViewsOwner final : public TaskObserver {
 public:
  // Draws the job by the workload's knobs, and begins to store its input. All arguments are borrowed.
  ViewsOwner(const Weather& workload, io::SimWorld* world, NodeCluster* cluster, Verdict* verdict);

  bool is_prepared() const { return feed_.is_prepared(); }
  void begin();                     // Submits the job.
  void read() { readers_.look(); }  // Called after each event, so that it sees every epoch.
  void look();                      // Called between two events.
  std::string waits_for() const;    // Empty once the job has been checked and stopped.
  void says(const TaskLife& life, io::ConnectionId connection, const io::Frame& frame) override;
  const std::map<std::string, uint64_t>& counts() const { return counts_; }

 private:
  struct Upsert {
    int64_t key = 0, value = 0;
  };
  // For each view that updates may change, by its number: the modulus in its query. Views with even numbers aggregate.
  using Version = std::map<size_t, int64_t>;

  std::vector<Upsert> draw_upserts(const Weather& workload);
  std::string lines(size_t begin, size_t end) const;
  static std::string job_text(const Version& version);
  ViewRows wanted_rows(size_t view, int64_t modulus, size_t upserts) const;
  void compare(uint64_t epoch, const std::map<size_t, ViewRows>& views);
  void order(JobOrder order);
  void kill_tasks();
  void breach(Invariant invariant, const std::string& what);

  io::SimWorld& world_;
  NodeCluster& cluster_;
  Verdict& verdict_;
  io::SimRandom random_;
  const std::vector<Upsert> upserts_;  // The last one is appended after the last kill.
  const int64_t duration_ns_;          // Of the feed.
  std::vector<Version> versions_;
  JobPort jobs_;
  StreamPort storage_;
  Feed feed_;
  ViewReaders readers_;

  std::string id_, last_answer_;
  size_t version_ = 0;  // The one that the job should have next.
  size_t shown_upserts_ = 0;
  Version shown_version_;
  bool is_busy_ = true, has_cancelled_ = false, has_killed_ = false, is_done_ = false;
  int64_t next_ns_ = 0;
  std::map<std::string, uint64_t> counts_;
};
}  // namespace rs::sim
