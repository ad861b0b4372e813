// Arbitrary bytes as the rows of the PostgreSQL sink, as the path of its URL, and as its stored forms.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "connectors/postgres/address.h"
#include "connectors/postgres/column_types.h"
#include "connectors/postgres/copy_encoder.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
void encode_rows(const std::string& text) {
  StatusOr<TableColumns> columns = missing_columns({}, {}, text);
  if (!columns.ok()) return;
  for (size_t i = 0; i < columns->size(); ++i) {
    RS_CHECK(std::ranges::count(quote_name((*columns)[i].name), '"') % 2 == 0, "a name stays within its quotes");
    (*columns)[i].conversion = static_cast<Conversion>((i + text.size()) % 5);
  }
  const auto width = static_cast<ptrdiff_t>(columns->size());
  CopyEncoder encoder({.columns = *std::move(columns), .fills_columns = true});
  TextBuffer out;
  std::string_view lines = text;
  while (encoder.encode(&lines, &out).value_or(CopyEncoder::Stop::kEnd) == CopyEncoder::Stop::kOtherColumns)
    encoder.begin_run();
  const ptrdiff_t rows = std::ranges::count(text, '\n') - std::ranges::count(lines, '\n');
  RS_CHECK(std::ranges::count(out.view(), '\n') == rows && std::ranges::count(out.view(), '\t') == rows * (width - 1),
           "no value adds a row or a field");
  RS_CHECK(out.view().find_first_of(std::string_view("\r\0", 2)) == std::string_view::npos, "COPY accepts every byte");
}
}  // namespace
}  // namespace rs::postgres

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  rs::postgres::encode_rows(text + "\n");
  if (const auto path = rs::postgres::parse_table_path(text); path.ok()) rs::postgres::quote_table(path->table);
  rs::postgres::decode_placement(text).IgnoreError();
  rs::decode_table_shape(text).IgnoreError();
  return 0;
}
