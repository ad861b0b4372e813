#include "operators/aggregate/stats/value_records.h"

#include "base/bytes.h"
#include "base/check.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/aggregate/stats/value_keeper.h"

namespace rs::stats {
namespace {
constexpr size_t kMostValuesInFirstRecord = 64;
}  // namespace

// 0xff follows each zero byte, and two zero bytes end the key.
void put_ended_key(std::string_view key, std::string* out) {
  for (size_t zero = key.find('\0'); zero != key.npos; zero = key.find('\0')) {
    out->append(key.substr(0, zero + 1)).push_back('\xff');
    key.remove_prefix(zero + 1);
  }
  out->append(key).append(2, '\0');
}

void ValueRecords::write(uint64_t rank, std::string_view key, GroupId group, spill::SortedRun& run) {
  const auto has_many = [&](size_t index) {
    const ValueKeeper* const keeper = accumulators_.keeper(index);
    return keeper != nullptr && keeper->count_values(group) > kMostValuesInFirstRecord;
  };
  record_key_.clear();
  put_ended_key(key, &record_key_);
  value_.clear();
  writer_.begin("", &value_);
  for (size_t index = 0; index < accumulators_.size(); ++index)
    if (!has_many(index)) accumulators_.write_parts(index, group, writer_);
  writer_.end();
  run.add({rank, record_key_, value_});
  const size_t key_bytes = record_key_.size();
  for (uint32_t index = 0; index < accumulators_.size(); ++index) {
    if (!has_many(index)) continue;
    record_key_.resize(key_bytes);
    put_fixed(&record_key_, __builtin_bswap32(index));
    value_.clear();
    put_varint(&value_, accumulators_.keeper(index)->count_values(group));
    run.add({rank, record_key_, value_});
    record_key_.push_back('=');
    accumulators_.keeper(index)->visit_sorted(group, [&](std::string_view order, std::string_view part) {
      record_key_.resize(key_bytes + sizeof index + 1);
      run.add({rank, record_key_.append(order), part});
    });
  }
}

ValueRecords::Name ValueRecords::name_of(std::string_view record_key) {
  Name name;
  for (bool is_escaped = true; is_escaped;) {
    const size_t zero = record_key.find('\0');
    RS_CHECK(zero < record_key.size() - 1, "the key of the group has an end");
    is_escaped = record_key[zero + 1] != '\0';
    name.key += record_key.substr(0, zero + (is_escaped ? 1 : 0));
    record_key.remove_prefix(zero + 2);
  }
  if (!record_key.empty()) name.keeper = __builtin_bswap32(ByteReader(record_key).fixed<uint32_t>());
  if (record_key.size() > sizeof(uint32_t)) name.order = record_key.substr(sizeof(uint32_t) + 1);
  return name;
}

void ValueRecords::put_entry(const Name& name, std::string_view value, std::string* payload) {
  if (!name.order || !name.keeper) return;
  std::string body;
  put_varint(&body, *name.keeper);
  if (value.empty()) put_string(&body, *name.order);
  body += value;
  put_string(payload, name.key);
  put_string(payload, body);
}

void ValueRecords::read(spill::Merger& records, const Merge& merge, const Print& print) {
  while (const spill::Record* const record = records.next()) {
    Name name = name_of(record->key);
    if (name.keeper && name.order) {
      accumulators_.keeper(*name.keeper)->take_spilled(*name.order, record->value);
    } else if (name.keeper) {
      uint64_t count = 0;
      for (ByteReader counts(record->value); !counts.done();) count += counts.varint();
      accumulators_.keeper(*name.keeper)->begin_spilled(open_group_, count);
    } else {
      if (open_key_) print(*open_key_, open_group_);
      open_group_ = open_key_ ? (open_group_ + 1) % kGroupBatch : 0;
      if (open_group_ == 0) accumulators_.clear();
      accumulators_.grow(kGroupBatch);
      open_key_ = std::move(name.key);
      merge(open_group_, record->value);
    }
  }
  if (!records.done() || !records.status().ok() || !open_key_) return;
  print(*open_key_, open_group_);
  open_key_.reset();
  accumulators_.clear();
}
}  // namespace rs::stats
