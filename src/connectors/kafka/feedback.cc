#include "connectors/kafka/feedback.h"

#include "connectors/kafka/table_topics.h"
#include "connectors/kafka/topics.h"

namespace rs {
namespace {
// The id of a topic is random. That of a cluster proves nothing, because container images come with a fixed one.
bool share_topic(KafkaCluster& input, KafkaCluster& output, const std::string& topic) {
  const StatusOr<KafkaTopic> read = input.describe(topic, {});
  if (!read.ok() || read->id == KafkaTopic::kNoId) return false;
  const StatusOr<KafkaTopic> written = output.describe(topic, {});
  return written.ok() && written->id == read->id;
}

// The output may not exist yet, and the user of the sink may not be allowed to see the input, so both are tried.
bool are_one_cluster(const Url& input_url, const Url& output_url, const ExternalAccess& access) {
  KafkaCluster input(input_url, access), output(output_url, access);
  if (!is_topic_pattern(output_url) && share_topic(input, output, output_url.path)) return true;
  const StatusOr<std::set<std::string>> topics = selected_topics(input);
  return topics.ok() && !topics->empty() && share_topic(input, output, *topics->begin());
}
}  // namespace

Status check_kafka_feedback(const SourceAddress& source, const SinkAddress& sink, const ExternalAccess& access) {
  if (source.scheme != "kafka" || sink.scheme != "kafka" || access.libraries.kafka == nullptr) return Ok();
  RS_ASSIGN_OR_RETURN(input, parse_url("kafka", source.paths.at(0).text));
  RS_ASSIGN_OR_RETURN(output, parse_url("kafka", sink.path));
  SinkAddress in_source_cluster = sink;
  in_source_cluster.path = "//" + input.host + "/" + output.path;
  if (check_no_feedback(source, in_source_cluster).ok() || !are_one_cluster(input, output, access)) return Ok();
  return make_error(ErrorId::kOutputIsInput, "the job would read its own output " + output.text(),
                    {{"why", input.host + " and " + output.host + " are the same cluster"},
                     {"next", "choose an output that the source does not read"}});
}
}  // namespace rs
