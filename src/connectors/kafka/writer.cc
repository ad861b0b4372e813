#include "connectors/kafka/writer.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/hash.h"
#include "base/variants.h"
#include "connectors/kafka/key_schema.h"
#include "connectors/kafka/topics.h"

namespace rs {
namespace {
// The marker is usually among the last messages, so the search begins there, and looks further back only if it must.
constexpr int64_t kFirstSearchOffsets = 256, kSearchGrowth = 32;

struct MarkerSearch final : KafkaConsumer::Events {
  explicit MarkerSearch(std::string_view name) : writer(name) {}
  void message(uint32_t, const KafkaMessage& message) override {
    if (message.key == writer) last = std::string(message.value.value_or(""));
    reached_end(0, message.offset + 1);
  }
  void reached_end(uint32_t, int64_t offset) override {
    if (offset > reached) quiet_polls = 0;
    reached = std::max(reached, offset);
  }
  void out_of_range(uint32_t) override {}  // The search runs out of patience, and begins again.

  const std::string_view writer;
  std::optional<std::string> last;
  int64_t reached = 0;
  int quiet_polls = 0;
};
}  // namespace

KafkaWriter::KafkaWriter(KafkaCluster cluster, KafkaOutput output, std::string name,
                         std::unique_ptr<KafkaMessageMaker> maker, std::unique_ptr<TableTopics> tables)
    : cluster_(std::move(cluster)),
      output_(std::move(output)),
      name_(std::move(name)),
      maker_(std::move(maker)),
      tables_(std::move(tables)) {}

Status KafkaWriter::prepare_topic(const std::string& topic) {
  if (prepared_.contains(topic)) return Ok();
  Status found = find_topic(cluster_, topic, {.write = true}).status();
  if (error_id(found) == ErrorId::kServerLacks) {
    const Status created = create_topic(cluster_, tables_->new_topic(topic));
    // The broker refuses a name that differs from an existing one only in its dots and underscores.
    if (error_id(created) == ErrorId::kServerRefused && tables_->follows_column())
      return make_error(ErrorId::kKafkaRejected, report_of(created).message,
                        {{"next", "create that topic and resume the job"}});
    RS_RETURN_IF_ERROR(created);
    found = await_topic(cluster_, topic, {.write = true}).status();
  }
  if (found.ok()) prepared_.insert(topic);
  return found;
}

Status KafkaWriter::check_topics() {
  if (has_one_topic()) RS_RETURN_IF_ERROR(cluster_.check_topic(cluster_.topic(), output_.topic_id, ErrorId::kDataLoss));
  RS_RETURN_IF_ERROR(cluster_.check_topic(output_.progress_topic, output_.progress_id, ErrorId::kDataLoss));
  RS_RETURN_IF_ERROR(recount_partitions());
  if (maker_ == nullptr || !maker_->omits_window()) return Ok();
  const StatusOr<KafkaTopicRules> rules = cluster_.ask(&KafkaAdmin::rules, cluster_.topic());
  if (is_outage(rules.status()) || (rules.ok() && !rules->compacts)) return rules.status();
  maker_->include_window();
  if (rules.ok())
    notes_.push_back(
        "topic " + cluster_.topic() +
        " has become a compacted one, so the keys now include their window; of the results that were written before, "
        "compaction keeps only the last of each key");
  // The open transaction has keys without the window, so it is sent again as after an outage.
  return producer_ ? make_error(ErrorId::kServerAway, "the topic has become a compacted one") : Ok();
}

// The limit of the topic is only an optimization, and reading it needs a permission of its own.
Status KafkaWriter::fence() {
  producer_.reset();
  prepared_.clear();
  hanging_.note_new_producer();
  const StatusOr<KafkaTopicRules> rules =
      has_one_topic() ? cluster_.ask(&KafkaAdmin::rules, cluster_.topic()) : KafkaTopicRules();
  if (is_outage(rules.status())) return rules.status();
  RS_ASSIGN_OR_RETURN(producer, cluster_.producer(name_, rules.ok() ? rules->max_message_bytes : 0));
  producer_ = std::move(producer);
  needs_keys_ = rules.ok() && rules->compacts;
  if (!has_one_topic()) return producer_->init({output_.progress_topic});
  return producer_->init({cluster_.topic(), output_.progress_topic});
}

// Another writer's open transaction hides all later messages from a reader of committed ones. The search therefore
// lasts until that reader has passed the true end, and running out of patience never means that there is no marker.
StatusOr<KafkaMarker> KafkaWriter::find_marker() {
  const std::string& topic = output_.progress_topic;
  const int64_t end_kind = broken(Variant::kKafkaStableEnd) ? KafkaAdmin::kStableEnd : KafkaAdmin::kEnd;
  RS_ASSIGN_OR_RETURN(end, cluster_.offset({topic, 0}, end_kind));
  if (end == 0) return KafkaMarker{};
  RS_ASSIGN_OR_RETURN(oldest, cluster_.offset({topic, 0}, KafkaAdmin::kOldest));
  RS_ASSIGN_OR_RETURN(consumer, cluster_.consumer({}));
  MarkerSearch search(name_);
  for (int64_t span = kFirstSearchOffsets, upto = end; !search.last && upto > oldest; span *= kSearchGrowth) {
    const int64_t from = std::max(oldest, upto - span);
    RS_RETURN_IF_ERROR(consumer->start(0, {topic, 0}, from));
    for (search.reached = from; search.reached < upto && ++search.quiet_polls < kKafkaPatiencePolls;)
      RS_RETURN_IF_ERROR(consumer->poll(&search));
    if (search.reached < upto && !broken(Variant::kKafkaTimeoutEndsSearch))
      return make_error(ErrorId::kServerAway, "cannot read " + cluster_.name_of(topic) +
                                                  " to its end; a transaction of another writer may be open, or hang "
                                                  "(see kafka-transactions.sh find-hanging)");
    consumer->stop(0);
    upto = from;
  }
  if (!search.last && oldest > 0) RS_RETURN_IF_ERROR(check_markers_remain(cluster_, topic));
  if (!search.last) return KafkaMarker{};
  hanging_.note_marker();
  std::optional<KafkaMarker> marker = decode_kafka<KafkaMarker>(*search.last);
  if (!marker) return make_error(ErrorId::kDataLoss, "the job's marker in " + cluster_.name_of(topic) + " is damaged");
  marked_partitions_.insert(marker->partitions.begin(), marker->partitions.end());
  return *std::move(marker);
}

void KafkaWriter::take_partition_count(const std::string& topic, uint32_t count) {
  uint32_t before = std::exchange(partitions_[topic], count);
  if (marks_partitions_) before = std::exchange(marked_partitions_[static_cast<uint32_t>(hash64(topic))], count);
  if (before == 0 || before >= count) return;
  notes_.push_back("topic " + topic +
                   " has gained partitions, so keys move, and the consumer of a key's old partition keeps its row; "
                   "to repair that, update the job so that recopy= names the table");
}

Status KafkaWriter::examine_partitions(const std::string& topic) {
  if (!(warns_of_partitions_ || watches_partitions_) || partitions_.contains(topic)) return Ok();
  RS_ASSIGN_OR_RETURN(found, cluster_.describe(topic, {.is_expected = true}));
  take_partition_count(topic, found.partitions);
  if (found.partitions <= 1 || !warns_of_partitions_) return Ok();
  warns_of_partitions_ = false;
  notes_.push_back(
      "topic " + topic +
      " has several partitions, and a consumer of one of them may miss the event that ends a row, such as a truncate; "
      "replay=partition after the source prevents that, and replay=topic accepts it");
  return Ok();
}

// Each call looks at the next topic in turn, so that a job with many topics makes no more requests than a job with one.
Status KafkaWriter::recount_partitions() {
  if (!watches_partitions_ || partitions_.empty()) return Ok();
  const auto next = partitions_.upper_bound(recounted_);
  recounted_ = (next == partitions_.end() ? partitions_.begin() : next)->first;
  const StatusOr<KafkaTopic> found = cluster_.describe(recounted_, {});
  if (!found.ok()) return is_outage(found.status()) ? found.status() : Ok();  // Sending reports a missing topic.
  take_partition_count(recounted_, found->partitions);
  return Ok();
}

// The partitions are counted anew for each message that goes to all, because a topic can gain some.
Status KafkaWriter::send_messages(const std::string& topic, std::span<const KafkaMessage> messages, Produce produce) {
  RS_RETURN_IF_ERROR(examine_partitions(topic));
  if (!std::ranges::contains(messages, std::optional(kAllPartitions), &KafkaMessage::destination))
    return (*producer_.*produce)(topic, messages);
  RS_ASSIGN_OR_RETURN(found, cluster_.describe(topic, {.is_expected = true}));
  std::vector<KafkaMessage> copies;
  for (const KafkaMessage& message : messages) {
    if (message.destination != kAllPartitions) copies.push_back(message);
    for (uint32_t index = 0; message.destination == kAllPartitions && index < found.partitions; ++index)
      copies.emplace_back(message).destination = index;
  }
  return (*producer_.*produce)(topic, copies);
}

Status KafkaWriter::send_tables(std::string_view lines, Produce produce) {
  return tables_->route(lines, [&](const std::string& topic, std::span<const KafkaMessage> messages) {
    RS_RETURN_IF_ERROR(prepare_topic(topic));
    RS_RETURN_IF_ERROR(hanging_.admit(cluster_, topic));
    return send_messages(topic, messages, produce);
  });
}

Status KafkaWriter::send(std::string_view lines) {
  RS_CHECK(producer_ != nullptr, "the writer has fenced its predecessors");
  if (tables_) return send_tables(lines, &KafkaProducer::produce);
  RS_RETURN_IF_ERROR(hanging_.admit(cluster_, cluster_.topic()));
  RS_ASSIGN_OR_RETURN(messages, maker_->make(lines));
  const Status sent = send_messages(cluster_.topic(), messages, &KafkaProducer::produce);
  return is_outage(sent) || !broken(Variant::kKafkaProduceUnchecked) ? sent : Ok();
}

Status KafkaWriter::try_send(std::string_view lines) {
  RS_CHECK(producer_ != nullptr, "the writer has fenced its predecessors");
  if (tables_) return send_tables(lines, &KafkaProducer::try_produce);
  RS_RETURN_IF_ERROR(hanging_.admit(cluster_, cluster_.topic()));
  RS_ASSIGN_OR_RETURN(messages, maker_->make(lines));
  // The broker would reject these too, but recovering from that takes half a second each time.
  if (needs_keys_ && std::ranges::any_of(messages, [](const KafkaMessage& message) { return !message.key; }))
    return make_error(
        ErrorId::kKafkaRejected, "a result has no key, but topic " + cluster_.topic() + " is compacted",
        {{"next", "start over with --fresh, and with key=COLUMN after the sink for a column that is never null"}});
  return send_messages(cluster_.topic(), messages, &KafkaProducer::try_produce);
}

Status KafkaWriter::send_marker(const KafkaMarker& marker) {
  RS_CHECK(producer_ != nullptr && marker.incarnation > 0, "a marker is sent by an incarnation that has fenced");
  KafkaMarker stored = marker;
  stored.partitions.assign(marked_partitions_.begin(), marked_partitions_.end());
  const std::string value = encode_kafka(std::move(stored));
  const KafkaMessage message{.key = name_, .value = value};
  return producer_->produce(output_.progress_topic, {&message, 1});
}

StatusOr<KafkaProducer::Committed> KafkaWriter::commit() {
  RS_CHECK(producer_ != nullptr, "a transaction is open");
  RS_ASSIGN_OR_RETURN(committed, producer_->commit());
  hanging_.note_commit(producer_->take_delivered_ends());
  return committed;
}

// A zombie is refused by a marker with a higher incarnation, or because the job's progress topic is gone. If a resumed
// job is already running, it is fenced too, finds its own marker, and continues.
Status fence_kafka_writer(const FenceRequest& request) {
  const std::optional<KafkaOutput> output = decode_kafka_output(request.end.config);
  if (!output) return make_error(ErrorId::kStateDamaged, "could not read the settings of " + request.end.url.text());
  KafkaCluster cluster(request.end.url, request.access);
  KafkaWriter writer(KafkaCluster(request.end.url, request.access), *output, request.writer, nullptr);
  RS_RETURN_IF_ERROR(writer.fence());
  if (request.ending == FenceRequest::Ending::kJobDone && !request.end.settings.contains("progress"))
    return cluster.ask(&KafkaAdmin::remove, output->progress_topic);
  const StatusOr<KafkaTopic> progress = cluster.describe(output->progress_topic, {});
  if (error_id(progress.status()) == ErrorId::kServerLacks) return Ok();
  RS_RETURN_IF_ERROR(progress.status());
  RS_ASSIGN_OR_RETURN(marker, writer.find_marker());
  if (marker.incarnation >= request.incarnation) return Ok();
  RS_RETURN_IF_ERROR(writer.send_marker({.incarnation = request.incarnation, .token = marker.token}));
  return writer.commit().status();
}
}  // namespace rs
