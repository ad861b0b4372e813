// The position of a job with several inputs, which holds those of all its input slots (input_slots.h).
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/graph.h"
#include "engine/log/task_log.h"

namespace rs {

constexpr std::string_view kJoinedMark = "JIP1";  // Names the format. Complete or not is the byte after it.

struct JoinedPosition {
  bool complete = false;
  std::vector<std::string> inputs = {};    // By slot.
  std::vector<uint32_t> generations = {};  // By slot. It is empty until a slot has been reused.

  // True if it was recorded before the input that has this slot in `graph` got it from another one.
  bool precedes(const Graph& graph, size_t slot) const;
};

std::string encode_joined_position(const JoinedPosition& position);
// A position without the mark is that of the job's only input. Returns nothing if the bytes are damaged.
std::optional<JoinedPosition> decode_joined_position(std::string_view bytes);

// Removes from the records of a source what the earlier holders of its slots have left: their splits, and the marks
// that they have ended. Those epochs are never replayed, because the job has drained since. Errors: kStateDamaged.
Status forget_former_inputs(const Graph& graph, std::span<LoggedSource> records);

}  // namespace rs
