#include "operators/join/epoch_output.h"

#include <utility>

#include "base/check.h"

namespace rs::joins {
std::string* EpochOutput::entry() {
  constexpr size_t kRoomForLastEntry = 4096;
  if (payloads_.empty()) payloads_.emplace_back();
  if (payloads_.back().size() >= kChunkBytes) payloads_.emplace_back().reserve(kChunkBytes + kRoomForLastEntry);
  return &payloads_.back();
}

void EpochOutput::flush_lines() {
  RS_CHECK(lines_.size() < (size_t{1} << 31), "a batch is below 2 GiB");
  const Run all{0, static_cast<uint32_t>(lines_.size())};
  if (status_.ok() && !lines_.empty()) status_ = chain_->process(Batch{lines_.view(), {&all, 1}});
  step_bytes_ += lines_.size();
  lines_.clear();
}

void EpochOutput::emit_block(std::string_view lines, const TypedRows& rows, size_t bytes) {
  flush_lines();
  const Run all{0, static_cast<uint32_t>(lines.size())};
  if (status_.ok()) status_ = chain_->process(Batch{.text = lines, .runs = {&all, 1}, .typed = &rows});
  step_bytes_ += bytes;
}

StatusOr<bool> EpochOutput::end_step(const StatusOr<bool>& done, Epoch epoch, io::Wake* wake) {
  flush_lines();
  step_bytes_ = 0;
  RS_RETURN_IF_ERROR(status_);
  if (!done.value_or(false)) {
    *wake = {io::Wake::Kind::kAgain};
    return done;
  }
  for (std::string& payload : std::exchange(payloads_, {}))
    changes_.push_back(make_chunk(epoch, Origin(), PayloadKind::kEntries, std::move(payload), 0));
  return true;
}
}  // namespace rs::joins
