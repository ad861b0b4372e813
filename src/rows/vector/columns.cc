#include "rows/vector/columns.h"

#include <utility>

#include "base/check.h"

namespace rs::rows {
Columns::Columns(std::vector<Column> values) : values_(std::move(values)), states_(values_.size()) {}

void Columns::begin_batch(const std::vector<uint32_t>* selected, Arena* arena) {
  for (const Slot slot : with_vectors_) states_[slot] = State::kOnlyValues;
  with_vectors_.clear();
  selected_ = selected;
  arena_ = arena;
}

void Columns::set(Slot slot, const Vector& vector) {
  RS_CHECK(selected_ != nullptr && states_[slot] == State::kOnlyValues, "a slot is set once in each batch");
  room_in(&vectors_, values_.size())[slot] = vector;
  states_[slot] = State::kOnlyVector;
  with_vectors_.push_back(slot);
}

void Columns::add_form(Slot slot, const Vector& vector) {
  set(slot, vector);
  states_[slot] = State::kBoth;
}

void Columns::fill(Slot slot, Selected rows) const {
  copy_values(vectors_[slot], rows, arena_, values_[slot].data());
  if (rows.size() == selected_->size()) states_[slot] = State::kBoth;
}
}  // namespace rs::rows
