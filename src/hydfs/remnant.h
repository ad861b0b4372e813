// What is left of entries whose files were deleted (docs/internals/design/hydfs.md#remnants): one head for a stretch of
// them that one view ordered. It has the positions and the hash of what it stands for, so logs with it and without
// agree.
//
// Its fields: `part` entries, the last one at `at`, with `digest` as its hash(); `previous` as ever. `sequence`: all up
// to this index was committed when the remnant was made, so all these deletions were. `name`: the ids of the files
// whose deletion is among the entries, for an id is never used twice (H15).
#pragma once
#include <cstdint>
#include <vector>

#include "hydfs/entry.h"

namespace rs::hydfs {
constexpr uint32_t kMostInRemnant = 1 << 16;  // entries: if its record rots, each of them is a hole

bool is_remnant(const EntryHead& head);  // of one that was read: is it well-formed?
// Who shows less than this shows files as deleted that were not yet (H10).
inline LogIndex floor_of(const EntryHead& head) {
  return LogIndex(head.kind == EntryKind::kRemnant ? head.sequence.value : 0);
}
void add_deleted(const EntryHead& head, std::vector<Uuid>* files);  // those that it may have ended

EntryHead remnant_of(const EntryHead& head, LogIndex commit);  // of an entry, or of a remnant: itself
bool join(EntryHead* remnant, const EntryHead& next);          // false: it does not fit in
}  // namespace rs::hydfs
