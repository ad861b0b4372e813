// An output of several files, which to the sink task is one sequence of bytes under the rules of E12a. What replaces
// the offset of an epoch is its *placement*: the range that the epoch takes in each of its files. The placement is
// durable before any of these bytes is written, so a replay writes the same bytes to the same places.
#pragma once
#include <string>
#include <string_view>

#include "base/status.h"

namespace rs {
class PlacedWriter {
 public:
  virtual ~PlacedWriter() = default;

  // Before an epoch is recorded, all of its bytes are passed to reserve(), and take_placement() goes into the record.
  virtual Status reserve(std::string_view bytes) = 0;
  virtual std::string take_placement() = 0;
  // Recovery passes the placements of the epochs that are not known to be synced, oldest first.
  virtual Status restore(std::string_view placement) = 0;

  // Without begin(), each file is written from its start.
  virtual Status begin(std::string_view placement) = 0;
  virtual Status write(std::string_view bytes) = 0;
  virtual Status flush() = 0;  // After the last bytes of an epoch.
  virtual Status sync() = 0;   // Makes everything that was written durable, the names too.
};
}  // namespace rs
