// A page is one byte with its kind and its number of entries, the entries in order, and the offset of each but the
// first in two bytes. An entry is a row with its length, and a zigzag number: the count in a leaf, and the child's page
// in a branch. The first row of a branch is ignored. Pages occur only in memory and in temporary files.
#include "operators/weighted/ordered_store.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "engine/log/entries.h"
#include "operators/aggregate/stats/big_number.h"

namespace rs::weighted {
namespace {
constexpr uint8_t kBranchBit = 0x80, kMostPageEntries = 0x7f;
constexpr char kEmptyLeaf = 0;
// A page is split when it has both the bytes and the entries of either pair.
constexpr size_t kSmallPageBytes = 1024, kSmallPageEntries = 24, kLargePageBytes = 16384, kLargePageEntries = 4;
constexpr size_t kCacheLineBytes = 64;

using PageOffset = uint16_t;

struct PageEntry {
  std::string_view row;
  int64_t number = 0;
  size_t end = 0;
};

[[gnu::always_inline]] inline PageEntry entry_at(std::string_view page, size_t offset) {
  uint64_t size = 0, number = 0;
  const char* const row = aggregate::get_varint(page.data() + offset, page.end(), &size);
  const char* const end = aggregate::get_varint(row + size, page.end(), &number);
  return {{row, size}, stats::unzigzag(number), static_cast<size_t>(end - page.data())};
}

void put_page_entry(std::string_view row, int64_t number, std::string* page) {
  put_string(page, row);
  put_varint(page, stats::zigzag(number));
}

size_t bytes_of_offsets(size_t entries) { return entries > 0 ? (entries - 1) * sizeof(PageOffset) : 0; }
}  // namespace

// A view of the bytes of a page.
class OrderedStore::Page {
 public:
  explicit Page(std::string_view bytes) : bytes_(bytes), end_(bytes.size() - bytes_of_offsets(size())) {}

  std::string_view bytes() const { return bytes_; }
  uint8_t kind() const { return static_cast<uint8_t>(bytes_[0]) & kBranchBit; }
  bool is_branch() const { return kind() != 0; }
  size_t size() const { return static_cast<uint8_t>(bytes_[0]) & kMostPageEntries; }
  bool is_full() const {
    if (size() == kMostPageEntries) return true;
    return end_ > kSmallPageBytes && size() >= (end_ > kLargePageBytes ? kLargePageEntries : kSmallPageEntries);
  }

  size_t offset(size_t index) const {
    if (index == size()) return end_;
    if (index == 0) return 1;
    if (end_ > UINT16_MAX) return entry_at(bytes_, offset(index - 1)).end;  // The stored offsets have wrapped around.
    PageOffset stored = 0;
    std::memcpy(&stored, bytes_.data() + end_ + bytes_of_offsets(index), sizeof stored);
    return stored;
  }
  PageEntry operator[](size_t index) const { return entry_at(bytes_, offset(index)); }
  std::string_view entries(size_t first, size_t last) const {
    const size_t begin = offset(first);
    return bytes_.substr(begin, offset(last) - begin);
  }

  // Returns the index of the first entry that exceeds the row, or with `may_equal` of the first that is not less.
  size_t search(std::string_view row, bool may_equal) const {
    size_t low = is_branch() ? 1 : 0;
    for (size_t high = size(); low < high;) {
      const size_t middle = (low + high) / 2;
      const int order = (*this)[middle].row.compare(row);
      if (may_equal ? order >= 0 : order > 0)
        high = middle;
      else
        low = middle + 1;
    }
    return low;
  }

  // Makes a page of these entries.
  static std::string_view make(uint8_t kind, std::string_view entries, std::string* page) {
    page->assign(1, kEmptyLeaf).append(entries);
    size_t count = 0;
    for (size_t offset = 0; offset < entries.size(); offset = entry_at(entries, offset).end)
      if (count++ > 0) put_fixed(page, static_cast<PageOffset>(offset + 1));
    page->front() = static_cast<char>(kind | count);
    return *page;
  }

 private:
  std::string_view bytes_;
  size_t end_;  // Of the entries.
};

// A change of a page: it removes the entry at an index, inserts one there, or both.
struct OrderedStore::Splice {
  size_t index = 0;
  bool removes = false;
  std::string_view inserted = {};

