// Turns what a log holds before a continued snapshot into the first groups of that snapshot (design.md V10), so that no
// other reader of a log need know about earlier layouts.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/log/task_log.h"

namespace rs {
std::string encode_continued(const std::optional<MemberIds>& members);  // The body of Section::kContinued.

class ContinuedSnapshots {
 public:
  void begin_snapshot() { continues_ = false; }
  bool take_section(std::string_view body);  // Returns false if it is malformed.
  // Makes a complete snapshot the last one of the history.
  void add(LoggedSnapshot snapshot, TaskHistory* history);
  // True if the last snapshot continues a state that the log lacks. An earlier one may, because the logs of a chain are
  // not trimmed at once.
  bool lacks_state() const { return lacks_state_; }

 private:
  void rename_members(std::vector<StoredPtr>* groups);

  bool continues_ = false, lacks_state_ = false;
  std::optional<MemberIds> members_;  // Those of the open snapshot.
  // The first groups of the last snapshot come from earlier layouts. For each of those, this has the present ids.
  std::vector<std::shared_ptr<MemberIds>> layouts_;
  size_t renamed_groups_ = 0;
};
}  // namespace rs
