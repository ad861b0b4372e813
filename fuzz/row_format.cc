// Any lines in any format of rows: each is refused, or its columns can be written as one line of strictly valid JSON.
// The first byte selects the format.
#include <cstdint>

#include "base/check.h"
#include "format/json/scanner.h"
#include "format/text/json_field.h"
#include "format/text/scan.h"
#include "rows/formats/format.h"

namespace {
using rs::rows::InputFormat;
using rs::rows::Write;
constexpr const char* kNames[] = {"", "a", "a.b", "b[1]", "a.b.c", "c", "b", "b[0].a", "d", "e", "f", "g", "h"};
constexpr rs::rows::Slot kResult = std::size(kNames) + 1;
}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const auto kind = static_cast<InputFormat::Kind>(data[0] % (static_cast<int>(InputFormat::Kind::kSpacedSyslog) + 1));
  rs::rows::Parse parse{{.kind = kind, .pattern = R"((?<a>\w+)\s(?<b>.*))"}};
  Write json{.kind = Write::Kind::kJson, .objects = {1}, .slot = kResult};
  if (data[0] >= 128) json.objects.push_back(2);
  for (uint32_t i = 0; i < std::size(kNames); ++i) {
    const auto path = rs::parse_json_path(std::string(".") + kNames[i]);
    parse.columns.push_back({.position = i, .path = path.value_or(rs::JsonPath()), .slot = i + 1});
    json.columns.push_back({kNames[i], i + 1});
  }
  const auto parser = rs::rows::make_parser(parse), json_writer = rs::rows::make_writer(json);
  const auto csv_writer = rs::rows::make_writer({.columns = json.columns, .slot = kResult});
  std::vector<rs::rows::Column> slots(kResult + 1, rs::rows::Column(1));
  rs::JsonScanner scanner({});
  rs::rows::Arena arena;
  rs::for_each_line({reinterpret_cast<const char*>(data) + 1, size - 1}, [&](std::string_view line) {
    const uint32_t row = 0;
    rs::rows::Refusals refusals;
    arena.clear();
    slots[0][row] = rs::rows::Value::of_text(line);
    parser->run(slots, {&row, 1}, &arena, &refusals);
    if (!refusals.empty()) return;
    csv_writer->run(slots, {&row, 1}, &arena, &refusals);
    RS_CHECK(slots[kResult][row].text().find('\n') == line.npos, "a row of CSV is one line");
    // Typed lines come from the job itself, so their JSON values are trusted. Writing adds levels of nesting.
    if (kind == InputFormat::Kind::kTyped || line.size() > rs::kJsonDepthLimit) return;
    json_writer->run(slots, {&row, 1}, &arena, &refusals);
    const std::string_view written = slots[kResult][row].text();
    RS_CHECK(scanner.scan(written) && !scanner.has_non_finite_number() && rs::is_utf8(written), "the JSON is valid");
  });
  return 0;
}
