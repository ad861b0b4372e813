#include "meta/identity.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"

namespace rs::io {
namespace {
constexpr uint8_t kIdentityFormat = 1;

struct StoredCounter {
  MetaWriter writer;
  uint64_t count = 0;
  std::string name;
};

std::vector<StoredCounter> counters_in(const MetaKeys& keys) {
  std::vector<StoredCounter> counters;
  for (const MetaEntry& entry : keys_below(keys, kMetaCounterKeys)) {
    ByteReader in(entry.value);
    if (in.fixed<uint8_t>() != kIdentityFormat) continue;
    StoredCounter counter;
    counter.writer.first = take_uuid(&in);
    counter.writer.second = in.fixed<uint8_t>();
    counter.count = in.fixed<uint64_t>();
    counter.name = in.string();
    if (in.ok()) counters.push_back(std::move(counter));
  }
  return counters;
}
}  // namespace

std::vector<MetaEntry> keys_below(const MetaKeys& keys, std::string_view prefix) {
  std::vector<MetaEntry> entries;
  for (auto at = keys.lower_bound(prefix); at != keys.end() && at->first.starts_with(prefix); ++at)
    entries.push_back(at->second);
  return entries;
}

bool has_key_below(const MetaKeys& keys, std::string_view prefix) {
  const auto first = keys.lower_bound(prefix);
  return first != keys.end() && first->first.starts_with(prefix);
}

MetaCompare key_unchanged(const MetaKeys& keys, const std::string& key) {
  const auto found = keys.find(key);
  return {key, found == keys.end() ? Revision() : found->second.modified};
}

Revision in_era(uint16_t era, Revision of_store) {
  RS_CHECK(era_of(of_store) == 0, "a revision gets its era once");
  return Revision(uint64_t{era} << kMetaEraShift | of_store.value);
}

std::string encode(const MetaIdentity& identity) {
  RS_CHECK(identity.id != Uuid(), "a store has an id");
  std::string out(1, static_cast<char>(kIdentityFormat));
  put_uuid(&out, identity.id);
  put_fixed(&out, identity.era);
  put_uuid(&out, identity.recovery);
  put_fixed<uint8_t>(&out, identity.recovering);
  for (const Uuid& node : identity.without) put_uuid(&out, node);
  return out;
}

std::optional<MetaIdentity> decode_meta_identity(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.fixed<uint8_t>() != kIdentityFormat) return std::nullopt;
  MetaIdentity identity;
  identity.id = take_uuid(&in);
  identity.era = in.fixed<uint16_t>();
  identity.recovery = take_uuid(&in);
  identity.recovering = in.fixed<uint8_t>() != 0;
  while (!in.done()) identity.without.insert(take_uuid(&in));
  if (!in.ok() || identity.id == Uuid()) return std::nullopt;
  return identity;
}

std::optional<MetaIdentity> identity_in(const MetaKeys& keys) {
  const auto found = keys.find(kMetaIdKey);
  return found == keys.end() ? std::nullopt : decode_meta_identity(found->second.value);
}

MetaWrite write_counter(const MetaWriter& writer, uint64_t count, const std::string& node_name) {
  RS_CHECK(writer.first != Uuid(), "a counter belongs to a node");
  std::string value(1, static_cast<char>(kIdentityFormat));
  put_uuid(&value, writer.first);
  put_fixed(&value, writer.second);
  put_fixed(&value, count);
  put_string(&value, node_name);
  return {absl::StrCat(kMetaCounterKeys, uuid_text(writer.first), "/", int{writer.second}), value, {}};
}

MetaVersion version_in(const MetaKeys& keys) {
  MetaVersion version;
  for (const StoredCounter& counter : counters_in(keys)) version[counter.writer] = counter.count;
  return version;
}

std::map<Uuid, std::string> nodes_in(const MetaKeys& keys) {
  std::map<Uuid, std::string> nodes;
  for (const StoredCounter& counter : counters_in(keys)) nodes.emplace(counter.writer.first, counter.name);
  return nodes;
}

uint64_t progress_in(const MetaKeys& keys) {
  uint64_t progress = in_era(identity_in(keys).value_or(MetaIdentity()).era, {}).value;
  for (const StoredCounter& counter : counters_in(keys)) progress += counter.count;
  return progress;
}

bool covers(const MetaVersion& newer, const MetaVersion& older) {
  return std::all_of(older.begin(), older.end(), [&](const auto& counter) {
    const auto found = newer.find(counter.first);
    return counter.second <= (found == newer.end() ? 0 : found->second);
  });
}

std::string encode(const MetaReport& report) {
  std::string out(1, static_cast<char>(kIdentityFormat));
  put_uuid(&out, report.recovery);
  put_uuid(&out, report.node);
  put_fixed(&out, report.era);
  for (const auto& [writer, count] : report.version) {
    put_uuid(&out, writer.first);
    put_fixed(&out, writer.second);
    put_varint(&out, count);
  }
  return out;
}

std::optional<MetaReport> decode_meta_report(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.fixed<uint8_t>() != kIdentityFormat) return std::nullopt;
  MetaReport report;
  report.recovery = take_uuid(&in);
  report.node = take_uuid(&in);
  report.era = in.fixed<uint16_t>();
  while (!in.done()) {
    const Uuid node = take_uuid(&in);
    const auto client = in.fixed<uint8_t>();
    report.version[{node, client}] = in.varint();
  }
  if (!in.ok()) return std::nullopt;
  return report;
}
}  // namespace rs::io
