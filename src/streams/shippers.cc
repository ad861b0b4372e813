#include "streams/shippers.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rs::streams {
namespace {
using ShipperState = storage::ShipperInfo::State;
size_t shipper_cost(const std::string& label) { return label.size() + 16; }
size_t logs_cost(const std::vector<std::string>& logs) {
  size_t bytes = 0;
  for (const std::string& log : logs) bytes += shipper_cost(log);
  return bytes;
}
}  // namespace

void Shippers::take(const storage::ReportShipper& report, int64_t now_ns) {
  RS_CHECK(report.label.size() <= storage::kMaxLabelBytes, "the request was checked");
  if (report.results) {
    std::erase_if(results_, [now_ns](const auto& of) { return now_ns - of.second.first > storage::kShipperSilenceNs; });
    if (results_.size() < kMaxBytes / 2 / storage::kMaxLabelBytes || results_.contains(report.label))
      results_[report.label] = {now_ns, *report.results};
    return;
  }
  const auto [known, is_new] = reports_.try_emplace(report.label);
  if (is_new) bytes_ += shipper_cost(report.label);
  log_bytes_ -= logs_cost(known->second.new_logs);
  known->second = {report.caught_up ? ShipperState::kCaughtUp : ShipperState::kBehind, report.temporary, now_ns};
  if (log_bytes_ + logs_cost(report.new_logs) > kMaxBytes) forget_old_logs(now_ns);
  if (log_bytes_ + logs_cost(report.new_logs) <= kMaxBytes) known->second.new_logs = report.new_logs;
  log_bytes_ += logs_cost(known->second.new_logs);
  while (bytes_ > kMaxBytes) {
    RS_CHECK(!reports_.empty(), "only reports take room");
    const auto oldest = std::ranges::min_element(reports_, {}, [](const auto& entry) { return entry.second.at_ns; });
    bytes_ -= shipper_cost(oldest->first);
    log_bytes_ -= logs_cost(oldest->second.new_logs);
    reports_.erase(oldest);
  }
}

void Shippers::forget_old_logs(int64_t now_ns) {
  for (auto& [label, report] : reports_)
    if (now_ns - report.at_ns > storage::kShipperSilenceNs) log_bytes_ -= logs_cost(std::exchange(report.new_logs, {}));
}

void Shippers::add_details(int64_t now_ns, storage::IndexPage* page) const {
  for (uint32_t index = 0; const auto& [label, report] : reports_) {
    if (state_of(report, now_ns) != ShipperState::kEnded)
      for (const std::string& log : report.new_logs) page->new_logs.emplace_back(index, log);
    ++index;
  }
  for (const auto& [label, report] : results_)
    if (now_ns - report.first <= storage::kShipperSilenceNs) page->results.emplace_back(label, report.second);
}

ShipperState Shippers::state_of(const Report& report, int64_t now_ns) {
  return report.temporary && now_ns - report.at_ns > storage::kShipperSilenceNs ? ShipperState::kEnded : report.state;
}

void Shippers::end(const std::string& label) {
  if (const auto found = reports_.find(label); found != reports_.end()) found->second.state = ShipperState::kEnded;
}

std::vector<storage::ShipperInfo> Shippers::list(int64_t now_ns) const {
  std::vector<storage::ShipperInfo> all;
  all.reserve(reports_.size());
  for (const auto& [label, report] : reports_) all.push_back({label, state_of(report, now_ns), now_ns - report.at_ns});
  return all;
}
}  // namespace rs::streams
