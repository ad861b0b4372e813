#include "node/jobs/wal_watch.h"

#include "connectors/external/source_ends.h"
#include "control/submitted_job.h"

namespace rs {
namespace {
constexpr int64_t kWalIntervalNs = 5 * kSecond;

// The slot of a job that has ended is dropped together with its state.
bool may_hold_wal(const JobRecord& record) {
  return record.endless && !is_removed(record) && (!has_ended(record.state) || record.kept);
}

std::vector<std::string> sources_with_slots(const Graph& graph) {
  std::vector<std::string> configs;
  for (size_t input = 0; input < graph.inputs(); ++input) {
    const SourceBinding& source = graph.source_of(input);
    if (source.endless && keeps_data_on_server(source.config)) configs.push_back(source.config);
  }
  return configs;
}
}  // namespace

int64_t WalWatch::step() {
  for (auto& [id, entry] : jobs_) {
    const std::optional<StatusOr<uint64_t>> bytes = entry.call ? entry.call->take() : std::nullopt;
    if (!bytes) continue;
    entry.call.reset();
    entry.bytes = bytes->ok() ? std::optional(**bytes) : std::nullopt;
  }
  const int64_t now_ns = host_.deps().clock.now_ns();
  if (host_.deps().external.libraries.postgres == nullptr) return kNever;
  if (now_ns < due_ns_) return due_ns_;
  std::erase_if(jobs_, [this](const auto& job) {
    const KnownJob* const known = host_.jobs().find(job.first);
    return known == nullptr || !may_hold_wal(known->record) || known->record.spec != job.second.spec ||
           job.second.has_failed;
  });
  for (const auto& [id, job] : host_.jobs().all())
    if (may_hold_wal(job.record)) watch(job.record, &jobs_[id]);
  return due_ns_ = now_ns + kWalIntervalNs;
}

void WalWatch::watch(const JobRecord& record, Entry* entry) {
  if (!entry->plan) {
    entry->spec = record.spec;
    entry->plan = std::make_unique<WholeFile>(
        host_.deps().files, spec_name(record), record.spec, [this, entry](const StatusOr<std::string>& bytes) {
          const StatusOr<SubmittedJob> job = bytes.ok() ? decode_job(*bytes) : bytes.status();
          entry->has_failed = !job.ok();
          if (job.ok()) entry->sources = sources_with_slots(job->graph);
          if (job.ok() && !entry->sources->empty()) due_ns_ = 0;
        });
  }
  if (entry->call || !entry->sources || entry->sources->empty()) return;
  const ExternalAccess& access = host_.deps().external;
  entry->call = std::make_unique<OneCall<StatusOr<uint64_t>>>(
      access.threads, [sources = *entry->sources, access] { return bytes_held_on_servers(sources, access); },
      host_.deps().wake);
}

void WalWatch::add_to(std::vector<JobInfo>* jobs) const {
  for (JobInfo& job : *jobs)
    if (const auto entry = jobs_.find(job.id); entry != jobs_.end()) job.wal_bytes = entry->second.bytes;
}
}  // namespace rs
