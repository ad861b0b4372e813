#include "engine/operator_spec.h"

#include <utility>

#include "base/check.h"
#include "engine/task/stateful_operator.h"

namespace rs {
namespace {
class CustomOperatorSpec final : public OperatorSpec {
 public:
  explicit CustomOperatorSpec(std::function<std::unique_ptr<Operator>()> make) : make_(std::move(make)) {}
  OperatorTraits traits() const override { return {}; }
  std::unique_ptr<Operator> make() const override { return make_(); }

 private:
  const std::function<std::unique_ptr<Operator>()> make_;
};
}  // namespace

std::unique_ptr<Operator> OperatorSpec::make() const { RS_CHECK(false, "a chain has only stateless operators"); }

std::unique_ptr<Combiner> OperatorSpec::make_combiner() const {
  RS_CHECK(false, "only a stateful operator has a combiner");
}

std::unique_ptr<AggregateState> OperatorSpec::make_state() const {
  RS_CHECK(false, "only a stateful operator has a state");
}

std::unique_ptr<StatefulOperator> OperatorSpec::make_stateful(const StatefulContext&) const {
  RS_CHECK(false, "a DURABLE task has a stateful operator");
}

OperatorSpecPtr custom_operator(std::function<std::unique_ptr<Operator>()> make) {
  return std::make_shared<CustomOperatorSpec>(std::move(make));
}
}  // namespace rs
