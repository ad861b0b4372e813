// One entry of a group's log (H3). The head says all that the rules need; the payload is bytes that only readers of the
// file look at, so logs keep heads in memory and payloads on disk.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/shared_bytes.h"
#include "base/status.h"
#include "hydfs/types.h"

namespace rs::hydfs {
enum class EntryKind : uint8_t {
  kNoop,         // the first of each view (H6)
  kCreate,       // the file `file` gets the name in `name`; payload: its first bytes
  kOpenWriter,   // H8: `writer` of `file`, with `epoch`; `sequence` = the last one before its first
  kAppend,       // H8: payload goes to the end of the file
  kStage,        // H17: part `part` of `sequence`, invisible
  kCommitStage,  // H17: parts 0 .. part-1 of `sequence` go to the end of the file; with a name: creates the file first
  kExpire,       // H8: `writer` of `file` is gone. With a `sequence` it is an abort (H18)
  kDelete,       // the file `file` is gone
  kRemnant,      // what stands for entries that nobody needs any more: remnant.h
};
constexpr int kEntryKinds = 9;
constexpr uint32_t kOfClient = 0, kOfJob = 1;  // H8: a job's writer does not expire by itself

// The disk, several connections and readers hold the same bytes at once, on several threads.
using Payload = SharedBytes;  // null: no bytes, or not in memory

struct EntryHead {
  Position at;
  uint64_t previous = 0;  // hash() of the head before it in the group's log; 0 for the first
  EntryKind kind = EntryKind::kNoop;
  Uuid file;    // drawn by whoever creates it; none: of no file (kNoop)
  Uuid writer;  // none: kNoop, kDelete
  WriterEpoch epoch;
  Sequence sequence;
  uint32_t part = 0;    // kStage: its number, from 0; kCommitStage: how many parts; kOpenWriter: kOfClient, kOfJob
  uint32_t length = 0;  // of the payload, at most kMaxPayloadBytes
  uint32_t note = 0;    // kAppend, kStage: so many bytes at the payload's end are no part of the file (E12)
  uint64_t digest = 0;  // hash64 of the payload; kCommitStage: hash64 of the parts' digests, 8 bytes each
  std::string name;     // of the file, in entries that create it, open its creation or abort that; else empty
  bool operator==(const EntryHead&) const = default;

  uint64_t hash() const;  // XXH3-64 of all the above: it covers the log up to here
  // How many indices it stands for, the last one being at.index.
  uint64_t count() const { return kind == EntryKind::kRemnant ? part : 1; }
  LogIndex first() const { return LogIndex(at.index.value + 1 - count()); }
};

struct Entry {
  EntryHead head;
  Payload payload;
};

// What anybody may propose without bytes: a file's end, and that of a writer's session.
EntryHead deletion_of(const Uuid& file);
EntryHead expiry_of(const Uuid& file, const Uuid& writer, WriterEpoch epoch);
// H18: ends an upload, which is a client's session of one append, unless that append is in the log already.
// `new_name`: of the file that the upload would create; empty if it appends.
EntryHead abort_of(const Uuid& file, const Uuid& writer, std::string new_name = "");
inline bool is_abort(const EntryHead& head) { return head.kind == EntryKind::kExpire && head.sequence.value > 0; }
// H18: tells the primary that an upload still has a client. It counts as a repeat, so it is never logged.
EntryHead keepalive_of(const Uuid& file, const Uuid& writer);

// head as bytes: what messages and the store carry (docs/internals/formats/hydfs-entry.md). The payload follows it
// elsewhere.
void put_head(std::string* out, const EntryHead& head);
// Takes one head from the front of `bytes`. kDataLoss: malformed, or beyond a bound.
StatusOr<EntryHead> take_head(std::string_view* bytes);
}  // namespace rs::hydfs
