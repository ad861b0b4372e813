#include "rows/expr/dictionary_call.h"

#include <algorithm>

namespace rs::rows {
std::optional<Vector> DictionaryCall::run(Kernel* kernel, std::span<const Vector> arguments, size_t varying,
                                          Selected rows) {
  constexpr size_t kMostTextBytes = size_t{1} << 20;
  const Vector& source = arguments[varying];
  if (source.dictionary->id != source_id_) {
    source_id_ = source.dictionary->id;
    results_.reset(source.dictionary->values.size());
    is_known_.assign(results_.values.size(), 0);
  }
  if (results_.texts.bytes() > kMostTextBytes) return std::nullopt;
  wanted_.clear();
  for (const uint32_t row : rows) {
    const uint32_t code = source.codes[row];
    if (is_known_[code] != 0) continue;
    is_known_[code] = 1;
    wanted_.push_back(code);
  }
  if (!wanted_.empty() && !compute_wanted(kernel, arguments, varying)) return std::nullopt;
  return Vector{.dictionary = &results_, .codes = source.codes};
}

// An entry that is refused stays unknown, so that each later row that has it is refused too.
bool DictionaryCall::compute_wanted(Kernel* kernel, std::span<const Vector> arguments, size_t varying) {
  std::ranges::sort(wanted_);
  std::vector<Argument> entries;
  entries.reserve(arguments.size());
  for (const Vector& constant : arguments) entries.push_back({.values = constant.values, .mask = 0});
  entries[varying] = {.values = arguments[varying].dictionary->values.data(), .mask = UINT32_MAX};
  std::vector<Fault> faults;
  kernel->run({entries, wanted_, results_.values.data(), &results_.texts, &faults});
  for (const Fault& fault : faults) is_known_[fault.row] = 0;
  return faults.empty();
}
}  // namespace rs::rows
