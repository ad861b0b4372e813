#include "views/comparison.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "views/layout.h"

namespace rs::views {
namespace {
constexpr uint64_t kMostComparedChangeBytes = 16U << 20;

struct ScannedRow {
  std::string_view key;  // Without the prefix of its table.
  CountedRow counted;
};

// Returns some rows from a key on, and before *until if that is set. It lowers *until to the first row that it omits.
std::vector<ScannedRow> scan_rows(io::SortedEntries* file, const std::string& prefix, const std::string& from,
                                  std::optional<std::string>* until) {
  constexpr size_t kRowsOfScan = 16384;
  std::vector<ScannedRow> rows;
  file->scan(prefix + from, [&](std::string_view key, std::string_view value) {
    if (!key.starts_with(prefix)) return false;
    key.remove_prefix(prefix.size());
    if (*until && key >= **until) return false;
    if (rows.size() == kRowsOfScan) {
      *until = key;
      return false;
    }
    rows.push_back({key, read_counted_row(value)});
    return true;
  });
  return rows;
}
}  // namespace

Comparison::Comparison(uint32_t old_table, uint32_t new_table)
    : old_prefix_(table_prefix(old_table)), new_prefix_(table_prefix(new_table)) {}

bool Comparison::is_valid() const { return changed_bytes_ <= kMostComparedChangeBytes; }
bool Comparison::is_too_large() const { return found_bytes_ > kKeptChangeBytes + kMostComparedChangeBytes; }

bool Comparison::scan_step(io::SortedEntries* file) {
  if (!scan_from_ || !is_valid() || is_too_large()) return true;
  std::optional<std::string> until;
  std::vector<ScannedRow> olds = scan_rows(file, old_prefix_, *scan_from_, &until);
  const std::vector<ScannedRow> news = scan_rows(file, new_prefix_, *scan_from_, &until);
  if (until) olds.erase(std::ranges::lower_bound(olds, *until, {}, &ScannedRow::key), olds.end());
  for (auto old = olds.cbegin(), next = news.cbegin(); old != olds.cend() || next != news.cend();) {
    const int order = old == olds.cend() ? 1 : next == news.cend() ? -1 : old->key.compare(next->key);
    if (order != 0 || old->counted.count != next->counted.count) {
      const ScannedRow& row = order <= 0 ? *old : *next;
      keys_.emplace_hint(keys_.end(), row.key);
      found_bytes_ += row.counted.row.size();
    }
    if (order <= 0) ++old;
    if (order >= 0) ++next;
  }
  scan_from_ = std::move(until);
  return false;
}

void Comparison::note_change(std::string_view key, size_t row_bytes) {
  if (!is_valid() || (!key.starts_with(old_prefix_) && !key.starts_with(new_prefix_))) return;
  changed_bytes_ += row_bytes;
  keys_.emplace(key.substr(kTablePrefixBytes));
}

std::optional<std::string> Comparison::take_key() {
  return keys_.empty() ? std::nullopt : std::optional(std::move(keys_.extract(keys_.begin()).value()));
}
}  // namespace rs::views
