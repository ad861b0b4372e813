// A log in the journal can begin with a link to the log of its task's predecessor, which then stays as it is (design.md
// V10). Its task sees the whole chain as one log, without the links (docs/internals/formats/task-log.md).
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "embedded/journal/journal.h"

namespace rs {
constexpr size_t kLinksBeforeSnapshot = 32;  // A longer chain asks for a snapshot, which ends it.
constexpr size_t kMostLinks = 256;           // No update adds to a chain of this length.

// All ids here are the numbers of logs in the journal.
std::string link_record(TaskId predecessor);
std::optional<TaskId> predecessor_in(std::string_view first_record);

StatusOr<std::vector<TaskId>> chain_of_log(TaskId log, Journal* journal);  // It begins with this one.
// See LogStore::open().
StatusOr<std::unique_ptr<Log>> open_linked_log(Journal* journal, TaskId log, Incarnation writer, LogContents* contents,
                                               std::function<void()> woken);
}  // namespace rs
