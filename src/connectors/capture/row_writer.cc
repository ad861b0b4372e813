// Writes the lines of changes=on. A change that does not say enough makes its table pending, and a copy repairs it.
#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/variants.h"
#include "connectors/capture/change_writer.h"
#include "connectors/capture/row_lines.h"
#include "connectors/capture/table_review.h"
#include "connectors/capture/value_screen.h"
#include "connectors/postgres/advice.h"
#include "connectors/postgres/described_rows.h"
#include "connectors/postgres/statements.h"
#include "format/change_lines.h"
#include "rows/value/convert.h"

namespace rs::postgres {
namespace {
using ChangeKind = StreamMessage::Kind;

constexpr const char* kMovedRow = "has moved a row without sending its large value";
constexpr size_t kNotSent = SIZE_MAX;
constexpr int kMostMovesWhileHeld = 8;  // A table whose rows move faster than it is copied would hold the job for good.

// ALTER TABLE changes between varchar and text without rewriting the table.
bool has_same_values(uint32_t type, uint32_t other) {
  const auto is_text = [](uint32_t oid) { return oid == 25 || oid == 1043; };
  return type == other || (is_text(type) && is_text(other));
}

// A value may need the new length of its column before the job has seen that in the catalog.
bool fits_copy(const SourceTable& input, const SourceColumn& known, const SourceColumn& streamed) {
  SourceColumn now = known;
  now.base_type = streamed.type;
  now.modifier = streamed.modifier;
  return streamed.type >= kFirstOwnOid || !changes_type_of_copy(input, known, now);
}

bool is_omitted(const Cell& cell) { return cell.kind == Cell::Kind::kUnchanged; }

bool has_whole_key(const SourceTable& table, const Cells& row) {
  return std::ranges::all_of(table.key, [&row](uint32_t column) { return row[column].kind == Cell::Kind::kText; });
}

std::string first_member(const SourceInput& input, const SourceTable& table, uint32_t edition) {
  const RowsFor rows_for = input.table.capture.rows_for;
  if (rows_for == RowsFor::kDirectories) {
    std::string member = std::string("\"") + kTableMember + "\":";
    rows::put_json_string(table.name.name, &member);
    return member;
  }
  if (rows_for != RowsFor::kAnySink) return in_edition(table_member(table), edition);
  // A sink that is a table learns the types of added and changed columns in the same way.
  SourceTable added{.name = table.name, .is_copied_exactly = table.is_copied_exactly};
  std::ranges::copy_if(table.columns, std::back_inserter(added.columns), [&](const SourceColumn& column) {
    const auto planned = std::ranges::find(input.table.columns, column.name, &SourceColumn::name);
    return planned == input.table.columns.end() || changes_type_of_copy(input.table, *planned, column);
  });
  const bool is_needed = !added.columns.empty() || (edition != 0 && gains_columns(input));
  return input.use.writes_only_tables && is_needed ? in_edition(table_member(added), edition) : "";
}

class RowWriter final : public ChangeWriter {
 public:
  RowWriter(FollowedTables* tables, BatchBuilder* builder, bool defers_changes)
      : tables_(*tables), builder_(*builder), defers_changes_(defers_changes), screen_(tables) {}

  void begin_copy(size_t table, Lsn, bool) override { replace_rows(table, tables_[table].has_rows); }

  // A row that fits into no line is written too, because the source then names it in its error.
  Status add_copied(size_t table, const Cells& row) override {
    RowLines& lines = format_of(table).lines;
    new_row_ = row;
    RS_RETURN_IF_ERROR(screen_.check_texts(tables_.input_of(table), lines.table(), &new_row_));
    screen_.make_fit(tables_.input_of(table), &lines, &new_row_);
    lines_.clear();
    if (has_whole_key(lines.table(), new_row_)) lines.put_row(new_row_, &lines_);
    builder_.add(tables_[table].place, lines_);
    return Ok();
  }

  void add_null_columns(size_t table) override {
    if (tables_.input_of(table).table.capture.rows_for != RowsFor::kTables) return;
    lines_.clear();
    format_of(table).lines.put_extension_mark(&lines_);
    builder_.add(tables_[table].place, lines_);
  }

  void end_copy(size_t table) override {
    const auto waiting = deferred_.extract(table);
    if (waiting.empty()) return;
    builder_.add(tables_[table].place, waiting.mapped());
    deferred_bytes_ -= waiting.mapped().size();
  }

