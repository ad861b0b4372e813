// The audit log: one line in the node's log for each request that submits work or changes the cluster.
#pragma once
#include <optional>
#include <vector>

#include "api/routes.h"
#include "base/log.h"

namespace rs {
class AuditLine {
 public:
  // Returns nullopt for requests that only read or only carry data. Call it before the handler, which may take the
  // body.
  static std::optional<AuditLine> of(const Route& route, const ApiRequest& request);

  void write(const StatusOr<ApiReply>& reply) const;

 private:
  std::vector<LogField> fields_;
  bool names_job_in_reply_ = false;
};
}  // namespace rs
