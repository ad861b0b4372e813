// Background computations that have one thread each.
#pragma once
#include "io/background.h"

namespace rs::io {
// Returns null if the system refuses another thread.
std::unique_ptr<Background> start_background_thread(const std::function<void()>& work);
}  // namespace rs::io