  size_t entries_after(const Page& page) const { return page.size() - (removes ? 1 : 0) + (inserted.empty() ? 0 : 1); }
};

StateStore::Key OrderedStore::page_key(const Group& group, int64_t page) {
  key_.clear();
  put_fixed(&key_, page);
  return {key_.append(group.bytes), hash64(std::string_view(key_).substr(0, sizeof page))};
}

// A missing page reads as an empty leaf. Unless it is a root, the disk has failed, which make_room() reports.
std::string_view OrderedStore::read(const Group& group, int64_t page) {
  const std::optional<StateStore::Entry> found = page == kRoot ? roots_.get(group) : pages_.get(page_key(group, page));
  return found ? found->value : std::string_view(&kEmptyLeaf, 1);
}

void OrderedStore::write(const Group& group, int64_t page, std::string_view bytes) {
  RS_CHECK(bytes.size() > 1, "an empty page is removed");
  page == kRoot ? roots_.put(group, bytes) : pages_.put(page_key(group, page), bytes);
}

void OrderedStore::erase(const Group& group, int64_t page) {
  page == kRoot ? roots_.erase(group) : pages_.erase(page_key(group, page));
}

OrderedStore::Leaf OrderedStore::find_leaf(const Group& group, std::string_view row, bool is_before_row) {
  path_.clear();
  Leaf leaf{.bytes = read(group, kRoot)};
  for (Page branch(leaf.bytes); branch.is_branch(); branch = Page(leaf.bytes)) {
    const size_t index = branch.search(row, is_before_row) - 1;
    const PageEntry chosen = branch[index];
    if (index > 0) leaf.lower = chosen.row;
    if (index + 1 < branch.size()) leaf.upper = entry_at(leaf.bytes, chosen.end).row;
    path_.push_back({leaf.page, index});
    leaf.page = chosen.number;
    leaf.bytes = read(group, leaf.page);
    // Otherwise each step of the search would wait for its own line of the cache.
    for (size_t at = 0; at < std::min(leaf.bytes.size(), 2 * kSmallPageBytes); at += kCacheLineBytes)
      __builtin_prefetch(leaf.bytes.data() + at);
  }
  return leaf;
}

int64_t OrderedStore::add(const Group& group, std::string_view row, int64_t weight) {
  RS_CHECK(weight != 0, "a change has a weight");
  const Leaf leaf = find_leaf(group, row, false);
  const Page page(leaf.bytes);
  const size_t index = page.search(row, true);
  const PageEntry next = index < page.size() ? page[index] : PageEntry();
  const int64_t old_count = next.row == row ? next.number : 0;
  const auto count = static_cast<int64_t>(static_cast<uint64_t>(old_count) + static_cast<uint64_t>(weight));
  entry_.clear();
  if (count != 0) put_page_entry(row, count, &entry_);
  if (page.size() == 0)
    write(group, leaf.page, Page::make(0, entry_, &left_));
  else
    change(group, leaf.page, page, {index, old_count != 0, entry_});
  return count;
}

// Changes the page to which path_ leads, and then repairs its ancestors.
void OrderedStore::change(const Group& group, int64_t page, Page old, Splice splice) {
  while (true) {
    const bool vanishes = splice.entries_after(old) == 0;
    if (vanishes) {
      erase(group, page);
    } else {
      const Page edited = edit(group, page, old, splice);
      if (!edited.is_full()) return page == kRoot ? lift_only_child(group, edited) : void();
      split(group, page, edited);
    }
    if (page == kRoot) return;
    RS_CHECK(!path_.empty(), "only the root has no parent");
    const Turn parent = path_.back();
    path_.pop_back();
    page = parent.page;
    old = Page(read(group, page));
    splice = vanishes ? Splice{parent.index, true} : Splice{parent.index + 1, false, entry_};
  }
}

// Applies the splice where the page lies, which makes `old` invalid.
OrderedStore::Page OrderedStore::edit(const Group& group, int64_t page, const Page& old, const Splice& splice) {
  const size_t old_entries = old.size(), entries = splice.entries_after(old);
  RS_CHECK(old_entries > 0 && entries > 0 && entries <= kMostPageEntries, "the page is neither empty nor full");
  const size_t old_next = splice.index + (splice.removes ? 1 : 0), next = old_next + entries - old_entries;
  const size_t begin = old.offset(splice.index), old_rest = old.offset(old_next), old_end = old.offset(old_entries);
  const size_t rest = begin + splice.inserted.size(), end = rest + (old_end - old_rest);
  const size_t old_bytes = old.bytes().size(), bytes = end + bytes_of_offsets(entries);
  const auto first_byte = static_cast<char>(old.kind() | entries);

  std::array<PageOffset, kMostPageEntries + 1> offsets;
  offsets[0] = 1;
  std::memcpy(&offsets[1], old.bytes().data() + old_end, bytes_of_offsets(old_entries));
  std::memmove(&offsets[next], &offsets[old_next], (entries - next) * sizeof(PageOffset));
  for (size_t i = next; i < entries; ++i) offsets[i] = static_cast<PageOffset>(offsets[i] + rest - old_rest);
  offsets[splice.index] = static_cast<PageOffset>(begin);

  StateStore& store = page == kRoot ? roots_ : pages_;
  const StateStore::Key key = page == kRoot ? group : page_key(group, page);
  char* data = store.edit(key, std::max(old_bytes, bytes)).data();
  data[0] = first_byte;
  if (rest != old_rest) std::memmove(data + rest, data + old_rest, end - rest);
  std::ranges::copy(splice.inserted, data + begin);
  std::memcpy(data + end, &offsets[1], bytes_of_offsets(entries));
  if (bytes < old_bytes) data = store.edit(key, bytes).data();
  return Page({data, bytes});
}

// Stores both halves of the page, and leaves the parent's entry for the right one in entry_. A root becomes the parent.
void OrderedStore::split(const Group& group, int64_t page, const Page& full) {
  const size_t middle = full.size() / 2;
  RS_CHECK(middle > 0, "both halves have entries");
  std::string_view separator = full[middle].row;
  if (!full.is_branch())  // The shortest prefix that exceeds the previous row suffices.
    separator = separator.substr(0, std::ranges::mismatch(separator, full[middle - 1].row).in1 - separator.begin() + 1);
  const int64_t right = ++last_page_, left = page == kRoot ? ++last_page_ : page;
  entry_.clear();
  if (page == kRoot) put_page_entry("", left, &entry_);
  put_page_entry(separator, right, &entry_);
  write(group, right, Page::make(full.kind(), full.entries(middle, full.size()), &right_));
  write(group, left, Page::make(full.kind(), full.entries(0, middle), &left_));
  if (page == kRoot) write(group, kRoot, Page::make(kBranchBit, entry_, &left_));
}

void OrderedStore::lift_only_child(const Group& group, Page root) {
  while (root.is_branch() && root.size() == 1) {
    const int64_t child = root[0].number;
    root = Page(left_.assign(read(group, child)));
    erase(group, child);
    root.size() == 0 ? erase(group, kRoot) : write(group, kRoot, root.bytes());
  }
}

int64_t OrderedStore::step_back(const Group& group, std::string* row) {
  for (std::string limit = *row;;) {
    const Leaf leaf = find_leaf(group, limit, true);
    const Page page(leaf.bytes);
    if (const size_t end = page.search(limit, true); end > 0) {
      const PageEntry entry = page[end - 1];
      row->assign(entry.row);
      return entry.number;
    }
    if (!leaf.lower) return 0;
    limit.assign(*leaf.lower);
  }
}

void OrderedStore::clear() {
  RS_CHECK(!has_scanned_roots_, "no scan is under way");
  roots_.clear();
  pages_.clear();
}

void OrderedStore::clear(const Group& only_group) {
  pages_.keys() == 0 && !roots_.has_spilled() ? roots_.erase(only_group) : clear();
}

StatusOr<bool> OrderedStore::scan_step(const Visit& visit) {
  const size_t prefix = has_scanned_roots_ ? sizeof last_page_ : 0;
  const auto visit_page = [&](const StateStore::Entry& stored) {
    const Page page(stored.value);
    const std::string_view entries = page.is_branch() ? "" : page.entries(0, page.size());
    for (size_t offset = 0; offset < entries.size();) {
      const PageEntry entry = entry_at(entries, offset);
      visit(stored.key.bytes.substr(prefix), entry.row, entry.number);
      offset = entry.end;
    }
  };
  RS_ASSIGN_OR_RETURN(is_done, (has_scanned_roots_ ? pages_ : roots_).scan_step(visit_page));
  return is_done && std::exchange(has_scanned_roots_, !has_scanned_roots_);
}

Status OrderedStore::make_room() {
  RS_RETURN_IF_ERROR(roots_.make_room());
  return pages_.make_room();
}

void OrderedStore::Cursor::seek(const Group& group, std::string_view from) {
  group_ = group;
  load(from);
  next();
}

void OrderedStore::Cursor::load(std::string_view from) {
  const Leaf leaf = store_.find_leaf(group_, from, false);
  const Page page(leaf.bytes);
  leaf_.assign(page.entries(page.search(from, true), page.size()));
  has_upper_ = leaf.upper.has_value();
  if (has_upper_) upper_.assign(*leaf.upper);
  next_ = 0;
}

void OrderedStore::Cursor::next() {
  while (next_ == leaf_.size() && has_upper_) load(from_.assign(upper_));
  RS_CHECK(next_ <= leaf_.size(), "the cursor is within its copy of the leaf");
  const PageEntry entry = next_ < leaf_.size() ? entry_at(leaf_, next_) : PageEntry{.end = next_};
  row_ = entry.row;
  count_ = entry.number;
  next_ = entry.end;
}
}  // namespace rs::weighted
