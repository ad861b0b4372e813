// The ends of jobs that use Structured Streaming or Spark's Kafka connector.
#pragma once
#include "spark/ends/ends.h"
#include "spark/stages/stages.h"

namespace rs::spark {
bool is_live_source(const SourceSpec& source);          // True for every tail:, and for kafka:// even with until=end.
bool has_remote_checkpoint(const RunOptions& options);  // --state names a URL of S3 or HDFS.

// Refuses what Spark cannot do with --state, --emit, live sources and Kafka (kNotInSpark). It reads nothing.
Status check_live(const RunOptions& options);

// Sets the table of the input, if it is one.
StatusOr<SourceFrame> look_at_live_source(const EndContext& context, size_t input, JobCode* code);
// Adds the statements that define frame_name(input).
Status put_live_source(const EndContext& context, size_t input, const Stages& stages, JobCode* code);
// Adds everything after Stages::statements. REQUIRES: the job never ends, or it writes to Kafka.
Status put_live_sink(const EndContext& context, const Stages& stages, JobCode* code);
}  // namespace rs::spark
