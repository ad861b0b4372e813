#include "node/jobs/job_monitors.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/time.h"

namespace rs {
int64_t JobMonitors::step(const KnownJobs& jobs, const Leader& leader, int64_t now_ns, int64_t wall_ns, bool has_news) {
  const bool is_due = now_ns >= due_ns_;
  if (!is_due && !has_news) return due_ns_;
  // The middle of each second of the wall clock, so that a late step skips no point of the history.
  if (is_due) due_ns_ = now_ns + kSecond - (wall_ns + kSecond / 2) % kSecond;
  for (const auto& [id, known] : jobs.all()) {
    const JobRecord& record = known.record;
    const bool ended = has_ended(record.state);
    const auto found = entries_.find(id);
    if (ended && (found == entries_.end() || found->second.ended)) continue;
    Entry& entry = entries_[id];
    // The last reports of a layout are gone when the next one begins, and their counts belong in the totals.
    if (!is_due && !ended && !is_changing(record)) continue;
    if (std::exchange(entry.ended, ended)) std::erase(ended_, id);
    if (ended) ended_.push_back(id);
    entry.monitor.observe(record, leader.reports(record), now_ns, wall_ns);
  }
  for (; ended_.size() > kMaxEndedMonitors; ended_.pop_front()) entries_.erase(ended_.front());
  std::erase_if(entries_, [&](const auto& entry) { return jobs.find(entry.first) == nullptr; });
  RS_CHECK(due_ns_ > now_ns, "what was due is done, or the loop would spin");
  return due_ns_;
}

void JobMonitors::note_decision(const std::string& job, RescaleEvent decision) {
  const auto entry = entries_.find(job);
  if (entry != entries_.end()) entry->second.monitor.note_decision(std::move(decision));
}

const JobMonitor* JobMonitors::find(const std::string& job) const {
  const auto entry = entries_.find(job);
  return entry == entries_.end() ? nullptr : &entry->second.monitor;
}
}  // namespace rs
