// `rainstorm sql --job`: runs a query on the views that a job serves, and prints the rows. A job with a slash in its
// name is a state on this machine.
#pragma once
#include <string>

#include "cli/client/backend.h"
#include "cli/console.h"
#include "cli/result/style.h"

namespace rs {
struct JobQueryOrder {
  std::string cluster, node;  // The values of --cluster and --node, or empty.
  std::string job, text;
  ResultStyle style;
};
Status print_job_query(const JobQueryOrder& order, const Console& console, const ClientBackend& backend);
}  // namespace rs
