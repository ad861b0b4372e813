// Tells the source of a table how to find records that span lines, and which files to skip.
#pragma once
#include "engine/graph.h"
#include "plan/job.h"

namespace rs {
enum class TableAccess {
  kAsText,    // As its source reads any lines.
  kInOrder,   // One task reads all of a stream or of the files in HyDFS.
  kColumnar,  // Tasks read columns of ranges of rows (connectors/columnar/).
};
TableAccess table_access(const JobSpec& job, size_t input, std::span<const InputFile> files);
void bind_table_records(const JobSpec& job, size_t input, std::span<const InputFile> files, SourceBinding* bound);
}  // namespace rs
