// What a job remembers of its server, in order to notice that the server's past is no longer the one that it has read.
#pragma once
#include <cstdint>
#include <optional>

#include "connectors/capture/stream_message.h"

namespace rs::postgres {
// It identifies a transaction even among servers whose logs have diverged. Zeros stand for none.
struct CommitMark {
  Lsn lsn = 0;        // Where its commit record begins.
  uint64_t time = 0;  // Of its commit, in microseconds.
  bool operator==(const CommitMark&) const = default;
};
template <class Fields>
void fields_of(CommitMark& mark, Fields& f) {
  f(mark.lsn, mark.time);
}

// The defaults mean that nothing is known, as in a position that release 0.4.0 has stored.
struct History {
  std::optional<CommitMark> last = {};  // The last transaction from `start` on that the job has begun to read.
  Lsn start = 0;                        // Earlier transactions are not read.
  int64_t server_start = 0;             // Inspection::server_start at the last snapshot.
};

// Compares the beginning of a stream, which the job has read before, with the job's last transaction. A server that
// was restored has kept the slot as it was then, so the logs cannot have diverged before the stream begins.
class Overlap {
 public:
  enum class Verdict { kOpen, kSame, kDiverged };

  // The stream begins at `start`, and the job has read all transactions before `position`.
  Overlap(Lsn start, Lsn position, std::optional<CommitMark> last) : start_(start), position_(position), last_(last) {}

  // Takes the next message. After kOpen, the job has had its rows already. Any other verdict ends the overlap, and the
  // message is the first after it.
  Verdict take(const StreamMessage& message);
  CommitMark last() const { return last_.value_or(seen_); }

 private:
  Lsn start_, position_;
  std::optional<CommitMark> last_;
  CommitMark seen_;
  bool is_in_transaction_ = false;
};
}  // namespace rs::postgres
