// The settings of one connection, as SET and SHOW name them. Pure, except that it loads time zones.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/status.h"
#include "pgwire/messages.h"
#include "rows/time/zone.h"

namespace rs::serve {
constexpr char kUserName[] = "rainstorm";  // Whatever name the client gives.

class Settings {
 public:
  struct Entry {
    std::string name, value;
    bool is_reported = false;  // The client is told of each change.
  };
  Settings();

  // Errors: kBadValue, also for a value that would need a behavior which there is not.
  Status set(std::string_view name, std::string value);
  Status take_startup(const pgwire::Settings& given);
  StatusOr<Entry> find(std::string_view name) const;
  const std::map<std::string, Entry>& all() const { return entries_; }  // By their names in lower case.

  const rows::Zone& zone() const { return zone_; }
  const std::string& zone_name() const { return zone_name_; }  // As SQL names it. It is empty for UTC.
  int64_t timeout_ns() const { return timeout_ns_; }           // Zero if the client has set none.
  uint64_t version() const { return version_; }                // Settings with the same version compile a query alike.

 private:
  Status set_zone(const std::string& value);

  std::map<std::string, Entry> entries_;
  rows::Zone zone_;
  std::string zone_name_;
  int64_t timeout_ns_ = 0;
  uint64_t version_ = 0;
};
}  // namespace rs::serve
