// The name and the request id under which a job is about to start. They are written in the same transaction as its
// first record, so of two submissions that share either, at most one starts a job (L10). Pure.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "control/known_jobs.h"

namespace rs {
class JobClaim {
 public:
  // `name` and `request` may be empty. REQUIRES: the job that has the name, if any, has ended.
  JobClaim(const KnownJobs& jobs, std::string name, std::string request);

  bool replaces_job() const { return replaced_.has_value(); }

  // Comes before an output is deleted. It makes the replaced job final, and invalidates other claims to its name.
  io::MetaTransaction prepare() const;
  void prepared(io::Revision revision);  // prepare() was committed at this revision.

  // Creates the record. It fails if the name or the request id was used, or the replaced job changed, since the claim.
  io::MetaTransaction start(const JobRecord& record) const;

 private:
  io::MetaTransaction retire() const;

  std::string name_, request_;
  io::Revision name_seen_, request_seen_;
  std::optional<KnownJob> replaced_;
};

// Deletes aliases whose jobs have no record any more, one transaction for each.
std::vector<io::MetaTransaction> remove_stale_aliases(const KnownJobs& jobs);
}  // namespace rs
