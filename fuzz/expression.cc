// Any bytes as an expression: it is refused with an offset, or it is evaluated without a crash. The same bytes as a
// stored program: it fails its check, or it runs. The same bytes as the words of `window` and `expire`.
#include <cstdint>

#include "base/check.h"
#include "base/fields.h"
#include "operators/planning/row_builder.h"
#include "operators/registry.h"
#include "rows/expr/bind.h"
#include "rows/expr/caret.h"
#include "rows/expr/short_form.h"
#include "rows/program/read_time_step.h"
#include "rows/program/runner.h"
#include "rows/value/address.h"

namespace {
using namespace rs::rows;

constexpr std::string_view kRecords = R"({"a":1,"b":-2.5,"c":"text","d":[1,{"e":null}]}
{"a":-9223372036854775808,"b":1e300,"c":"2026-03-01T10:00:00Z","d":{"e":"5m"}}
{"a":"7","b":true,"c":""}
)";

struct Discard : RowReceiver {
  rs::Status take(const RowBatch&) override { return rs::Ok(); }
  rs::Status refuse(std::string_view, const rs::Status&) override { return rs::Ok(); }
};

void run(const Program& program) {
  Discard discard;
  Runner runner(program);
  RS_CHECK(runner.add(kRecords, discard).ok() && runner.flush(discard).ok(), "only the receiver can fail a batch");
}

void check_placed(const rs::Status& error, std::string_view text) {
  const auto placed = placed_error(error);
  RS_CHECK(placed && placed->offset <= text.size(), "an error points into the text");
}

void evaluate(const Syntax& tree, std::string_view text) {
  Program program;
  Parse parse;
  const auto column = [&](const Syntax& name) -> rs::StatusOr<BoundColumn> {
    parse.columns.push_back({.path = {name.path.front()}, .slot = program.slots});
    return BoundColumn{.slot = program.slots++, .rest = rs::JsonPath(name.path.begin() + 1, name.path.end())};
  };
  const auto bound = bind_expression(tree, text, {.column = column});
  if (!bound.ok()) return check_placed(bound.status(), text);
  const Slot result[] = {program.slots++};
  program.steps = {parse, Compute{bound->expression, result[0]}, Filter{bound->expression}};
  RS_CHECK(check_program(program, result).ok(), "what the binder accepts can be stored");
  run(program);
}

void read_as_event_time(std::string_view text) {
  constexpr int64_t kDate = 1'772'359'200'000'000;
  std::vector<Column> slots = {
      {Value::of_cell(text.substr(0, text.find('|')))}, {Value::of_cell(text.substr(text.find('|') + 1))}, {Value()}};
  const uint32_t row = 0;
  Refusals refusals;
  run_read_time({.name = "t", .slot = 2, .year = {kDate, kDate}, .next = 1, .next_may_be_compact = true}, nullptr,
                slots, {&row, 1}, &refusals);
}

void plan_time_verb(const std::string& verb, std::string_view text) {
  rs::RowBuilder rows;
  rows.read_source({}, {}, {});
  const std::string argv[] = {verb, std::string(text)};
  if (!rs::find_verb(verb)->plan_rows({.argv = argv, .arguments = text, .as_typed = true}, &rows).ok()) return;
  RS_CHECK(rows.window() ? rows.window()->fixed.is_valid() : rows.expiry_micros() > 0, "the stage has left a request");
}
}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  condition_form(text, [](std::string_view name) { return name.size() == 1; });
  if (const auto items = parse_list(text); items.ok()) {
    for (const ListItem& item : *items) evaluate(item.value, text);
  } else {
    check_placed(items.status(), text);
  }
  read_as_event_time(text);
  parse_logged_address(text);
  if (const auto range = parse_ip_range(text)) RS_CHECK(range->contains(range->last), "no range is empty");
  plan_time_verb("window", text);
  plan_time_verb("expire", text);
  if (Program stored; rs::read_fields(text, &stored) && check_program(stored, {}).ok()) run(stored);
  return 0;
}
