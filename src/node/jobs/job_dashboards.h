// The dashboards of the jobs of a cluster, which are kept in the meta store. Belongs to the node's loop.
#pragma once
#include "api/dashboard_service.h"
#include "node/jobs/job_host.h"

namespace rs {
class JobDashboards final : public DashboardService {
 public:
  explicit JobDashboards(JobHost& host) : host_(host) {}  // The host must outlive it.

  // A list shows what this node has seen, so it needs no answer from the meta store.
  void carry_out(const DashboardOrder& order, Done done) override;

 private:
  JobHost& host_;
};
}  // namespace rs
