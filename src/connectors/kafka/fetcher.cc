#include "connectors/kafka/fetcher.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/variants.h"
#include "connectors/kafka/change_topics.h"
#include "connectors/kafka/schemas/framing.h"
#include "connectors/kafka/topics.h"
#include "engine/source/source.h"

namespace rs {
namespace {
constexpr int kQuietPollsPerCheck = 20;          // A quiet topic is checked for new partitions about every two seconds.
constexpr size_t kMostFetchedBytes = 16u << 20;  // Of one call. A short message may be decoded to a long line.
constexpr uint64_t kExaminedMessages = 100;

uint64_t witness_digest(const KafkaMessage& message) {
  return hash64(message.value.value_or(""), hash64(message.key.value_or("")));
}
}  // namespace

std::string kafka_range_text(const std::string& partition_name, int64_t first, int64_t end) {
  const std::string offsets =
      first + 1 == end ? absl::StrCat("offset ", first) : absl::StrCat("offsets ", first, " to ", end - 1);
  return absl::StrCat(partition_name, ", ", offsets);
}

Status kafka_range_deleted(const std::string& range_text) {
  return make_error(ErrorId::kSourceVanished, "messages were deleted before the job had processed them: " + range_text,
                    {{"next",
                      "continue after the gap with --skip-missing; to prevent the next one, increase the topic's "
                      "retention or the number of tasks"}});
}

Status kafka_range_truncated(const std::string& range_text) {
  return make_error(ErrorId::kSourceVanished, "the brokers have lost messages: " + range_text,
                    {{"why", "the partition now ends before the job's position, as after an unclean leader election"},
                     {"next", "start over with --fresh; from=TIME after the source leaves out older messages"}});
}

KafkaFetcher::KafkaFetcher(const ExternalEnd& end, const ExternalAccess& access, KafkaReading reading,
                           OffsetsByNumber offsets, const WriterSchemas& known)
    : cluster_(end.url, access),
      reading_(std::move(reading)),
      maker_(reading_.format, known, std::make_unique<SchemaRegistry>(end, access)),
      returned_(std::move(offsets)),
      warns_(!reading_.format.envelope && !reading_.format.has_changes && reading_.format.codec == nullptr) {}

// The next call starts a new consumer where the last result ended.
void KafkaFetcher::forget_reading() {
  consumer_.reset();
  partitions_.clear();
  polls_until_check_ = 0;
  fetched_ = {};
}

StatusOr<KafkaFetched> KafkaFetcher::fetch(bool seeks_topics) {
  fetched_ = {};
  fetched_bytes_ = 0;
  failure_ = Ok();
  if (Status status = read(seeks_topics); !status.ok()) {
    forget_reading();
    return status;
  }
  for (auto& [number, partition] : partitions_) {
    partition.run = SIZE_MAX;
    if (const auto witness = std::exchange(partition.witness, std::nullopt)) fetched_.witnesses.push_back(*witness);
    const auto [known, is_new] = returned_.try_emplace(number, partition.next);
    RS_CHECK(partition.next >= known->second, "a partition never goes back");
    if (is_new || partition.next > known->second) known->second = fetched_.offsets[number] = partition.next;
  }
  start_wall_ns_.reset();
  warns_ &= fetched_.warning.empty();
  if (fetched_.warning.empty()) fetched_.warning = maker_.take_warning();
  return std::move(fetched_);
}

Status KafkaFetcher::read(bool seeks_topics) {
  // No consumer starts while the registry is away, because an empty poll would look like the end of the outage.
  RS_RETURN_IF_ERROR(maker_.refresh());
  const bool is_first = consumer_ == nullptr;
  if (start_wall_ns_) check_tombstones();
  RS_RETURN_IF_ERROR(start_partitions());
  if (const Status polled = consumer_->poll(this); !polled.ok()) return explain_failed_poll(polled);
  RS_RETURN_IF_ERROR(failure_);
  const bool has_news = std::ranges::any_of(partitions_, [this](const auto& entry) {
    const auto known = returned_.find(entry.first);
    RS_CHECK(known != returned_.end(), "a partition is returned before it is read");
    return entry.second.out_of_range || entry.second.next != known->second;
  });
  if (!has_news && !is_first && !seeks_topics && --polls_until_check_ > 0) return Ok();
  polls_until_check_ = kQuietPollsPerCheck;
  return check_topics(seeks_topics);
}

// If a topic was deleted, or created again with fewer partitions, every poll fails as it does in an outage.
Status KafkaFetcher::explain_failed_poll(const Status& failure) {
  if (!is_outage(failure)) return failure;
  forget_reading();
  const Status checked = check_topics(false);
  return is_outage(checked) || (checked.ok() && !fetched_.changes) ? failure : checked;
}

// A failure is left to the reading, which meets it too and can explain it. The check is then repeated.
void KafkaFetcher::check_tombstones() {
  const KafkaCatalog& catalog = reading_.catalog;
  KafkaOffsets positions;
  for (const auto& [number, offset] : returned_) {
    const auto& listed = catalog.partitions().at(number);
    if (offset > listed.begin && offset < listed.end && !catalog.is_gone(number))
      positions[catalog.address_of(number)] = offset;
  }
  fetched_.warning = warning_of_tombstones(cluster_, positions, start_wall_ns_.value()).value_or("");
}

Status KafkaFetcher::start_partitions() {
  const KafkaCatalog& catalog = reading_.catalog;
  if (!consumer_) {
    RS_ASSIGN_OR_RETURN(consumer, cluster_.consumer(reading_.consumer_options(!catalog.is_finite())));
    consumer_ = std::move(consumer);
    for (const auto& [number, offset] : returned_)
      partitions_[number] = {.next = offset, .end = catalog.partitions().at(number).end};
  }
  for (auto& [number, partition] : partitions_) {
    const bool has_more = partition.next < partition.end && !catalog.is_gone(number);
    if (std::exchange(partition.started, has_more) == has_more) continue;
    const int64_t first = unverified_.contains(number) ? unverified_.at(number).offset : partition.next;
    if (has_more)
      RS_RETURN_IF_ERROR(consumer_->start(number, catalog.address_of(number), first));
    else
      consumer_->stop(number);
  }
  return Ok();
}

// The catalog changes only after the last request, so an outage cannot keep a change from the caller.
Status KafkaFetcher::check_topics(bool seeks_topics) {
  KafkaCatalog& catalog = reading_.catalog;
  TopicIndexes known;
  std::vector<std::string> names;
  for (uint32_t topic = 0; topic < catalog.topics().size(); ++topic)
    if (!catalog.is_deleted(topic)) known[names.emplace_back(catalog.topics()[topic].name)] = topic;
  RS_ASSIGN_OR_RETURN(found, cluster_.ask(&KafkaAdmin::describe, names, KafkaLookup{.is_expected = true}));
  for (const auto& [name, topic] : known) {
    Status same = cluster_.check_found(found, name, catalog.topics()[topic].id, ErrorId::kSourceVanished);
    if (same.ok()) continue;
    if (broken(Variant::kKafkaTopicUnchecked)) return Ok();
    if (!reading_.skips_deleted_topics()) return same;
    skip_topic(topic);
  }
  if (fetched_.changes) return Ok();
  RS_RETURN_IF_ERROR(check_witnesses());
  for (auto& [number, partition] : partitions_)
    if (partition.out_of_range) RS_RETURN_IF_ERROR(explain_out_of_range(number, &partition));
  if (catalog.is_finite()) return Ok();
  for (const auto& [name, topic] : known)
    if (reading_.format.has_changes && catalog.has_grown(topic, found.at(name).partitions))
      return kafka_keys_moved(cluster_.name_of(name));
  RS_ASSIGN_OR_RETURN(new_topics, seeks_topics ? find_new_topics(known) : std::vector<NewTopic>());
  const size_t partitions = catalog.partitions().size();
  for (const auto& [name, topic] : known) RS_RETURN_IF_ERROR(add_partitions(topic, found.at(name).partitions));
  for (const auto& [topic, count] : new_topics) RS_RETURN_IF_ERROR(add_partitions(catalog.add_topic(topic), count));
  if (!new_topics.empty() || catalog.partitions().size() > partitions) fetched_.changes = catalog.changes();
  return Ok();
}

// What this call has read may come from a successor of the topic, so none of it is returned.
void KafkaFetcher::skip_topic(uint32_t topic) {
  KafkaCatalog& catalog = reading_.catalog;
  if (consumer_) forget_reading();
  catalog.delete_topic(topic);
  fetched_.changes = catalog.changes();
  fetched_.skipped.push_back("any that were unread in the deleted topic " +
                             cluster_.name_of(catalog.topics()[topic].name));
}

StatusOr<std::vector<KafkaFetcher::NewTopic>> KafkaFetcher::find_new_topics(const TopicIndexes& known) {
  RS_ASSIGN_OR_RETURN(selected, selected_topics(cluster_));
  std::vector<std::string> names;
  for (const std::string& name : selected)
    if (!known.contains(name)) names.push_back(name);
  RS_ASSIGN_OR_RETURN(found, cluster_.ask(&KafkaAdmin::describe, names, KafkaLookup{}));
  std::vector<NewTopic> topics;
  for (const auto& [name, topic] : found) {
    RS_ASSIGN_OR_RETURN(logs_lines, may_be_compacted(cluster_, name));
    topics.push_back({{name, topic.id, logs_lines}, topic.partitions});
  }
  return topics;
}

// An added partition starts at 0 and not at its oldest message, so that a loss to retention is reported here too.
Status KafkaFetcher::add_partitions(uint32_t topic, uint32_t count) {
  RS_ASSIGN_OR_RETURN(numbers, reading_.catalog.add_partitions(topic, count));
  for (const uint32_t number : numbers)
    partitions_[number].next =
        broken(Variant::kKafkaNewFromLatest)
            ? cluster_.offset(reading_.catalog.address_of(number), KafkaAdmin::kStableEnd).value_or(0)
            : 0;
  return Ok();
}

// If the offset turns out to be in range, a broker was behind for a moment, and the partition is started again.
Status KafkaFetcher::explain_out_of_range(uint32_t number, Partition* partition) {
  const std::string name = reading_.catalog.name_of(number);
  RS_ASSIGN_OR_RETURN(oldest, cluster_.offset(reading_.catalog.address_of(number), KafkaAdmin::kOldest));
  RS_ASSIGN_OR_RETURN(end, cluster_.offset(reading_.catalog.address_of(number), KafkaAdmin::kEnd));
  if (end < partition->next) return kafka_range_truncated(kafka_range_text(name, end, partition->next));
  if (const int64_t retained = std::min(oldest, partition->end); retained > partition->next) {
    std::string range = kafka_range_text(name, partition->next, retained);
    if (!reading_.skips_missing && !broken(Variant::kKafkaSkipsExpired)) return kafka_range_deleted(range);
    fetched_.skipped.push_back(std::move(range));
    partition->next = retained;
  }
  consumer_->stop(number);
  partition->started = partition->out_of_range = false;
  return Ok();
}

// The job has seen no message between the witness and its position. A witness that is missing may have been compacted.
void KafkaFetcher::compare_with_witness(uint32_t number, const KafkaMessage& message) {
  const KafkaWitness& witness = unverified_.at(number);
  if (message.offset >= partitions_.at(number).next) {
    unverified_.erase(number);
  } else if (message.offset > witness.offset ||
             (message.offset == witness.offset && witness_digest(message) != witness.digest)) {
    replaced_.emplace(number, message.offset);
    polls_until_check_ = 0;
  }
}

// REQUIRES: the ids of the topics have been checked, because a topic that was created again has other messages too.
Status KafkaFetcher::check_witnesses() const {
  for (const auto& [number, offset] : replaced_) {
    if (reading_.catalog.is_gone(number)) continue;
    return make_error(
        ErrorId::kSourceVanished,
        "the brokers have lost messages: " + kafka_range_text(reading_.catalog.name_of(number), offset, offset + 1),
        {{"why", "the job has passed this offset, which now has another message, as after an unclean leader election"},
         {"next", "start over with --fresh; from=TIME after the source leaves out older messages"}});
  }
  return Ok();
}

void KafkaFetcher::message(uint32_t number, const KafkaMessage& message) {
  Partition& partition = partitions_.at(number);
  if (unverified_.contains(number)) compare_with_witness(number, message);
  if (message.offset < partition.next || !failure_.ok()) return;
  partition.next = std::min(message.offset + 1, partition.end);
  if (message.offset >= partition.end) return;
  if (reading_.keeps_witnesses) partition.witness = {number, message.offset, witness_digest(message)};
  MessageLines made;
  failure_ = maker_.make(message, &made);
  if (!failure_.ok() || made.count == 0) return;
  if (warns_) warn_if_binary(number, message, made);
  const bool is_refused = made.refusal != KafkaRefusal::kNone;
  std::vector<KafkaRun>& runs = fetched_.runs;
  const size_t bytes = made.text.size() + 1;
  const bool overflows = partition.run != SIZE_MAX && runs[partition.run].lines.size() + bytes > kReadBytes;
  if (is_refused || overflows || partition.run == SIZE_MAX) {
    partition.run = runs.size();
    runs.push_back({.partition = number, .refusal = made.refusal, .reason = std::string(made.reason)});
    if (overflows && !is_refused) runs.back().lines.reserve(kReadBytes);
  }
  KafkaRun& run = runs[partition.run];
  const size_t schemas = run.schemas.size();
  run.add(message.offset, made);
  fetched_bytes_ += bytes;
  for (size_t added = schemas; added < run.schemas.size(); ++added) fetched_bytes_ += run.schemas[added]->bytes();
  if (is_refused) partition.run = SIZE_MAX;
}

bool KafkaFetcher::is_full() const { return fetched_bytes_ >= kMostFetchedBytes; }

// After the first messages, only those are examined that stand out anyway. The error of a bad message names its format.
void KafkaFetcher::warn_if_binary(uint32_t number, const KafkaMessage& message, const MessageLines& made) {
  const bool is_refused = made.refusal == KafkaRefusal::kNoLine;
  if (++text_messages_ > kExaminedMessages && !is_refused && !made.text.starts_with('\0')) return;
  if (!fetched_.warning.empty()) return;
  const std::string binary = describe_binary_value(is_refused ? *message.value : made.text);
  if (binary.empty()) return;
  fetched_.warning = kafka_range_text(reading_.catalog.name_of(number), message.offset, message.offset + 1) +
                     " is read as text, but is " + binary;
}

// Control records and aborted messages take offsets, so the last message may lie well before the end.
void KafkaFetcher::reached_end(uint32_t number, int64_t offset) {
  Partition& partition = partitions_.at(number);
  // A consumer that began at a witness has not been told whether the job's position still exists.
  if (unverified_.erase(number) > 0 && offset < partition.next) return out_of_range(number);
  if (!broken(Variant::kKafkaEndsByMessage)) partition.next = std::clamp(offset, partition.next, partition.end);
  fetched_.exhausted.insert(number);
}

void KafkaFetcher::out_of_range(uint32_t number) {
  Partition& partition = partitions_.at(number);
  unverified_.erase(number);
  partition.out_of_range = partition.next < partition.end;
}
}  // namespace rs
