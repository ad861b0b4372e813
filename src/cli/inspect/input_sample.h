// The part of an input on which a preview runs.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "cli/client/fields.h"
#include "embedded/preview.h"
#include "plan/sample/cluster_table.h"

namespace rs {
struct InputSample {
  enum class Part : uint8_t { kAll, kFirst, kNewest, kOwn };
  Part part = Part::kAll;
  std::vector<Sample> files;  // There is at least one.
  uint64_t stored_bytes = 0;  // Of the whole input.

  uint64_t lines() const;
};

// Reads at most kSampleBytes of text: the newest lines of a stream, and the first ones of everything else. A stream is
// read from its start too if it has a header, or changes, which refer to earlier rows.
// REQUIRES: the source is not local.
StatusOr<InputSample> sample_input(const JobSpec& job, size_t input, const StorageCall& call);

// Returns the schema PreviewInput of docs/api/openapi.yaml.
Json describe_sample(const SourceSpec& source, const InputSample& sample);
}  // namespace rs
