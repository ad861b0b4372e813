#include "connectors/postgres/cutover/row_balance.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <ranges>
#include <utility>

#include "base/bytes.h"
#include "base/hash.h"

namespace rs::postgres {
namespace {
constexpr size_t kBytesOfEntry = 80;  // Without its text.

Cells cells_of(const OwnedRow& row) {
  Cells cells;
  for (const OwnedCell& cell : row) cells.push_back({cell.kind, cell.text});
  return cells;
}

void put_cell_bytes(const Cell& cell, std::string* out) {
  out->push_back(cell.kind == Cell::Kind::kNull ? 'n' : 'v');
  if (cell.kind != Cell::Kind::kNull) put_string(out, cell.text);
}

std::string row_bytes(const Cells& row) {
  std::string bytes;
  for (const Cell& cell : row) put_cell_bytes(cell, &bytes);
  return bytes;
}

std::vector<std::optional<std::string>> values_in(std::string_view bytes) {
  std::vector<std::optional<std::string>> values;
  for (ByteReader in(bytes); !in.done();)
    values.push_back(in.fixed<char>() == 'n' ? std::nullopt : std::optional(std::string(in.string())));
  return values;
}
}  // namespace

std::string RowBalance::key_of(const Cells& row) const {
  if (key_.empty()) return row_bytes(row);
  std::string key;
  for (const size_t column : key_) put_cell_bytes(row[column], &key);
  return key;
}

std::string RowBalance::entry_of(const Cells& row) const {
  std::string entry = key_of(row);
  put_fixed(&entry, key_.empty() ? uint64_t{0} : hash64(row_bytes(row)));
  return entry;
}

void RowBalance::add(const std::string& entry, int64_t copies) {
  const auto [found, is_new] = counts_.try_emplace(entry, Count{.order = added_++});
  int64_t& count = found->second.copies;
  if (is_new) bytes_ += entry.size() + kBytesOfEntry;
  distance_ -= static_cast<uint64_t>(std::abs(count));
  count += copies;
  distance_ += static_cast<uint64_t>(std::abs(count));
  if (count != 0) return;
  bytes_ -= entry.size() + kBytesOfEntry;
  counts_.erase(found);
}

void RowBalance::expect(const RowChange& change) {
  if (!key_.empty() && !change.old_row.empty()) expected_.try_emplace(key_of(cells_of(change.old_row)));
}

void RowBalance::add_source(const Cells& row) {
  add(entry_of(row), 1);
  ++source_rows_;
  const auto expected = expected_.empty() ? expected_.end() : expected_.find(key_of(row));
  if (expected == expected_.end()) return;
  for (const Cell& cell : row) expected->second.push_back({cell.kind, std::string(cell.text)});
}

void RowBalance::change_source(const Cells& row, int64_t copies) {
  add(undo_.emplace_back(entry_of(row), copies).first, copies);
  source_rows_ += copies;
}

void RowBalance::apply(const RowChange& change) {
  OwnedRow before = change.old_row, after = change.new_row;
  if (!key_.empty() && !before.empty()) before = std::exchange(expected_[key_of(cells_of(change.old_row))], {});
  if (!before.empty()) change_source(cells_of(before), -1);
  if (after.empty()) return;
  for (size_t i = 0; i < before.size(); ++i)
    if (after[i].kind == Cell::Kind::kUnchanged) after[i] = before[i];
  const Cells cells = cells_of(after);
  change_source(cells, 1);
  if (!key_.empty()) expected_[key_of(cells)] = after;
}

void RowBalance::undo() {
  for (const auto& [entry, copies] : std::exchange(undo_, {})) {
    add(entry, -copies);
    source_rows_ -= copies;
  }
}

RowDifferences RowBalance::differences(size_t most_named) const {
  struct Sides {
    uint64_t in_source = 0, in_copy = 0, order = UINT64_MAX;
  };
  std::map<std::string_view, Sides> keys;
  for (const auto& [entry, count] : counts_) {
    Sides& sides = keys[std::string_view(entry).substr(0, entry.size() - sizeof(uint64_t))];
    (count.copies > 0 ? sides.in_source : sides.in_copy) += static_cast<uint64_t>(std::abs(count.copies));
    sides.order = std::min(sides.order, count.order);
  }
  RowDifferences found{.source_rows = static_cast<uint64_t>(source_rows_)};
  std::map<uint64_t, std::pair<DifferingRow::Kind, std::string_view>> first;
  for (const auto& [key, sides] : keys) {
    using enum DifferingRow::Kind;
    const uint64_t changed = std::min(sides.in_source, sides.in_copy);
    found.changed += changed;
    found.missing += sides.in_source - changed;
    found.extra += sides.in_copy - changed;
    first[sides.order] = {changed > 0 ? kChanged : sides.in_source > 0 ? kMissing : kExtra, key};
    if (first.size() > most_named) first.erase(std::prev(first.end()));
  }
  for (const auto& [kind, key] : first | std::views::values) found.first.push_back({kind, values_in(key)});
  return found;
}

size_t apply_until_closest(std::span<const std::vector<RowChange>> transactions, std::span<RowBalance> balances) {
  uint64_t distance = 0;
  for (const RowBalance& balance : balances) distance += balance.distance();
  uint64_t least = distance;
  size_t closest = 0;
  for (size_t applied = 0; applied < transactions.size() && least > 0;) {
    for (const RowChange& change : transactions[applied++]) {
      RowBalance& balance = balances[change.table];
      distance -= balance.distance();
      balance.apply(change);
      distance += balance.distance();
    }
    if (distance >= least) continue;
    least = distance;
    closest = applied;
    std::ranges::for_each(balances, &RowBalance::keep);
  }
  std::ranges::for_each(balances, &RowBalance::undo);
  return closest;
}
}  // namespace rs::postgres
