// The gate stands before a sink, or before the sinks that share a transaction. It passes their lines on, but holds them
// while the result is not valid: during an error (R9), a fill (V6), or the first copy of a table with stale=delete.
// It also leaves out the weighted lines of an epoch that cancel each other (R8).
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/fields.h"
#include "engine/graph.h"
#include "operators/descriptor.h"
#include "operators/verb.h"

namespace rs::weighted {

struct GatedSink {
  // How held lines are combined.
  enum class Lines : uint8_t {
    kOrdered,  // They are kept in order.
    kWeights,  // The last number of a line is its weight, and the weights of equal rows are summed.
    kSigned,   // See TableShape::has_signs. Only the last line of a key counts.
  };
  uint32_t id = 0;  // The state knows the sink by it, also after an update.
  Lines lines = Lines::kOrdered;
  std::vector<std::string> key = {};  // Of kSigned.
  std::string prefix = {};            // Its place in a shared transaction (TableShape).
  bool clears = false;                // Its first result begins with `clear_line`.
  std::string clear_line = {};
};

// The gate of an alert has one sink with kWeights, and sends it messages instead of the lines.
struct Alert {
  std::string name = {};
  std::vector<std::string> key = {};  // Members of the lines.
  int64_t delay_micros = 0;           // A key fires when it has had rows for so long.
  bool operator==(const Alert&) const = default;
};
constexpr const char* kAlertWeightMember = "alert_weight";  // It is the last one of each line that reaches the gate.
constexpr std::array kAlertMembers = {"alert", "alert_status", "alert_id", "alert_time", kAlertWeightMember};

struct Gate {
  static constexpr StoredForm kForm = {.name = "gate"};
  static constexpr OperatorTraits kTraits = {
      .stateful = true, .keys = KeyEffect::kDrops, .one_task = "the gate of a sink", .awaits_input = true};
  std::vector<GatedSink> sinks;
  bool omits_unchanged_rows = false;  // See Rules.
  std::optional<Alert> alert = {};
};

// The sender of the lines for one of those sinks.
struct GateInput {
  static constexpr StoredForm kForm = {.name = "gate-input"};
  static constexpr OperatorTraits kTraits = {.stateful = true, .keys = KeyEffect::kDrops};
  uint32_t place = 0;
  bool takes_back = false;  // A fill sends the old result in this way. It is not stored.
  VerbFacts facts() const { return {.gated_sink = place}; }
};

VerbPtr gate_verb(Gate gate);
VerbPtr gate_input_verb(GateInput input);
VerbDecoder gate_decoder();
VerbDecoder gate_input_decoder();

inline const Gate* gate_of(const TaskSpec& task) { return task.fold ? options_of<Gate>(*task.fold) : nullptr; }
inline const Alert* alert_of(const TaskSpec& task) {
  const Gate* const gate = gate_of(task);
  return gate != nullptr && gate->alert ? &*gate->alert : nullptr;
}
inline bool has_gate(const Graph& graph) { return std::ranges::any_of(graph.tasks, gate_of); }

// The input by which a fill makes the gate hold all lines until a later epoch, or until the job has read its input.
std::string hold_entry(bool awaits_input);

template <class Fields>
void fields_of(GatedSink& sink, Fields& f) {
  f(sink.id, choice(sink.lines, GatedSink::Lines::kSigned), sink.key, sink.prefix, sink.clears, sink.clear_line);
}
template <class Fields>
void fields_of(Alert& alert, Fields& f) {
  f(alert.name, alert.key, alert.delay_micros);
}
template <class Fields>
void fields_of(Gate& gate, Fields& f) {
  f(gate.sinks);
  f.tail(gate, &Gate::omits_unchanged_rows, &Gate::alert);
}
template <class Fields>
void fields_of(GateInput& input, Fields& f) {
  f(input.place);
}

}  // namespace rs::weighted
