#include "control/job_claim.h"

#include <utility>

#include "base/check.h"
#include "base/variants.h"

namespace rs {
JobClaim::JobClaim(const KnownJobs& jobs, std::string name, std::string request)
    : name_(std::move(name)),
      request_(std::move(request)),
      name_seen_(jobs.alias(name_key(name_)).revision),
      request_seen_(jobs.alias(request_key(request_)).revision) {
  if (const KnownJob* job = jobs.resolve(name_)) replaced_ = *job;
  RS_CHECK(!replaced_ || has_ended(replaced_->record.state), "a running job keeps its name");
}

// A job that is final stays so, so only a resumable one has to be compared.
io::MetaTransaction JobClaim::retire() const {
  io::MetaTransaction transaction;
  if (replaced_ && replaced_->record.kept) {
    JobRecord last = replaced_->record;
    last.kept.reset();
    transaction = swap_record(last, replaced_->revision);
  }
  if (broken(Variant::kStartsUnclaimed)) return transaction;
  if (!name_.empty()) transaction.compares.push_back({name_key(name_), name_seen_});
  if (!request_.empty()) transaction.compares.push_back({request_key(request_), request_seen_});
  return transaction;
}

io::MetaTransaction JobClaim::prepare() const {
  io::MetaTransaction transaction = retire();
  if (replaced_)
    transaction.writes.push_back({name_key(name_), replaced_->record.id, {}});
  else
    transaction.writes.push_back({std::string(kSyncKey), "1", {}});
  return transaction;
}

void JobClaim::prepared(io::Revision revision) {
  RS_CHECK(revision > name_seen_, "a transaction is newer than what it compared");
  if (!replaced_) return;
  name_seen_ = revision;
  replaced_->record.kept.reset();
}

io::MetaTransaction JobClaim::start(const JobRecord& record) const {
  io::MetaTransaction transaction = retire();
  const io::MetaTransaction create = swap_record(record, {});
  transaction.compares.push_back(create.compares.front());
  transaction.writes.push_back(create.writes.front());
  if (!name_.empty()) transaction.writes.push_back({name_key(name_), record.id, {}});
  if (!request_.empty()) transaction.writes.push_back({request_key(request_), record.id, {}});
  return transaction;
}

std::vector<io::MetaTransaction> remove_stale_aliases(const KnownJobs& jobs) {
  constexpr size_t kMostStaleAliases = 16;  // At a time, so that they do not delay decisions.
  std::vector<io::MetaTransaction> removals;
  for (const auto& [key, alias] : jobs.aliases()) {
    if (jobs.find(alias.job) != nullptr || removals.size() == kMostStaleAliases) continue;
    removals.push_back({{{key, alias.revision}, {job_key(alias.job), {}}}, {{key, std::nullopt, {}}}});
  }
  return removals;
}
}  // namespace rs
