// Advances the sequences of a copy to those of its source, whose log does not have them.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "connectors/postgres/cutover/copy_ends.h"

namespace rs::postgres {
struct SetSequence {
  TableName name;  // In the copy.
  int64_t value = 0;
  bool is_used = true;  // Otherwise `value` is the next one that it gives.
  bool is_changed = false;
};

struct SetSequences {
  std::vector<SetSequence> sequences = {};
  std::vector<std::string> warnings = {};
};

// A sequence is paired by the column that it numbers, or else by its name. One that has no source follows the values of
// its column. None is set back unless it cycles, and none is set before all have been checked.
StatusOr<SetSequences> set_sequences(CopyEnds* ends);
}  // namespace rs::postgres
