// Finds and creates the topics of a job, and names the ACL that is missing for that. All functions block.
#pragma once
#include <set>
#include <string>

#include "connectors/kafka/cluster.h"
#include "connectors/kafka/selection.h"

namespace rs {
// The topics that the URL of a source names, whether or not they exist, and those that its patterns match now.
StatusOr<std::set<std::string>> selected_topics(KafkaCluster& cluster);
// True if a replay cannot rely on the topic, because it is compacted or its settings cannot be read.
StatusOr<bool> may_be_compacted(KafkaCluster& cluster, const std::string& topic);

// What a job is going to do with a topic.
struct KafkaNeeds {
  bool read = false, write = false;
};

// Both fail with kServerDenied unless the user may do all that. await_topic() is for a topic that was just created.
StatusOr<KafkaTopic> find_topic(KafkaCluster& cluster, const std::string& topic, KafkaNeeds needs);
StatusOr<KafkaTopic> await_topic(KafkaCluster& cluster, const std::string& topic, KafkaNeeds needs);

Status create_topic(KafkaCluster& cluster, const KafkaNewTopic& topic);
// Creates a compacted topic of one partition with up to three replicas, and with the settings that the cluster accepts.
Status create_progress_topic(KafkaCluster& cluster, const std::string& name, bool only_validates);

// Fails with kDataLoss if retention may have deleted markers from this progress topic.
Status check_markers_remain(KafkaCluster& cluster, const std::string& topic);

// If the status is a refusal by an ACL, its next step becomes to grant `operation` on `resource`.
Status with_missing_acl(const Status& status, const std::string& operation, const std::string& resource);
std::string acl_resource(const std::string& topic);  // The topics for which the user needs an ACL to use this one.
}  // namespace rs
