#include "engine/spill/sorter.h"

#include <algorithm>

#include "base/check.h"

namespace rs::spill {
void Sorter::add(uint64_t rank, std::string_view key, std::string_view value) {
  RS_CHECK(!merger_, "values are added before the first one is emitted");
  RS_CHECK(key.size() + value.size() < UINT32_MAX, "a value is far shorter than 4 GiB");
  items_.push_back({rank, text_.size(), static_cast<uint32_t>(key.size()), static_cast<uint32_t>(value.size())});
  text_.append(key).append(value);
  // The two buffers may have twice the capacity that they use.
  if (text_.size() + items_.size() * sizeof(Item) >= memory_bytes_ / 2) write_run();
}

void Sorter::write_run() {
  const auto key_of = [this](const Item& item) { return std::string_view(&text_[item.offset], item.key_bytes); };
  std::sort(items_.begin(), items_.end(), [&](const Item& a, const Item& b) {
    if (a.rank != b.rank) return a.rank < b.rank;
    const int order = key_of(a).compare(key_of(b));
    return order != 0 ? order < 0 : a.offset < b.offset;
  });
  const auto write = [&](SortedRun& run) {
    for (const Item& item : items_)
      run.add({item.rank, key_of(item), {&text_[item.offset + item.key_bytes], item.value_bytes}});
  };
  if (status_.ok()) status_ = runs_.add(items_.size(), write);
  items_.clear();
  text_.clear();
}

StatusOr<bool> Sorter::emit_step(size_t bytes, const std::function<void(std::string_view)>& sink) {
  constexpr size_t kPieceBytes = size_t{256} << 10;
  if (!merger_) {
    write_run();
    merger_.emplace(runs_.runs());
  }
  RS_RETURN_IF_ERROR(status_);
  merger_->pause_after(bytes);
  std::string piece;
  while (const Record* record = merger_->next()) {
    if (!piece.empty() && piece.size() + record->value.size() > kPieceBytes) {
      sink(piece);
      piece.clear();
    }
    piece.append(record->value);
  }
  RS_RETURN_IF_ERROR(merger_->status());
  if (!piece.empty()) sink(piece);
  return merger_->done();
}
}  // namespace rs::spill
