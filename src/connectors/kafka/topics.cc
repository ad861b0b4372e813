#include "connectors/kafka/topics.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace rs {
namespace {
std::string grant_text(const std::string& operation, const std::string& resource) {
  return absl::StrCat("grant the connection's user ", operation, " on ", resource);
}

// Read and Write each imply Describe.
StatusOr<KafkaTopic> look_up(KafkaCluster& cluster, const std::string& topic, KafkaNeeds needs, bool is_expected) {
  const auto operations = [](KafkaNeeds of) { return !of.write ? "Read" : of.read ? "Read and Write" : "Write"; };
  StatusOr<KafkaTopic> found = cluster.describe(topic, {is_expected, needs.read || needs.write});
  if (!found.ok()) return with_missing_acl(found.status(), operations(needs), acl_resource(topic));
  const KafkaNeeds missing{needs.read && !found->rights.read, needs.write && !found->rights.write};
  if (!missing.read && !missing.write) return found;
  return make_error(ErrorId::kServerDenied,
                    absl::StrCat("the user may not ", missing.read ? "read " : "write to ", cluster.name_of(topic)),
                    {{"next", grant_text(operations(missing), acl_resource(topic))}});
}

// Lists the settings to try, of which the last ones are the least that the job needs. Small segments let the broker
// compact the markers soon, but Confluent Cloud refuses less than 50 MiB. Control records are kept for only an hour.
std::vector<Settings> progress_settings(uint32_t replicas) {
  std::vector<Settings> choices(1);
  choices[0]["cleanup.policy"] = "compact";
  if (replicas == 3)
    choices.insert(choices.begin(), Settings{{"cleanup.policy", "compact"}, {"min.insync.replicas", "2"}});
  Settings tuned = choices.front();
  tuned["segment.bytes"] = "52428800";
  tuned["delete.retention.ms"] = "3600000";
  choices.insert(choices.begin(), tuned);
  return choices;
}
}  // namespace

StatusOr<std::set<std::string>> selected_topics(KafkaCluster& cluster) {
  const KafkaSelection selection(cluster.topic());
  std::set<std::string> topics = selection.names();
  if (!selection.has_patterns()) return topics;
  RS_ASSIGN_OR_RETURN(all, cluster.ask(&KafkaAdmin::list));
  for (const std::string& topic : all)
    if (selection.selects(topic)) topics.insert(topic);
  return topics;
}

StatusOr<bool> may_be_compacted(KafkaCluster& cluster, const std::string& topic) {
  const StatusOr<KafkaTopicRules> rules = cluster.ask(&KafkaAdmin::rules, topic);
  if (is_outage(rules.status())) return rules.status();
  return !rules.ok() || rules->compacts;
}

StatusOr<KafkaTopic> find_topic(KafkaCluster& cluster, const std::string& topic, KafkaNeeds needs) {
  return look_up(cluster, topic, needs, false);
}

StatusOr<KafkaTopic> await_topic(KafkaCluster& cluster, const std::string& topic, KafkaNeeds needs) {
  return look_up(cluster, topic, needs, true);
}

Status create_topic(KafkaCluster& cluster, const KafkaNewTopic& topic) {
  return with_missing_acl(cluster.ask(&KafkaAdmin::create, topic), "Create", acl_resource(topic.name));
}

// The controller also counts brokers that are down at the moment, so it is asked instead of counting the live ones.
Status create_progress_topic(KafkaCluster& cluster, const std::string& name, bool only_validates) {
  constexpr uint32_t kBrokerDefault = 0;
  Status refusal;
  for (const uint32_t replicas : {3U, 2U, kBrokerDefault}) {
    for (const Settings& settings : progress_settings(replicas)) {
      refusal = create_topic(cluster, {name, 1, replicas, settings, only_validates});
      if (error_id(refusal) == ErrorId::kServerUnfit) break;
      if (error_id(refusal) != ErrorId::kServerRefused) return refusal;
    }
  }
  RS_CHECK(!refusal.ok(), "every attempt was refused");
  const ErrorReport report = report_of(refusal);
  return make_error(
      report.row->id, report.message,
      {{"next",
        "create a topic with one partition and cleanup.policy=compact, and add progress=TOPIC after the sink"}});
}

// Compaction leaves the first offset of a partition as it is, whereas retention advances it.
Status check_markers_remain(KafkaCluster& cluster, const std::string& topic) {
  RS_ASSIGN_OR_RETURN(oldest, cluster.offset({topic, 0}, KafkaAdmin::kOldest));
  if (oldest == 0) return Ok();
  const StatusOr<KafkaTopicRules> rules = cluster.ask(&KafkaAdmin::rules, topic);
  if (is_outage(rules.status())) return rules.status();
  if (rules.ok() && !rules->deletes) return Ok();
  return make_error(
      ErrorId::kDataLoss, "messages were deleted from the progress topic " + cluster.name_of(topic),
      {{"next", "start over with --fresh, and with a new progress topic that has cleanup.policy=compact"}});
}

// A refused login has the same error code, but no ACL would help.
Status with_missing_acl(const Status& status, const std::string& operation, const std::string& resource) {
  if (error_id(status) != ErrorId::kServerDenied) return status;
  const ErrorReport report = report_of(status);
  if (!report.message.starts_with("could not ")) return status;
  return make_error(ErrorId::kServerDenied, report.message, {{"next", grant_text(operation, resource)}});
}

std::string acl_resource(const std::string& topic) {
  return topic.starts_with(kProgressPrefix) ? "topics that begin with " + std::string(kProgressPrefix)
                                            : "topic " + topic;
}
}  // namespace rs
