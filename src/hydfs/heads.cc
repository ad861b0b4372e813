#include "hydfs/heads.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <span>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"

namespace rs::hydfs {
namespace {
constexpr size_t kBlockHeads = 32;

// The fields of a head as numbers. Those that change most often come first, so that their mask fits into one byte.
using Words = std::array<uint64_t, 15>;

Words words_of(const EntryHead& head) {
  return {head.at.index.value, head.previous, head.digest,      head.sequence.value, head.length,
          head.note,           head.part,     head.writer.high, head.writer.low,     static_cast<uint64_t>(head.kind),
          head.file.high,      head.file.low, head.epoch.value, head.at.view.value,  head.name.size()};
}

EntryHead head_of(const Words& words, std::string_view name) {
  return {.at = {ViewNumber(words[13]), LogIndex(words[0])},
          .previous = words[1],
          .kind = static_cast<EntryKind>(words[9]),
          .file = {words[10], words[11]},
          .writer = {words[7], words[8]},
          .epoch = WriterEpoch(words[12]),
          .sequence = Sequence(words[3]),
          .part = static_cast<uint32_t>(words[6]),
          .length = static_cast<uint32_t>(words[4]),
          .note = static_cast<uint32_t>(words[5]),
          .digest = words[2],
          .name = std::string(name)};
}

// For each head: a mask of the words that changed, the XOR of each of these with its former value, and the name.
std::string pack_heads(std::span<const EntryHead> heads) {
  std::string bytes;
  Words before{};
  for (const EntryHead& head : heads) {
    const Words words = words_of(head);
    uint64_t mask = 0;
    for (size_t i = 0; i < words.size(); ++i) mask |= words[i] == before[i] ? 0 : uint64_t{1} << i;
    put_varint(&bytes, mask);
    for (size_t i = 0; i < words.size(); ++i)
      if (words[i] != before[i]) put_varint(&bytes, words[i] ^ before[i]);
    bytes += head.name;
    before = words;
  }
  bytes.shrink_to_fit();
  return bytes;
}

void unpack_heads(std::string_view bytes, std::vector<EntryHead>* heads) {
  ByteReader in(bytes);
  Words words{};
  while (!in.done()) {
    const uint64_t mask = in.varint();
    for (size_t i = 0; i < words.size(); ++i)
      if ((mask >> i & 1) != 0) words[i] ^= in.varint();
    heads->push_back(head_of(words, in.raw(words.back())));
    RS_CHECK(in.ok(), "a block is read as it was packed");
  }
}

std::vector<EntryHead>::const_iterator covering_in(const std::vector<EntryHead>& heads, LogIndex index) {
  return std::partition_point(heads.begin(), heads.end(), [&](const EntryHead& head) { return head.at.index < index; });
}
}  // namespace

size_t Heads::block_of(LogIndex index) const {
  if (blocks_.empty() || index > blocks_.back().last) return blocks_.size();
  const auto before = [&](const Block& block) { return block.last < index; };
  return static_cast<size_t>(std::partition_point(blocks_.begin(), blocks_.end(), before) - blocks_.begin());
}

const std::vector<EntryHead>& Heads::heads_of(size_t block) const {
  if (block == blocks_.size()) return newest_;
  if (std::exchange(cached_block_, block) != block) {
    cached_.clear();
    unpack_heads(blocks_[block].bytes, &cached_);
  }
  return cached_;
}

const EntryHead& Heads::covering(LogIndex index) const {
  RS_CHECK(index.value > 0 && index <= end(), "an index of the log");
  return *covering_in(heads_of(block_of(index)), index);
}

LogIndex Heads::first(LogIndex index) const {
  RS_CHECK(index.value > 0 && index <= end(), "an index of the log");
  const size_t block = block_of(index);
  const std::vector<EntryHead>& heads = heads_of(block);
  const auto found = covering_in(heads, index);
  if (found != heads.begin()) return std::prev(found)->at.index.next();
  return block == 0 ? LogIndex(1) : blocks_[block - 1].last.next();
}

std::vector<EntryHead> Heads::all() const {
  std::vector<EntryHead> heads;
  for (const Block& block : blocks_) unpack_heads(block.bytes, &heads);
  heads.insert(heads.end(), newest_.begin(), newest_.end());
  return heads;
}

size_t Heads::memory_bytes() const {
  size_t bytes = blocks_.capacity() * sizeof(Block) + (newest_.capacity() + cached_.capacity()) * sizeof(EntryHead);
  for (const Block& block : blocks_) bytes += block.bytes.capacity();
  return bytes;
}

void Heads::push_back(EntryHead head) {
  RS_CHECK(head.at.index > end(), "indices rise");
  if (newest_.size() >= 2 * kBlockHeads) {
    blocks_.push_back({newest_[kBlockHeads - 1].at.index, pack_heads(std::span(newest_).first(kBlockHeads))});
    newest_.erase(newest_.begin(), newest_.begin() + kBlockHeads);
  }
  newest_.push_back(std::move(head));
}

EntryHead& Heads::back() {
  RS_CHECK(!newest_.empty(), "the log has a head");
  return newest_.back();
}

// Only the blocks that the range touches are packed again: a bad segment is repaired one head at a time.
void Heads::replace(LogIndex first, LogIndex last, const EntryHead* head) {
  const size_t from = block_of(first), to = block_of(last);
  const bool with_newest = to == blocks_.size();
  std::vector<EntryHead> kept(heads_of(from).begin(), covering_in(heads_of(from), first));
  if (head != nullptr) kept.push_back(*head);
  kept.insert(kept.end(), covering_in(heads_of(to), last.next()), heads_of(to).end());
  cached_block_ = kNone;
  const auto begin = blocks_.begin() + static_cast<ptrdiff_t>(from);
  if (with_newest) {
    blocks_.erase(begin, blocks_.end());
    newest_ = std::move(kept);
    if (!newest_.empty() || blocks_.empty()) return;
    unpack_heads(blocks_.back().bytes, &newest_);
    return blocks_.pop_back();
  }
  RS_CHECK(head != nullptr, "only the end of a log is removed without a replacement");
  const size_t half = kept.size() > 2 * kBlockHeads ? kept.size() / 2 : kept.size();
  *begin = {kept[half - 1].at.index, pack_heads(std::span(kept).first(half))};
  const auto next = blocks_.erase(begin + 1, blocks_.begin() + static_cast<ptrdiff_t>(to) + 1);
  if (half < kept.size()) blocks_.insert(next, {kept.back().at.index, pack_heads(std::span(kept).subspan(half))});
}

void Heads::take_from(LogIndex from, const std::function<void(EntryHead)>& each) {
  const auto begin = blocks_.begin() + static_cast<ptrdiff_t>(block_of(from));
  const std::vector<Block> taken(std::make_move_iterator(begin), std::make_move_iterator(blocks_.end()));
  std::vector<EntryHead> newest = std::exchange(newest_, {}), heads;
  blocks_.erase(begin, blocks_.end());
  cached_block_ = kNone;
  for (const Block& block : taken) {
    heads.clear();
    unpack_heads(block.bytes, &heads);
    for (EntryHead& head : heads) each(std::move(head));
  }
  for (EntryHead& head : newest) each(std::move(head));
  RS_CHECK(blocks_.empty() || !newest_.empty(), "the caller puts something back");
  if (blocks_.size() < blocks_.capacity() / 4) blocks_.shrink_to_fit();
}
}  // namespace rs::hydfs
