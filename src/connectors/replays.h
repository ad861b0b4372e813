// Fetches the text of recorded splits again, and keeps it until it is released.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "connectors/ordered_lines.h"
#include "engine/source/split.h"

namespace rs {
class Replays {
 public:
  // `open` returns a reader that starts at the split, or null if its file is not known.
  using Open = std::function<std::unique_ptr<OrderedLines>(const Split&)>;
  Replays(Open open, size_t most_downloads, std::function<void()> woken)
      : open_(std::move(open)), most_downloads_(most_downloads), woken_(std::move(woken)) {}

  bool fetch(const Split& run);  // As SplitReading::fetch(). `run` is one split or several adjacent ones.
  void release(const Split& run);
  StatusOr<std::string_view> text(const Split& split) const;  // REQUIRES: a run that contains it has been fetched.

 private:
  using Range = std::tuple<uint32_t, uint64_t, uint64_t>;  // The file, the begin and the end of a run.
  struct Download {
    std::unique_ptr<OrderedLines> reader;
    std::string text = {};
  };
  void advance_all();
  static StatusOr<bool> advance(uint64_t end, Download* download);

  const Open open_;
  const size_t most_downloads_;
  const std::function<void()> woken_;
  std::map<Range, Download> downloads_;
  std::map<Range, StatusOr<std::string>> texts_;
  // The reader of the last run. The next run often continues it, and a compressed object can only be read from its
  // start.
  std::unique_ptr<OrderedLines> spare_;
  uint32_t spare_file_ = 0;
};
}  // namespace rs
