// The sinks that consist of files: standard output, a local file, and directories on a disk, in S3 or in HDFS.
#pragma once
#include <string>

#include "spark/ends/ends.h"
#include "spark/stages/stages.h"

namespace rs::spark {
bool is_folder_sink(const SinkSpec& sink);  // The executors write it, each its own parts.

// Python expressions for such a sink.
struct FolderSink {
  std::string root;  // Hadoop's URL of the directory, without a final slash.
  // Called as parts(rows, url), it has the executors write into the new directory `url`. It returns the URL of each
  // file with its final name below the root, such as "dt=2026-03-01/part-00001.csv".
  std::string parts;
};
StatusOr<FolderSink> folder_sink(const EndContext& context, const Stages& stages, JobCode* code);

// Adds the statements that write the variable `rows` of a job that ends.
Status put_file_sink(const EndContext& context, const Stages& stages, JobCode* code);
}  // namespace rs::spark
