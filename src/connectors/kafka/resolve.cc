#include "connectors/kafka/resolve.h"

#include <algorithm>
#include <numeric>

#include "absl/strings/numbers.h"
#include "base/check.h"
#include "connectors/kafka/kafka_source.h"
#include "connectors/kafka/message_maker.h"
#include "storage/start.h"

namespace rs {
namespace {
constexpr size_t kKafkaSampleBytes = 64u << 10;

std::string setting_or(const ExternalEnd& end, const std::string& name, const std::string& otherwise) {
  const auto found = end.settings.find(name);
  return found == end.settings.end() ? otherwise : found->second;
}

StatusOr<std::vector<int64_t>> all_offsets(KafkaCluster& cluster, uint32_t count, int64_t at) {
  std::vector<uint32_t> partitions(count);
  std::iota(partitions.begin(), partitions.end(), 0);
  RS_ASSIGN_OR_RETURN(found, cluster.ask(&KafkaAdmin::offsets, cluster.topic(), partitions, at));
  RS_CHECK(found.size() == count, "a client answers for each partition, or fails");
  std::vector<int64_t> offsets;
  for (const auto& [partition, offset] : found) offsets.push_back(offset);
  return offsets;
}

// `ends` were asked for first, so a message that arrives meanwhile is not skipped.
StatusOr<std::vector<int64_t>> first_offsets(KafkaCluster& cluster, const ExternalRequest& request,
                                             const std::vector<int64_t>& ends) {
  RS_ASSIGN_OR_RETURN(start, storage::parse_start(setting_or(request.end, "from", "oldest")));
  if (start.kind == storage::Start::Kind::kLatest) return ends;
  const std::optional<int64_t> time_ns = start.time_ns(request.wall_ns);
  const int64_t at = time_ns ? std::max<int64_t>(*time_ns, 0) / kMillisecond : KafkaAdmin::kOldest;
  RS_ASSIGN_OR_RETURN(offsets, all_offsets(cluster, static_cast<uint32_t>(ends.size()), at));
  for (size_t i = 0; i < ends.size(); ++i)
    if (offsets[i] < 0) offsets[i] = ends[i];
  return std::move(offsets);
}

// The first lines of the first partition that has any.
StatusOr<std::string> read_sample(const ExternalRequest& request, const KafkaExtent& extent) {
  for (uint32_t number = 0; number < extent.begin.size(); ++number) {
    int64_t next = extent.begin[number];
    KafkaFetcher fetcher(KafkaCluster(request.end.url, request.access),
                         {extent, kafka_line_format(request.end.settings)}, {{number, next}});
    std::string sample;
    for (int polls = 0; sample.empty() && next < extent.end[number] && polls < kKafkaPatiencePolls; ++polls) {
      RS_ASSIGN_OR_RETURN(fetched, fetcher.fetch());
      if (fetched.offsets.contains(number)) next = fetched.offsets.at(number);
      for (const KafkaRun& run : fetched.runs)
        if (run.refusal == KafkaRefusal::kNone && sample.size() < kKafkaSampleBytes) sample += run.lines;
    }
    if (!sample.empty()) return sample.substr(0, sample.rfind('\n', kKafkaSampleBytes - 1) + 1);
  }
  return std::string();
}

StatusOr<KafkaTopic> find_or_create(KafkaCluster& cluster, const std::string& topic, uint32_t partitions,
                                    const std::map<std::string, std::string>& settings, bool only_checks) {
  StatusOr<KafkaTopic> found = cluster.ask(&KafkaAdmin::describe, topic, false);
  if (error_id(found.status()) != ErrorId::kServerLacks) return found;
  if (only_checks) return KafkaTopic{};
  RS_RETURN_IF_ERROR(cluster.ask(&KafkaAdmin::create, topic, partitions, settings));
  return cluster.ask(&KafkaAdmin::describe, topic, true);
}

// Small segments let the broker compact the markers soon, and it keeps their control records only for an hour.
StatusOr<KafkaTopic> progress_topic(KafkaCluster& cluster, const std::string& name, const ExternalRequest& request) {
  const std::map<std::string, std::string> settings = {
      {"cleanup.policy", "compact"}, {"segment.bytes", "16777216"}, {"delete.retention.ms", "3600000"}};
  RS_ASSIGN_OR_RETURN(topic, find_or_create(cluster, name, 1, settings, request.only_checks));
  if (!request.end.settings.contains("progress") || topic.partitions == 0) return topic;
  RS_ASSIGN_OR_RETURN(rules, cluster.ask(&KafkaAdmin::rules, name));
  if (topic.partitions == 1 && rules.compacts && !rules.deletes && name != cluster.topic()) return topic;
  return make_error(ErrorId::kServerUnfit, cluster.name_of(name) + " cannot hold the job's progress",
                    {{"next", "use a topic of its own with one partition and cleanup.policy=compact"}});
}
}  // namespace

StatusOr<ExternalInput> resolve_kafka_source(const ExternalRequest& request) {
  KafkaCluster cluster(request.end.url, request.access);
  RS_ASSIGN_OR_RETURN(topic, cluster.ask(&KafkaAdmin::describe, cluster.topic(), false));
  const StatusOr<KafkaTopicRules> rules = cluster.ask(&KafkaAdmin::rules, cluster.topic());
  if (is_outage(rules.status())) return rules.status();
  RS_ASSIGN_OR_RETURN(ends, all_offsets(cluster, topic.partitions, KafkaAdmin::kStableEnd));
  RS_ASSIGN_OR_RETURN(begins, first_offsets(cluster, request, ends));
  KafkaExtent extent{topic.id, !rules.ok() || rules->compacts, begins, ends};
  RS_ASSIGN_OR_RETURN(sample, request.wants_sample ? read_sample(request, extent) : std::string());
  if (!request.end.settings.contains("until")) extent.end.clear();
  return ExternalInput{.config = encode_kafka(std::move(extent)), .partitions = topic.partitions, .sample = sample};
}

StatusOr<std::string> resolve_kafka_sink(const ExternalRequest& request) {
  KafkaCluster cluster(request.end.url, request.access);
  RS_RETURN_IF_ERROR(KafkaMessageMaker::for_sink(request.end.settings, request.content, false).status());
  uint32_t partitions = 0;
  const bool is_number = absl::SimpleAtoi(setting_or(request.end, "partitions", "0"), &partitions);
  RS_CHECK(is_number, "the parser has checked the settings");
  const bool must_exist = request.only_checks && partitions == 0;
  RS_ASSIGN_OR_RETURN(topic, find_or_create(cluster, cluster.topic(), partitions, {}, request.only_checks));
  if (must_exist && topic.partitions == 0)
    return make_error(ErrorId::kServerLacks, "the topic of " + request.end.url.text() + " does not exist",
                      {{"next",
                        "check its name; the job would create it, and partitions=N after the sink says that "
                        "you intend that"}});
  const StatusOr<KafkaTopicRules> rules = cluster.ask(&KafkaAdmin::rules, cluster.topic());
  if (is_outage(rules.status())) return rules.status();
  const std::string name = setting_or(request.end, "progress", "rainstorm-progress-" + uuid_text(request.end.job));
  RS_ASSIGN_OR_RETURN(progress, progress_topic(cluster, name, request));
  if (request.only_checks) {
    RS_ASSIGN_OR_RETURN(producer, cluster.producer("check", 0));
    RS_RETURN_IF_ERROR(producer->init({}));
  }
  return encode_kafka(KafkaOutput{topic.id, name, progress.id, rules.ok() && rules->compacts});
}
}  // namespace rs
