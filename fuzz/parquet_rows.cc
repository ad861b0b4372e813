// The first line as a list of Parquet types, and the others as rows that are written with them and read again.
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "codecs/parquet/test_columns.h"
#include "format/parquet/options.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace rs;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  decode_parquet_options(text).IgnoreError();
  const std::string lines = std::string(text.substr(text.find('\n') + 1)) + "\n";
  codecs::TypeHints hints{.continues = size % 2 == 1, .has_numeric = false};
  if (const StatusOr<DataType> types = parse_schema(text.substr(0, text.find('\n'))); types.ok()) {
    RS_CHECK(parse_schema(schema_text(*types)).value() == *types, "types survive their notation");
    // As in a sink, the inference first replaces the types that Parquet lacks.
    const DataType fixed = codecs::inferred_columns("", {.fixed = *types, .has_numeric = false}).value();
    codecs::round_trip(lines, fixed).IgnoreError();
    hints.preferred = *types;
  }
  const StatusOr<DataType> columns = codecs::inferred_columns(lines, hints);
  if (!columns.ok()) return 0;
  const StatusOr<std::string> again = codecs::round_trip(lines, *columns);
  RS_CHECK(again.ok(), "the chosen types hold every value");
  RS_CHECK(codecs::inferred_columns(*again).ok(), "what is read is JSON Lines");
  return 0;
}
