// The dashboards that are kept with a job. Each is a named JSON object, which only the page interprets. Everything here
// is called on the loop of the API.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "base/status.h"

namespace rs {
constexpr size_t kMostDashboards = 20, kMaxDashboardBytes = size_t{32} << 10, kMaxDashboardNameBytes = 100;

using Dashboards = std::map<std::string, std::string>;  // The documents by their names.

struct DashboardOrder {
  enum class Kind : uint8_t { kList, kPut, kRemove };
  Kind kind = Kind::kList;
  std::string job;  // An id or a name.
  std::string name = {}, document = {};
};

// Makes the change that the order asks for. Errors: kNoDashboard, and kApiRequest if there would be too many.
Status change_dashboards(const DashboardOrder& order, Dashboards* dashboards);

class DashboardService {
 public:
  virtual ~DashboardService() = default;
  using Done = std::function<void(StatusOr<Dashboards>)>;
  // `done` is called once, perhaps at once, with the job's dashboards after the order. A change is durable by then.
  // Errors: kNoJob, and those of change_dashboards().
  virtual void carry_out(const DashboardOrder& order, Done done) = 0;
};
}  // namespace rs
