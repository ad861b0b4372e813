#include "embedded/linked_log.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "base/bytes.h"
#include "base/error.h"
#include "engine/log/task_log.h"

namespace rs {
namespace {
constexpr size_t kLinkBytes = 2 + sizeof(uint32_t);

class LinkedLog final : public Log {
 public:
  struct Part {
    std::unique_ptr<Log> log;
    uint64_t shift = 0;  // It is added to a position of that log, modulo 2^64.
    uint64_t end = 0;    // The position after its last record when it was opened, in that log.
  };
  explicit LinkedLog(std::deque<Part> oldest_first) : parts_(std::move(oldest_first)) {}

  uint64_t append(std::string record) override { return last().log->append(std::move(record)) + last().shift; }
  uint64_t durable_end() override { return last().log->durable_end() + last().shift; }
  Status status() override { return last().log->status(); }

  void trim(uint64_t before) override {
    for (; parts_.size() > 1 && before >= parts_[0].end + parts_[0].shift; parts_.pop_front())
      parts_[0].log->trim(parts_[0].end);
    if (before > first_) parts_[0].log->trim(before - parts_[0].shift);
    first_ = std::max(first_, before);
  }
  uint64_t live_bytes() override {
    uint64_t bytes = 0;
    for (const Part& part : parts_) bytes += part.log->live_bytes();
    return bytes;
  }
  bool wants_snapshot() override {
    return parts_.size() > kLinksBeforeSnapshot ||
           std::ranges::any_of(parts_, [](const Part& part) { return part.log->wants_snapshot(); });
  }

 private:
  Part& last() { return parts_.back(); }

  std::deque<Part> parts_;
  uint64_t first_ = 1;  // The position of the first record.
};
}  // namespace

std::string link_record(TaskId predecessor) {
  std::string record = {static_cast<char>(Section::kLink), sizeof(uint32_t)};
  put_fixed<uint32_t>(&record, predecessor.value);
  return record;
}

std::optional<TaskId> predecessor_in(std::string_view first_record) {
  if (first_record.size() != kLinkBytes || first_record[0] != static_cast<char>(Section::kLink)) return std::nullopt;
  return TaskId(ByteReader(first_record.substr(2)).fixed<uint32_t>());
}

StatusOr<std::vector<TaskId>> chain_of_log(TaskId log, Journal* journal) {
  for (std::vector<TaskId> chain = {log}; chain.size() <= kMostLinks + 1;) {
    RS_ASSIGN_OR_RETURN(first, journal->first_record(chain.back(), kLinkBytes));
    const std::optional<TaskId> predecessor = predecessor_in(first);
    if (!predecessor) return chain;
    chain.push_back(*predecessor);
  }
  return make_error(ErrorId::kStateDamaged, "the logs of a task are linked in a circle");
}

StatusOr<std::unique_ptr<Log>> open_linked_log(Journal* journal, TaskId log, Incarnation writer, LogContents* contents,
                                               std::function<void()> woken) {
  RS_ASSIGN_OR_RETURN(chain, chain_of_log(log, journal));
  if (chain.size() == 1) return journal->open(log, writer, contents, std::move(woken));
  std::deque<LinkedLog::Part> parts;
  for (uint64_t next = 1; !chain.empty(); chain.pop_back()) {
    const TaskId id = chain.back();
    const uint64_t links = parts.empty() ? 0 : 1;
    LogContents own{.may_stay_on_disk = contents->may_stay_on_disk, .skips_records = contents->skips_records};
    RS_ASSIGN_OR_RETURN(opened, journal->open(id, writer, &own, id == log ? woken : nullptr));
    const journal::TaskRow row = journal->row_of(id);
    const uint64_t shift = next - (row.before + links);
    for (LogRecord& record : own.records) {
      record.position += shift;
      if (record.position >= next) contents->records.push_back(std::move(record));
    }
    next = row.end + shift;
    parts.push_back({std::move(opened), shift, row.end});
  }
  return std::make_unique<LinkedLog>(std::move(parts));
}
}  // namespace rs
