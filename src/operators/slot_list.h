// The row program in the stored options of a verb, and the slots of it that the verb reads. Options name them once:
//
//   void list_slots(SlotList& f) const { f(program, keys, row); }
//
// An argument is the program, a slot, a struct with a list_slots() of its own, or an optional or a vector of these.
#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "engine/operator_spec.h"

namespace rs {
class SlotList {
 public:
  explicit SlotList(const auto& options) { add(options); }  // The options must outlive this.
  void operator()(auto&... members) { (add(members), ...); }

  RowInput row_input() const;
  void clear_members() const;  // REQUIRES: the options are not const.

 private:
  void add(const rows::Program& program) { program_ = &program; }
  void add(const uint32_t& slot) { slots_.push_back(&slot); }
  void add(const auto& options) { options.list_slots(*this); }
  template <class Value>
  void add(const std::optional<Value>& value) {
    if (value) add(*value);
  }
  template <class Value>
  void add(const std::vector<Value>& values) {
    for (const Value& value : values) add(value);
  }

  const rows::Program* program_ = nullptr;
  std::vector<const uint32_t*> slots_;
};

// The slots to which the program of these options can be pruned.
std::vector<uint32_t> used_slots(const auto& options) { return SlotList(options).row_input().results; }
}  // namespace rs
