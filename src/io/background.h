// Lets a computation overlap with its caller.
#pragma once
#include <functional>
#include <memory>

namespace rs::io {
// The destructor waits until the computation has ended. Only then may the caller touch the data that it uses.
class Background {
 public:
  virtual ~Background() = default;
};

// main sets this function before any thread starts. It is null in the simulator and in unit tests.
inline std::unique_ptr<Background> (*start_background)(const std::function<void()>& work) = nullptr;

// The work must not block. If there is no thread for it, it is done at once, and the result is null.
inline std::unique_ptr<Background> in_background(const std::function<void()>& work) {
  std::unique_ptr<Background> started = start_background != nullptr ? start_background(work) : nullptr;
  if (started == nullptr) work();
  return started;
}
}  // namespace rs::io
