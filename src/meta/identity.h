// The keys below `meta/`, by which a node recognizes its meta store and tells whether changes are missing from it (rule
// L7, docs/internals/formats/meta.md).
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/uuid.h"
#include "meta/meta_store.h"

namespace rs::io {
using MetaKeys = std::map<std::string, MetaEntry, std::less<>>;  // All of a store, or of a node's copy of it.
std::vector<MetaEntry> keys_below(const MetaKeys& keys, std::string_view prefix);
bool has_key_below(const MetaKeys& keys, std::string_view prefix);
MetaCompare key_unchanged(const MetaKeys& keys, const std::string& key);

constexpr char kMetaIdKey[] = "meta/id";
constexpr char kMetaCounterKeys[] = "meta/counter/";
constexpr char kMetaReportKeys[] = "meta/report/";
constexpr char kMetaBaseKeys[] = "meta/base/";

// A restored store repeats its revisions. Clients therefore see them with the store's era in the upper bits.
constexpr int kMetaEraShift = 48;
Revision in_era(uint16_t era, Revision of_store);
inline uint16_t era_of(Revision shown) { return static_cast<uint16_t>(shown.value >> kMetaEraShift); }

struct MetaIdentity {
  Uuid id;
  uint16_t era = 0;  // Rises with each recovery.
  Uuid recovery;     // Names the last recovery that began.
  bool recovering = false;
  std::set<Uuid> without;  // The recovery does not wait for these nodes.
  bool operator==(const MetaIdentity&) const = default;
};
std::string encode(const MetaIdentity& identity);
std::optional<MetaIdentity> decode_meta_identity(std::string_view bytes);
std::optional<MetaIdentity> identity_in(const MetaKeys& keys);

// Every transaction raises its client's counter. Together the counters are a version vector of the store.
using MetaWriter = std::pair<Uuid, uint8_t>;  // A node, and the number of one of its clients.
using MetaVersion = std::map<MetaWriter, uint64_t>;
// An empty name marks a node that a recovery has given up, until it returns.
MetaWrite write_counter(const MetaWriter& writer, uint64_t count, const std::string& node_name);
MetaVersion version_in(const MetaKeys& keys);
std::map<Uuid, std::string> nodes_in(const MetaKeys& keys);       // All that have a counter, with their names.
bool covers(const MetaVersion& newer, const MetaVersion& older);  // True if `newer` has every change of `older`.
uint64_t progress_in(const MetaKeys& keys);  // The era and the sum of the counters: it rises with every change.

struct MetaReport {  // How far a node's copy goes. A base is the report of the copy that a recovery has used.
  Uuid recovery, node;
  uint16_t era = 0;
  MetaVersion version;
  bool operator==(const MetaReport&) const = default;
};
std::string encode(const MetaReport& report);
std::optional<MetaReport> decode_meta_report(std::string_view bytes);
}  // namespace rs::io
