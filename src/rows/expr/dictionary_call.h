// Calls a function once for each entry of a dictionary, instead of once for each row that refers to the entry.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "rows/functions/function.h"
#include "rows/vector/vector.h"

namespace rs::rows {
// It serves one call of an expression. An entry is computed when a selected row first has it.
class DictionaryCall {
 public:
  // The argument with the index `varying` has a dictionary, and the others are the same constants in every call.
  // Returns nullopt if the function refuses one of the rows, or if the results have taken too much memory.
  std::optional<Vector> run(Kernel* kernel, std::span<const Vector> arguments, size_t varying, Selected rows);

 private:
  bool compute_wanted(Kernel* kernel, std::span<const Vector> arguments, size_t varying);

  Dictionary::Id source_id_;
  Dictionary results_;  // Its codes are those of the argument.
  std::vector<uint8_t> is_known_;
  std::vector<uint32_t> wanted_;
};
}  // namespace rs::rows
