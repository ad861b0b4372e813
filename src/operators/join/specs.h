// The stored options of `join` and of `dedup ... within`.
#pragma once
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "operators/descriptor.h"
#include "operators/join_type.h"
#include "operators/second_version.h"
#include "operators/verb.h"
#include "rows/program/program.h"
#include "rows/time/windows.h"

namespace rs {
constexpr size_t kLeftSide = 0, kRightSide = 1;

// An inequality between two stored values, which every pair must meet to pass the filter after the join.
struct JoinInequality {
  std::array<uint32_t, 2> cells = {};  // By side: the position of the value in a stored row.
  bool is_left_lesser = false;
};
constexpr size_t kMostJoinInequalities = 2;

// The same for a join with weights. The lower bound of each row must not exceed the upper one of the other row.
struct JoinRange {
  struct Side {
    rows::Program program = {};                        // It reads the values of a stored row.
    std::optional<rows::Slot> lower = {}, upper = {};  // With one inequality, each side has one of them.
    // A single bound stands for both.
    std::array<rows::Slot, 2> slots() const {
      return {lower.value_or(upper.value_or(0)), upper.value_or(lower.value_or(0))};
    }
  };
  std::array<Side, 2> sides = {};
  // Only the inequalities read this side. A pair that certainly meets them has nulls for it and for the flag, so its
  // line stays the same when a row of this side replaces another.
  std::optional<uint32_t> unused_side = {};
};

// What the tasks of a join need to know.
struct JoinSpec {
  static constexpr StoredForm kForm = {.name = "join"};
  static constexpr OperatorTraits kTraits = {.stateful = true, .keys = KeyEffect::kDrops, .passes_rows = true};
  JoinType type = JoinType::kInner;
  std::optional<int64_t> within_micros = {};  // At most one of these two is set.
  std::optional<rows::FixedWindows> windows = {};
  bool follows_epoch_time = false;  // The time of a row is that of its epoch.
  uint32_t right_values = 1;        // In the stored rows of the right input.
  std::string stored_form = {};     // Its keys and stored columns, which an update must keep.
  bool has_weights = false;         // It is stored as the name of the form.
  int64_t shift_micros = 0;  // With `within`: it is added to the time of each left row, and to the left watermark.
  // The join may leave out the pairs that fail these. It has none with times or weights, or if it marks_matches().
  std::vector<JoinInequality> inequalities = {};
  // It selects the pairs that match, from lines like those that the join emits. These then end with a further cell, and
  // the condition is tested only if that is not null. An inner join has none.
  std::optional<rows::Program> condition = {};
  AsOf as_of = AsOf::kNo;
  // Of a temporal join (T9): how far the versions may be out of order, and how long a quiet table holds an event. With
  // zero, that is forever.
  int64_t table_delay_micros = 0, table_idle_micros = 0;
  // With weights: if it is positive, the rows of each input that only appends are forgotten after so long.
  int64_t expiry_micros = 0;
  std::array<bool, 2> expires = {};  // By side.
  // These two require may_have_range(). With the second, a flag precedes the weight of each line, and the condition
  // after the join is tested only if that is not null.
  std::optional<JoinRange> range = {};
  bool has_flag = false;

  bool is_timed() const { return within_micros || windows; }
  bool tests_matches() const { return !emits_pairs(type) || condition; }
  // It decides each left row when the right input is complete. Such a join has neither times nor weights.
  bool waits_for_right() const { return tests_matches() && !within_micros; }
  bool marks_matches() const { return type == JoinType::kLeft && !condition; }
  bool may_have_range() const { return has_weights && type == JoinType::kInner && !is_timed() && as_of == AsOf::kNo; }
  // Its state keeps the rows of each key in order, and its senders are those of a join with weights.
  bool has_ordered_state() const { return has_weights || as_of != AsOf::kNo || (tests_matches() && within_micros); }
  uint8_t version() const {
    if (range || has_flag) return 7;
    if (as_of != AsOf::kNo || expiry_micros != 0 || (tests_matches() && within_micros)) return 6;
    return waits_for_right() ? 5 : !inequalities.empty() ? 4 : shift_micros != 0 ? 3 : 1;
  }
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
  bool keeps_null_keys = false;         // It is the left input of a left or anti join.
  bool passes_null_times = false;       // A row without a time matches nothing, like one without a key.
  int64_t shift_micros = 0;             // On the left input, that of JoinSpec.
  bool packs_words = false;             // See rows/vector/packed.h.
  // A row is not sent if this is false or null for it. Only jobs without a state have it, so it is not stored.
  std::optional<rows::Expression> later_condition = {};

