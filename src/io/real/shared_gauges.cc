#include "io/real/shared_gauges.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>

namespace rs::io {
namespace {
constexpr int64_t kGaugeBytes = sizeof(uint64_t), kMostGauges = 1024;

struct flock gauge_lock(int64_t slot) {
  return {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = slot * kGaugeBytes, .l_len = kGaugeBytes, .l_pid = 0};
}
}  // namespace

SharedGauges::SharedGauges(const std::string& path) : file_(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)) {
  for (; file_ >= 0; ++slot_) {
    struct flock lock = gauge_lock(slot_);
    if (::fcntl(file_, F_OFD_SETLK, &lock) == 0) break;
    if (errno == EAGAIN && slot_ + 1 < kMostGauges) continue;
    ::close(file_);
    file_ = -1;
  }
  set(0);
}

SharedGauges::~SharedGauges() {
  if (file_ >= 0) ::close(file_);
}

void SharedGauges::set(uint64_t value) {
  if (value != value_ && ::pwrite(file_, &value, kGaugeBytes, slot_ * kGaugeBytes) == kGaugeBytes) value_ = value;
}

std::vector<uint64_t> SharedGauges::others() const {
  std::array<uint64_t, kMostGauges> values = {};
  const int64_t count = ::pread(file_, values.data(), sizeof values, 0) / kGaugeBytes;
  std::vector<uint64_t> found;
  for (int64_t slot = 0; slot < count; ++slot) {
    struct flock lock = gauge_lock(slot);
    const uint64_t value = values.at(static_cast<size_t>(slot));
    if (value != 0 && ::fcntl(file_, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK) found.push_back(value);
  }
  return found;
}
}  // namespace rs::io
