// The source for a table in HyDFS whose files are compressed or binary, or whose records span lines. The pacer reads
// one file after the other. A split is a run of whole records in the text of a file, and each file is a partition (T1).
#pragma once
#include <memory>

#include "connectors/storage_client.h"
#include "engine/source/source.h"

namespace rs {
std::unique_ptr<Source> open_ordered_files(const SourceContext& context, StorageClient* client);
}  // namespace rs
