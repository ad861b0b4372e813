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
  static constexpr size_t kMaxBytes = storage::kMaxListingBytes / 4;

  void take(const storage::ReportShipper& report, int64_t now_ns);
  void end(const std::string& label);  // Its writer was closed for good.
  std::vector<storage::ShipperInfo> list(int64_t now_ns) const;

 private:
  struct Report {
    storage::ShipperInfo::State state = storage::ShipperInfo::State::kBehind;
    bool temporary = false;
    int64_t at_ns = 0;
  };
  std::map<std::string, Report> reports_;  // By label.
  size_t bytes_ = 0;
};
}  // namespace rs::streams
