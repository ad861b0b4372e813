// What a stream remembers apart from its lines: its end, retention, writers and idempotency keys (S3, S5). It is a
// function of the newest journal.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "streams/records.h"

namespace rs::streams {
constexpr int64_t kKeyLifetimeNs = int64_t{24} * 3600 * kSecond;  // Also that of an idle temporary writer.
constexpr int64_t kClosedWriterLifetimeNs = 30 * kKeyLifetimeNs;
constexpr int64_t kUploadLifetimeNs = 120 * kSecond;  // Far longer than a node repeats a request.
constexpr size_t kMaxKeys = 100'000;
constexpr size_t kMaxPartitions = 256;

// The receipts of the latest kMaxKeys appends that are younger than a lifetime.
class KeyTable {
 public:
  KeyTable(int64_t lifetime_ns, const std::vector<KeyRow>& rows);

  const Receipt* find(const Uuid& key) const;
  void add(const KeyRow& row);
  void expire(int64_t now_ns);
  std::vector<KeyRow> rows() const;  // Oldest first.

 private:
  void drop_oldest();

  int64_t lifetime_ns_;
  absl::btree_map<Uuid, KeyRow> rows_;
  std::deque<Uuid> order_;
};

class Ledger {
 public:
  explicit Ledger(Checkpoint checkpoint);

  // Moves the stream's time forward to `wall_ns`, but never backward, expires keys, and returns that time.
  int64_t advance(int64_t wall_ns);
  void apply(const Record& record);  // Any record but a checkpoint.
  Checkpoint checkpoint();           // Forgets the temporary writers that have expired.

  const WriterRow* writer(const Uuid& id) const;  // Null if it is unknown.
  const Receipt* key(const Uuid& key) const { return keys_.find(key); }
  const Receipt* upload(const Uuid& id) const { return uploads_.find(id); }
  std::vector<storage::WriterInfo> partitions() const;  // The most recent first.
  uint64_t end() const { return end_; }
  uint64_t end_line() const { return end_line_; }
  const storage::Retention& retention() const { return retention_; }

 private:
  void apply_lines(const Lines& lines);

  uint64_t end_, end_line_;
  int64_t time_ns_;
  storage::Retention retention_;
  std::map<Uuid, WriterRow> writers_;
  KeyTable keys_, uploads_;
  std::map<std::string, PartitionRow> partitions_;
};
}  // namespace rs::streams
