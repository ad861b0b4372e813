// Where a quarantine, its ledger and its job's output are kept: in local files, or in HyDFS.
#pragma once
#include <memory>

#include "cli/client/api_client.h"
#include "embedded/dlq_ledger.h"
#include "engine/errors/quarantine_row.h"
#include "plan/job.h"

namespace rs {
struct DlqContents {
  std::string rows;  // The last one may be incomplete while the job runs.
  std::vector<DlqRecord> ledger;
  DlqJob job;              // Its line is empty if the job is not known.
  bool in_batches = true;  // Its programs ran batch by batch also without Nx.
};

class DlqStore {
 public:
  virtual ~DlqStore() = default;
  virtual StatusOr<DlqContents> load() = 0;  // Comes first.
  // Adds to the ledger, durably. Of two commands that loaded the same ledger at most one succeeds.
  virtual Status record(const DlqRecord& record) = 0;
  // Runs `lines` through the stages, all or nothing, and returns the result.
  virtual StatusOr<std::string> run(JobSpec stages, const std::string& lines) = 0;
  // Returns the size of the output. kReplayRefused: a local job still needs it, or it is no longer the job's.
  virtual StatusOr<uint64_t> claim_output() = 0;
  // Appends the result to the claimed output, unless an interrupted command has done so.
  virtual Status deliver(const DlqDecision& decision) = 0;
  // Runs `job` on the result that the ledger owes, exactly once however often it is called (sink_replay.h).
  // After a failure, *wrote_nothing says whether it is certain that no call has written the lines or will do so.
  virtual Status send(JobSpec job, const std::string& lines, bool* wrote_nothing) = 0;
};

// `path` is absolute. The arguments outlive the store.
std::unique_ptr<DlqStore> local_dlq(const std::string& path, const ClientCommand& command, const Console& console,
                                    const ClientBackend& backend);
std::unique_ptr<DlqStore> cluster_dlq(std::string job, const ClientCommand& command, const Console& console,
                                      const ClientBackend& backend, ApiClient* client,
                                      const std::function<bool()>& cancelled);

bool is_late(const QuarantineRow& row);        // The row is valid, but came after its watermark (T3).
Status cannot_append(const std::string& why);  // kReplayRefused
// Records the line and the output of a job that was just submitted or updated. Without that its replays can only be
// printed.
Status begin_cluster_ledger(const std::string& job, DlqJob record, ApiClient* client, const ClientBackend& backend);
bool has_quarantined(const std::string& job, ApiClient* client);  // Also false if that takes over a second to learn.
StatusOr<uint64_t> count_quarantined(const std::string& job, ApiClient* client);  // Without the late rows.
}  // namespace rs
