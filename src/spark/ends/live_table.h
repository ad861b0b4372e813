// Recognizes the format of a table in a followed log or in a Kafka topic.
#pragma once
#include "spark/ends/ends.h"

namespace rs::spark {
// The beginning of such a source changes, so a local checkpoint keeps what was recognized at the first start.
StatusOr<SourceTable> live_table(const EndContext& context, size_t input);
}  // namespace rs::spark
