// What the two operators of a gate share: that of an alert, and the one that passes lines on.
#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "operators/ends/gate/gate.h"
#include "operators/weighted/weighted_operator.h"

namespace rs::weighted {

class GateOperator : public WeightedOperator {
 public:
  GateOperator(const Gate& gate, const StatefulContext& context)
      : WeightedOperator(EpochInput::Order::kArrival, context), gate_(gate) {}

  std::string row_error() const final;
  std::vector<ResultSymptoms> results() const override;

 protected:
  Status first_error() const;  // Of the rows on their way to any of its sinks.
  // Flags are among the current values of the state.
  bool has_flag(std::string_view flag) { return state_.values(Values::kCurrent).get(flag).has_value(); }
  void set_flag(std::string_view flag, bool is_set);

 private:
  RowErrors with_own_owners(const RowErrors& errors) const final;

  const Gate& gate_;
};

// REQUIRES: the gate has an alert, and outlives the operator.
std::unique_ptr<StatefulOperator> make_alert_operator(const Gate& gate, const StatefulContext& context);

}  // namespace rs::weighted
