// The splits of one source task that may have to be read again (E3). It keeps the lines of a topic that may be
// compacted, and otherwise fetches them again and compares them with their digest.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "connectors/external/client_queue.h"
#include "connectors/kafka/fetcher.h"
#include "engine/source/source.h"

namespace rs {
class KafkaSplitStore {
 public:
  // `reading` outlives the store, and its catalog has the partition of every split.
  KafkaSplitStore(const SourceContext& context, const Url& url, const ExternalAccess& access,
                  const KafkaReading* reading, Backoff::Waits waits);

  void restore(std::vector<KafkaSplit> epoch, std::vector<WriterSchema> schemas);
  // Adds a split to the open epoch, and returns its lines. They are valid until the next call of add() or release().
  std::string_view add(uint64_t begin, KafkaRun run);
  std::vector<KafkaSplit> close_epoch();                   // Returns the splits of the open epoch as they are stored.
  uint64_t logged_bytes() const { return logged_bytes_; }  // The lines, reasons and schemas of the open epoch.
  // What the record of the last closed epoch holds: the schemas of its splits, and some that were used before.
  const WriterSchemas& schemas() const { return schemas_; }
  void acknowledge(const Split& split);
  void forget_acknowledged();  // Until then, the lines of such splits can still be counted.
  std::optional<int64_t> first_unacknowledged(uint32_t partition) const;

  // These are as in SplitReading.
  bool fetch(const Split& split);
  void release(const Split& split);
  Status read(const Split& split, SplitReading::Purpose purpose, const SplitReading::Lines& lines) const;
  const KafkaRun* run_of(const Split& split) const;  // Null if it has been forgotten.

 private:
  using Key = std::pair<uint32_t, uint64_t>;  // Split::file and Split::begin.
  struct Entry {
    KafkaSplit split;
    uint64_t epoch = 0;             // It only tells which splits are fetched together.
    bool is_logged = false;         // Its lines are stored, and always at hand.
    std::optional<Status> fetched;  // Set while its lines are at hand, or are known to be lost.
    bool acknowledged = false;
  };
  void close_schemas();
  void drop_lines(const Key& key);
  void request(uint64_t epoch);
  void take_replay(const StatusOr<std::vector<KafkaRun>>& runs);
  Status compare(const KafkaSplit& recorded, const KafkaRun& found) const;

  const Url url_;
  const ExternalAccess access_;
  const KafkaReading& reading_;
  const std::function<void()> woken_;
  const std::function<void(const std::string&)> note_;
  Backoff backoff_;

  std::map<Key, Entry> entries_;
  std::vector<Key> open_, acknowledged_;
  std::map<std::string, WriterSchemaPtr> open_schemas_;  // By id.
  WriterSchemas schemas_;
  std::optional<Key> last_added_;
  uint64_t epochs_ = 0, logged_bytes_ = 0;

  std::optional<ClientQueue<KafkaCluster>> queue_;  // Opened for the first replay.
  Pending<StatusOr<std::vector<KafkaRun>>> replaying_;
  std::vector<Key> requested_;
  int64_t pause_ns_ = 0;
};
}  // namespace rs
