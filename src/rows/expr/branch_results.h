// Collects the results of the branches of `case` or `coalesce`, each of which has some rows of a batch. They stay words
// as long as all have the same form.
#pragma once
#include <cstdint>
#include <vector>

#include "rows/vector/vector.h"

namespace rs::rows {
class BranchResults {
 public:
  void begin(Selected rows, Value* space, Arena* arena);  // Values are put into `space`.
  void add(const Vector& vector, Selected rows);          // Each row is added once. Its values may be in `space`.
  void add_nulls(Selected rows);
  Vector end();

 private:
  bool add_words(const Vector& vector, Selected rows);
  void make_values();

  Value* space_ = nullptr;
  Arena* arena_ = nullptr;
  bool has_values_ = false, has_nulls_ = false;
  WordForm form_;
  std::vector<uint32_t> added_;  // The rows that have words or nulls, in no order.
  std::vector<int64_t> words_;
  std::vector<uint8_t> nulls_;
};
}  // namespace rs::rows
