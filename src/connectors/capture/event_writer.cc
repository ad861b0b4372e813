// Writes the lines of changes=events. A change has the columns that its table had at that time.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "connectors/capture/change_writer.h"
#include "connectors/capture/event_lines.h"
#include "connectors/capture/value_screen.h"

namespace rs::postgres {
namespace {
class EventWriter final : public ChangeWriter {
 public:
  EventWriter(const Subscription* subscription, FollowedTables* tables, BatchBuilder* builder,
              DescribeTypes describe_types)
      : subscription_(*subscription),
        inputs_(subscription->inputs),
        tables_(*tables),
        builder_(*builder),
        screen_(tables),
        describe_types_(std::move(describe_types)) {}

  // Unless the copy belongs to the start of the slot, events may have given the table rows that the copy lacks.
  void begin_copy(size_t index, Lsn snapshot, bool is_first) override {
    const FollowedTable& followed = tables_[index];
    if (is_first && !followed.has_rows) return;
    const SourceInput& input = tables_.input_of(index);
    if (followed.has_rows && input.table.capture.rows_for == RowsFor::kDebezium && !input.replays_partitions)
      tables_.note("Debezium's format cannot tell consumers which rows " + followed.table.text() +
                   " has lost, so they keep those; with replay=partition, the job sends a truncation before the rows");
    line_.clear();
    copy_format(index).put({.operation = "reset", .place = place_of(snapshot), .record = snapshot}, &line_);
    builder_.add(followed.place, line_);
  }

  Status add_copied(size_t index, const Cells& row) override {
    new_row_ = row;
    RS_RETURN_IF_ERROR(screen_.check_texts(tables_.input_of(index), tables_[index].table, &new_row_));
    const Lsn snapshot = tables_[index].snapshot;
    line_.clear();
    copy_format(index).put({.operation = "copy", .place = place_of(snapshot), .record = snapshot, .new_row = &new_row_},
                           &line_);
    builder_.add(tables_[index].place, line_);
    note_flat_array(copy_format(index));
    return Ok();
  }

  Status add_change(const Relation& relation, const StreamMessage& change, const ChangePlace& place) override {
    Formats& formats = formats_[relation.oid];
    if (formats.relation != relation.generation || formats.tables != tables_.generation()) {
      RS_ASSIGN_OR_RETURN(inputs, formats_for(relation, place.commit));
      formats = {relation.generation, tables_.generation(), std::move(inputs)};
    }
    for (Format& format : formats.inputs) RS_RETURN_IF_ERROR(add_event(change, place, &format));
    return Ok();
  }

  // The first input that wants a message gets it, so a job sees it once. Any user of the database can write one, so its
  // size must not stop the job.
  void add_message(const StreamMessage& message, const ChangePlace& place) override {
    const auto matches = [&](const std::string& pattern) { return matches_pattern(pattern, message.prefix); };
    const auto input = std::ranges::find_if(inputs_, [&](const SourceInput& each) {
      return !each.is_dropped && std::ranges::any_of(each.message_prefixes, matches);
    });
    if (input == inputs_.end()) return;
    line_.clear();
    EventLines lines({.database = input->table.database}, input->table.capture.rows_for, *subscription_.rules);
    if (!lines.put_message(message, place, subscription_.most_line_bytes, &line_) &&
        !std::exchange(has_cut_message_, true))
      tables_.note(absl::StrCat("the logical message at position ", place.commit,
                                " does not fit into a line, so its event has no content, like those of further such "
                                "messages; --max-line raises the limit, and messages= chooses the prefixes"));
    builder_.add(static_cast<size_t>(input - inputs_.begin()), line_);
  }

 private:
  struct Format {
    size_t input = 0;
    EventLines lines;
    std::vector<size_t> places;  // Of its columns among those of the stream.
    bool has_mixed_identity;     // The stream takes the identity of a partitioned table for that of its partitions.
  };
  struct Formats {
    uint64_t relation = 0, tables = 0;  // The generations for which they were made.
    std::vector<Format> inputs = {};
  };

  // The rows of a snapshot have one time, which is not after that of the changes that follow them.
  const ChangePlace& place_of(Lsn snapshot) {
    if (snapshot_.commit != snapshot) snapshot_ = {.commit = snapshot, .time = tables_.time()};
    return snapshot_;
  }

  EventLines& copy_format(size_t index) {
    const std::pair wanted(index, tables_.generation());
    if (std::exchange(copy_checked_, wanted) != wanted || !copied_)
      copied_.emplace(tables_[index].table, tables_.input_of(index).table.capture.rows_for, *subscription_.rules);
    return *copied_;
  }

  StatusOr<std::vector<Format>> formats_for(const Relation& relation, Lsn commit) {
    std::vector<Format> formats;
    std::vector<SourceColumn> columns = relation.columns;
    for (size_t place = 0; place < inputs_.size(); ++place) {
      const SourceTable& input = inputs_[place].table;
      const TableState* const state = tables_.state_of(input.capture.is_pattern ? relation.name : input.name);
      const bool is_renamed = !input.capture.is_pattern && state != nullptr && state->oid == relation.oid;
      if (inputs_[place].is_dropped) continue;
      const SourceTable streamed{.database = input.database, .name = relation.name, .oid = relation.oid};
      tables_.review_streamed(static_cast<uint32_t>(place), streamed, commit);
      if (!input.matches(relation.name) && !is_renamed) continue;
      if (formats.empty()) RS_RETURN_IF_ERROR(describe_types_(columns));
      formats.push_back(format_for(place, relation, columns, state != nullptr ? *state : TableState()));
    }
    return formats;
  }

