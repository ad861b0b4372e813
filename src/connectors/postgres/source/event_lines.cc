#include "connectors/postgres/source/event_lines.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "connectors/postgres/described_rows.h"
#include "connectors/postgres/source/row_lines.h"
#include "rows/value/convert.h"
#include "rows/value/spelling.h"
#include "rows/value/times.h"

namespace rs::postgres {
namespace {
bool is_absent(const Cell& cell) { return cell.kind == Cell::Kind::kUnchanged; }
}  // namespace

EventLines::EventLines(SourceTable table, RowsFor rows_for)
    : table_(std::move(table)), is_for_debezium_(rows_for == RowsFor::kDebezium) {
  start_ = absl::StrCat("{", is_for_debezium_ ? table_member(table_, true) + "," : "", "\"op\":\"");
  for (const auto& [member, name] :
       {std::pair("\",\"schema\":", &table_.name.schema), {",\"table\":", &table_.name.name}})
    name->empty() ? void(names_of_table_.append(member).append("null"))
                  : rows::put_json_string(*name, &names_of_table_.append(member));
  for (const SourceColumn& column : table_.columns) {
    rows::put_json_string(column.name, &names_.emplace_back());
    names_.back().push_back(':');
  }
}

void EventLines::put(const Event& event, std::string* out) {
  out->append(start_).append(event.operation).append(names_of_table_);
  put_key(event.new_row != nullptr ? event.new_row : event.old_row, &out->append(",\"key\":"));
  put_row(event.old_row, &out->append(",\"old\":"));
  put_row(event.new_row, &out->append(",\"new\":"));
  put_absent(event, &out->append(",\"absent\":"));
  put_place(event, out);
  out->append("}\n");
}

void EventLines::put_message(const StreamMessage& message, const ChangePlace& place, std::string* out) {
  put({.operation = "message", .place = place, .record = message.lsn}, out);
  out->resize(out->size() - 2);
  rows::put_json_string(message.prefix, &out->append(",\"prefix\":"));
  print_blob(message.content, &out->append(",\"content\":"));
  out->append("}\n");
}

void EventLines::put_row(const Cells* row, std::string* out) const {
  if (row == nullptr) {
    out->append("null");
    return;
  }
  out->push_back('{');
  bool is_first = true;
  for (size_t i = 0; i < row->size(); ++i) {
    if (is_absent((*row)[i])) continue;
    if (!std::exchange(is_first, false)) out->push_back(',');
    put_cell(table_, i, (*row)[i], &out->append(names_[i]));
  }
  out->push_back('}');
}

void EventLines::put_key(const Cells* row, std::string* out) const {
  if (row == nullptr || table_.key.empty()) {
    out->append("null");
    return;
  }
  for (const uint32_t column : table_.key) {
    out->push_back(column == table_.key[0] ? '{' : ',');
    put_cell(table_, column, (*row)[column], &out->append(names_[column]));
  }
  out->push_back('}');
}

void EventLines::put_absent(const Event& event, std::string* out) const {
  const size_t begin = out->size();
  if (event.old_row != nullptr && std::ranges::any_of(*event.old_row, is_absent)) out->append("[\"old\"");
  for (size_t i = 0; event.new_row != nullptr && i < event.new_row->size(); ++i)
    if (is_absent((*event.new_row)[i]))
      rows::put_json_string("new." + table_.columns[i].name, &out->append(out->size() == begin ? "[" : ","));
  out->append(out->size() == begin ? "null" : "]");
}

void EventLines::put_place(const Event& event, std::string* out) {
  const ChangePlace& place = event.place;
  if (std::exchange(time_, place.time) != place.time) {
    char text[rows::kMaxTimeText];
    const int64_t micros = unix_micros(place.time);
    const bool is_known = place.time != 0 && rows::is_valid_time(micros);
    time_text_ = is_known ? "\"" + std::string(text, rows::print_time(micros, text)) + "\"" : "null";
  }
  out->append(",\"transaction\":");
  place.transaction == 0 ? void(out->append("null")) : absl::StrAppend(out, place.transaction);
  absl::StrAppend(out, ",\"position\":", place.commit, ",\"number\":", place.number, ",\"time\":", time_text_);
  if (is_for_debezium_) absl::StrAppend(out, ",\"", kRecordMember, "\":", event.record);
}

// The columns of a table may change at any time, so their types are not final.
std::string event_schema(const SourceTable& input) {
  using enum DataType::Kind;
  DataType row = input.capture.is_pattern ? DataType{kJson} : row_type_of(input);
  for (DataType& column : row.children) column.is_inferred = column.kind != kAny;
  DataType key = input.key.empty() ? DataType{kJson} : DataType{kStruct};
  for (const uint32_t column : input.key) key.children.push_back(row.children[column]);
  return schema_text({.kind = kStruct,
                      .children = {{kText, "op"},
                                   {kText, "schema"},
                                   {kText, "table"},
                                   key.named("key"),
                                   row.named("old"),
                                   row.named("new"),
                                   DataType::list({kText}).named("absent"),
                                   {kInt64, "transaction"},
                                   {kInt64, "position"},
                                   {kInt64, "number"},
                                   {kTimestampUtc, "time"},
                                   {kText, "prefix"},
                                   {kBlob, "content"}}});
}
}  // namespace rs::postgres
