#include "operators/aggregate/stats/accumulator.h"

#include "format/text/buffer.h"
#include "operators/aggregate/stats/value_keeper.h"

namespace rs::stats {
void PartWriter::end() {
  constexpr size_t kShortKeyBytes = 64;
  if (body_.empty() && prefix_.empty() && key_.size() <= kShortKeyBytes) {
    char entry[2 * aggregate::kMaxVarint + kShortKeyBytes + sizeof tail_];
    char* const key_end = copy_short(key_, aggregate::put_varint(key_.size(), entry));
    const char* const end = copy_wide(aggregate::put_varint(tail_bytes_, key_end), tail_, tail_bytes_);
    out_->append(entry, static_cast<size_t>(end - entry));
    tail_bytes_ = 0;
    return;
  }
  move_tail();
  put_string(out_, key_);
  put_varint(out_, prefix_.size() + body_.size());
  if (!prefix_.empty()) out_->append(prefix_);
  out_->append(body_);
  body_.clear();
}

void Accumulators::adopt(std::unique_ptr<Accumulator> accumulator) {
  auto* const keeper = dynamic_cast<ValueKeeper*>(accumulator.get());
  for (size_t i = 0; i < keepers_.size() && keeper != nullptr; ++i)
    if (keepers_[i] != nullptr) keeper->share_with(keepers_[i]);
  keepers_.push_back(keeper);
  all_.push_back(std::move(accumulator));
}

void Accumulators::grow(size_t groups) {
  for (const auto& accumulator : all_) accumulator->grow(groups);
}

void Accumulators::clear() {
  for (const auto& accumulator : all_) accumulator->clear();
}

void Accumulators::prefetch(std::span<const GroupId> groups) const {
  for (const auto& accumulator : all_) accumulator->prefetch(groups);
}

size_t Accumulators::bytes() const {
  size_t bytes = 0;
  for (const auto& accumulator : all_) bytes += accumulator->bytes();
  return bytes;
}

size_t Accumulators::longest_part() const {
  size_t bytes = 0;
  for (const auto& accumulator : all_) bytes = std::max(bytes, accumulator->longest_part());
  return bytes;
}

void Accumulators::add(const GroupedRows& in) {
  RS_CHECK(in.groups.size() == in.rows.size(), "each row has a group");
  for (const auto& accumulator : all_) accumulator->add(in);
}

void Accumulators::write(std::string_view key, GroupId group, PartWriter& writer, std::string* out) const {
  writer.begin(key, out);
  for (size_t i = 0; i < all_.size(); ++i) write_parts(i, group, writer);
  writer.end();
}

void Accumulators::write_parts(size_t index, GroupId group, PartWriter& writer) const {
  writer.set_accumulator(index);
  all_[index]->write(group, writer);
}

bool Accumulators::merge(GroupId group, std::string_view body) {
  ByteReader in(body);
  while (!in.done()) {
    const uint64_t index = in.varint();
    if (!in.ok() || !merge_part(index, group, in)) return false;
  }
  return in.ok();
}
}  // namespace rs::stats
