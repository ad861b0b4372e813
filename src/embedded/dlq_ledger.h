// What `rainstorm dlq` has done with the lines of a quarantine (docs/internals/formats/quarantine.md). The quarantine
// itself belongs to its job and is never rewritten.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "io/file.h"

namespace rs {
struct DlqJob {  // The job that wrote the quarantine.
  uint64_t id = 0;
  std::string line;                  // as typed
  std::string folder;                // its working directory
  std::string state;                 // Empty: it has none.
  std::string output;                // Empty: a stream.
  uint64_t output_bytes = 0;         // of a local output, when the job finished
  std::string output_identity = {};  // output_fingerprint(), or the file's id in HyDFS. Empty: not known.
  std::string definition = {};       // Of `line` (plan/stored/definition.h). It is empty in earlier releases.
  bool operator==(const DlqJob&) const = default;
};

struct DlqDecision {
  bool replayed = false;                            // or dropped
  std::vector<std::pair<uint64_t, uint64_t>> rows;  // The number of each, from 1, and the hash of its text.
  std::string result;   // If not empty, it is owed to the output until a DlqDelivered follows.
  uint64_t offset = 0;  // The output's size at the decision.
};
struct DlqDelivered {};
struct DlqUpload {  // On a cluster: the append of the result that is about to be committed (H18).
  std::string ticket;
};
struct DlqWithdrawn {};  // The sink has rejected the result that was owed, so its decision is void.
using DlqRecord = std::variant<DlqJob, DlqDecision, DlqDelivered, DlqUpload, DlqWithdrawn>;

std::string encode_dlq_record(const DlqRecord& record);
StatusOr<std::vector<DlqRecord>> decode_ledger(std::string_view bytes);  // kQuarantineDamaged
DlqJob job_in(const std::vector<DlqRecord>& ledger);                     // Empty if the ledger names none.
bool owes_result(const DlqRecord& record);                               // True for a decision with a result.
std::vector<DlqRecord> without_withdrawn(const std::vector<DlqRecord>& ledger);

// A digest of the last bytes before job.output_bytes. Empty if the output can't be read.
std::string output_fingerprint(const DlqJob& job, io::Directory* directory);
std::string quarantine_path(const std::string& path);  // With links followed, as its job has it.

// The ledger of a local quarantine, whose path is absolute. A missing one is empty.
std::string ledger_path(const std::string& quarantine);
StatusOr<std::vector<DlqRecord>> read_ledger(const std::string& quarantine, io::Directory* directory);
// Atomic and durable.
Status write_ledger(const std::string& quarantine, const std::vector<DlqRecord>& records, io::Directory* directory);
// Replaces the ledger of any other job. A job without a state that has quarantined nothing leaves none.
Status begin_ledger(const std::string& quarantine, DlqJob job, io::Directory* directory);
// Renames a quarantine in which lines wait to QUARANTINE.old1, .old2 and so on, with its ledger. Returns the new path,
// or an empty one if no line waits.
StatusOr<std::string> set_waiting_lines_aside(const std::string& quarantine, io::Directory* directory);
}  // namespace rs
