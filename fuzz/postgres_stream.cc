// Arbitrary bytes as what a PostgreSQL server sends to the source, and as the stored descriptions of a table.
#include <absl/strings/str_split.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "base/check.h"
#include "connectors/capture/change_writer.h"
#include "connectors/capture/row_lines.h"
#include "connectors/kafka/debezium/envelope.h"
#include "connectors/postgres/described_rows.h"
#include "connectors/postgres/source/pgoutput.h"

namespace rs::postgres {
namespace {
void read_server(const std::string& text, bool has_events) {
  constexpr uint32_t kTypes[] = {16, 17, 23, 25, 114, 790, 1082, 1114, 1184, 1186, 1266, 1560, 1700};
  const uint32_t type = kTypes[text.size() % std::size(kTypes)];
  const SourceTable table{
      .name = {"s", "t"},
      .columns = {{"k", 25, -1, 25}, {"v", type, -1, type}},
      .oid = 1,
      .key = {0},
      .follows_truncate = true,
      .capture = {.has_events = has_events, .rows_for = has_events ? RowsFor::kDebezium : RowsFor::kAnySink},
      .has_types = true};
  const Subscription subscription{.inputs = {{table}}};
  ReadPosition position{
      std::make_shared<FollowedTableList>(1, FollowedTable{0, table, FollowedTable::Stage::kCopied, true, 1})};
  FollowedTables tables(&subscription, &position);
  BatchBuilder builder(subscription.inputs, false);
  const auto writer = has_events ? make_event_writer(&subscription, &tables, &builder, [](auto) { return Ok(); })
                                 : make_row_writer(&tables, &builder, true);
  const Relation relation{1, table.name, table.columns, {"k"}, false, 1};
  StreamMessage message;
  std::string buffer;
  Cells cells;
  for (const std::string& part : std::vector<std::string>(absl::StrSplit(text, "||"))) {
    const bool is_decoded =
        decode_stream_message(part, &message) || decode_stream_message("w" + std::string(24, '\0') + part, &message);
    if (is_decoded && message.kind == StreamMessage::Kind::kMessage) writer->add_message(message, {1});
    if (is_decoded && message.kind > StreamMessage::Kind::kRelation && !message.tables.empty() && has_width(message, 2))
      if (!writer->add_change(relation, message, {1}).ok()) return;
    if (!decode_copy_row(&buffer.assign(part), &cells) || cells.size() != 2) continue;
    writer->add_copied(0, cells);
    std::string line;
    put_row_line(table, cells, &line);
    RS_CHECK(std::ranges::count(line, '\n') == 1, "no value adds a line");
  }
  const std::string lines = builder.take(false, {}).lines[0];
  if (has_events) debezium::open_envelopes(table, "p", {}, {}).value()->make(lines).IgnoreError();
}
}  // namespace
}  // namespace rs::postgres

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  for (const bool has_events : {false, true}) rs::postgres::read_server(text, has_events);
  rs::postgres::decode_description(text);
  if (const auto table = rs::postgres::decode_source_table(text); table.ok()) rs::postgres::source_schema(*table);
  return 0;
}
