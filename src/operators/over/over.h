// What the planner knows of window functions. A `set` that has one is a stateful stage with a descriptor of its own.
#pragma once
#include <string_view>

#include "operators/descriptor.h"

namespace rs {
// Returns null unless the words are those of such a `set`. It does not parse them, so it is cheap.
const VerbDescriptor* over_verb_of(VerbWords argv);
bool has_window_order(std::string_view arguments);  // One of its calls has `order by`.

// With `is_live`, it refuses whatever would need the end of the input.
StatusOr<VerbPtr> plan_over(const VerbCall& call, bool is_live, RowBuilder* rows);
}  // namespace rs
