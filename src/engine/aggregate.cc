#include "engine/aggregate.h"

#include "base/check.h"
#include "engine/entries.h"

namespace rs {
size_t AggregateState::entry_bytes(std::string_view payload) const { return aggregate::entry_bytes(payload); }

size_t AggregateState::first_entries(std::string_view payload, size_t most) const {
  size_t size = 0;
  while (size < payload.size()) {
    const size_t next = entry_bytes(payload.substr(size));
    RS_CHECK(next > 0, "a state's own payloads consist of whole entries");
    if (size > 0 && size + next > most) break;
    size += next;
  }
  return size;
}
}  // namespace rs
