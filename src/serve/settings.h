// The settings of one connection, as SET and SHOW name them. Pure, except that it loads time zones.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/status.h"
#include "pgwire/messages.h"
#include "rows/time/postgres_zone.h"
#include "serve/client_encoding.h"

namespace rs::serve {
constexpr char kUserName[] = "rainstorm";  // Whatever name the client gives.

class Settings {
 public:
  struct Entry {
    std::string name, value;
    bool is_reported = false;  // The client is told of each change.
  };
  explicit Settings(bool may_change);  // Without that right, all transactions are read only.

  // Errors: kBadValue, also for a value that would need a behavior which there is not.
  Status set(std::string_view name, std::string value);
  Status take_startup(const pgwire::Settings& given);
  StatusOr<Entry> find(std::string_view name) const;
  const std::map<std::string, Entry>& all() const { return entries_; }  // By their names in lower case.

  void reset_modes();  // Gives the next transaction the default isolation and access.
  bool is_read_only() const { return entries_.at("transaction_read_only").value == "on"; }
  // How long a transaction may keep its first epoch. It is zero for READ COMMITTED.
  int64_t held_epoch_ns() const;
  bool has_postgres_dialect() const { return entries_.at("dialect").value == "postgres"; }

  ClientEncoding encoding() const { return encoding_; }
  const rows::ZoneOffsets& zone() const { return zone_; }
  const std::string& zone_name() const { return zone_name_; }  // As SQL names it. It is empty for UTC.
  int64_t timeout_ns() const { return timeout_ns_; }           // Zero if the client has set none.
  uint64_t version() const { return version_; }                // Settings with the same version compile a query alike.

 private:
  // These return the value as SHOW spells it.
  StatusOr<std::string> apply(const std::string& name, std::string value);
  StatusOr<std::string> apply_zone(const std::string& value);
  StatusOr<std::string> apply_encoding(const std::string& value);

  std::map<std::string, Entry> entries_;
  bool may_change_;
  ClientEncoding encoding_ = ClientEncoding::kUtf8;
  rows::ZoneOffsets zone_;
  std::string zone_name_;
  int64_t timeout_ns_ = 0, old_snapshot_ns_;
  uint64_t version_ = 0;
};
}  // namespace rs::serve