  Status add_change(const Relation& relation, const StreamMessage& change, const ChangePlace& place) override {
    indexes_ = tables_.with_oid(relation.oid);
    for (const size_t table : indexes_) {
      const Lsn copied_at = tables_[table].copied_at;
      if (copied_at == 0 || (place.commit < copied_at && !broken(Variant::kPostgresKeepsOldChanges))) continue;
      if (change.kind == ChangeKind::kTruncate) {
        RS_RETURN_IF_ERROR(truncate(table, place));
        continue;
      }
      std::string why = map_columns(table, relation);
      if (why.empty()) why = add_rows(table, change, place);
      if (why.empty()) continue;
      if (why == kMovedRow) RS_RETURN_IF_ERROR(count_move(tables_[table].table));
      tables_.copy_again(table, why == kMovedRow ? why + ", which REPLICA IDENTITY FULL would prevent" : why);
    }
    return Ok();
  }

  size_t deferred_bytes() const override { return deferred_bytes_; }
  bool has_deferred(size_t table) const override { return deferred_.contains(table); }
  void drop_deferred() override {
    deferred_.clear();
    deferred_bytes_ = 0;
  }

 private:
  struct Format {
    RowLines lines;
    uint32_t edition = 0;
    uint64_t checked = 0;             // The generation of the tables in which `lines` was known to be right.
    uint64_t relation = 0;            // The generation of the relation to which `places` belong.
    std::vector<size_t> places = {};  // Of the job's columns among those of the stream, or kNotSent.
  };

  Format& format_of(size_t index) {
    if (formats_.size() <= index) formats_.resize(index + 1);
    std::optional<Format>& format = formats_[index];
    if (format && format->checked == tables_.generation()) return *format;
    const SourceTable& table = tables_[index].table;
    const SourceInput& input = tables_.input_of(index);
    const uint32_t edition = tables_[index].notes.edition;
    if (!format || format->lines.table() != table || format->edition != edition)
      format = Format{RowLines(table, first_member(input, table, edition), input.table.capture.is_pattern,
                               has_json_texts(input.table)),
                      edition};
    format->checked = tables_.generation();
    return *format;
  }

  void replace_rows(size_t table, bool has_rows) {
    const RowLines& format = format_of(table).lines;
    if (has_rows) builder_.clear(tables_[table].place, format.key_prefix());
    if (tables_.input_of(table).table.capture.rows_for != RowsFor::kTables || format.table().oid == 0) return;
    lines_.clear();
    format.put_table_mark(&lines_);
    builder_.add(tables_[table].place, lines_);
  }

  // Adds the time of the commit to the message in lines_, and returns true, if the input asks for it.
  bool add_time(size_t table, const ChangePlace& commit) {
    if (!tables_.input_of(table).has_deletion_times || commit.time == 0) return false;
    lines_.insert(lines_.rfind('}'), absl::StrCat(",\"time\":", unix_micros(commit.time)));
    return true;
  }

  Status truncate(size_t table, const ChangePlace& commit) {
    const SourceTable& planned = tables_.input_of(table).table;
    if (tables_[table].is_pending()) {
      tables_.copy_again(table, "was truncated");
    } else if (planned.follows_truncate || planned.capture.is_pattern || tables_[table].table.is_partitioned) {
      if (tables_[table].notes.first_added != 0) ++tables_.edit(table).notes.edition;  // As for a copy.
      if (builder_.is_holding() || builder_.has_versions()) tables_.note_lost_versions(table);
      replace_rows(table, true);
      lines_ = kClearLine;
      if (!planned.capture.is_pattern && add_time(table, commit)) builder_.add(tables_[table].place, lines_);
    } else {
      return make_error(ErrorId::kTableChanged, planned.text() + " was truncated",
                        {{"next", absl::StrCat("add truncate=delete after the URL with --update or `rainstorm update`, "
                                               "so that the job deletes all rows and continues; or ",
                                               kStartOver)}});
    }
    return Ok();
  }

  Status count_move(const SourceTable& table) {
    moves_ = builder_.releases() == std::exchange(releases_, builder_.releases()) ? moves_ + 1 : 1;
    if (moves_ <= kMostMovesWhileHeld) return Ok();
    return table_changed(table, "changes the keys of rows with large values faster than the job can copy it",
                         "run ALTER TABLE " + quote_table(table.name) + " REPLICA IDENTITY FULL" +
                             (table.is_partitioned ? ", and the same for its partitions" : "") +
                             "; then resume the job");
  }