  // With the full identity, the stream does not name the key, so it is the one that the catalog has now.
  Format format_for(size_t input, const Relation& relation, const std::vector<SourceColumn>& columns,
                    const TableState& state) const {
    SourceTable table{.database = inputs_[input].table.database,
                      .name = relation.name,
                      .oid = relation.oid,
                      .has_types = true,
                      .is_mysql = inputs_[input].table.is_mysql};
    std::vector<size_t> places;
    std::multimap<uint32_t, uint32_t> key;
    for (size_t i = 0; i < columns.size(); ++i) {
      const auto found = std::ranges::find(state.columns, columns[i].name, &SourceColumn::name);
      const TableState::Column known = found != state.columns.end() ? *found : TableState::Column();
      if (known.is_generated) continue;
      if (relation.has_full_identity ? known.place_in_key > 0
                                     : std::ranges::count(relation.identity, columns[i].name) > 0)
        key.emplace(known.place_in_key, places.size());
      places.push_back(i);
      table.columns.emplace_back(columns[i]).is_not_null = known.is_not_null;
    }
    for (const auto& [order, column] : key) table.key.push_back(column);
    const bool is_mixed = state.is_partitioned && !state.has_full_identity();
    return {input, EventLines(std::move(table), inputs_[input].table.capture.rows_for, *subscription_.rules),
            std::move(places), is_mixed};
  }

  Status add_event(const StreamMessage& change, const ChangePlace& place, Format* format) {
    using Kind = StreamMessage::Kind;
    Event event{.operation = change.kind == Kind::kInsert   ? "insert"
                             : change.kind == Kind::kUpdate ? "update"
                             : change.kind == Kind::kDelete ? "delete"
                                                            : "truncate",
                .place = place,
                .record = change.lsn};
    if (change.kind == Kind::kUpdate || change.kind == Kind::kDelete) event.old_row = &old_row_;
    if (change.kind == Kind::kInsert || change.kind == Kind::kUpdate) event.new_row = &new_row_;
    const bool has_whole_old = change.has_full_identity && !format->has_mixed_identity;
    old_row_.clear();
    new_row_.clear();
    for (const size_t column : format->places) {
      const Cell old = change.old_row.empty() ? Cell() : change.old_row[column];
      old_row_.push_back(has_whole_old || old.kind == Cell::Kind::kText ? old : Cell{Cell::Kind::kUnchanged});
      new_row_.push_back(change.new_row.empty() ? Cell() : change.new_row[column]);
      if (new_row_.back().kind == Cell::Kind::kUnchanged) new_row_.back() = old_row_.back();
    }
    for (const uint32_t column : format->lines.table().key)
      if (change.old_row.empty()) old_row_[column] = new_row_[column];
    for (Cells* row : {&old_row_, &new_row_})
      RS_RETURN_IF_ERROR(screen_.check_texts(inputs_[format->input], format->lines.table(), row));
    const auto differs = [this](uint32_t column) { return old_row_[column] != new_row_[column]; };
    const bool moves = change.kind == Kind::kUpdate && std::ranges::any_of(format->lines.table().key, differs);
    line_.clear();
    if (moves && inputs_[format->input].replays_partitions) {
      format->lines.put({"delete", place, change.lsn, &old_row_}, &line_);
      event = {"insert", place, change.lsn, nullptr, &new_row_};
    }
    format->lines.put(event, &line_);
    builder_.add(format->input, line_);
    note_flat_array(format->lines);
    if (moves && std::ranges::contains(new_row_, Cell::Kind::kUnchanged, &Cell::kind))
      restore_large_values(*format, place.commit);
    return Ok();
  }

  // The row has another key now, so a consumer that gets a deletion and an insertion cannot keep these values.
  void restore_large_values(const Format& format, Lsn commit) {
    const std::string why =
        "has moved a row without sending its large value, which REPLICA IDENTITY FULL would prevent";
    const SourceInput& input = inputs_[format.input];
    const SourceTable& table = format.lines.table();
    if (!input.replays_partitions) {
      if (input.table.capture.rows_for == RowsFor::kDebezium && moved_.insert(table.oid).second)
        tables_.note(table.text() + " " + why +
                     "; consumers lack that value, unless replay=partition lets the job copy the table again");
      return;
    }
    for (const size_t index : std::vector(tables_.with_oid(table.oid)))
      if (tables_[index].place == format.input && tables_[index].copied_at != 0 && tables_[index].copied_at <= commit)
        tables_.copy_after_upkeep(index, why);
  }

  void note_flat_array(const EventLines& lines) {
    if (!lines.flattened_column().empty() && flattened_.insert(lines.table().oid).second)
      tables_.note(
          absl::StrCat("an array in the column ", lines.flattened_column(), " of ", lines.table().text(),
                       " has several dimensions or does not begin at 1, but Debezium's format has only its elements"));
  }

  const Subscription& subscription_;
  const std::vector<SourceInput>& inputs_;
  FollowedTables& tables_;
  BatchBuilder& builder_;
  ValueScreen screen_;
  const DescribeTypes describe_types_;
  bool has_cut_message_ = false;
  std::set<uint32_t> moved_, flattened_;  // The OIDs of the tables that have had these notes.
  std::map<uint32_t, Formats> formats_;   // By the OID of the relation.
  ChangePlace snapshot_;
  std::optional<EventLines> copied_;
  std::pair<size_t, uint64_t> copy_checked_;  // The table and the generation to which copied_ belongs.
  std::string line_;
  Cells old_row_, new_row_;
};
}  // namespace

std::unique_ptr<ChangeWriter> make_event_writer(const Subscription* subscription, FollowedTables* tables,
                                                BatchBuilder* builder, DescribeTypes describe_types) {
  return std::make_unique<EventWriter>(subscription, tables, builder, std::move(describe_types));
}
}  // namespace rs::postgres
