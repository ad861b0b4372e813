#include "engine/source/joined_position.h"

#include "base/error.h"
#include "base/fields.h"
#include "engine/source/input_slots.h"
#include "engine/source/source.h"
#include "engine/time/source_time.h"

namespace rs {

template <class Fields>
void fields_of(JoinedPosition& position, Fields& f) {
  f(position.complete, position.inputs);
  f.tail(position, &JoinedPosition::generations);
}

bool JoinedPosition::precedes(const Graph& graph, size_t slot) const {
  return (slot < generations.size() ? generations[slot] : 0) != generation_of_slot(graph, slot);
}

std::string encode_joined_position(const JoinedPosition& position) {
  return std::string(kJoinedMark) + write_fields(position);
}

std::optional<JoinedPosition> decode_joined_position(std::string_view bytes) {
  if (!bytes.starts_with(kJoinedMark)) return JoinedPosition{.inputs = {std::string(bytes)}};
  JoinedPosition position;
  return read_fields(bytes.substr(kJoinedMark.size()), &position) ? std::optional(std::move(position)) : std::nullopt;
}

Status forget_former_inputs(const Graph& graph, std::span<LoggedSource> records) {
  if (graph.slot_uses.empty()) return Ok();
  for (LoggedSource& logged : records) {
    SourceRecord& record = logged.record;
    const std::optional<JoinedPosition> position = decode_joined_position(record.position);
    if (!position) return make_error(ErrorId::kStateDamaged, "could not read the saved positions of the job's inputs");
    uint64_t former = 0;
    for (size_t slot = 0; slot < kMaxInputs; ++slot)
      if (position->precedes(graph, slot)) former |= uint64_t{1} << slot;
    for (SourceShare& share : record.shares)
      std::erase_if(share.splits,
                    [former](const Split& split) { return (former >> input_of_file(split.file) & 1) != 0; });
    RS_ASSIGN_OR_RETURN(clocks, decode_source_clocks(record.clocks));
    if ((clocks.done_inputs & former) == 0) continue;
    clocks.done_inputs &= ~former;
    record.clocks = encode_source_clocks(clocks);
  }
  return Ok();
}

}  // namespace rs
