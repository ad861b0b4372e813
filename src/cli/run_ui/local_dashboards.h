// The dashboards of a job that runs in this process. One file has them all (docs/internals/formats/views.md).
#pragma once
#include <string>
#include <utility>

#include "api/dashboard_service.h"
#include "cli/run_ui/local_job.h"
#include "io/file.h"

namespace rs {
class LocalDashboards final : public DashboardService {
 public:
  // The job and the directory must outlive it.
  LocalDashboards(const LocalJob& job, std::string folder, io::Directory* files)
      : job_(job), folder_(std::move(folder)), files_(files) {}
  void carry_out(const DashboardOrder& order, Done done) override { done(after_order(order)); }

 private:
  StatusOr<Dashboards> read() const;
  StatusOr<Dashboards> after_order(const DashboardOrder& order);

  const LocalJob& job_;
  const std::string folder_;
  io::Directory* const files_;
};
}  // namespace rs
