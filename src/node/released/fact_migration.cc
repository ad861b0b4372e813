#include "node/released/fact_migration.h"

#include <algorithm>
#include <functional>

#include "base/time.h"
#include "control/job_life.h"
#include "control/release_level.h"
#include "plan/definition_facts.h"

namespace rs {
void FactMigration::step() {
  constexpr int64_t kRoundNs = 5 * kSecond;
  const int64_t now_ns = host_.deps().clock.now_ns();
  if (now_ns < due_ns_) return;
  due_ns_ = now_ns + kRoundNs;
  // Lost nodes count too, because one that returns with an earlier release must still know these jobs.
  if (std::ranges::any_of(host_.nodes(), [](const ClusterNode& node) { return node.level < kLevel060; })) return;
  for (const auto& [id, known] : host_.jobs().all()) {
    const JobRecord& record = known.record;
    const bool has_plan = !has_ended(record.state) || is_resumable(record);
    if (record.facts || record.text.size() < kMostRecordText || !has_plan || !tried_.insert(record.spec).second)
      continue;
    due_ns_ = kNever;
    reading_ = std::make_unique<WholeFile>(host_.deps().files, spec_name(record), record.spec,
                                           std::bind_front(&FactMigration::store, this, id, record.spec));
    return;
  }
  tried_.clear();
}

void FactMigration::store(const std::string& job, const Uuid& plan, const StatusOr<std::string>& bytes) {
  due_ns_ = 0;
  const KnownJob* known = host_.jobs().find(job);
  const StatusOr<SubmittedJob> stored = bytes.ok() ? decode_job(*bytes) : bytes.status();
  const StatusOr<JobSpec> typed = stored.ok() ? parse_job(stored->text) : stored.status();
  if (known == nullptr || known->record.spec != plan || known->record.facts || !typed.ok()) return;
  JobRecord record = known->record;
  record.facts = facts_of_definition(*typed);
  host_.forget(committing_);
  committing_ = host_.commit(swap_record(record, known->revision), [](const Status&) {});
}
}  // namespace rs
