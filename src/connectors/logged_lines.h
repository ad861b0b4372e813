// The lines of a source that cannot read them again. They are stored in its positions, and kept until acknowledged.
#pragma once
#include <cstdint>
#include <map>
#include <string>

#include "engine/source/source.h"

namespace rs {
class LoggedLines {
 public:
  struct Epoch {
    uint64_t end = 0;
    std::string lines = {};  // They precede `end`.
  };
  bool restore(Epoch epoch);  // Takes the logged epochs, oldest first. Returns false if one is damaged.
  Offer offer(std::string lines);
  bool has_unrecorded_lines() const { return end_ > recorded_end_; }
  Epoch close_epoch();
  void acknowledge(const Split& split) { kept_.erase(kept_.begin(), kept_.upper_bound(split.end)); }
  Status read(const Split& split, const std::string& source, const SplitReading::Lines& lines) const;

 private:
  std::map<uint64_t, std::string> kept_;  // By the offset of their end.
  uint64_t end_ = 0, recorded_end_ = 0;
};

template <class Fields>
void fields_of(LoggedLines::Epoch& epoch, Fields& f) {
  f(epoch.end, epoch.lines);
}
}  // namespace rs
