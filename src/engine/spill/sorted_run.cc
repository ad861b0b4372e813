// A block is its CRC-32C and its size as two 32-bit numbers, followed by records. A record is its rank, a varint with
// the key's length and the flags, a varint with the value's length, the due time if it has one, the key and the value.
// No other process ever reads a run, so this format may change freely.
#include "engine/spill/sorted_run.h"

#include <algorithm>
#include <bit>

#include "base/check.h"
#include "base/hash.h"
#include "engine/log/entries.h"

namespace rs::spill {
namespace {
// A lookup reads and checks a whole block. A longer record is a block of its own.
constexpr size_t kLookupBlockBytes = 640, kScanBlockBytes = 4096;
constexpr size_t kBlockHeaderBytes = 8;
constexpr size_t kTransferBytes = 64u << 10;
constexpr size_t kRecordHeaderBytes = 16 + 2 * aggregate::kMaxVarint;
constexpr uint64_t kKindMask = 3, kHasDue = 4;
constexpr int kFlagBits = 3;
constexpr uint64_t kKeysPerFilterWord = 6;  // Or half as many, since the number of words is a power of two.

template <class Int>
char* store_number(Int value, char* to) {
  std::memcpy(to, &value, sizeof value);
  return to + sizeof value;
}

template <class Int>
const char* load_number(const char* at, Int* value) {
  std::memcpy(value, at, sizeof *value);
  return at + sizeof *value;
}

char* store_varint(uint64_t value, char* to) {
  for (; value >= 0x80; value >>= 7) *to++ = static_cast<char>(value | 0x80);
  *to++ = static_cast<char>(value);
  return to;
}
}  // namespace

SortedRun::SortedRun(Scratch* scratch, uint64_t expected_keys, uint64_t most_filter_keys)
    : file_(scratch), expected_keys_(expected_keys) {
  if (expected_keys == 0) return;
  const uint64_t filter_keys = std::min(expected_keys, most_filter_keys);
  const uint64_t most_words = std::clamp<uint64_t>(scratch->state_bytes() / 4 / sizeof(uint64_t), 8, 1u << 30);
  filter_.resize(std::min(std::bit_ceil(filter_keys / kKeysPerFilterWord + 1), std::bit_floor(most_words)));
}

void SortedRun::add(const Record& record) {
  RS_CHECK(record.rank >= last_rank_, "records are added in order");
  last_rank_ = record.rank;
  ++records_;
  const size_t most = kRecordHeaderBytes + record.key.size() + record.value.size();
  if (used_ - block_begin_ + most > (filter_.empty() ? kScanBlockBytes : kLookupBlockBytes)) end_block();
  if (used_ + kBlockHeaderBytes + most > buffer_.size())
    buffer_.resize(std::max(2 * buffer_.size(), used_ + kBlockHeaderBytes + most));
  if (used_ == block_begin_) {
    if (!filter_.empty() && (blocks_ & (blocks_per_entry_ - 1)) == 0)
      index_.push_back({record.rank, file_.size() + used_});
    ++blocks_;
    used_ += kBlockHeaderBytes;
  }
  if (!filter_.empty()) filter_[filter_word(record.rank) - filter_.data()] |= filter_bits(record.rank);

  const bool has_due = record.due != Record::kNeverDue;
  char* to = store_number(record.rank, buffer_.data() + used_);
  to = store_varint(record.key.size() << kFlagBits | (has_due ? kHasDue : 0) | static_cast<uint64_t>(record.kind), to);
  to = store_varint(record.value.size(), to);
  if (has_due) to = store_number(record.due, to);
  to += record.key.copy(to, record.key.size());
  to += record.value.copy(to, record.value.size());
  used_ = static_cast<size_t>(to - buffer_.data());
}

void SortedRun::end_block() {
  if (used_ == block_begin_) return;
  const std::string_view body(buffer_.data() + block_begin_ + kBlockHeaderBytes, buffer_.data() + used_);
  if (body.size() > UINT32_MAX)
    status_.Update(file_.scratch().failure(absl::OutOfRangeError("the state of one key has more than 4 GiB")));
  store_number(static_cast<uint32_t>(body.size()), store_number(crc32c(body), buffer_.data() + block_begin_));
  block_begin_ = used_;
  if (used_ >= kTransferBytes) write_blocks();
}

void SortedRun::write_blocks() {
  RS_CHECK(used_ == block_begin_, "only whole blocks are written");
  if (status_.ok()) status_ = file_.append({buffer_.data(), used_});
  block_begin_ = used_ = 0;
}

Status SortedRun::finish() {
  end_block();
  write_blocks();
  std::string().swap(buffer_);
  index_.shrink_to_fit();
  expected_keys_ = records_;
  return status_;
}

double SortedRun::halvable_filter_bytes() const {
  return filter_.size() > 1 ? static_cast<double>(filter_.size() * sizeof(uint64_t)) : 0;
}

double SortedRun::halvable_index_bytes() const {
  if (index_.size() <= 1) return 0;
  const double growth = static_cast<double>(expected_keys_) / static_cast<double>(records_);
  return static_cast<double>(index_.size() * sizeof(Block)) * growth;
}

// The saving is proportional to the bytes in memory, and the cost of a lookup to the bytes on disk for each of them.
double SortedRun::halving_gain() const {
  const double bytes = std::max(halvable_filter_bytes(), halvable_index_bytes());
  if (bytes == 0 || records_ == 0) return 0;
  const double record_bytes = static_cast<double>(file_.size() + used_) / static_cast<double>(records_);
  return bytes * bytes / (record_bytes * static_cast<double>(expected_keys_));
}

// Only the larger of the two shrinks. With long keys that is the index, and a weaker filter would save nothing but make
// each absent key cost a read.
void SortedRun::halve_index() {
  if (halvable_index_bytes() > halvable_filter_bytes()) {
    std::vector<Block> half((index_.size() + 1) / 2);
    for (size_t i = 0; i < half.size(); ++i) half[i] = index_[2 * i];
    index_ = std::move(half);
    blocks_per_entry_ *= 2;
  } else if (filter_.size() > 1) {
    std::vector<uint64_t> half(filter_.size() / 2);
    for (size_t i = 0; i < half.size(); ++i) half[i] = filter_[2 * i] | filter_[2 * i + 1];
    filter_ = std::move(half);
  }
}

void SortedRun::skip_to(uint64_t block_offset) {
  RS_CHECK(start_ <= block_offset && block_offset <= file_.size(), "a run is consumed from its front");
  RS_CHECK(filter_.empty(), "a run that serves lookups stays whole");
  start_ = block_offset;
}

void RunReader::open(const SortedRun& run) {
  RS_CHECK(run.used_ == 0, "the run is finished");
  run_ = &run;
  block_offset_ = offset_ = run.start_;
  end_ = run.file_.size();
  at_ = block_end_ = filled_ = 0;
}

void RunReader::open_at(const SortedRun& run, uint64_t rank) {
  RS_CHECK(!run.filter_.empty(), "the run serves lookups");
  open(run);
  auto after = std::ranges::lower_bound(run.index_, rank, {}, &SortedRun::Block::first_rank);
  if (after != run.index_.begin()) offset_ = std::prev(after)->offset;
  while (after != run.index_.end() && after->first_rank == rank) ++after;
  if (after != run.index_.end()) end_ = after->offset;
}

// Ensures that the buffer holds so many bytes from at_ on.
bool RunReader::fill(size_t bytes) {
  const size_t kept = filled_ - at_;
  if (kept >= bytes) return true;
  const size_t more = std::min<uint64_t>(std::max(bytes - kept, kTransferBytes), end_ - offset_);
  if (kept + more < bytes) {
    status_ = run_->file_.scratch().failure(absl::DataLossError("a block of a temporary file has a wrong size"));
    return false;
  }
  std::memmove(buffer_.data(), buffer_.data() + at_, kept);
  if (buffer_.size() < kept + more) buffer_.resize(kept + more);
  status_ = run_->file_.read(offset_, {buffer_.data() + kept, more});
  offset_ += more;
  at_ = block_end_ = 0;
  filled_ = kept + more;
  return status_.ok();
}

bool RunReader::next_block() {
  block_offset_ = offset_ - (filled_ - at_);
  if (!status_.ok() || block_offset_ == end_ || !fill(kBlockHeaderBytes)) return false;
  uint32_t crc = 0, size = 0;
  load_number(load_number(buffer_.data() + at_, &crc), &size);
  if (!fill(kBlockHeaderBytes + size)) return false;
  if (size == 0 || crc32c({buffer_.data() + at_ + kBlockHeaderBytes, size}) != crc) {
    status_ = run_->file_.scratch().failure(absl::DataLossError("a block of a temporary file has a wrong checksum"));
    return false;
  }
  at_ += kBlockHeaderBytes;
  block_end_ = at_ + size;
  return true;
}

bool RunReader::next() {
  if (at_ == block_end_ && !next_block()) return false;
  const char* const end = buffer_.data() + block_end_;
  uint64_t head = 0, value_bytes = 0;
  const char* at = load_number(buffer_.data() + at_, &record_.rank);
  at = aggregate::get_varint(aggregate::get_varint(at, end, &head), end, &value_bytes);
  record_.kind = static_cast<Record::Kind>(head & kKindMask);
  record_.due = Record::kNeverDue;
  if (head & kHasDue) at = load_number(at, &record_.due);
  record_.key = {at, head >> kFlagBits};
  record_.value = {at + record_.key.size(), value_bytes};
  at_ = static_cast<size_t>(at - buffer_.data()) + record_.key.size() + value_bytes;
  RS_CHECK(at_ <= block_end_, "a block with the right checksum holds whole records");
  return true;
}
}  // namespace rs::spill
