#include "io/real/background.h"

#include <system_error>
#include <thread>

#include "base/check.h"

namespace rs::io {
namespace {
class BackgroundThread final : public Background {
 public:
  explicit BackgroundThread(const std::function<void()>& work) : thread_(work) {}

 private:
  std::jthread thread_;
};
}  // namespace

std::unique_ptr<Background> start_background_thread(const std::function<void()>& work) {
  RS_CHECK(work != nullptr, "there is something to do");
  try {
    return std::make_unique<BackgroundThread>(work);
  } catch (const std::system_error&) {
    return nullptr;
  }
}
}  // namespace rs::io
