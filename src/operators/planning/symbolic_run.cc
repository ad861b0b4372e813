#include "operators/planning/symbolic_run.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/hash.h"
#include "operators/planning/error_names.h"

namespace rs {
namespace {
void forget_slots(rows::Write& write) {
  for (rows::WrittenColumn& column : write.columns) {
    column.slot = 0;
    if (write.kind != rows::Write::Kind::kJson && write.kind != rows::Write::Kind::kJsonWithNan) column.name.clear();
  }
  std::ranges::fill(write.objects, write.slot = 0);
}
void forget_slots(rows::Unnest& unnest) { unnest.array = unnest.slot = 0; }
void forget_slots(rows::Lookup& lookup) {
  std::ranges::fill(lookup.keys, 0);
  std::ranges::fill(lookup.slots, 0);
}
void forget_slots(rows::EventTime& time) {
  time.from = time.slot = time.missed = 0;
  for (std::optional<rows::Slot>* slot : {&time.partition, &time.sequence})
    if (*slot) *slot = 0;
}
void forget_slots(rows::ReadTime& time) {
  time.from = time.slot = 0;
  if (time.next) time.next = 0;
}
}  // namespace

uint64_t mixed_hashes(uint64_t first, uint64_t second) {
  std::string bytes;
  for (const uint64_t part : {first, second}) put_fixed(&bytes, part);
  return hash64(bytes);
}

uint64_t SymbolicRun::evaluate(rows::Expression& expression) const {
  // Each script has its own seed, and a new one applies to the rows that are appended later. See also seeds_of().
  for (const rows::Node& node : expression.nodes)
    if (node.kind == rows::Node::Kind::kCall && node.text.starts_with("seeded_"))
      expression.nodes.at(node.arguments.at(0)).text.clear();
  uint64_t inputs = 0;
  for (rows::Node& node : expression.nodes)
    if (node.kind == rows::Node::Kind::kColumn) inputs = mixed_hashes(inputs, value(std::exchange(node.slot, 0)));
  return hash64(write_fields(expression), inputs);
}

void SymbolicRun::run(rows::Filter& filter) { rows_ = mixed_hashes(rows_, evaluate(filter.condition)); }
void SymbolicRun::run(rows::Compute& compute) { values_.at(compute.slot) = evaluate(compute.value); }

// Only the parsers of logs skip lines.
void SymbolicRun::run(rows::Parse& parse) {
  using Kind = rows::InputFormat::Kind;
  const uint64_t record = hash64(write_fields(parse.format), value(parse.from));
  const Kind kind = parse.format.kind;
  if (kind != Kind::kCsv && kind != Kind::kJson && kind != Kind::kTyped) rows_ = mixed_hashes(rows_, record);
  for (rows::ParsedColumn& column : parse.columns) {
    const rows::Slot slot = std::exchange(column.slot, 0);
    values_.at(slot) = hash64(write_fields(column), record);
  }
}

template <class Step>
void SymbolicRun::run(Step& step) {
  const std::vector<rows::Slot> written = rows::slots_written(step);
  uint64_t hash = 0;
  for (const rows::Slot slot : rows::slots_read(step)) hash = mixed_hashes(hash, value(slot));
  forget_slots(step);
  hash = hash64(write_fields(step), hash);
  for (size_t i = 0; i < written.size(); ++i) values_.at(written[i]) = mixed_hashes(hash, i);
  if (std::is_same_v<Step, rows::Unnest> || std::is_same_v<Step, rows::EventTime>) rows_ = mixed_hashes(rows_, hash);
}

SymbolicRun::SymbolicRun(rows::Program program, const SymbolicLines& input)
    : rows_(input.rows), values_(program.slots) {
  values_[rows::kLineSlot] = input.line;
  clear_error_names(&program);
  for (rows::Step& step : program.steps) std::visit([this](auto& each) { run(each); }, step);
}
}  // namespace rs
