#include "connectors/capture/event_lines.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/rules.h"
#include "connectors/capture/row_lines.h"
#include "connectors/postgres/described_rows.h"
#include "rows/value/convert.h"
#include "rows/value/spelling.h"
#include "rows/value/times.h"

namespace rs::postgres {
namespace {
bool is_absent(const Cell& cell) { return cell.kind == Cell::Kind::kUnchanged; }
}  // namespace

EventLines::EventLines(SourceTable table, RowsFor rows_for, const Rules& rules)
    : table_(std::move(table)),
      is_for_debezium_(rows_for == RowsFor::kDebezium),
      is_strict_(rules.keeps_values_in_events && !is_for_debezium_) {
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
  put_row("old", event.old_row, &out->append(",\"old\":"));
  put_row("new", event.new_row, &out->append(",\"new\":"));
  put_absent(event, &out->append(",\"absent\":"));
  remarks_.clear();
  put_place(event, out);
  out->append("}\n");
}

bool EventLines::put_message(const StreamMessage& message, const ChangePlace& place, size_t most_bytes,
                             std::string* out) {
  constexpr size_t kShortPrefixBytes = 64;
  const size_t begin = out->size();
  const auto put_event = [&](bool is_whole) {
    out->resize(begin);
    if (!is_whole) remarks_ = {"content"};
    put({.operation = "message", .place = place, .record = message.lsn}, out);
    out->resize(out->size() - 2);
    rows::put_json_string(is_whole ? message.prefix : message.prefix.substr(0, kShortPrefixBytes),
                          &out->append(",\"prefix\":"));
    out->append(",\"content\":");
    is_whole ? print_blob(message.content, out) : void(out->append("null"));
    out->append("}\n");
  };
  const bool may_fit = message.prefix.size() + message.content.size() <= most_bytes;
  if (may_fit) put_event(true);
  std::string key;  // Debezium's message repeats the prefix in it.
  if (may_fit && is_for_debezium_) rows::put_json_string(message.prefix, &key);
  if (may_fit && out->size() - begin - 1 + key.size() <= most_bytes) return true;
  put_event(false);
  return false;
}

void EventLines::put_row(const char* member, const Cells* row, std::string* out) {
  if (row == nullptr) {
    out->append("null");
    return;
  }
  out->push_back('{');
  bool is_first = true;
  for (size_t i = 0; i < row->size(); ++i) {
    if (is_absent((*row)[i])) continue;
    if (!std::exchange(is_first, false)) out->push_back(',');
    out->append(names_[i]);
    if (is_strict_) {
      for (const std::string& path : put_strict_cell(table_, i, (*row)[i], out))
        remarks_.push_back(absl::StrCat("json_null:", member, ".", table_.columns[i].name, path));
    } else if (!is_for_debezium_) {
      put_cell(table_, i, (*row)[i], out);
    } else if (!put_flat_cell(table_, i, (*row)[i], out)) {
      flattened_column_ = table_.columns[i].name;
    }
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
    out->append(names_[column]);
    is_strict_ ? void(put_strict_cell(table_, column, (*row)[column], out))
               : put_cell(table_, column, (*row)[column], out);
  }
  out->push_back('}');
}

void EventLines::put_absent(const Event& event, std::string* out) const {
  const size_t begin = out->size();
  if (event.old_row != nullptr && std::ranges::any_of(*event.old_row, is_absent)) out->append("[\"old\"");
  for (size_t i = 0; event.new_row != nullptr && i < event.new_row->size(); ++i)
    if (is_absent((*event.new_row)[i]))
      rows::put_json_string("new." + table_.columns[i].name, &out->append(out->size() == begin ? "[" : ","));
  for (const std::string& remark : remarks_)
    rows::put_json_string(remark, &out->append(out->size() == begin ? "[" : ","));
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
  if (!is_for_debezium_) return;
  absl::StrAppend(out, ",\"", kRecordMember, "\":");
  place.gtid.empty() ? absl::StrAppend(out, event.record) : rows::put_json_string(place.gtid, out);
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
