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

#include "connectors/s3/object_lines.h"
#include "engine/split.h"

namespace rs::s3 {
class Replays {
 public:
  Replays(Client* client, LineRules rules, std::function<void()> woken)
      : client_(client), rules_(rules), woken_(std::move(woken)) {}

  // As SplitReading::fetch(). `run` is one split or several adjacent ones. `object` is null if it is not known.
  bool fetch(const Split& run, const Object* object);
  void release(const Split& run);
  StatusOr<std::string_view> text(const Split& split) const;  // REQUIRES: a run that contains it has been fetched.

 private:
  using Range = std::tuple<uint32_t, uint64_t, uint64_t>;  // The file, the begin and the end of a run.
  struct Download {
    std::unique_ptr<ObjectLines> reader;
    std::string text = {};
  };
  void advance_all();
  static StatusOr<bool> advance(uint64_t end, Download* download);

  Client* const client_;
  const LineRules rules_;
  const std::function<void()> woken_;
  std::map<Range, Download> downloads_;
  std::map<Range, StatusOr<std::string>> texts_;
  // The reader of the last run. The next run often continues it, and a compressed object can only be read from its
  // start.
  std::unique_ptr<ObjectLines> spare_;
  uint32_t spare_file_ = 0;
};
}  // namespace rs::s3
