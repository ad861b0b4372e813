// A page is one byte that tells a leaf from a branch, followed by entries in order. An entry is a row with its length,
// and a zigzag number: the count in a leaf, and the child's page in a branch. The first row of a branch is ignored.
#include "operators/weighted/ordered_store.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "engine/log/entries.h"
#include "operators/aggregate/stats/big_number.h"

namespace rs::weighted {
namespace {
constexpr char kLeafPage = 'L', kBranchPage = 'B';
// A page is split when it has both the bytes and the entries of either pair.
constexpr size_t kSmallPageBytes = 1024, kSmallPageEntries = 24, kLargePageBytes = 16384, kLargePageEntries = 4;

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

// Returns the offset of the first entry of a leaf that is not less than the row, or the size of the leaf.
size_t lower_bound_in(std::string_view leaf, std::string_view row) {
  size_t offset = 1;
  while (offset < leaf.size()) {
    const PageEntry entry = entry_at(leaf, offset);
    if (entry.row >= row) break;
    offset = entry.end;
  }
  return offset;
}

// Returns the offset of the middle entry, or zero if the page is small enough.
size_t split_offset(std::string_view page) {
  if (page.size() <= kSmallPageBytes) return 0;
  size_t entries = 0, middle = 1;
  for (size_t offset = 1; offset < page.size(); offset = entry_at(page, offset).end) ++entries;
  if (entries < (page.size() > kLargePageBytes ? kLargePageEntries : kSmallPageEntries)) return 0;
  for (size_t i = 0; i < entries / 2; ++i) middle = entry_at(page, middle).end;
  return middle;
}
}  // namespace

StateStore::Key OrderedStore::page_key(const Group& group, int64_t page) {
  key_.clear();
  put_fixed(&key_, page);
  return {key_.append(group.bytes), hash64(std::string_view(key_).substr(0, sizeof page))};
}

// A missing page reads as an empty leaf. Unless it is a root, the disk has failed, which make_room() reports.
std::string_view OrderedStore::read(const Group& group, int64_t page) {
  const std::optional<StateStore::Entry> found = page == kRoot ? roots_.get(group) : pages_.get(page_key(group, page));
  return found ? found->value : std::string_view(&kLeafPage, 1);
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
  while (leaf.bytes[0] == kBranchPage) {
    PageEntry chosen = entry_at(leaf.bytes, 1);
    size_t begin = 1;
    while (chosen.end < leaf.bytes.size()) {
      const PageEntry next = entry_at(leaf.bytes, chosen.end);
      if (is_before_row ? next.row >= row : next.row > row) {
        leaf.upper = next.row;
        break;
      }
      leaf.lower = next.row;
      begin = std::exchange(chosen, next).end;
    }
    path_.push_back({leaf.page, begin, chosen.end});
    leaf.page = chosen.number;
    leaf.bytes = read(group, leaf.page);
  }
  return leaf;
}

int64_t OrderedStore::add(const Group& group, std::string_view row, int64_t weight) {
  RS_CHECK(weight != 0, "a change has a weight");
  const Leaf leaf = find_leaf(group, row, false);
  const size_t offset = lower_bound_in(leaf.bytes, row);
  PageEntry old{.row = row, .end = offset};
  if (offset < leaf.bytes.size())
    if (const PageEntry next = entry_at(leaf.bytes, offset); next.row == row) old = next;
  const auto count = static_cast<int64_t>(static_cast<uint64_t>(old.number) + static_cast<uint64_t>(weight));
  edited_.assign(leaf.bytes.substr(0, offset));
  if (count != 0) put_page_entry(row, count, &edited_);
  edited_.append(leaf.bytes.substr(old.end));
  store_edited(group, leaf.page);
  return count;
}

// Stores edited_ as this page, to which path_ leads, and then repairs its ancestors.
void OrderedStore::store_edited(const Group& group, int64_t page) {
  while (true) {
    if (edited_.size() == 1) {
      erase(group, page);
      if (page == kRoot) return;
      RS_CHECK(!path_.empty(), "only the root has no parent");
      const Turn parent = path_.back();
      path_.pop_back();
      page = parent.page;
      edited_.assign(read(group, page)).erase(parent.begin, parent.end - parent.begin);
    } else if (page == kRoot && edited_[0] == kBranchPage && entry_at(edited_, 1).end == edited_.size()) {
      const int64_t only_child = entry_at(edited_, 1).number;
      edited_.assign(read(group, only_child));
      erase(group, only_child);
    } else if (const size_t middle = split_offset(edited_); middle != 0) {
      page = split_edited(group, page, middle);
    } else {
      return write(group, page, edited_);
    }
  }
}

// Stores both halves of edited_, replaces it with their parent, and returns the number of that.
int64_t OrderedStore::split_edited(const Group& group, int64_t page, size_t middle) {
  RS_CHECK(middle > 1 && middle < edited_.size(), "both halves have entries");
  std::string_view separator = entry_at(edited_, middle).row;
  if (edited_[0] == kLeafPage) {  // The shortest prefix that exceeds the previous row suffices.
    PageEntry previous = entry_at(edited_, 1);
    while (previous.end < middle) previous = entry_at(edited_, previous.end);
    separator = separator.substr(0, std::ranges::mismatch(separator, previous.row).in1 - separator.begin() + 1);
  }
  const int64_t right = ++last_page_, left = page == kRoot ? ++last_page_ : page;
  separator_.clear();
  put_page_entry(separator, right, &separator_);
  write(group, right, sibling_.assign(1, edited_[0]).append(edited_, middle));
  write(group, left, std::string_view(edited_).substr(0, middle));
  if (page == kRoot) {
    put_page_entry("", left, &edited_.assign(1, kBranchPage));
    edited_.append(separator_);
    return kRoot;
  }
  RS_CHECK(!path_.empty(), "only the root has no parent");
  const Turn parent = path_.back();
  path_.pop_back();
  edited_.assign(read(group, parent.page)).insert(parent.end, separator_);
  return parent.page;
}

int64_t OrderedStore::step_back(const Group& group, std::string* row) {
  for (std::string limit = *row;;) {
    const Leaf leaf = find_leaf(group, limit, true);
    if (const size_t end = lower_bound_in(leaf.bytes, limit); end > 1) {
      PageEntry entry = entry_at(leaf.bytes, 1);
      while (entry.end < end) entry = entry_at(leaf.bytes, entry.end);
      row->assign(entry.row);
      return entry.number;
    }
    if (!leaf.lower) return 0;
    limit.assign(*leaf.lower);
  }
}

void OrderedStore::clear(const Group& only_group) {
  RS_CHECK(!has_scanned_roots_, "no scan is under way");
  if (pages_.keys() == 0 && !roots_.has_spilled()) return roots_.erase(only_group);
  roots_.clear();
  pages_.clear();
}

StatusOr<bool> OrderedStore::scan_step(const Visit& visit) {
  const size_t prefix = has_scanned_roots_ ? sizeof last_page_ : 0;
  const auto visit_page = [&](const StateStore::Entry& page) {
    for (size_t offset = 1; page.value[0] == kLeafPage && offset < page.value.size();) {
      const PageEntry entry = entry_at(page.value, offset);
      visit(page.key.bytes.substr(prefix), entry.row, entry.number);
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
  leaf_.assign(leaf.bytes.substr(lower_bound_in(leaf.bytes, from)));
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
