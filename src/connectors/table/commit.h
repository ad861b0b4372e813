// The messages with which a client's transaction reaches the source task of a job (docs/internals/formats/views.md).
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "io/network.h"

namespace rs::table {
constexpr uint16_t kCommitFrame = io::kFirstFrameType + 170, kCommitReplyFrame = kCommitFrame + 1;

struct Changes {
  std::string table;                // The config of its source, which has its name, its columns and its key.
  std::vector<uint64_t> keys = {};  // A hash of each primary key that the lines write.
  std::string lines = {};           // Rows, or in a table with a key, messages (connectors/changes.h).
};

struct Commit {
  uint64_t id = 0;                   // It is random, and stays the same if the commit is sent again.
  uint64_t read_epoch = 0;           // The changes follow from the rows that the views had after this epoch.
  std::vector<Changes> tables = {};  // There is at least one, and each has lines.
};

struct CommitReply {
  enum class Outcome : uint8_t {
    kCommitted,   // It is durable in `epoch`.
    kConflict,    // It is never applied, because one of its keys may have been written since, at the latest in `epoch`.
    kForgotten,   // It is not applied now, but an earlier copy of it may have been, at the latest in `epoch`.
    kNoTable,     // The same, because the job has no such table.
    kRowTooLong,  // It is never applied.
  };
  uint64_t id = 0;
  Outcome outcome = Outcome::kCommitted;
  uint64_t epoch = 0;  // It is durable, so the views will show it.

  // True if the client cannot tell whether the commit has been applied.
  bool is_in_doubt(size_t copies_sent) const {
    return copies_sent > 1 && (outcome == Outcome::kForgotten || outcome == Outcome::kNoTable);
  }
};

io::Frame encode_commit(Commit commit);
io::Frame encode_commit_reply(CommitReply reply);
std::optional<Commit> decode_commit(const io::Frame& frame);
std::optional<CommitReply> decode_commit_reply(const io::Frame& frame);
std::map<uint16_t, uint32_t> commit_frame_bounds();  // For NetworkLimits::frame_bytes.

// Where the source task listens. It is a secret in a file beside the directory of the views.
struct CommitAddress {
  std::string endpoint = {}, cluster = {}, key = {};  // The last two are those of io::NetworkOptions.
  std::string key_file = {};                          // On a cluster it is that of the node, for TLS.
  bool operator==(const CommitAddress&) const = default;
};
constexpr char kCommitAddressSuffix[] = ".commits";
std::string encode_commit_address(CommitAddress address);
std::optional<CommitAddress> decode_commit_address(std::string_view bytes);
io::NetworkOptions commit_network(const CommitAddress& address, const Uuid& self);  // The caller sets `wake`.
}  // namespace rs::table
