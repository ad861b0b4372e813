// The accumulators of a verb, and how they become rows. The plain verb and its windowed forms share these.
#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "operators/aggregate/stats/accumulator.h"
#include "operators/aggregate/stats/specs.h"

namespace rs::stats {
class GroupResults {
 public:
  virtual ~GroupResults() = default;
  // Replaces *rows with the lines of a group, without line feeds. They are valid until the next call, or until the
  // accumulators change. Errors: a result that cannot be computed.
  virtual Status print(std::string_view key, GroupId group, std::vector<std::string_view>* rows) = 0;
  // Returns bytes that order the groups as their rows were ordered in the input, if the verb keeps that order.
  virtual std::string_view input_order(GroupId /*group*/) const { return {}; }
};

// Each appends the verb's accumulators to *to. The result refers to them and to the spec.
std::unique_ptr<GroupResults> make_results(const StatsSpec& spec, Accumulators* to);
std::unique_ptr<GroupResults> make_results(const TopSpec& spec, Accumulators* to);

Status mixed_units(bool has_key, std::string_view key);  // The error for an Aggregate::result() that is missing.

// The slot that must not be null. Other rows are left out, and counted as missing numbers.
std::optional<rows::Slot> required_slot(const StatsSpec& spec);
}  // namespace rs::stats
