#include "control/known_jobs.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/variants.h"
#include "control/job_life.h"

namespace rs {
void KnownJobs::take(const io::MetaSnapshot& snapshot) {
  if (snapshot.prefix != kJobKeys) return;
  std::set<std::string> there;
  aliases_.clear();
  task_homes_.clear();
  dashboards_.clear();
  for (const io::MetaEntry& entry : snapshot.entries) {
    there.insert(entry.key.substr(kJobKeys.size()));
    take(entry);
  }
  std::erase_if(jobs_, [&](const auto& job) {  // it went while nothing was heard
    return job.second.revision <= snapshot.at && there.count(job.first) == 0;
  });
  watched_ = snapshot.at;
  complete_ = true;
}

void KnownJobs::take(const io::MetaChange& change) {
  if (change.prefix != kJobKeys) return;
  for (const io::MetaEntry& entry : change.set) take(entry);
  for (const std::string& key : change.gone) {
    jobs_.erase(key.substr(kJobKeys.size()));
    aliases_.erase(key);
    task_homes_.erase(key);
    dashboards_.erase(key);
  }
  watched_ = change.at;
}

// A record that this version can't read leaves the node with the last one that it could.
void KnownJobs::take(const io::MetaEntry& entry) {
  if (entry.key.starts_with(kNameKeys) || entry.key.starts_with(kRequestKeys)) {
    aliases_[entry.key] = {entry.value, entry.modified};
    return;
  }
  if (entry.key.starts_with(kTaskHomeKeys)) {
    task_homes_[entry.key] = entry.value;
    return;
  }
  if (entry.key.starts_with(kDashboardKeys)) {
    dashboards_[entry.key] = entry.value;
    return;
  }
  StatusOr<JobRecord> record = decode_record(entry.value);
  if (record.ok() && entry.key == job_key(record->id)) take(*std::move(record), entry.modified);
}

bool KnownJobs::take(const JobUpdate& update) {
  if (update.record.empty()) return true;
  StatusOr<JobRecord> record = decode_record(update.record);
  if (!record.ok() || record->processes.size() != update.endpoints.size()) return false;
  const std::string id = record->id;
  if (find(id) == nullptr && update.revision <= watched_) return true;  // it was removed since
  if (!broken(Variant::kRecordByWatchAlone)) take(*std::move(record), update.revision);
  const auto job = jobs_.find(id);
  if (job == jobs_.end() || job->second.revision != update.revision) return true;
  if (job->second.endpoints.size() != update.endpoints.size()) return false;  // another record under its revision
  for (size_t i = 0; i < update.endpoints.size(); ++i)
    if (!update.endpoints[i].empty()) job->second.endpoints[i] = update.endpoints[i];
  return true;
}

void KnownJobs::take(JobRecord record, io::Revision revision) {
  KnownJob& job = jobs_[record.id];
  if (revision <= job.revision) return;
  std::vector<std::string> endpoints(record.processes.size());
  for (size_t i = 0; i < std::min(endpoints.size(), job.endpoints.size()); ++i)
    if (job.record.processes[i].incarnation == record.processes[i].incarnation) endpoints[i] = job.endpoints[i];
  job = {std::move(record), revision, std::move(endpoints)};
  RS_CHECK(job.endpoints.size() == job.record.processes.size(), "each process has a place for its endpoint");
}

const KnownJob* KnownJobs::find(const std::string& id) const {
  const auto job = jobs_.find(id);
  return job == jobs_.end() ? nullptr : &job->second;
}

const Assignment* KnownJobs::find(const std::string& id, ProcessId process, Incarnation incarnation) const {
  const KnownJob* job = find(id);
  if (job == nullptr || has_ended(job->record.state) || process.value >= job->record.processes.size()) return nullptr;
  const Assignment& assignment = job->record.processes[process.value];
  return assignment.incarnation == incarnation ? &assignment : nullptr;
}

std::string KnownJobs::task_home(const Uuid& node) const {
  const auto found = task_homes_.find(task_home_key(node));
  return found == task_homes_.end() ? "" : found->second;
}

JobAlias KnownJobs::alias(const std::string& key) const {
  const auto found = aliases_.find(key);
  return found == aliases_.end() ? JobAlias() : found->second;
}

const KnownJob* KnownJobs::resolve(const std::string& id_or_name) const {
  const KnownJob* job = find(id_or_name);
  if (job == nullptr) job = find(alias(name_key(id_or_name)).job);
  return job == nullptr || is_removed(job->record) ? nullptr : job;
}

std::map<std::string, std::string> KnownJobs::names() const {
  std::map<std::string, std::string> names;
  for (const auto& [key, alias] : aliases_)
    if (key.starts_with(kNameKeys)) names[alias.job] = key.substr(kNameKeys.size());
  return names;
}

std::map<std::string, std::string> KnownJobs::dashboards(const std::string& id) const {
  const std::string prefix = dashboard_key(id, "");
  std::map<std::string, std::string> documents;
  for (auto each = dashboards_.lower_bound(prefix); each != dashboards_.end() && each->first.starts_with(prefix);
       ++each)
    documents[each->first.substr(prefix.size())] = each->second;
  return documents;
}

std::vector<io::MetaTransaction> KnownJobs::remove_stale_dashboards() const {
  std::vector<io::MetaTransaction> removals;
  for (const auto& [key, document] : dashboards_) {
    const size_t begin = kDashboardKeys.size();
    const std::string id = key.substr(begin, key.find('/', begin) - begin);
    if (find(id) == nullptr) removals.push_back({{{job_key(id), {}}}, {{key, std::nullopt, {}}}});
  }
  return removals;
}

bool runs_on(const JobRecord& record, const Uuid& node) {
  return !has_ended(record.state) && std::any_of(record.processes.begin(), record.processes.end(),
                                                 [&](const Assignment& process) { return process.node == node; });
}

JobVersion version_of(const KnownJob& job) {
  RS_CHECK(job.endpoints.size() == job.record.processes.size(), "versions of one record compare by their endpoints");
  const auto empty = std::count(job.endpoints.begin(), job.endpoints.end(), "");
  return {job.record.id, job.revision, static_cast<uint32_t>(job.endpoints.size() - static_cast<size_t>(empty))};
}

bool older(const JobVersion& a, const JobVersion& b) {
  return std::pair(a.revision, a.endpoints) < std::pair(b.revision, b.endpoints);
}

io::MetaTransaction swap_record(const JobRecord& next, io::Revision seen) {
  RS_CHECK(seen.value > 0 || next.minted == next.former_processes + next.processes.size(),
           "a new job begins with its first incarnations");
  return {{{job_key(next.id), seen}}, {{job_key(next.id), encode_record(next), {}}}};
}
}  // namespace rs
