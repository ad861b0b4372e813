// Arbitrary bytes as what a PostgreSQL server sends to the source, and as the source's stored description.
#include <absl/strings/str_split.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "base/check.h"
#include "connectors/postgres/source/batch_builder.h"
#include "connectors/postgres/source/row_lines.h"

namespace rs::postgres {
namespace {
void read_server(const std::string& text) {
  constexpr uint32_t kTypes[] = {16, 17, 23, 25, 114, 1184, 1700};
  const std::vector<SourceTable> tables = {
      {.columns = {{"k", 25}, {"v", kTypes[text.size() % std::size(kTypes)]}}, .key = {0}, .follows_truncate = true}};
  BatchBuilder builder(&tables, false);
  StreamMessage message{StreamMessage::Kind::kRelation, 0, {0}, {{"k"}, {"v"}}};
  RS_CHECK(builder.add_message(message).ok(), "the stream has the columns of the table");
  std::string buffer;
  Cells cells;
  for (const std::string& part : std::vector<std::string>(absl::StrSplit(text, "||"))) {
    if (decode_stream_message(part, &message) || decode_stream_message("w" + std::string(24, '\0') + part, &message))
      if (!builder.add_message(message).ok()) return;
    if (!take_copied_row(tables[0], part, &buffer, &cells).ok()) continue;
    std::string line;
    put_row_line(tables[0], cells, &line);
    RS_CHECK(std::ranges::count(line, '\n') == 1, "no value adds a line");
  }
  builder.take(false, {});
}
}  // namespace
}  // namespace rs::postgres

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  rs::postgres::read_server(text);
  if (const auto table = rs::postgres::decode_source_table(text); table.ok()) rs::postgres::source_schema(*table);
  return 0;
}
