// The rows on their way to an alert, whose gate turns them into messages (operators/ends/gate/alert_operator.cc).
#pragma once
#include <optional>

#include "operators/ends/gate/gate.h"
#include "operators/planning/row_builder.h"
#include "plan/logical_plan.h"

namespace rs {
// Refuses a sink or a result that an alert cannot have, and adds the weight as the last column.
Status bind_alert_sink(const SinkSpec& sink, const Edge& edge, RowBuilder* rows);
// Returns nothing unless the sink is an alert. REQUIRES: bind_alert_sink() has accepted it with this edge.
std::optional<weighted::Alert> planned_alert(const SinkSpec& sink, const Edge& edge);
}  // namespace rs
