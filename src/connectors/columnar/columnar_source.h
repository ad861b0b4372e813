// Reads the files of an input with SourceBinding::columnar. A split is a range of rows, and only the columns and row
// groups that the job needs are read. With clocks or a rate, the pacer reads all splits itself.
#pragma once
#include <memory>

#include "connectors/storage_client.h"
#include "engine/source/source.h"

namespace rs {
// The files are local if `client` is null. `own_client` is the same client if the source is to destroy it.
std::unique_ptr<Source> open_columnar_source(const SourceContext& context, StorageClient* client = nullptr,
                                             std::unique_ptr<StorageClient> own_client = nullptr);
}  // namespace rs
