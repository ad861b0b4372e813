// Gives stages of running jobs other numbers of tasks by their load, while this node leads: the choice is control's
// (autoscaler.h), the way is that of a person who asks for it (layout_change.h).
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control/autoscaler.h"
#include "node/jobs/layout_change.h"

namespace rs {
class JobScaling {
 public:
  JobScaling(JobHost* host, JobMonitors* monitors) : host_(*host), monitors_(*monitors) {}  // Both are borrowed.
  void step(const Leader& leader, std::vector<LeaderOrders::Event>* log);

 private:
  struct Change {
    std::unique_ptr<LayoutChange> request;
    std::optional<Status> outcome;  // nullopt: it is under way
  };
  JobHost& host_;
  JobMonitors& monitors_;
  Autoscaler autoscaler_;
  std::map<std::string, Change> changes_;  // by job
};
}  // namespace rs
