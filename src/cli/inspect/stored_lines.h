// Reads bounded parts of a cluster's files and streams.
#pragma once
#include <cstdint>
#include <string>

#include "plan/sample/cluster_table.h"

namespace rs {
StatusOr<std::string> read_stored_file(const std::string& name, const StorageCall& call);

struct LastLines {
  std::string lines;         // Complete ones.
  bool is_cut = false;       // Others come before them.
  bool has_expired = false;  // Retention has deleted some that were asked for.
};
// The lines within the last `most_bytes` of the target that begin at or after the line boundary `from`. Of a
// compressed file, `most_bytes` counts text, and a member begins at `from`.
StatusOr<LastLines> read_last_lines(storage::Target target, uint64_t from, uint64_t most_bytes,
                                    const StorageCall& call);
}  // namespace rs
