#include "node/jobs/job_dashboards.h"

#include <utility>

#include "node/jobs/job_answers.h"

namespace rs {
namespace {
// REQUIRES: unless the order only lists, the node has caught up with the meta store.
void serve_dashboards(JobHost* host, const DashboardOrder& order, const DashboardService::Done& done) {
  const KnownJob* const job = host->jobs().resolve(order.job);
  if (job == nullptr) return done(no_job(order.job));
  Dashboards dashboards = host->jobs().dashboards(job->record.id);
  if (const Status changed = change_dashboards(order, &dashboards); !changed.ok()) return done(changed);
  if (order.kind == DashboardOrder::Kind::kList) return done(std::move(dashboards));
  io::MetaWrite write{dashboard_key(job->record.id, order.name), std::nullopt, {}};
  if (order.kind == DashboardOrder::Kind::kPut) write.value = order.document;
  host->commit_and_watch({{}, {std::move(write)}},
                         [dashboards = std::move(dashboards), done](const StatusOr<io::Revision>& at) {
                           done(at.ok() ? StatusOr<Dashboards>(dashboards) : at.status());
                         });
}
}  // namespace

// A job that this node does not know may just have been submitted through another one.
void JobDashboards::carry_out(const DashboardOrder& order, Done done) {
  if (order.kind == DashboardOrder::Kind::kList && host_.jobs().resolve(order.job) != nullptr)
    return serve_dashboards(&host_, order, done);
  host_.catch_up([host = &host_, order, done = std::move(done)](const Status& status) {
    status.ok() ? serve_dashboards(host, order, done) : done(status);
  });
}
}  // namespace rs
