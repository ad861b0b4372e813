#include "operators/stats/accumulator.h"

namespace rs::stats {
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
  for (size_t i = 0; i < all_.size(); ++i) {
    writer.set_accumulator(i);
    all_[i]->write(group, writer);
  }
  writer.end();
}

bool Accumulators::merge(GroupId group, std::string_view body) {
  ByteReader in(body);
  while (!in.done()) {
    const uint64_t index = in.varint();
    if (!in.ok() || index >= all_.size() || !all_[index]->merge(group, in)) return false;
  }
  return in.ok();
}
}  // namespace rs::stats
