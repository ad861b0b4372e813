// The folder of a job's state: who holds it, whose state it is, what it reads, whether it is finished
// (docs/internals/formats/state.md). The journal lies beside these files and is another matter.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/status.h"
#include "embedded/state_record.h"
#include "io/file.h"

namespace rs {
// One of the files that a state appends to.
struct OutputFile {
  bool is_quarantine = false;
  uint64_t sink = 0;  // Otherwise its StateSink::id.
};

// Small files that tell where a state stands with regard to snapshots.
enum class StateMark {
  kSettled,     // The last run has stopped between two epochs.
  kHandedOver,  // It was stopped for a snapshot, from which another job may continue.
  kRestored,    // It began from the snapshot with the id in the file.
};

class StateFolder {
 public:
  // Makes the folder and takes its lock; waits up to two seconds for a holder that may be dying (a new writer starts
  // only after its predecessor's death was seen, E12a). kStateBusy names the pid; kStateFolder: a file of the folder
  // has the name of a state's and is none, so it is somebody's own. `nonce` is not used twice.
  static StatusOr<std::unique_ptr<StateFolder>> lock(const std::string& path, uint64_t nonce, io::Directory* directory);

  StatusOr<std::optional<StateJob>> job();  // nullopt: a new state. kStateDamaged
  Status save_job(const StateJob& record);  // durable when it returns
  StatusOr<std::optional<FinishedRecord>> finished();
  Status save_finished(const FinishedRecord& record);
  StatusOr<std::optional<OutputRecord>> output(OutputFile which);
  Status save_output(OutputFile which, const OutputRecord& record);

  Status set_mark(StateMark mark, const std::string& text = "");  // Both are durable when they return.
  Status clear_mark(StateMark mark);

  // --fresh, in three steps that may each be the last before a crash: the job is given up, durably; what it wrote is
  // removed, which is not this folder's part; the rest goes. A start that finds `discarded` goes on there.
  Status give_up();
  StatusOr<std::optional<StateJob>> discarded();  // nullopt: nothing was given up. kStateDamaged
  Status clear();        // removes what is a state's, not the lock: first of all `job`, last of all `discarded`
  Status remove_lock();  // Must come last: another process may take the folder at once.
  static std::string late_rows_path(const std::string& folder);  // See StateJob::keeps_late_rows.
  const std::string& path() const { return path_; }

 private:
  StateFolder(std::string path, io::Directory* directory, std::unique_ptr<io::File> lock)
      : path_(std::move(path)), directory_(directory), lock_(std::move(lock)) {}
  std::string path_;
  io::Directory* directory_;
  std::unique_ptr<io::File> lock_;
};

// kStateFolder, if the system refuses `folder` to us; else `why`.
Status state_refused(const std::string& folder, const Status& why);

// For those that only look (`state ls`): no lock is taken.
StatusOr<std::optional<StateJob>> read_job_record(const std::string& folder, io::Directory* directory);
StatusOr<std::optional<FinishedRecord>> read_finished_record(const std::string& folder, io::Directory* directory);
std::optional<std::string> read_mark(const std::string& folder, StateMark mark, io::Directory* directory);
// False only if the folder surely has no job's record, not even one that --fresh has begun to discard.
bool holds_job(const std::string& folder, io::Directory* directory);
// True if a start ended before it recorded its job: the folder has a lock, and otherwise only files of a state.
bool is_unused_state(const std::string& folder, io::Directory* directory);
StatusOr<int64_t> holder_of(const std::string& folder, io::Directory* directory);  // pid; 0: nobody
}  // namespace rs
