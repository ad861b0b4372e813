#include "connectors/kafka/replay.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/check.h"

namespace rs {
namespace {
WriterSchemas schemas_of_runs(const std::vector<KafkaRun>& runs) {
  WriterSchemas all;
  for (const KafkaRun& run : runs) all.insert(all.end(), run.schemas.begin(), run.schemas.end());
  return all;
}

// It has no registry: the records say which messages were bad, and hold the schemas of the others.
class KafkaReplay final : KafkaConsumer::Events {
 public:
  KafkaReplay(KafkaCluster& cluster, const KafkaReading& reading, const std::vector<KafkaRun>& wanted)
      : cluster_(cluster),
        reading_(reading),
        wanted_(wanted),
        found_(wanted.size()),
        maker_(reading.format, schemas_of_runs(wanted), nullptr) {
    for (size_t i = 0; i < wanted.size(); ++i) {
      if (reading.catalog.is_gone(wanted[i].partition)) continue;
      Range& range = ranges_.try_emplace(wanted[i].partition, Range{wanted[i].first, 0, i}).first->second;
      RS_CHECK(range.end <= wanted[i].first, "the splits of a partition follow each other");
      range.end = wanted[i].end;
      topics_.insert(reading.catalog.topic_of(wanted[i].partition).name);
    }
  }

  StatusOr<std::vector<KafkaRun>> read() {
    RS_ASSIGN_OR_RETURN(consumer, cluster_.consumer(reading_.consumer_options(false)));
    for (const auto& [partition, range] : ranges_)
      RS_RETURN_IF_ERROR(consumer->start(partition, reading_.catalog.address_of(partition), range.next));
    for (; !ranges_.empty(); ++quiet_polls_) {
      RS_RETURN_IF_ERROR(consumer->poll(this));
      RS_RETURN_IF_ERROR(failure_);
      for (auto& [partition, range] : ranges_)
        if (range.out_of_range || quiet_polls_ >= kKafkaPatiencePolls)
          RS_RETURN_IF_ERROR(skip_deleted(*consumer, partition, &range));
      std::erase_if(ranges_, [&consumer](const auto& entry) {
        if (entry.second.next >= entry.second.end) consumer->stop(entry.first);
        return entry.second.next >= entry.second.end;
      });
    }
    RS_RETURN_IF_ERROR(check_topics());
    return std::move(found_);
  }

 private:
  struct Range {
    int64_t next = 0, end = 0;
    size_t run = 0;  // The first of the partition's runs that may still get a message.
    bool out_of_range = false;
  };

  // If the job skips deleted topics, their ranges end, and what was read for them is dropped.
  Status check_topics() {
    const std::vector<std::string> names(topics_.begin(), topics_.end());
    RS_ASSIGN_OR_RETURN(present, cluster_.ask(&KafkaAdmin::describe, names, KafkaLookup{.is_expected = true}));
    for (size_t i = 0; i < wanted_.size(); ++i) {
      const uint32_t partition = wanted_[i].partition;
      if (reading_.catalog.is_gone(partition)) continue;
      const KafkaSourceTopic& topic = reading_.catalog.topic_of(partition);
      Status same = cluster_.check_found(present, topic.name, topic.id, ErrorId::kSourceVanished);
      if (same.ok()) continue;
      if (!reading_.skips_deleted_topics()) return same;
      found_[i] = {};
      if (const auto range = ranges_.find(partition); range != ranges_.end()) range->second.next = range->second.end;
    }
    return Ok();
  }

  // Finds out why a partition yields nothing. Returns OK only if the job skips what was deleted.
  Status skip_deleted(KafkaConsumer& consumer, uint32_t partition, Range* range) {
    const std::string name = reading_.catalog.name_of(partition);
    const KafkaPartition address = reading_.catalog.address_of(partition);
    RS_RETURN_IF_ERROR(check_topics());
    if (range->next >= range->end) return Ok();
    RS_ASSIGN_OR_RETURN(oldest, cluster_.offset(address, KafkaAdmin::kOldest));
    RS_ASSIGN_OR_RETURN(end, cluster_.offset(address, KafkaAdmin::kEnd));
    if (end < range->end) return kafka_range_truncated(kafka_range_text(name, end, range->end));
    if (oldest <= range->next) return make_error(ErrorId::kServerAway, "no messages arrive from " + name);
    if (!reading_.skips_missing)
      return kafka_range_deleted(kafka_range_text(name, range->next, std::min(oldest, range->end)));
    *range = {oldest, range->end, range->run};
    quiet_polls_ = 0;
    consumer.stop(partition);
    return consumer.start(partition, address, oldest);
  }

  void message(uint32_t partition, const KafkaMessage& message) override {
    const auto found = ranges_.find(partition);
    if (found == ranges_.end() || message.offset < found->second.next) return;
    Range& range = found->second;
    range.next = message.offset + 1;
    quiet_polls_ = 0;
    if (message.offset >= range.end) return;
    while (wanted_[range.run].end <= message.offset) ++range.run;
    if (message.offset < wanted_[range.run].first) return;
    MessageLines made;
    if (wanted_[range.run].refusal == KafkaRefusal::kBadMessage)
      made = maker_.refuse(message, KafkaRefusal::kBadMessage);
    else
      failure_.Update(maker_.make(message, &made));
    if (failure_.ok() && made.count > 0) found_[range.run].add(message.offset, made);
  }
  void reached_end(uint32_t partition, int64_t offset) override {
    const auto found = ranges_.find(partition);
    if (found != ranges_.end()) found->second.next = std::max(found->second.next, offset);
  }
  void out_of_range(uint32_t partition) override {
    const auto found = ranges_.find(partition);
    if (found != ranges_.end()) found->second.out_of_range = true;
  }

  KafkaCluster& cluster_;
  const KafkaReading& reading_;
  const std::vector<KafkaRun>& wanted_;
  std::vector<KafkaRun> found_;
  KafkaLineMaker maker_;
  Status failure_;
  std::map<uint32_t, Range> ranges_;  // Of the partitions that are still being read.
  std::set<std::string> topics_;      // Those that are read.
  int quiet_polls_ = 0;
};
}  // namespace

StatusOr<std::vector<KafkaRun>> replay_kafka_runs(KafkaCluster& cluster, const KafkaReading& reading,
                                                  const std::vector<KafkaRun>& wanted) {
  return KafkaReplay(cluster, reading, wanted).read();
}
}  // namespace rs
