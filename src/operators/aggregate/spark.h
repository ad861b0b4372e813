// The aggregates as PySpark.
#pragma once
#include "operators/aggregate/aggregate.h"

namespace rs {
void aggregate_to_spark(const AggregateSpec& spec, SparkWriter& spark);
}  // namespace rs
