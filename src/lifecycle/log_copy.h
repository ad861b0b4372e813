// Copies the logs of a job's tasks up to one common epoch, while the tasks append to them and trim them (rule E23).
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "engine/log/log_progress.h"
#include "lifecycle/restored_job.h"

namespace rs {
class LogReader {
 public:
  // Gets each record with its position, and returns whether it wants the next one.
  using Take = std::function<StatusOr<bool>(uint64_t position, std::string_view record)>;
  virtual ~LogReader() = default;
  // Passes the records from position `from` on, or all that are needed if that is 0, up to the present end of the log.
  // Fails with kOutOfRange if some of them have been trimmed.
  virtual Status read(uint32_t task, uint64_t from, const Take& take) = 0;
  virtual Status wait() = 0;  // Called when some log lacks the epoch. It pauses, or fails if that will stay so.
};

// Stores the parts of the copies.
class PartWriter {
 public:
  virtual ~PartWriter() = default;
  virtual StatusOr<std::string> add(const std::string& stem, const std::string& bytes) = 0;  // Returns a new name.
  virtual Status remove(const std::string& name) = 0;
};

// `first` is the epoch that an empty log stands for. Returns the epoch of the copy, and stores its parts in *parts.
StatusOr<Epoch> copy_task_logs(const Graph& graph, Epoch first, LogReader* reader, PartWriter* writer,
                               std::vector<LogPart>* parts);

// Returns the number of rows in the backlog of a sink (I5). `parts` has the contents of the parts of its log.
StatusOr<uint64_t> waiting_rows(const std::vector<std::string>& parts);

// Returns the records of a source's log without their splits and positions. Its clocks and counts stay.
StatusOr<std::vector<std::string>> without_positions(const std::vector<std::string>& parts, Epoch epoch);
}  // namespace rs
