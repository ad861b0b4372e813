// The input of a simulated job that never ends: a stream or a followed file, which one writer fills piece by piece.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "sim/invariants.h"
#include "sim/streams/stream_port.h"

namespace rs::sim {
struct FeedPlan {
  storage::Target target;
  storage::Retention retention = {};
  std::string before = {};                    // Appended before the job is submitted.
  std::string text = {};                      // Appended after begin().
  int64_t duration_ns = 0;                    // Roughly how long that takes without faults.
  std::optional<storage::Create> whole = {};  // If it is set, the target is a partition of this stream.
};

class Feed {
 public:
  // Creates the target, and appends FeedPlan::before.
  Feed(FeedPlan plan, io::SimWorld* world, StreamPort* port, Verdict* verdict);

  bool is_prepared() const { return prepared_; }
  void begin();                          // Later calls do nothing.
  void extend(const std::string& text);  // Appends more lines. REQUIRES: is_done().
  bool is_done() const { return begun_ && sent_ == plan_.text.size(); }

 private:
  void send(const storage::Request& request, const std::function<void()>& next);
  void append(const std::string& text, const std::function<void()>& next);
  void append_piece();

  FeedPlan plan_;
  StreamPort& port_;
  Verdict& verdict_;
  io::SimRandom random_;
  const storage::WriterId writer_;
  uint64_t sequence_ = 0;
  size_t sent_ = 0;
  bool prepared_ = false, begun_ = false;
};
}  // namespace rs::sim
