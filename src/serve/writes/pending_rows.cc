#include "serve/writes/pending_rows.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/hash.h"
#include "format/text/scan.h"
#include "pgwire/replies.h"

namespace rs::serve {
namespace {
size_t place_of_view(const WritableTable& table, const Catalog& catalog) {
  return static_cast<size_t>(std::ranges::find(catalog.views, table.view_id(), &views::Definition::id) -
                             catalog.views.begin());
}

StatusOr<std::optional<std::string>> committed_row(WritableTable* table, const WritableTable::Key& key,
                                                   const PendingRows::Committed& views) {
  return table->find(key, &views.snapshot, place_of_view(*table, views.catalog));
}

uint64_t hash_of_row(WritableTable* table, std::string_view row) {
  return row.empty() ? 0 : table->hash_of(table->values_of(row));
}
}  // namespace

Status transaction_too_large() {
  return pgwire::sql_error(
      ErrorId::kQueryLimit, "54000",
      absl::StrCat("a transaction can write ", kMostWrittenRows, " rows and ", kMostWrittenBytes >> 20, " MiB"),
      "commit the rows in parts, or make their file the source of a table");
}

const PendingRows::Rows* PendingRows::find_table(uint64_t view_id) const {
  const auto found = std::ranges::find_if(tables_, [view_id](const Rows& rows) {
    return rows.table->view_id() == view_id && (!rows.by_key.empty() || !rows.appended.empty());
  });
  return found != tables_.end() ? &*found : nullptr;
}

PendingRows::Rows& PendingRows::rows_of(const Table& table) {
  const auto found =
      std::ranges::find(tables_, table->view_id(), [](const Rows& rows) { return rows.table->view_id(); });
  return found != tables_.end() ? *found : tables_.emplace_back(table);
}

Status PendingRows::check_size() const {
  return count_ > kMostWrittenRows || bytes_ > kMostWrittenBytes ? transaction_too_large() : Ok();
}

StatusOr<std::optional<std::string>> PendingRows::find(const Table& table, const WritableTable::Key& key,
                                                       const Committed& views) {
  const Rows& rows = rows_of(table);
  const auto own = rows.by_key.find(key.bytes);
  if (own == rows.by_key.end()) return committed_row(table.get(), key, views);
  return own->second.row.empty() ? std::nullopt : std::optional(own->second.row);
}

// A row counts each time that it is written, which also bounds what can be taken back.
Status PendingRows::put(const Table& table, WritableTable::Key key, const std::optional<std::string>& former,
                        std::string row, const Committed& views) {
  Rows& rows = rows_of(table);
  const auto [entry, is_new] = rows.by_key.try_emplace(std::move(key.bytes));
  if (keeps_undos_)
    undos_.push_back({&rows, count_, bytes_, 0, entry->first, is_new ? std::nullopt : std::optional(entry->second)});
  if (is_new) entry->second = {"", former ? hash_of_row(table.get(), *former) : 0, key.part_bytes};
  ++count_;
  bytes_ += std::max(row.size(), entry->first.size() - key.part_bytes);
  entry->second.row = std::move(row);
  first_epoch_ = std::min(first_epoch_, views.snapshot.header().epoch);
  return check_size();
}

Status PendingRows::append(const Table& table, std::string_view row) {
  Rows& rows = rows_of(table);
  if (keeps_undos_) undos_.push_back({&rows, count_, bytes_, rows.appended.size()});
  rows.appended.append(row).push_back('\n');
  ++count_;
  bytes_ += row.size();
  return check_size();
}

size_t PendingRows::mark() {
  keeps_undos_ = true;
  return undos_.size();
}

void PendingRows::roll_back_to(size_t mark) {
  for (; undos_.size() > mark; undos_.pop_back()) {
    Undo& undo = undos_.back();
    undo.rows->appended.resize(undo.appended_bytes);
    undo.rows->by_key.erase(undo.key);
    if (undo.former) undo.rows->by_key.emplace(undo.key, *std::move(undo.former));
    count_ = undo.count;
    bytes_ = undo.bytes;
  }
}

Status PendingRows::check_readable(const views::Definition& view, const Catalog& catalog) const {
  for (const Rows& rows : tables_)
    if (rows.table->feeds(view.name, catalog) && find_table(rows.table->view_id()) != nullptr)
      return pgwire::sql_error(ErrorId::kReadOnlyViews, "0A000",
                               absl::StrCat("reading uncommitted rows through a view is not supported: ", view.name,
                                            " depends on ", rows.table->name(), ", which this transaction has written"),
                               "read the view after COMMIT, or read the table itself");
  return Ok();
}

Status PendingRows::scan(size_t view, std::span<const views::KeyRange> ranges, const Committed& views,
                         const views::Snapshot::VisitRow& visit) {
  const Rows& rows = *find_table(views.catalog.views[view].id);
  bool goes_on = true;
  const auto visit_committed = [&](std::string_view key, const views::CountedRow& counted) {
    if (rows.by_key.empty() || !rows.by_key.contains(rows.table->key_of_stored(counted.row).bytes))
      goes_on = visit(key, counted);
    return goes_on;
  };
  const auto visit_own = [&](std::string_view row) { goes_on = goes_on && (row.empty() || visit("", {1, row})); };
  for (const views::KeyRange& range : ranges)
    if (goes_on) RS_RETURN_IF_ERROR(views.snapshot.scan(view, range, visit_committed));
  for_each_line(rows.appended, visit_own);
  const views::KeyRange all;
  const bool seeks_by_key = !ranges.empty() && ranges[0].index == 0;
  for (const views::KeyRange& range : seeks_by_key ? ranges : std::span(&all, 1))
    for (auto own = rows.by_key.lower_bound(range.from);
         goes_on && own != rows.by_key.end() && own->first.compare(0, range.through.size(), range.through) <= 0; ++own)
      visit_own(own->second.row);
  return Ok();
}

bool PendingRows::has_same_tables(const Catalog& catalog) const {
  return std::ranges::all_of(
      tables_, [&catalog](const Rows& rows) { return place_of_view(*rows.table, catalog) < catalog.views.size(); });
}

StatusOr<bool> PendingRows::is_current(const Committed& views) const {
  if (!has_same_tables(views.catalog)) return false;
  if (views.snapshot.header().epoch == first_epoch_) return true;
  for (const Rows& rows : tables_) {
    for (const auto& [key, entry] : rows.by_key) {
      RS_ASSIGN_OR_RETURN(row, committed_row(rows.table.get(), {key, entry.part_bytes}, views));
      if (hash_of_row(rows.table.get(), row.value_or("")) != entry.committed_hash) return false;
    }
  }
  return true;
}

// W4: each of these changes its view, which therefore shows the epoch of the commit.
std::vector<table::Changes> PendingRows::changes() const {
  std::vector<table::Changes> all;
  for (const Rows& rows : tables_) {
    table::Changes changes{.table = rows.table->config(), .lines = rows.appended};
    for (const auto& [bytes, entry] : rows.by_key) {
      if (entry.committed_hash == 0 ? entry.row.empty()
                                    : hash_of_row(rows.table.get(), entry.row) == entry.committed_hash)
        continue;
      const std::string key = bytes.substr(entry.part_bytes);
      changes.keys.push_back(hash64(key));
      absl::StrAppend(&changes.lines, R"({"key":")", absl::WebSafeBase64Escape(key), R"(","value":)",
                      entry.row.empty() ? "null" : entry.row, "}\n");
    }
    if (!changes.lines.empty()) all.push_back(std::move(changes));
  }
  return all;
}
}  // namespace rs::serve
