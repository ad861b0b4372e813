// Whatever answers storage requests: a node itself, a task's link to its node, or the HTTP client of `rainstorm run`.
#pragma once
#include <functional>
#include <memory>

#include "storage/protocol.h"

namespace rs::storage {
// A request in flight. Destroying it cancels the callback; the request may still take effect.
class Call {
 public:
  virtual ~Call() = default;
};

// A service and its calls belong to one thread.
class Service {
 public:
  using Done = std::function<void(StatusOr<Reply>)>;
  virtual ~Service() = default;

  // `done` runs once on the service's thread, never inside call(), and may destroy the Call. Failovers are retried for
  // some seconds; after that the error is one that is_transient() accepts.
  virtual std::unique_ptr<Call> call(Request request, Done done) = 0;
};
}  // namespace rs::storage
