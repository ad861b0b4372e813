// What the ends of a job in Kafka must know about the rest of the job.
#pragma once
#include <cstddef>
#include <string>
#include <vector>

#include "plan/job.h"

namespace rs {
// These return an end as it is resolved when the job first starts. Apart from the key of a stream, ends outside Kafka
// are returned unchanged.
SourceSpec source_to_resolve(const JobSpec& job, size_t input);
SinkAddress sink_to_resolve(const JobSpec& job,
                            uint32_t branch = 0);  // REQUIRES: the job's tables have been recognized.

// True if a topic of the job has a binary format or a schema registry. Nodes before release 8 cannot run it.
bool has_message_schemas(const JobSpec& job);

// Adds a warning if the job copies a topic to a topic, and loses parts of the messages.
void note_kafka_copy(const JobSpec& job, std::vector<std::string>* notes);
}  // namespace rs