  uint8_t version() const { return packs_words ? 4 : passes_null_times || shift_micros != 0 ? 3 : 1; }
  void list_slots(SlotList& f) const { f(program, keys, carried, time); }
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
    if (spec.version() > 1) return {JoinSpec::kForm.name, spec.version()};
    return form_in_version(JoinSpec::kForm, spec.windows && spec.windows->needs_second_version());
  }
  void write_options(StructWriter& out) const override;
  Status check() const override;
  VerbFacts facts() const override;
  std::string computation() const override;
  const char* why_not_continued(const Verb& next) const override;
  ResultTiming timing() const override;
  std::unique_ptr<AggregateState> make_state() const override;
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override;

  JoinSpec spec;
  std::array<VerbPtr, 2> inputs;
  std::array<VerbPtr, 2> filtering_inputs;  // Each is null unless it has a JoinInputSpec::later_condition.
  bool stores_right = false;                // The tasks record this (TaskSpec::stores_right).
};

std::vector<rows::Slot> used_slots(const DedupWithinSpec& spec);

VerbPtr make_join_input_verb(JoinInputSpec spec);
VerbPtr dedup_within_verb(DedupWithinSpec spec);
VerbDecoder join_input_decoder();
VerbDecoder weighted_join_decoder();
VerbDecoder dedup_within_decoder();

// Stores a flag, with 2, 4, 6, 8 or 10 added in versions 3 to 7. Returns the version, or 1 for the first two.
template <class Fields>
uint8_t flag_and_version(bool& flag, uint8_t version, Fields& f) {
  enum Byte : uint8_t { kFlag = 1, kThird = 2, kHighest = 11 };
  auto byte = static_cast<Byte>((flag ? kFlag : 0) | (version >= 3 ? 2 * (version - 2) : 0));
  f(choice(byte, kHighest));
  flag = (byte & kFlag) != 0;
  return static_cast<uint8_t>(byte >= kThird ? 2 + byte / 2 : 1);
}
template <class Fields>
void fields_of(JoinInequality& inequality, Fields& f) {
  f(inequality.cells[kLeftSide], inequality.cells[kRightSide], inequality.is_left_lesser);
}
template <class Fields>
void fields_of(JoinRange& range, Fields& f) {
  for (JoinRange::Side& side : range.sides) f(side.program, side.lower, side.upper);
  f(range.unused_side);
}
template <class Fields>
void fields_of(JoinSpec& spec, Fields& f) {
  bool is_left = spec.type == JoinType::kLeft;
  const uint8_t version = flag_and_version(is_left, spec.version(), f);
  if (is_left) spec.type = JoinType::kLeft;
  f(spec.within_micros, spec.windows, spec.follows_epoch_time, spec.right_values, spec.stored_form);
  if (version >= 3) f(spec.shift_micros);
  if (version >= 4) f(spec.inequalities);
  if (version >= 5) f(choice(spec.type, JoinType::kAnti), spec.condition);
  if (version >= 6)
    f(choice(spec.as_of, AsOf::kNow), spec.table_delay_micros, spec.table_idle_micros, spec.expiry_micros,
      spec.expires[kLeftSide], spec.expires[kRightSide]);
  if (version >= 7) f(spec.range, spec.has_flag);
}
template <class Fields>
void fields_of(JoinInputSpec& spec, Fields& f) {
  f(spec.program, spec.keys, spec.carried, spec.is_timed, spec.time);
  const uint8_t version = flag_and_version(spec.keeps_null_keys, spec.version(), f);
  if (version >= 3) f(spec.passes_null_times, spec.shift_micros);
  spec.packs_words = version >= 4;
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
