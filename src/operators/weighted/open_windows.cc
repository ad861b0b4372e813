#include "operators/weighted/open_windows.h"

#include <utility>

#include "operators/weighted/specs.h"

namespace rs::weighted {
VerbPtr keeping_closed_windows(const VerbPtr& converter) {
  const auto* const spec = options_of<UpsertsToWeights>(*converter);
  if (spec == nullptr || spec->update_micros != UpsertsToWeights::kWholeWindow) return converter;
  UpsertsToWeights keeping = *spec;
  keeping.window_end.reset();
  keeping.update_micros = 0;
  return weighted_verb(std::move(keeping));
}
}  // namespace rs::weighted
