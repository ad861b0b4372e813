// The stored options of `join` and of `dedup ... within`.
#pragma once
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "operators/descriptor.h"
#include "operators/second_version.h"
#include "operators/verb.h"
#include "rows/program/program.h"
#include "rows/time/windows.h"

namespace rs {
constexpr size_t kLeftSide = 0, kRightSide = 1;

// What the tasks of a join need to know.
struct JoinSpec {
  static constexpr StoredForm kForm = {.name = "join"};
  static constexpr OperatorTraits kTraits = {.stateful = true, .keys = KeyEffect::kDrops, .passes_rows = true};
  bool is_left = false;
  std::optional<int64_t> within_micros = {};  // At most one of these two is set.
  std::optional<rows::FixedWindows> windows = {};
  bool follows_epoch_time = false;  // The time of a row is that of its epoch.
  uint32_t right_values = 1;        // In the stored rows of the right input.
  std::string stored_form = {};     // See JoinFacts.
  bool has_weights = false;         // It is stored as the name of the form.
  int64_t shift_micros = 0;  // With `within`: it is added to the time of each left row, and to the left watermark.

  bool is_timed() const { return within_micros || windows; }
};

// What the senders of one input of a join do.
struct JoinInputSpec {
  static constexpr StoredForm kForm = {.name = "join-input"};
  static constexpr OperatorTraits kTraits = {.stateful = true, .keys = KeyEffect::kDrops};
  rows::Program program = {};
  std::vector<rows::Slot> keys = {};
  std::vector<rows::Slot> carried = {};
  bool is_timed = false;                // Each row begins with a time,
  std::optional<rows::Slot> time = {};  // which is zero without this slot.
  bool keeps_null_keys = false;         // It is the left input of a left join.
  bool passes_null_times = false;       // A row without a time matches nothing, like one without a key.
  int64_t shift_micros = 0;             // On the left input, that of JoinSpec.

  bool needs_third_version() const { return passes_null_times || shift_micros != 0; }
};

// The slots that put a row in the order of time.
struct TimeOrderSlots {
  rows::Slot time = 0, partition = 0, sequence = 0;
};

struct DedupWithinSpec {
  static constexpr StoredForm kForm = {.name = "dedup-within"};
  static constexpr OperatorTraits kTraits = {
      .stateful = true, .keys = KeyEffect::kDrops, .one_task_by_default = true, .passes_rows = true};
  rows::Program program = {};
  std::vector<rows::Slot> keys = {};
  rows::Slot row = 0;  // The line to emit, as kText.
  int64_t within_micros = 0;
  std::optional<TimeOrderSlots> place = {};  // Without it, the time of a row is that of its epoch.
};

// The options of a join are filled in after the later stages have been planned, so this verb can be changed until the
// plan is complete. The inputs are not part of its stored form; each is stored as a verb of its own.
class JoinVerb final : public Verb {
 public:
  using Stored = JoinSpec;
  explicit JoinVerb(JoinSpec options) : spec(std::move(options)) {}
  static constexpr StoredForm kWeightedForm = {.name = "weighted-join"};

  OperatorTraits traits() const override;
  StoredForm form() const override {
    if (spec.has_weights) return kWeightedForm;
    if (spec.shift_micros != 0) return {JoinSpec::kForm.name, 3};
    return form_in_version(JoinSpec::kForm, spec.windows && spec.windows->has_offset());
  }
  void write_options(StructWriter& out) const override;
  Status check() const override;
  ResultTiming timing() const override;
  std::unique_ptr<AggregateState> make_state() const override;
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override;

  JoinSpec spec;
  std::array<VerbPtr, 2> inputs;
  bool stores_right = false;  // The tasks record this (TaskSpec::stores_right).
};

std::vector<rows::Slot> used_slots(const DedupWithinSpec& spec);

VerbPtr make_join_input_verb(JoinInputSpec spec);
VerbPtr dedup_within_verb(DedupWithinSpec spec);
VerbDecoder join_input_decoder();
VerbDecoder weighted_join_decoder();
VerbDecoder dedup_within_decoder();

// Stores a flag, with 2 added if the fields of version 3 follow at the end. Returns true if they do.
template <class Fields>
bool flag_and_version(bool& flag, bool is_third, Fields& f) {
  enum Byte : uint8_t { kFlag = 1, kThird = 2, kBoth = 3 };
  auto byte = static_cast<Byte>((flag ? kFlag : 0) | (is_third ? kThird : 0));
  f(choice(byte, kBoth));
  flag = (byte & kFlag) != 0;
  return byte >= kThird;
}
template <class Fields>
void fields_of(JoinSpec& spec, Fields& f) {
  const bool is_third = flag_and_version(spec.is_left, spec.shift_micros != 0, f);
  f(spec.within_micros, spec.windows, spec.follows_epoch_time, spec.right_values, spec.stored_form);
  if (is_third) f(spec.shift_micros);
}
template <class Fields>
void fields_of(JoinInputSpec& spec, Fields& f) {
  f(spec.program, spec.keys, spec.carried, spec.is_timed, spec.time);
  if (flag_and_version(spec.keeps_null_keys, spec.needs_third_version(), f))
    f(spec.passes_null_times, spec.shift_micros);
}
template <class Fields>
void fields_of(TimeOrderSlots& place, Fields& f) {
  f(place.time, place.partition, place.sequence);
}
template <class Fields>
void fields_of(DedupWithinSpec& spec, Fields& f) {
  f(spec.program, spec.keys, spec.row, spec.within_micros, spec.place);
}
}  // namespace rs
