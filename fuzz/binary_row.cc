// Any text: if it has a binary form, that gives the same bytes back. Read as a binary row, it gives some object.
#include "rows/formats/binary_row.h"

#include <cstdint>
#include <vector>

#include "base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const rs::rows::RowLayout layout({"a", "b", "a.b", "\"", ""});
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (rs::rows::is_binary_row(text)) RS_CHECK(layout.json_of(text).ends_with('}'), "a damaged row ends early");
  std::vector<char> row(rs::rows::RowLayout::most_bytes(text));
  const char* const end = layout.put_binary(text, row.data());
  if (end != nullptr) RS_CHECK(layout.json_of({row.data(), end}) == text, "a binary row stands for its JSON");
  return 0;
}
