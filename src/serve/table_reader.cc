#include "serve/table_reader.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/str_cat.h"
#include "format/text/scan.h"
#include "rows/formats/format.h"
#include "rows/value/convert.h"
#include "serve/seek.h"
#include "serve/writes/pending_rows.h"

namespace rs::serve {
namespace {
constexpr const char* kStalePlan = "the views have been changed";
constexpr size_t kBlockBytes = 32u << 10;

// Returns what JSON adds to a binary row: the names, the punctuation, and the digits of numbers and dates.
size_t spelling_bytes(const std::vector<DataType>& columns) {
  constexpr size_t kBytesBesideName = 12;
  size_t bytes = 0;
  for (const DataType& column : columns) bytes += column.name.size() + kBytesBesideName;
  return bytes;
}
}  // namespace

bool is_stale_plan(const Status& error) { return error == absl::AbortedError(kStalePlan); }

TableReader::TableReader(Database* database, uint64_t catalog, const Settings& settings,
                         std::span<const std::string> parameters, const UsedColumns& used)
    : database_(*database), catalog_(catalog), settings_(settings), used_(used) {
  for (size_t number = 1; number <= parameters.size(); ++number)
    absl::StrAppend(&members_, ",\"", sql::parameter_member(number), "\":", parameters[number - 1]);
  members_ += "}\n";
  if (parameters.empty()) return;
  thread_local rows::JsonReader json;
  std::vector<std::pair<rows::Value, rows::Value>> members;
  json.members(rows::Value::of_json(arena_.copy("{" + members_.substr(1, members_.size() - 2))), &arena_, &members);
  for (const auto& [name, value] : members) values_.push_back(value);
}

Status TableReader::take_snapshot() {
  if (snapshot_) return Ok();
  RS_ASSIGN_OR_RETURN(snapshot, database_.snapshot());
  if (Catalog::version_of(snapshot.get()) != catalog_ || database_.catalog().version != catalog_)
    return absl::AbortedError(kStalePlan);
  snapshot_ = std::move(snapshot);
  return Ok();
}

Status TableReader::read(const sql::TableRead& table, size_t first_block_bytes, const Take& take) {
  RS_RETURN_IF_ERROR(take_snapshot());
  const std::vector<rows::RowLayout>& layouts = database_.catalog().layouts;
  const std::vector<bool>* const used = table.table < layouts.size() ? &used_.at(table.table) : nullptr;
  // A binary row has no parameters, and is copied with its unused columns, which may be long.
  const bool keeps_binary =
      used != nullptr && values_.empty() && 2 * std::ranges::count(*used, true) > std::ssize(*used);
  const size_t spelling = keeps_binary ? spelling_bytes(database_.catalog().tables[table.table].columns) : 0;
  TextBuffer lines;
  Status status;
  bool has_enough = false;
  size_t block_bytes = first_block_bytes;
  RS_RETURN_IF_ERROR(visit_rows(table, [&](std::string_view, const views::CountedRow& counted) {
    for (int64_t copy = 0; copy < counted.count && status.ok() && !has_enough; ++copy) {
      if (keeps_binary && rows::is_binary_row(counted.row)) {
        lines.append(counted.row).push_back('\n');
        saved_bytes_ += spelling;
      } else {
        const size_t begin = lines.size();
        used != nullptr ? layouts[table.table].put_json(counted.row, &lines, used) : void(lines.append(counted.row));
        lines.cut(lines.size() - 1);
        lines.append(std::string_view(members_).substr(lines.size() == begin + 1 && !values_.empty() ? 1 : 0));
      }
      if (lines.size() < block_bytes) continue;
      status = take(lines.view(), &has_enough);
      lines.clear();
      block_bytes = kBlockBytes;
    }
    return status.ok() && !has_enough;
  }));
  return status.ok() && !lines.empty() ? take(lines.view(), &has_enough) : status;
}

Status TableReader::visit_rows(const sql::TableRead& table, const views::Snapshot::VisitRow& visit) {
  const Catalog& catalog = database_.catalog();
  if (table.table == catalog.tables.size()) {
    for_each_line(database_.input_rows, [&](std::string_view row) { visit("", {1, row}); });
    return Ok();
  }
  if (table.table >= catalog.views.size()) {
    const std::string all =
        catalog.rows_of(table.table, snapshot_->header(), settings_, database_.deps().clock->wall_ns(),
                        [this] { return database_.read_status(); });
    for_each_line(all, [&](std::string_view row) { visit("", {1, row}); });
    return Ok();
  }
  RS_RETURN_IF_ERROR(snapshot_->check_has_result(table.table));
  const views::Definition& view = catalog.views[table.table];
  const auto ranges = [&] { return ranges_for(view, catalog.tables[table.table].columns, table.tests, values_); };
  if (PendingRows* const pending = database_.pending_rows) {
    pending->was_read = true;
    RS_RETURN_IF_ERROR(pending->check_readable(view, catalog));
    if (pending->has_rows_of(view)) return pending->scan(table.table, ranges(), {catalog, *snapshot_}, visit);
  }
  RS_ASSIGN_OR_RETURN(has_visited, visit_ends(table, visit));
  if (has_visited) return Ok();
  bool goes_on = true;
  const views::Snapshot::VisitRow until_stopped = [&](std::string_view key, const views::CountedRow& counted) {
    return goes_on = visit(key, counted);
  };
  for (const views::KeyRange& range : ranges())
    if (goes_on) RS_RETURN_IF_ERROR(snapshot_->scan(table.table, range, until_stopped));
  return Ok();
}

// Different values may have the same part of a key, so an end stops only where that part changes. Returns false if the
// view has no order for one of the ends.
StatusOr<bool> TableReader::visit_ends(const sql::TableRead& table, const views::Snapshot::VisitRow& visit) {
  const Catalog& catalog = database_.catalog();
  const std::vector<DataType>& columns = catalog.tables[table.table].columns;
  std::vector<EndRange> ranges;
  for (const sql::OrderEnd& end : end_rows_ == UINT64_MAX ? std::vector<sql::OrderEnd>() : table.ends.ends) {
    std::optional<EndRange> range = range_for_end(catalog.views[table.table], columns, table.tests, values_, end);
    if (!range) return false;
    ranges.push_back(*std::move(range));
  }
  has_sorted_rows_ |= ranges.size() == 1;
  for (size_t i = 0; i < ranges.size(); ++i) {
    const sql::OrderEnd& end = table.ends.ends[i];
    std::string last_part;
    uint64_t rows = 0;
    has_read_ends_ |= end.skips_nulls;
    RS_RETURN_IF_ERROR(
        snapshot_->scan(table.table, ranges[i].range, [&](std::string_view key, const views::CountedRow& counted) {
          const std::string_view part = views::first_key_part(columns[end.column], key.substr(ranges[i].prefix_bytes));
          if (rows >= end_rows_ && part != last_part) return !(has_read_ends_ = true);
          has_sorted_rows_ &= part != last_part && views::is_value_part(part);
          last_part = part;
          if (!end.skips_nulls || views::is_value_part(part)) rows += static_cast<uint64_t>(counted.count);
          return visit(key, counted);
        }));
  }
  return !ranges.empty();
}

bool TableReader::is_indexed(const sql::TableRead& table, size_t column) const {
  const std::vector<views::Definition>& views = database_.catalog().views;
  const auto has_column = [column](const std::vector<uint32_t>& order) {
    return std::ranges::count(order, column) > 0;
  };
  return table.table < views.size() &&
         (has_column(views[table.table].order()) ||
          std::ranges::any_of(views[table.table].indexes, has_column, &views::Index::columns));
}

double TableReader::estimated_rows(const sql::TableRead& table) const {
  const Catalog& catalog = database_.catalog();
  if (table.table >= catalog.views.size()) return 0;
  const auto all = static_cast<double>(snapshot_->header().rows[table.table]);
  const std::vector<views::KeyRange> ranges =
      ranges_for(catalog.views[table.table], catalog.tables[table.table].columns, table.tests, values_);
  if (ranges.empty() || (!ranges[0].from.empty() && ranges[0].from == ranges[0].through))
    return static_cast<double>(ranges.size());
  const double found = ranges[0].from.empty() && ranges[0].through.empty() ? all : std::sqrt(all);
  const bool has_end =
      !table.ends.ends.empty() && range_for_end(catalog.views[table.table], catalog.tables[table.table].columns,
                                                table.tests, values_, table.ends.ends[0]);
  return has_end ? std::min(found, static_cast<double>(end_rows_)) : found;
}

// The table with the fewest rows comes next, because its keys may narrow down others.
StatusOr<std::vector<Spool>> TableReader::copy(const std::vector<sql::TableRead>& tables, uint64_t end_rows,
                                               const FindKeys& find_keys) {
  if (!tables.empty()) RS_RETURN_IF_ERROR(take_snapshot());
  end_rows_ = end_rows;
  saved_bytes_ = 0;
  has_read_ends_ = has_sorted_rows_ = false;
  std::vector<sql::TableRead> narrowed = tables;
  std::vector<Spool> copies;
  std::vector<size_t> unread;
  std::vector<double> estimates;
  for (const sql::TableRead& table : tables) {
    unread.push_back(copies.size());
    copies.push_back(database_.new_spool());
    estimates.push_back(tables.size() > 1 ? estimated_rows(table) : 0);
  }
  const auto narrow_by = [&](std::optional<size_t> other) {
    for (const size_t place : unread) {
      for (const sql::JoinedKey& key : tables[place].joined_keys) {
        if (key.other_read != other || !is_indexed(tables[place], key.column)) continue;
        std::optional<sql::ColumnTest> test = find_keys(key, other ? &copies[*other] : nullptr);
        if (!test) continue;
        narrowed[place].tests.push_back(*std::move(test));
        estimates[place] = estimated_rows(narrowed[place]);
      }
    }
  };
  narrow_by(std::nullopt);
  while (!unread.empty()) {
    const size_t next = *std::ranges::min_element(unread, {}, [&estimates](size_t place) { return estimates[place]; });
    std::erase(unread, next);
    Spool& copy = copies[next];
    RS_RETURN_IF_ERROR(read(narrowed[next], kBlockBytes, [&](std::string_view lines, bool*) {
      return copy.append(lines).ok() ? database_.check_time() : copy.status();
    }));
    narrow_by(next);
  }
  return copies;
}
}  // namespace rs::serve
