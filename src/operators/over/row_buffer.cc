#include "operators/over/row_buffer.h"

#include <algorithm>
#include <deque>
#include <iterator>

#include "base/check.h"
#include "engine/spill/scratch.h"

namespace rs::over {
// The rows on disk, and the pages that were read last.
class RowBuffer::Pages {
 public:
  Pages(Scratch* scratch, size_t cached) : scratch_(scratch), cache_(cached) {}

  // `bytes` has the rows from `first` on, each after its length. A file is freed when all its rows have been dropped.
  void add(uint64_t first, uint64_t end, std::string_view bytes) {
    constexpr uint64_t kFileBytes = 4u << 20;
    const bool continues = !pages_.empty() && pages_.back().file->size() < kFileBytes;
    const auto file = continues ? pages_.back().file : std::make_shared<ScratchFile>(scratch_);
    pages_.push_back({first, end, file, file->size(), bytes.size()});
    disk_bytes_ += bytes.size();
    if (status_.ok()) status_ = file->append(bytes);
  }

  void drop_before(uint64_t index) {
    for (; !pages_.empty() && pages_.front().end <= index; pages_.pop_front()) disk_bytes_ -= pages_.front().bytes;
  }

  void pop_back() {
    Page& last = pages_.back();
    for (Cached& cached : cache_)
      if (cached.first == last.first && !cached.rows.empty()) cached.rows.pop_back();
    if (--last.end > last.first) return;
    disk_bytes_ -= last.bytes;
    pages_.pop_back();
  }

  void free_cache() {
    cache_ = std::vector<Cached>(cache_.size());
    cached_bytes_ = 0;
  }
  size_t bytes() const { return pages_.size() * sizeof(Page) + cached_bytes_; }
  uint64_t disk_bytes() const { return disk_bytes_; }

  std::string_view at(uint64_t index) {
    const auto holds = [index](const Cached& page) { return index - page.first < page.rows.size(); };
    auto page = std::ranges::find_if(cache_, holds);
    if (page == cache_.end()) {
      page = std::ranges::min_element(cache_, {}, &Cached::used_at);
      load(index, &*page);
    }
    page->used_at = ++uses_;
    return holds(*page) ? page->rows[index - page->first] : std::string_view();
  }
  const Status& status() const { return status_; }

 private:
  struct Page {
    uint64_t first = 0, end = 0;  // Its bytes may have further rows, which have been removed.
    std::shared_ptr<ScratchFile> file;
    uint64_t offset = 0, bytes = 0;
  };
  struct Cached {
    uint64_t first = 0, used_at = 0;
    std::string bytes;
    std::vector<std::string_view> rows;
    size_t capacity() const { return rows.capacity() == 0 ? 0 : bytes.capacity() + rows.capacity() * sizeof rows[0]; }
  };

  void load(uint64_t index, Cached* to) {
    const auto after = std::ranges::upper_bound(pages_, index, {}, &Page::first);
    RS_CHECK(after != pages_.begin(), "a page has the row");
    const Page& page = *std::prev(after);
    cached_bytes_ -= to->capacity();
    to->first = page.first;
    to->rows.clear();
    to->bytes.resize(page.bytes);
    if (status_.ok()) status_ = page.file->read(page.offset, to->bytes);
    for (ByteReader in(to->bytes); status_.ok() && to->rows.size() < page.end - page.first;)
      to->rows.push_back(in.string());
    cached_bytes_ += to->capacity();
  }

  Scratch* const scratch_;
  std::deque<Page> pages_;
  std::vector<Cached> cache_;
  uint64_t uses_ = 0, disk_bytes_ = 0;
  size_t cached_bytes_ = 0;
  Status status_;
};

RowBuffer::RowBuffer(Scratch* scratch, size_t cursors) : scratch_(scratch), cursors_(cursors) {
  RS_CHECK(cursors > 0, "the rows are read");
}
RowBuffer::~RowBuffer() = default;

void RowBuffer::push(std::string_view row) {
  constexpr uint64_t kSmallestTail = 64u << 10, kLargestTail = 16u << 20;
  if (scratch_ != nullptr && tail_.size() + starts_.size() * sizeof(size_t) >=
                                 std::clamp(scratch_->state_bytes() / 32, kSmallestTail, kLargestTail))
    move_tail_to_disk();
  starts_.push_back(tail_.size());
  tail_.append(row);
}

void RowBuffer::pop_back() {
  RS_CHECK(size() > 0, "there is a row to remove");
  if (starts_.empty()) {
    --tail_first_;
    return pages_->pop_back();
  }
  tail_.resize(starts_.back());
  starts_.pop_back();
}

void RowBuffer::spill() {
  if (scratch_ == nullptr) return;
  move_tail_to_disk();
  std::string().swap(tail_);
  starts_.shrink_to_fit();
  pages_->free_cache();
}

size_t RowBuffer::bytes() const {
  return tail_.capacity() + starts_.capacity() * sizeof(size_t) + (pages_ ? pages_->bytes() : 0);
}

uint64_t RowBuffer::disk_bytes() const { return pages_ ? pages_->disk_bytes() : 0; }

void RowBuffer::move_tail_to_disk() {
  constexpr size_t kPageBytes = size_t{16} << 10;
  if (!pages_) pages_ = std::make_unique<Pages>(scratch_, cursors_ + 1);
  std::string page;
  for (uint64_t index = std::max(first_, tail_first_); index < end();) {
    const uint64_t first = index;
    for (page.clear(); index < end() && page.size() < kPageBytes; ++index) put_string(&page, at(index));
    pages_->add(first, index, page);
  }
  tail_first_ = end();
  tail_.clear();
  starts_.clear();
}

void RowBuffer::drop_before(uint64_t index) {
  RS_CHECK(index >= first_ && index <= end(), "the front only moves forward");
  first_ = index;
  if (pages_) pages_->drop_before(index);
  if (index < tail_first_) return;
  if (pages_ && pages_->status().ok()) pages_.reset();
  const size_t rows = index - tail_first_;
  if (rows <= starts_.size() / 2) return;
  const size_t bytes = rows < starts_.size() ? starts_[rows] : tail_.size();
  tail_.erase(0, bytes);
  starts_.erase(starts_.begin(), starts_.begin() + static_cast<std::ptrdiff_t>(rows));
  for (size_t& start : starts_) start -= bytes;
  tail_first_ = index;
}

std::string_view RowBuffer::at(uint64_t index) {
  RS_CHECK(index >= first_ && index < end(), "the row is in the buffer");
  if (index < tail_first_) return pages_->at(index);
  const size_t place = index - tail_first_, stop = place + 1 < starts_.size() ? starts_[place + 1] : tail_.size();
  return {tail_.data() + starts_[place], stop - starts_[place]};
}

Status RowBuffer::status() const { return pages_ ? pages_->status() : Ok(); }

void RowBuffer::write(PieceWriter* out) {
  put_varint(out->next(), first_);
  put_varint(out->next(), size());
  for (uint64_t index = first_; index < end(); ++index) put_string(out->next(), at(index));
}

bool RowBuffer::read(PieceReader& in) {
  RS_CHECK(end() == 0, "the buffer is new");
  first_ = tail_first_ = in.next().varint();
  for (uint64_t left = in.next().varint(); left > 0 && in.ok(); --left) push(in.string());
  return in.ok() && first_ <= INT64_MAX / 2;
}
}  // namespace rs::over
