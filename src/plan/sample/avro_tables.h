// Chooses how the Avro files of a table are decoded (docs/reference/details/avro-protobuf.md).
#pragma once
#include <functional>
#include <string>

#include "plan/sample/recognize.h"

namespace rs {
// Returns the ContainerReading without a reader's schema, or "" unless the job's rules give this source one.
std::string avro_reading(const SourceSpec& source, const Rules& rules);
std::string reading_of_pipe(const SourceSpec& source, const Rules& rules);  // The same, and for Parquet too.
// The same for a pipe whose state may be that of an earlier release. Its text is that of all those releases.
std::string avro_reading_of_resent_pipe(const SourceSpec& source);

// The reader's schema is that of the last file. `recognize` gets the samples with the types that they are read with.
using SampleOfFile = std::function<StatusOr<TableSample>(size_t)>;
StatusOr<SourceTable> recognize_avro_files(const JobSpec& job, size_t files, const SampleOfFile& samples,
                                           const std::function<StatusOr<SourceTable>(const SampleOfFile&)>& recognize);
}  // namespace rs
