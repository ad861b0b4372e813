// Chooses how the Avro files of a table are decoded (docs/reference/details/avro-protobuf.md).
#pragma once
#include <functional>
#include <string>

#include "plan/sample/recognize.h"

namespace rs {
// Returns the ContainerReading without a reader's schema, or "" unless the job's rules give this source one.
std::string avro_reading(const SourceSpec& source, const Rules& rules);
// The same for a pipe that `run` samples before it knows the rules of its state. Its text is that of all releases.
std::string avro_reading_of_resent_pipe(const SourceSpec& source);

// The reader's schema is that of the last file. `recognize` gets the samples with the types that they are read with.
using SampleOfFile = std::function<StatusOr<TableSample>(size_t)>;
StatusOr<SourceTable> recognize_avro_files(const JobSpec& job, size_t files, const SampleOfFile& samples,
                                           const std::function<StatusOr<SourceTable>(const SampleOfFile&)>& recognize);
}  // namespace rs
