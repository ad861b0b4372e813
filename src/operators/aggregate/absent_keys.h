// SpillableState::find_absent() for a state whose keys are in a Table.
#pragma once
#include <string_view>
#include <vector>

#include "engine/log/entries.h"
#include "engine/spill/sorted_run.h"
#include "operators/aggregate/key.h"

namespace rs::aggregate {
// `measure` returns the size of a payload's first entry. A malformed entry ends the search, and fold() reports it.
template <class Table, class Measure>
void find_absent_keys(const Table& table, std::string_view payload, Measure measure,
                      std::vector<spill::Record>* absent) {
  constexpr size_t kBatch = 64;
  const char* const end = payload.data() + payload.size();
  StagedKey staged[kBatch];
  std::string_view keys[kBatch];
  for (size_t count = kBatch; count == kBatch;) {
    for (count = 0; count < kBatch; ++count) {
      const size_t bytes = measure(payload);
      if (bytes == 0) break;
      keys[count] = entry_key(payload);
      staged[count] = stage_key(keys[count], end);
      table.prefetcher()(staged[count].place);
      payload.remove_prefix(bytes);
    }
    for (size_t i = 0; i < count; ++i)
      if (table.find(staged[i].key) == nullptr) absent->push_back({Table::rank(staged[i].place), keys[i]});
  }
}
}  // namespace rs::aggregate
