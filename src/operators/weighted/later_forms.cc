#include "operators/weighted/later_forms.h"

#include "operators/weighted/specs.h"
#include "operators/weighted/temporal_filter.h"

namespace rs::weighted {
bool has_form_of_060(const OperatorSpec& verb) {
  if (const auto* const filter = options_of<TemporalFilter>(verb)) return !filter->turns.empty();
  const auto* const converter = options_of<UpsertsToWeights>(verb);
  return converter != nullptr && converter->update_micros == UpsertsToWeights::kWholeWindow;
}
}  // namespace rs::weighted
