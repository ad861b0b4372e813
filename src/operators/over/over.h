// What the planner knows of window functions. A `set` that has one is a stateful stage with a descriptor of its own.
#pragma once
#include <string>
#include <string_view>

#include "operators/descriptor.h"

namespace rs {
// Returns null unless the words are those of such a `set`. It does not parse them, so it is cheap.
const VerbDescriptor* over_verb_of(VerbWords argv);
const VerbDescriptor* over_verb_of(const Operands& operands);  // The same for those of any `set`.
bool has_window_order(const VerbCall& call);                   // One of its calls has `order by`.
// Returns the first order of a window function that may have been taken for event time without the user's saying so,
// or nothing. The text is that of a stage or of a whole job.
std::string inferred_event_time(std::string_view text);

StatusOr<OverArguments> parse_over(const VerbCall& call, const RowScope& rows);
StatusOr<PlannedVerb> plan_over(OverArguments arguments, const StageContext& stage, RowBuilder* rows);
}  // namespace rs
