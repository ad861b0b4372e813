// kafka:// through Spark's own connector (python/kafka.py).
#pragma once
#include <string>

#include "spark/ends/ends.h"
#include "spark/stages/stages.h"

namespace rs::spark {
// These refuse what the connector cannot do (kNotInSpark). They read nothing.
Status check_kafka_source(const SourceSpec& source, const JobSpec& job);
Status check_kafka_sink(const RunOptions& options);

// Connects to the brokers, so that a wrong address, password or topic is reported before Spark starts.
Status try_kafka_topic(const SourceAddress& source);

Status put_kafka_source(const EndContext& context, const SourceSpec& source, const std::string& frame, JobCode* code);
// Adds the statements that prepare the topic, and returns the one that writes `rows` to it.
StatusOr<std::string> open_kafka_sink(const EndContext& context, const Stages& stages, JobCode* code);
}  // namespace rs::spark
