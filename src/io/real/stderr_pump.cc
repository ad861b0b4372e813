#include "io/real/stderr_pump.h"

#include <fcntl.h>

#include "base/check.h"
#include "base/log.h"

namespace rs::io {
namespace {
constexpr size_t kChunkBytes = 64 << 10;  // The capacity of a usual pipe.
constexpr int kReadsAtOnce = 16;
constexpr size_t kDeferredBytes = 1 << 20;
constexpr int64_t kHoldNs = 100'000'000;  // from a program's last words to its end
}  // namespace

Descriptor open_to_append(const std::string& path) {
  return Descriptor(
      uninterrupted([&] { return ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY, 0666); }));
}

StderrPump::StderrPump(Descriptor from, std::string to, size_t tail_bytes, const std::vector<std::string>& secrets)
    : from_(std::move(from)), to_(std::move(to)), tail_bytes_(tail_bytes), redactor_(secrets) {
  RS_CHECK(from_.valid(), "a pump has a pipe");
}

StderrPump::~StderrPump() { show(held_.size()); }

void StderrPump::pump(int64_t now_ns) {
  if (!deferred_ && now_ns - held_since_ns_ >= kHoldNs) show(held_.size());
  const bool first = held_.empty();
  if (move_available() && first) held_since_ns_ = now_ns;
}

void StderrPump::drain() { move_available(); }

// The bound keeps a child, or a grandchild that outlives it, from occupying the caller indefinitely.
bool StderrPump::move_available() {
  int reads = 0;
  while (reads < kReadsAtOnce && move_some()) ++reads;
  return reads > 0;
}

std::string StderrPump::take_tail() {
  held_.clear();
  return tail_.size() <= tail_bytes_ ? tail_ : tail_.substr(tail_.size() - tail_bytes_);
}

// A log that cannot be written (full disk, closed terminal) is no reason to fail the job.
void StderrPump::show(size_t bytes) {
  const std::string_view shown = std::string_view(held_).substr(0, bytes);
  if (!shown.empty() && !log_child_stderr(shown)) write_all(STDERR_FILENO, shown);
  held_.erase(0, bytes);
}

// When too much is held, all but a tail is shown. The tail begins with a line if it can.
void StderrPump::hold(std::string_view bytes) {
  held_.append(bytes);
  if (held_.size() <= (deferred_ ? kDeferredBytes : tail_bytes_)) return;
  const size_t more = held_.size() - tail_bytes_;
  const size_t line = held_.find('\n', more - 1);
  show(line == std::string::npos ? more : line + 1);
}

bool StderrPump::move_some() {
  if (!from_.valid()) return false;
  char chunk[kChunkBytes];
  const ssize_t n = uninterrupted([&] { return ::read(from_.get(), chunk, sizeof chunk); });
  if (n < 0) {
    RS_CHECK(errno == EAGAIN, "a pipe of ours fails in no other way");
    return false;
  }
  const std::string_view bytes(chunk, static_cast<size_t>(n));
  if (bytes.empty()) from_.reset();
  if (redactor_.active())
    pass_on(bytes.empty() ? redactor_.finish() : redactor_.feed(bytes));
  else
    pass_on(bytes);
  return !bytes.empty();
}

void StderrPump::pass_on(std::string_view bytes) {
  if (bytes.empty()) return;
  if (to_.empty())
    hold(bytes);
  else if (const Descriptor file = open_to_append(to_); file.valid())
    write_all(file.get(), bytes);
  tail_.append(bytes);
  if (tail_.size() > 2 * tail_bytes_) tail_.erase(0, tail_.size() - tail_bytes_);
}
}  // namespace rs::io
