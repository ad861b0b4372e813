#include "sim/changes/change_log.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/time.h"
#include "connectors/changes.h"

namespace rs::sim {
namespace {
using RowsById = std::map<int64_t, ModelRow>;
using ChangeLines = std::vector<std::string>;

std::string json_cell(const ModelCell& cell) { return cell ? absl::StrCat(*cell) : "null"; }

std::string json_members(int64_t id, const ModelRow& row) {
  return absl::StrCat("\"id\":", id, ",\"k\":", json_cell(row.k), ",\"v\":", json_cell(row.v), ",\"t\":", row.t);
}

class ChangeLogWriter {
 public:
  ChangeLogWriter(const ChangeLogOptions& options, io::SimRandom* random) : options_(options), random_(*random) {}

  ChangeLog write() {
    log_.commits[0] = {};
    const uint64_t flawed = options_.deletes_missing_row ? random_.below(options_.transactions) : UINT64_MAX;
    if (options_.group_rows > 0) fill_group();
    for (uint64_t number = 0; number < options_.transactions; ++number) {
      if (random_.below(3) > 0) now_ns_ += static_cast<int64_t>(random_.below(4 * kMillisecond));
      if (number == flawed) delete_missing_row();
      if (can_hold() && random_.below(4) == 0) {
        held_transaction();
      } else {
        change_tables();
        commit();
      }
    }
    return std::move(log_);
  }

 private:
  size_t tables() const { return options_.spellings.size(); }
  bool can_update(size_t table) const { return options_.spellings[table] != ChangeSpelling::kAppends; }
  bool can_delete(size_t table) const {
    return can_update(table) && options_.spellings[table] != ChangeSpelling::kUpserts;
  }
  bool can_hold() const {
    return options_.has_batches &&
           std::ranges::count(options_.spellings, ChangeSpelling::kMessages) == std::ssize(options_.spellings);
  }

  ModelCell draw_cell(int64_t low, uint64_t count) {
    return random_.below(8) == 0 ? ModelCell() : low + static_cast<int64_t>(random_.below(count));
  }

  ModelRow draw_row() {
    const uint64_t spread = options_.group_rows + 8;
    ModelRow row{draw_cell(0, 3), draw_cell(-2, spread), static_cast<int64_t>(random_.below(2 * spread))};
    if (options_.has_batches) row.t = versions_[row.k];
    return row;
  }

  void fill_group() {
    for (uint64_t left = options_.group_rows; left > 0; --left) {
      ModelRow row = draw_row();
      if (random_.below(20) > 0) row.k = 1;
      put(0, next_id_++, row);
      if (random_.below(options_.group_rows) < 3) commit();
    }
    commit();
  }

  // Replaces the row with this id, or deletes it, and spells that change.
  void put(size_t table, int64_t id, const std::optional<ModelRow>& row) {
    RowsById& rows = rows_[table];
    const std::optional<ModelRow> old = rows.contains(id) ? std::optional(rows[id]) : std::nullopt;
    RS_CHECK(row || old, "only a row that exists is deleted");
    RS_CHECK(!old || (row ? can_update(table) : can_delete(table)), "the input can spell this change");
    rows.erase(id);
    if (row) rows[id] = *row;
    const std::string object = row ? absl::StrCat("{", json_members(id, *row), "}") : "null";
    ChangeLines& lines = lines_[table];
    switch (options_.spellings[table]) {
      case ChangeSpelling::kAppends:
      case ChangeSpelling::kUpserts:
        return lines.push_back(object + "\n");
      case ChangeSpelling::kWeights:
        if (old) lines.push_back(absl::StrCat("{", json_members(id, *old), ",\"weight\":-1}\n"));
        if (row) lines.push_back(absl::StrCat("{", json_members(id, *row), ",\"weight\":1}\n"));
        return;
      case ChangeSpelling::kDebezium:  // As with PostgreSQL's default, the old row has only its key.
        return lines.push_back(absl::StrCat("{\"before\":", row ? "null" : absl::StrCat("{", json_members(id, {}), "}"),
                                            ",\"after\":", object, ",\"op\":\"",
                                            !old  ? "c"
                                            : row ? "u"
                                                  : "d",
                                            "\"}\n"));
      case ChangeSpelling::kMessages:
        return lines.push_back(absl::StrCat("{\"key\":\"", id, "\",\"value\":", object, "}\n"));
    }
  }

  template <class Matches>
  void delete_where(size_t table, const Matches& matches) {
    for (const auto& [id, row] : RowsById(rows_[table]))
      if (matches(row)) put(table, id, std::nullopt);
  }

  // Bulk deletions empty whole groups, and take away all leaders of a large one.
  void change_row(size_t table) {
    const uint64_t kind = random_.below(20);
    const RowsById& rows = rows_[table];
    if (rows.empty() || kind < 9 || !can_update(table)) return put(table, next_id_++, draw_row());
    const auto [id, old] = *std::next(rows.begin(), static_cast<std::ptrdiff_t>(random_.below(rows.size())));
    if (kind == 9) return put(table, next_id_++, old);
    if (kind == 10) return put(table, id, old);
    if (kind < 13) return put(table, id, ModelRow{old.k, draw_row().v, old.t});
    if (kind < 15 || !can_delete(table)) return put(table, id, draw_row());
    const bool is_large = rows.size() > 100;
    if (kind < (is_large ? 16 : 19)) return put(table, id, std::nullopt);
    if (!is_large) return delete_where(table, [k = old.k](const ModelRow& row) { return row.k == k; });
    const auto edge = static_cast<int64_t>(random_.below(options_.group_rows / 4));
    const auto last = static_cast<int64_t>(2 * options_.group_rows);
    if (kind < 18) return delete_where(table, [&](const ModelRow& row) { return row.v && *row.v < edge; });
    delete_where(table, [&](const ModelRow& row) { return kind == 18 ? row.t < edge : row.t > last - edge; });
  }

