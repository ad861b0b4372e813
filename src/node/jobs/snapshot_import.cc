#include "node/jobs/snapshot_import.h"

#include <map>
#include <utility>

#include "base/check.h"
#include "control/layout.h"
#include "lifecycle/rebuild.h"
#include "node/jobs/task_stores.h"

namespace rs {
namespace {
constexpr int64_t kImportPatienceMs = 15'000;
constexpr Incarnation kImporter(1);  // It writes the roots of the logs, and no process gets it.
}  // namespace

SnapshotImport::SnapshotImport(const files::Deps& deps, const std::string& name, Done done)
    : deps_(deps), calls_(deps, kImportPatienceMs) {
  const auto decode = [this, done](const StatusOr<std::string>& bytes) {
    StatusOr<RestoredJob> job = bytes.ok() ? decode_restored_job(*bytes) : bytes.status();
    if (job.ok()) old_ = std::move(*job);
    done(job.status());
  };
  const auto read = [this, name, decode, done = std::move(done)](const StatusOr<hydfs::Reply>& reply) {
    if (!reply.ok()) return done(reply.status());
    if (reply->files.empty()) return done(files::missing(name));
    reading_ = std::make_unique<WholeFile>(deps_, name, reply->files.front().id, decode);
  };
  calls_.look_up(name, read);
}

Status SnapshotImport::continue_job(JobSpec spec, SubmittedJob* job, JobRecord* record) const {
  RS_CHECK(record->layout == 1 && record->processes.empty(), "the job has not started");
  fix_parallelism(nullptr, 1, &spec);
  RS_ASSIGN_OR_RETURN(origins, continue_stages(old_, identity_of(spec, "/"), true, &job->graph));
  if (old_.epoch.value == 0) return Ok();
  if (!joins_to_fill(old_.graph, job->graph, origins).empty())
    return snapshot_refused(
        "the snapshot has a join that keeps no rows of its own, and a cluster cannot restore that with another "
        "parallelism",
        "restore the snapshot without giving a job, and then change the parallelism with rainstorm update");
  set_former_layout(old_.graph, job);
  for (const std::optional<uint32_t> origin : origins) job->origins.push_back(origin.value_or(kNewGroup));
  record->layout = 2;
  record->begins_behind = old_.epoch;
  record->loads_from = derived_uuid(spec_name(job->id));  // No such file exists, and nobody reads it.
  record->minted = record->former_processes = kImporter.value;
  return Ok();
}

void SnapshotImport::adopt_logs(const SubmittedJob& job, Done done) {
  RS_CHECK(logs_.empty(), "the logs are adopted once");
  std::map<uint32_t, std::pair<std::vector<files::LogFile>, uint64_t>> chains;
  for (const LogPart& part : old_.logs) {
    auto& [parts, records] = chains[part.task];
    parts.push_back({part.name, part.id, records + 1});
    records += part.records;
  }
  unadopted_ = chains.size();
  if (chains.empty()) return done(Ok());
  for (auto& [task, chain] : chains) {
    const bool is_source = task < job.graph.sources.size();
    const TaskId id(task + (is_source ? 0 : static_cast<uint32_t>(job.graph.tasks.size())));
    logs_.push_back(std::make_unique<files::LogChain>(deps_, files::LogChainOptions{log_name(job, 2, id), kImporter},
                                                      files::LogEvents{.failed = done}));
    logs_.back()->adopt(std::move(chain.first), chain.second + 1, [this, done] {
      if (--unadopted_ == 0) done(Ok());
    });
  }
}
}  // namespace rs
