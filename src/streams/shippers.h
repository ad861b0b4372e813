// The last report of each shipper of a stream (T5). It is not stored: after a failover a shipper is unknown until it
// reports again, and a reader that knew it treats it as disconnected meanwhile.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "storage/protocol.h"

namespace rs::streams {
class Shippers {
 public:
  // Beyond this size, the shipper that has been silent for longest is forgotten. Each counts as its label and 16 bytes.
  // The new logs of all shippers may take as much again.
  static constexpr size_t kMaxBytes = storage::kMaxListingBytes / 4;

  void take(const storage::ReportShipper& report, int64_t now_ns);
  void end(const std::string& label);  // Its writer was closed for good.
  std::vector<storage::ShipperInfo> list(int64_t now_ns) const;
  void add_details(int64_t now_ns, storage::IndexPage* page) const;  // Its shippers are those of list().

 private:
  struct Report {
    storage::ShipperInfo::State state = storage::ShipperInfo::State::kBehind;
    bool temporary = false;
    int64_t at_ns = 0;
    std::vector<std::string> new_logs = {};
  };
  static storage::ShipperInfo::State state_of(const Report& report, int64_t now_ns);
  void forget_old_logs(int64_t now_ns);

  std::map<std::string, Report> reports_;                                        // By label.
  std::map<std::string, std::pair<int64_t, storage::ResultsProgress>> results_;  // By label, each with its time.
  size_t bytes_ = 0, log_bytes_ = 0;
};
}  // namespace rs::streams
