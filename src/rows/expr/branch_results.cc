#include "rows/expr/branch_results.h"

#include <optional>

#include "rows/vector/packed.h"

namespace rs::rows {
void BranchResults::begin(Selected rows, Value* space, Arena* arena) {
  space_ = space;
  arena_ = arena;
  has_values_ = has_nulls_ = false;
  form_ = {};
  added_.clear();
  room_in(&words_, rows.back() + size_t{1});
  room_in(&nulls_, rows.back() + size_t{1});
}

void BranchResults::add(const Vector& vector, Selected rows) {
  if (rows.empty()) return;
  if (vector.is_constant && vector.values->is_null() && vector.values->data == nullptr) return add_nulls(rows);
  if (!has_values_ && add_words(vector, rows)) return;
  make_values();
  if (vector.values != space_) copy_values(vector, rows, arena_, space_);
}

void BranchResults::add_nulls(Selected rows) {
  if (has_values_) {
    for (const uint32_t row : rows) space_[row] = Value();
    return;
  }
  for (const uint32_t row : rows) {
    words_[row] = 0;
    nulls_[row] = 1;
  }
  has_nulls_ |= !rows.empty();
  added_.insert(added_.end(), rows.begin(), rows.end());
}

bool BranchResults::add_words(const Vector& vector, Selected rows) {
  const std::optional<TaggedWord> constant = vector.is_constant ? word_of_value(*vector.values) : std::nullopt;
  const WordForm form = constant ? form_of_tag(constant->tag) : vector.form;
  if (form.type == WordType::kNone || (form_.type != WordType::kNone && form != form_)) return false;
  form_ = form;
  for (const uint32_t row : rows) {
    words_[row] = constant ? constant->word : vector.words[row];
    nulls_[row] = vector.has_null_word(row) ? 1 : 0;
  }
  has_nulls_ |= vector.nulls != nullptr;
  added_.insert(added_.end(), rows.begin(), rows.end());
  return true;
}

void BranchResults::make_values() {
  has_values_ = true;
  for (const uint32_t row : added_) {
    if (nulls_[row] != 0)
      space_[row] = Value();
    else
      set_from_word(form_, words_[row], arena_, &space_[row]);
  }
  added_.clear();
}

Vector BranchResults::end() {
  if (form_.type == WordType::kNone) make_values();
  if (has_values_) return {.values = space_};
  return {.form = form_, .words = words_.data(), .nulls = has_nulls_ ? nulls_.data() : nullptr};
}
}  // namespace rs::rows
