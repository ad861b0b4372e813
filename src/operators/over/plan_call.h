// Turns the syntax of one window function into a WindowCall, and adds the steps that compute its arguments.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "operators/over/calendar_bound.h"
#include "operators/over/spec.h"
#include "operators/planning/row_builder.h"
#include "rows/expr/over.h"

namespace rs::over {
bool is_window_call(const rows::Syntax& tree);

struct PlannedCall {
  WindowCall call;
  RowColumn result;  // Without a name and a slot.
};

class CallPlanner {
 public:
  // The inputs go to *spec. All arguments must outlive the planner.
  CallPlanner(std::string_view text, RowBuilder* rows, OverSpec* spec) : text_(text), rows_(*rows), spec_(*spec) {}

  StatusOr<PlannedCall> plan(const rows::Syntax& tree);
  uint32_t input_of(rows::Slot slot);
  // Adds the steps that compute Bound::limit of all calls from the time by which the rows are ordered.
  void compute_limits(const OrderColumn& order, const std::string& name);

 private:
  struct Form;
  static std::optional<Form> form_of(std::string_view name);

  Status read_arguments(const Form& form, std::span<const rows::Syntax> arguments, PlannedCall* planned);
  Status read_shift(bool is_lead, std::span<const rows::Syntax> arguments, PlannedCall* planned);
  Status read_parameter(const Form& form, std::span<const rows::Syntax> arguments, WindowCall* call);
  Status check_clauses(const Form& form, WindowCall* call) const;
  Status read_frame(WindowCall* call);
  StatusOr<Bound> read_bound(rows::Frame::Unit unit, const rows::FrameBound& bound);
  StatusOr<Bound> moving_start(const rows::Syntax& size);
  StatusOr<RowColumn> argument(const rows::Syntax& tree, const char* conversion);
  StatusOr<rows::Value> constant(const rows::Syntax& tree);
  StatusOr<int64_t> whole_number(const rows::Syntax& tree, int64_t least, int64_t most);

  const std::string_view text_;
  RowBuilder& rows_;
  OverSpec& spec_;
  std::vector<CalendarOffset> calendar_offsets_;  // Until compute_limits(), Bound::limit is an index into these.
  std::map<std::pair<std::string, rows::Slot>, rows::Slot> conversions_;  // By function and input.
  rows::CallClauses clauses_;                                             // Of the present call.
  std::string usage_;                                                     // The same.
};
}  // namespace rs::over
