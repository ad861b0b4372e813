// The places where the stages of a job rely on how the values of a source's column compare.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "plan/job.h"

namespace rs {
struct ColumnUse {
  enum class Kind : uint8_t {
    kOrder,      // By min, max, top, sort or a window function.
    kTextKey,    // A verb groups by the text of its values.
    kNumberKey,  // SQL groups by it as a sampled fraction.
    kNullTest,   // By `is null`, coalesce() or count(x).
    kSimpleKey,  // A verb such as `count` groups by it, and takes null for the empty text.
  };
  Kind kind = Kind::kOrder;
  std::string column;
  std::string stage;  // As it was written.
  // Of kOrder: only rows that agree in these columns meet, because those are keys, or are fixed by a filter.
  std::vector<std::string> others = {};
  bool is_certain = false;  // The stage gets every row of the source, and those that agree in `others` all meet.
};

// Follows the columns through renaming. It stops at the first stage after which their values are not known.
std::vector<ColumnUse> column_uses(std::span<const StageSpec> stages);
}  // namespace rs