  void raise_version() {
    const ModelCell key = draw_cell(0, 3);
    const int64_t version = ++versions_[key];
    for (size_t table = 0; table < tables(); ++table)
      for (const auto& [id, row] : RowsById(rows_[table]))
        if (row.k == key) put(table, id, ModelRow{key, row.v, version});
  }

  // Without batches, only one piece is sure to stay in one epoch, so a transaction changes one table.
  void change_tables() {
    const size_t table = random_.below(tables());
    for (uint64_t left = random_.between(1, 4); left > 0; --left)
      change_row(options_.has_batches ? random_.below(tables()) : table);
    if (options_.has_batches && random_.coin()) raise_version();
  }

  void add_piece(size_t table, const std::string& text, bool continues_batch) {
    RS_CHECK(text.ends_with('\n'), "a piece has whole lines");
    std::string& all = log_.texts[table];
    log_.pieces.push_back(
        {table, all.size(), all.size() + text.size(), now_ns_, continues_batch, std::exchange(begins_epoch_, false)});
    all += text;
  }

  // Removes some or all of the lines that wait, and returns them.
  std::string take_lines(size_t table, bool all) {
    ChangeLines& lines = lines_[table];
    const auto end = all ? lines.end() : lines.begin() + static_cast<std::ptrdiff_t>(random_.between(1, lines.size()));
    std::string text = absl::StrJoin(lines.begin(), end, "");
    lines.erase(lines.begin(), end);
    return text;
  }

  // Within an epoch the order of weighted rows means nothing, so a deletion may precede its insertion.
  void commit() {
    for (size_t table = 0; table < tables(); ++table) {
      ChangeLines& lines = lines_[table];
      for (size_t i = 1; i < lines.size() && options_.spellings[table] == ChangeSpelling::kWeights; ++i)
        std::swap(lines[i], lines[random_.below(i + 1)]);
    }
    for (bool is_first = true; !lines_[0].empty() || !lines_[1].empty(); is_first = false) {
      const size_t table = lines_[0].empty() || (!lines_[1].empty() && random_.coin()) ? 1 : 0;
      RS_CHECK(is_first || options_.has_batches, "a transaction of several pieces is a batch");
      add_piece(table, take_lines(table, !options_.has_batches), !is_first);
    }
    record_tables();
  }

  void record_tables() {
    ModelTables& recorded = log_.commits[log_.pieces.size()] = {};
    for (size_t table = 0; table < tables(); ++table)
      for (const auto& [id, row] : rows_[table]) recorded[table].push_back(row);
  }

  void add_to_all_tables(std::string_view line) {
    for (size_t table = 0; table < tables(); ++table) add_piece(table, std::string(line), table > 0);
  }

  // Writes changes that may be spread over many epochs. It may first replace the tables by new ones.
  void hold_changes() {
    begins_epoch_ = true;
    if (random_.below(3) == 0) {
      rows_ = {};
      add_to_all_tables(kClearLine);
    }
    for (uint64_t left = random_.between(1, 3); left > 0; --left) change_tables();
    for (size_t table = 0; table < tables(); ++table) {
      while (!lines_[table].empty()) {
        const std::string lines = take_lines(table, false), hold(kHoldLine);
        add_piece(table, random_.coin() ? hold + lines : lines + hold, false);
        now_ns_ += static_cast<int64_t>(random_.below(2 * kMillisecond));
      }
    }
  }

  // Control lines apply to their whole epoch, so each phase begins a new one.
  void held_transaction() {
    const auto rows = rows_;
    const auto versions = versions_;
    hold_changes();
    if (random_.below(3) == 0) {
      rows_ = rows;
      versions_ = versions;
      begins_epoch_ = true;
      add_to_all_tables(kDiscardLine);
      if (random_.coin()) return;
      const size_t first = log_.pieces.size();
      hold_changes();
      log_.pieces.at(first).begins_epoch = false;
    }
    add_to_all_tables(kReleaseLine);
    record_tables();
    begins_epoch_ = true;
  }

  void delete_missing_row() {
    RS_CHECK(options_.spellings[0] == ChangeSpelling::kWeights, "other inputs ignore the deletion of a missing key");
    log_.sound_pieces = log_.pieces.size();
    add_piece(0, absl::StrCat("{", json_members(next_id_++, {99, 7, 7}), ",\"weight\":-1}\n"), false);
  }

  const ChangeLogOptions& options_;
  io::SimRandom& random_;
  ChangeLog log_;
  std::array<RowsById, 2> rows_;
  std::array<ChangeLines, 2> lines_;  // These are not in a piece yet.
  std::map<ModelCell, int64_t> versions_;
  int64_t next_id_ = 1, now_ns_ = 0;
  bool begins_epoch_ = false;
};
}  // namespace

ChangeLog draw_change_log(const ChangeLogOptions& options, io::SimRandom* random) {
  RS_CHECK(options.spellings.size() == 1 || options.spellings.size() == 2, "a job has one table or two");
  RS_CHECK(!options.has_batches || options.group_rows == 0, "a large group has many values of `t`");
  return ChangeLogWriter(options, random).write();
}
}  // namespace rs::sim
