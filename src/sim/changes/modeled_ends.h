// The sources and sinks of a simulated job whose results are compared with a model after each epoch.
#pragma once
#include <cstdint>
#include <optional>

#include "base/error.h"
#include "engine/task/transport.h"
#include "sim/changes/view_readers.h"

namespace rs::sim {
class ModeledEnds : public Connectors, public SinkStore {
 public:
  virtual std::optional<ErrorId> expected_failure() const = 0;  // The input makes the job fail with it.
  virtual ViewReaders* views() = 0;                             // It is null unless the sinks are views.
  virtual void finished() = 0;                                  // Checks the epochs that brought no output.
  virtual uint64_t compared_epochs() const = 0;
};
}  // namespace rs::sim
