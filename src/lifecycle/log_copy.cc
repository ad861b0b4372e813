#include "lifecycle/log_copy.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/variants.h"
#include "engine/log/state_replay.h"
#include "engine/log/task_log.h"
#include "engine/task/backlog.h"
#include "engine/task/spool.h"

namespace rs {
namespace {
constexpr size_t kLogPartBytes = size_t{16} << 20;
constexpr int kMostRestarts = 20;

// Collects what a SectionWriter appends.
class RecordList final : public Log {
 public:
  uint64_t append(std::string record) override { return records.push_back(std::move(record)), records.size(); }
  uint64_t durable_end() override { return records.size(); }
  Status status() override { return Ok(); }
  void trim(uint64_t) override {}
  uint64_t live_bytes() override { return 0; }
  bool wants_snapshot() override { return false; }
  std::vector<std::string> records;
};

// The copy of one log. It is always a run of consecutive records from a point at which a recovery could begin.
class LogCopy {
 public:
  LogCopy(uint32_t task, PartWriter* writer) : task_(task), writer_(writer) {}

  // The first reading goes to the end of the log, because its earlier epochs may lack their snapshot or position.
  Status advance(Epoch epoch, LogReader* reader) {
    const bool is_first = next_ == 0;
    if (!is_first && has(epoch)) return Ok();
    RS_RETURN_IF_ERROR(reader->read(task_, next_, [&](uint64_t position, std::string_view record) -> StatusOr<bool> {
      RS_CHECK(next_ == 0 || position == next_, "a reader leaves no gap");
      next_ = position + 1;
      RS_RETURN_IF_ERROR(add(record));
      return is_first || !has(epoch) || broken(Variant::kSnapshotOvershoots);
    }));
    return bytes_.size() > kLogPartBytes / 16 ? flush() : Ok();
  }
  Status add(std::string_view record) {
    put_string(&bytes_, record);
    ++records_;
    RS_RETURN_IF_ERROR(progress_.add(record));
    return bytes_.size() >= kLogPartBytes ? flush() : Ok();
  }
  Status flush() {
    if (records_ == 0) return Ok();
    RS_ASSIGN_OR_RETURN(name, writer_->add(absl::StrCat("log-", task_), std::exchange(bytes_, {})));
    parts_.push_back({task_, std::move(name), std::exchange(records_, 0)});
    return Ok();
  }
  Status restart() {
    for (const LogPart& part : parts_) RS_RETURN_IF_ERROR(writer_->remove(part.name));
    *this = LogCopy(task_, writer_);
    return Ok();
  }
  bool has(Epoch epoch) const { return progress_.last() >= epoch || progress_.is_final(); }
  const LogProgress& progress() const { return progress_; }
  const std::vector<LogPart>& parts() const { return parts_; }

 private:
  uint32_t task_;
  PartWriter* writer_;
  uint64_t next_ = 0, records_ = 0;
  std::string bytes_;
  LogProgress progress_;
  std::vector<LogPart> parts_;
};

StatusOr<TaskHistory> history_of_parts(const std::vector<std::string>& parts) {
  LogContents contents;
  for (const std::string& part : parts)
    for (ByteReader in(part); !in.done() && in.ok();)
      contents.records.push_back({contents.records.size() + 1, std::string(in.string())});
  return read_history(std::move(contents));
}

// A source that a rescale has added has no record until the next epoch.
Status add_empty_epoch(Epoch epoch, LogCopy* copy) {
  RecordList log;
  SectionWriter writer(&log);
  writer.source({.epoch = epoch, .shares = {{}}});
  writer.end();
  return copy->add(log.records.at(0));
}
}  // namespace

// The sources come last, since their logs are short and soon trimmed.
StatusOr<Epoch> copy_task_logs(const Graph& graph, Epoch first, LogReader* reader, PartWriter* writer,
                               std::vector<LogPart>* parts) {
  std::map<uint32_t, LogCopy, std::greater<>> copies;
  for (uint32_t task = 0; task < graph.tasks.size(); ++task)
    if (has_copied_log(graph, TaskId(task))) copies.emplace(task, LogCopy(task, writer));
  RS_CHECK(copies.contains(0), "the first task is the pacer");
  Epoch epoch = first;
  const auto is_complete = [&](const auto& entry) {
    return entry.second.has(epoch) || (epoch == first && entry.first > 0 && entry.first < graph.sources.size());
  };
  for (int restarts = 0;;) {
    const Epoch before = epoch;
    for (auto& [task, copy] : copies) {
      const bool is_first = copy.progress().last().value == 0;
      Status read = copy.advance(epoch, reader);
      if (absl::IsOutOfRange(read) && ++restarts > kMostRestarts)
        return snapshot_refused("the job trims its logs faster than they can be copied",
                                "use --stop, or a faster destination");
      RS_RETURN_IF_ERROR(absl::IsOutOfRange(read) ? copy.restart() : read);
      if (is_first || !broken(Variant::kSnapshotOvershoots)) epoch = std::max(epoch, copy.progress().last());
    }
    if (copies.at(0).progress().is_final())
      return snapshot_refused("the job has read all its input, so there is nothing to continue",
                              "wait until it has finished");
    if (std::ranges::all_of(copies, is_complete)) break;
    if (epoch == before) RS_RETURN_IF_ERROR(reader->wait());
  }
  for (auto& [task, copy] : copies) {
    if (epoch.value == 0) RS_RETURN_IF_ERROR(copy.restart());
    if (!copy.has(epoch)) RS_RETURN_IF_ERROR(add_empty_epoch(epoch, &copy));
    RS_CHECK(copy.has(epoch), "each copy reaches the common epoch");
    RS_RETURN_IF_ERROR(copy.flush());
    parts->insert(parts->end(), copy.parts().begin(), copy.parts().end());
  }
  return epoch;
}

StatusOr<uint64_t> waiting_rows(const std::vector<std::string>& parts) {
  RS_ASSIGN_OR_RETURN(history, history_of_parts(parts));
  Spool spool(nullptr);
  Backlog backlog(&spool);
  StateReplay replay;
  replay.add({&history, 1});
  RS_RETURN_IF_ERROR(replay.step(SIZE_MAX, &backlog));
  return backlog.keys();
}

StatusOr<std::vector<std::string>> without_positions(const std::vector<std::string>& parts, Epoch epoch) {
  RS_ASSIGN_OR_RETURN(history, history_of_parts(parts));
  RecordList log;
  SectionWriter writer(&log);
  for (LoggedSource& logged : history.sources) {
    logged.record.position = kForgottenPosition;
    for (SourceShare& share : logged.record.shares) share.splits.clear();
    writer.source(logged.record);
  }
  const CountedRecord counted = history.counted.value_or(CountedRecord());
  writer.counted({epoch, counted.tuples, counted.bytes, counted.inputs});
  writer.end();
  return std::move(log.records);
}
}  // namespace rs