  // This and the next function return why the table must be copied again, or an empty text.
  std::string map_columns(size_t index, const Relation& relation) {
    if (format_of(index).relation == relation.generation) return "";
    const SourceInput& input = tables_.input_of(index);
    std::vector<size_t> places;
    while (places.size() < tables_[index].table.columns.size()) {
      const SourceTable& table = tables_[index].table;
      const SourceColumn& column = table.columns[places.size()];
      const auto found = std::ranges::find(relation.columns, column.name, &SourceColumn::name);
      const size_t place =
          found != relation.columns.end() ? static_cast<size_t>(found - relation.columns.begin()) : kNotSent;
      // An older change lacks the last columns that were added without a copy. In any other order, they were renamed.
      const uint32_t first_added = tables_[index].notes.first_added;
      const bool is_added = first_added != 0 && column.number >= first_added;
      if (place == kNotSent ? is_added
                            : has_same_values(found->type, column.type) && fits_copy(input.table, column, *found) &&
                                  (!is_added || (!places.empty() && places.back() < place)))
        places.push_back(place);
      else if (is_unused(input, table, column.name) && !tables_[index].is_pending())
        remove_column(places.size(), &tables_.edit(index).table);
      else
        return "has changed in its column " + column.name;
    }
    const SourceTable& table = tables_[index].table;
    if (!relation.has_full_identity && !std::ranges::is_permutation(relation.identity, table.key_names()))
      return "has had another key";
    const TableState* const state = tables_.state_of(table.name);
    for (const SourceColumn& column : relation.columns)
      if (gains_columns(input) && state != nullptr &&
          std::ranges::count(state->columns, column.name, &SourceColumn::name) == 0)
        return "has gained the column " + column.name;
    format_of(index).places = std::move(places);
    format_of(index).relation = relation.generation;
    return "";
  }

  std::string add_rows(size_t index, const StreamMessage& change, const ChangePlace& commit) {
    Format& format = format_of(index);
    const SourceTable& table = format.lines.table();
    const std::vector<uint32_t>& key = table.key;
    const bool has_old = !change.old_row.empty(), has_new = change.kind != ChangeKind::kDelete;
    old_row_.clear();
    new_row_.clear();
    for (const size_t place : format.places) {
      old_row_.push_back(has_old && place != kNotSent ? change.old_row[place] : Cell());
      new_row_.push_back(has_new && place != kNotSent ? change.new_row[place] : Cell());
      if (is_omitted(new_row_.back()) && old_row_.back().kind == Cell::Kind::kText) new_row_.back() = old_row_.back();
    }
    if ((has_old && !has_whole_key(table, old_row_)) || (has_new && !has_whole_key(table, new_row_)) ||
        (key.empty() && change.kind != ChangeKind::kInsert && !has_old))
      return "has sent a change without its key";
    const auto differs = [this](uint32_t column) { return old_row_[column] != new_row_[column]; };
    const bool leaves_key = has_old && (key.empty() || std::ranges::any_of(key, differs));
    // The old value is kept under the old key, which may belong to another task.
    if ((leaves_key || change.kind == ChangeKind::kInsert) && std::ranges::any_of(new_row_, is_omitted))
      return kMovedRow;
    // A later change may have removed the value, and only a copy can get past it then.
    if ((leaves_key && !passes_screen(index, &old_row_)) || (has_new && !passes_screen(index, &new_row_)))
      return "has had a value that is too large or not UTF-8";
    const bool is_deferred =
        defers_changes_ && tables_[index].is_pending() && !broken(Variant::kPostgresChangesBeforeCopy);
    lines_.clear();
    if (leaves_key && has_whole_key(table, old_row_)) {
      format.lines.put_deletion(old_row_, &lines_);
      add_time(index, commit);
    }
    if (has_new && has_whole_key(table, new_row_)) format.lines.put_row(new_row_, &lines_);
    if (is_deferred) deferred_bytes_ += lines_.size();
    is_deferred ? void(deferred_[index].append(lines_)) : builder_.add(tables_[index].place, lines_);
    return "";
  }

  bool passes_screen(size_t index, Cells* row) {
    RowLines& lines = format_of(index).lines;
    const SourceInput& input = tables_.input_of(index);
    return screen_.check_texts(input, lines.table(), row).ok() && screen_.make_fit(input, &lines, row);
  }

  FollowedTables& tables_;
  BatchBuilder& builder_;
  const bool defers_changes_;
  ValueScreen screen_;
  std::vector<std::optional<Format>> formats_;
  std::map<size_t, std::string> deferred_;
  size_t deferred_bytes_ = 0;
  int moves_ = 0;  // Those since the builder has made `releases_` releases.
  uint64_t releases_ = 0;
  std::vector<size_t> indexes_;
  std::string lines_;
  Cells old_row_, new_row_;
};
}  // namespace

std::unique_ptr<ChangeWriter> make_row_writer(FollowedTables* tables, BatchBuilder* builder, bool defers_changes) {
  return std::make_unique<RowWriter>(tables, builder, defers_changes);
}
}  // namespace rs::postgres
