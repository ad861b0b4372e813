#include "engine/batch_process.h"

#include "base/check.h"

namespace rs {
StatusOr<bool> BatchProcess::pump(int64_t now_ns, std::span<char> buffer, std::string* output, io::Wake* wake) {
  constexpr int64_t kPipeNapNs = 1'000'000;  // after a pipe had nothing to give or no room
  RS_CHECK(!buffer.empty(), "a read without room would look like the end of the output");
  bool moved = false;
  RS_RETURN_IF_ERROR(write(&moved));
  StatusOr<io::ReadResult> got = child_->read(buffer);
  for (; got.ok() && got->kind == io::ReadResult::Kind::kData; got = child_->read(buffer)) {
    output->append(buffer.data(), got->size);
    moved = true;
  }
  if (!got.ok()) return got.status();
  const bool ended = got->kind == io::ReadResult::Kind::kEof;
  if (ended && child_->exit().exited) {
    if (!output->empty() && output->back() != '\n') output->push_back('\n');
    return true;
  }
  *wake = moved && !ended ? io::Wake{io::Wake::Kind::kAgain} : io::Wake{io::Wake::Kind::kAt, now_ns + kPipeNapNs};
  return false;
}

Status BatchProcess::write(bool* moved) {
  while (!stdin_closed_) {
    if (next_ == input_.size()) {
      child_->close_stdin();
      stdin_closed_ = true;
      break;
    }
    std::string_view& rest = input_[next_];
    const StatusOr<size_t> taken = child_->write(rest);
    if (absl::IsUnavailable(taken.status())) {  // The program reads no more; its exit code tells if that is fine.
      stdin_closed_ = true;
      break;
    }
    if (!taken.ok()) return taken.status();
    RS_CHECK(*taken <= rest.size(), "a pipe takes no more than it is given");
    if (*taken == 0) break;
    *moved = true;
    rest.remove_prefix(*taken);
    if (rest.empty()) ++next_;
  }
  return Ok();
}
}  // namespace rs
