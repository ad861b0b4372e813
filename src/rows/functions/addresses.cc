// The functions that the planner adds to a comparison with an IP address or a range of them
// (docs/reference/details/values.md).
#include <optional>
#include <vector>

#include "base/check.h"
#include "base/rules.h"
#include "rows/functions/groups.h"
#include "rows/functions/row_kernel.h"
#include "rows/value/address.h"
#include "rows/value/reading.h"

namespace rs::rows {
namespace {
// enclosing_range(value, range, ...) is the first range that contains the value, or else the value itself. Comparing
// that with the range tests an address for membership, and any other value as usual.
class EnclosingRange {
 public:
  bool compile(Operands& in) {
    ranges_.clear();
    for (size_t i = 1; i < in.size(); ++i) ranges_.push_back(parse_ip_range(in.text(i)));
    return true;
  }
  Value operator()(Operands& in) const {
    RS_CHECK(ranges_.size() + 1 == in.size(), "the ranges have been compiled");
    const std::optional<IpAddress> address = parse_logged_address(in.text(0));
    for (size_t i = 0; address && i < ranges_.size(); ++i)
      if (ranges_[i] && ranges_[i]->contains(*address)) return Value::of_text(in.arena()->copy(in.text(i + 1)));
    return in[0];
  }

 private:
  std::vector<std::optional<IpRange>> ranges_;
};

// order_addresses(value, sign, address). What looks like IPv4 may also be a version, so other values compare with it as
// they do with any version.
class OrderAddresses {
 public:
  bool compile(Operands& in) {
    constant_ = parse_ip_address(in.text(2));
    return true;
  }
  Value operator()(Operands& in) const {
    const Order order = order_of_operands(in);
    if (order == Order::kUnknown) return {};
    if (order == Order::kUnordered && is_v6())
      return in.refuse(0,
                       {"is not an IP address", "filter out such rows, or test for a range: COLUMN = '2001:db8::/32'"});
    if (order == Order::kUnordered) return in.refuse(0, why_unordered(in[0], in[2]));
    const char wanted = order == Order::kEqual ? '=' : order == Order::kLess ? '<' : '>';
    return Value::of_boolean(in.text(1).find(wanted) != std::string_view::npos);
  }

 private:
  bool is_v6() const { return constant_ && constant_->is_v6; }
  Order order_of_operands(const Operands& in) const {
    if (const std::optional<IpAddress> address = parse_logged_address(in.text(0)); address && constant_)
      return *address < *constant_ ? Order::kLess : *address == *constant_ ? Order::kEqual : Order::kGreater;
    if (in[0].type >= Type::kText && is_missing_text(in.text(0))) return Order::kUnknown;
    return is_v6() ? Order::kUnordered : order_with_constant(in[0], read_value(in[2]));
  }

  std::optional<IpAddress> constant_;
};

constexpr Function kAddressFunctions[] = {
    {"enclosing_range",
     2,
     kAnyCount,
     {},
     std::nullopt,
     with_state<EnclosingRange, Need::kNullable, Need::kSetting>,
     &Rules::compares_addresses},
    {"order_addresses",
     3,
     3,
     {},
     Type::kBoolean,
     with_state<OrderAddresses, Need::kAny, Need::kSetting>,
     &Rules::compares_addresses},
};
}  // namespace

std::span<const Function> address_functions() { return kAddressFunctions; }
}  // namespace rs::rows
