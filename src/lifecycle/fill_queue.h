// What passes between the thread of a running circuit and that of a fill beside it (design.md V9).
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/errors/row_errors.h"

namespace rs {
// A state that the fill reads, as it was when the fill began.
struct MemberRead {
  enum class Kind : uint8_t { kLines, kInput, kEntries };  // See weighted::StoredResult. Entries are a snapshot's.
  TaskId member;
  Kind kind = Kind::kEntries;
  std::vector<uint64_t> view_ids = {};  // Of the operator of the views, only the rows of these are read.
};

struct MemberRows {
  std::vector<std::string> payloads = {};
  bool is_last = false;  // Of its MemberRead.
  uint64_t keys = 0;     // The last piece has those of the state.
};

// What the members that are read have emitted in some whole epochs, and their errors after the last one.
struct CircuitChanges {
  Epoch epoch = {};
  int64_t time_ns = 0;
  std::map<TaskId, std::vector<std::string>> results = {};  // See StatefulOperator::record_results().
  std::map<TaskId, RowErrors> errors = {};
  uint64_t bytes = 0;  // Of the results.
};

class FillQueue {
 public:
  // Both functions may be called from any thread.
  FillQueue(std::function<void()> wake_fill, std::function<void()> wake_circuit)
      : wake_fill_(std::move(wake_fill)), wake_circuit_(std::move(wake_circuit)) {}

  // These go to the fill. The first changes are those of the epoch of the copies, and have no results. Later ones that
  // the fill has not taken yet are merged.
  bool has_room_for_rows() const;
  void put_rows(MemberRows rows);
  std::optional<MemberRows> take_rows();
  void put_changes(CircuitChanges changes);
  std::optional<CircuitChanges> take_changes();

  // These go to the circuit: lines of new views, and one empty text after which their indexes may be built.
  bool has_room_for_view_rows() const;
  void put_view_rows(std::string lines);
  std::optional<std::string> take_view_rows();

  struct Progress {
    bool has_begun = false, has_changes = false, has_view_rows = false, has_indexes = false;
    uint64_t change_bytes = 0;
    Status status = {};
  };
  Progress progress() const;
  void note_indexes();
  void fail(const Status& why);  // The first error stays.

 private:
  const std::function<void()> wake_fill_, wake_circuit_;
  mutable std::mutex mutex_;
  std::deque<MemberRows> rows_;
  std::optional<CircuitChanges> first_changes_, changes_;
  std::deque<std::string> view_rows_;
  bool has_begun_ = false, has_indexes_ = false;
  Status status_;
};
}  // namespace rs
