// The verbs on weighted rows that the nodes of an earlier release cannot run.
#pragma once
#include "engine/operator_spec.h"

namespace rs::weighted {
bool has_form_of_060(const OperatorSpec& verb);  // It has now() under `or` or `case`, or follows emit=changes.
}  // namespace rs::weighted
