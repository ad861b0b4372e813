#include "streams/shippers.h"

#include <algorithm>

#include "base/check.h"

namespace rs::streams {
namespace {
using ShipperState = storage::ShipperInfo::State;
size_t shipper_cost(const std::string& label) { return label.size() + 16; }
}  // namespace

void Shippers::take(const storage::ReportShipper& report, int64_t now_ns) {
  RS_CHECK(report.label.size() <= storage::kMaxLabelBytes, "the request was checked");
  const Report latest{report.caught_up ? ShipperState::kCaughtUp : ShipperState::kBehind, report.temporary, now_ns};
  if (reports_.insert_or_assign(report.label, latest).second) bytes_ += shipper_cost(report.label);
  while (bytes_ > kMaxBytes) {
    RS_CHECK(!reports_.empty(), "only reports take room");
    const auto oldest = std::ranges::min_element(reports_, {}, [](const auto& entry) { return entry.second.at_ns; });
    bytes_ -= shipper_cost(oldest->first);
    reports_.erase(oldest);
  }
}

void Shippers::end(const std::string& label) {
  if (const auto found = reports_.find(label); found != reports_.end()) found->second.state = ShipperState::kEnded;
}

std::vector<storage::ShipperInfo> Shippers::list(int64_t now_ns) const {
  std::vector<storage::ShipperInfo> all;
  all.reserve(reports_.size());
  for (const auto& [label, report] : reports_) {
    const int64_t age_ns = now_ns - report.at_ns;
    const bool gone = report.temporary && age_ns > storage::kShipperSilenceNs;
    all.push_back({label, gone ? ShipperState::kEnded : report.state, age_ns});
  }
  return all;
}
}  // namespace rs::streams
