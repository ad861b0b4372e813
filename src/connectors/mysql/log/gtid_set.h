// The identifiers of MySQL's transactions, which are the same on a server and on its replicas. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace rs::mysql {
struct Gtid {
  std::string source = {};  // The UUID of the server that has committed it first, and a colon and a tag if it has one.
  uint64_t number = 0;      // It counts from 1.
  std::string text() const;
  bool operator==(const Gtid&) const = default;
};

class GtidSet {
 public:
  static std::optional<GtidSet> parse(std::string_view text);  // As the server prints it, such as UUID:1-5:8.
  std::string text() const;
  std::string encoded() const;  // As COM_BINLOG_DUMP_GTID takes it.

  void add(const Gtid& gtid);
  void remove(const Gtid& gtid);
  bool contains(const Gtid& gtid) const;
  GtidSet without(const GtidSet& other) const;
  uint64_t size() const;
  bool empty() const { return sources_.empty(); }
  std::optional<Gtid> last_of(const std::string& source) const;
  std::optional<Gtid> only() const;  // Its transaction, if it has exactly one.
  bool operator==(const GtidSet&) const = default;

 private:
  // From the first number of each range to the one after its last. Ranges do not touch, and a source has at least one.
  using Ranges = std::map<uint64_t, uint64_t>;
  void add_range(const std::string& source, uint64_t begin, uint64_t end);
  void remove_range(const std::string& source, uint64_t begin, uint64_t end);

  std::map<std::string, Ranges> sources_;
};

constexpr uint64_t kGtidNumberLimit = INT64_MAX;  // All numbers are below it.
std::string uuid_of(std::string_view bytes);      // REQUIRES: there are 16.
bool is_gtid_tag(std::string_view text);
}  // namespace rs::mysql
