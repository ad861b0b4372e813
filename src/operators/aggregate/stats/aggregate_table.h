// The one description of each aggregate. Groups, windows, the frames of window functions and weighted rows all take its
// arguments, its result type and its accumulators from here.
#pragma once
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "format/data_type.h"
#include "operators/aggregate/stats/specs.h"

namespace rs {
class Scratch;
namespace stats {
class Aggregate;
}
namespace over {
class FrameAggregate;
struct WindowCall;
}  // namespace over
namespace weighted {
class GroupAggregate;
class GroupRows;
}  // namespace weighted

struct AggregateArguments {
  enum class Second : uint8_t { kNone, kOrder, kFraction, kLimit, kSeparatorAndLimit };  // A limit is optional.
  const char* usage = "x";
  const char* conversion = nullptr;  // The function that the first argument goes through, or null.
  Second second = Second::kNone;

  size_t least() const { return second == Second::kNone || second == Second::kLimit ? 1 : 2; }
  bool has_limit() const { return second >= Second::kLimit; }
};

// How the state of an aggregate is kept. Similar aggregates share one, and differ by their Aggregation::Kind.
struct AggregateMethod {
  enum class Result : uint8_t { kCount, kArithmetic, kQuantile, kOneValue, kAllValues };
  Result result = Result::kCount;
  bool follows_order = false;  // The result depends on the order of the rows, which rows that change lack.
  // Adds rows and merges states, for groups and windows.
  std::unique_ptr<stats::Aggregate> (*for_groups)(const Aggregation& aggregation) = nullptr;
  // Adds rows and removes the oldest. The call must outlive the result.
  std::unique_ptr<over::FrameAggregate> (*for_frames)(const over::WindowCall& call, Scratch* scratch) = nullptr;
  // Adds rows and removes any. It is null for first and last, and if there are no frames either. `number` is unique
  // within the stage.
  std::unique_ptr<weighted::GroupAggregate> (*for_weights)(const Aggregation& aggregation, size_t number,
                                                           weighted::GroupRows* rows) = nullptr;
};

struct AggregateFunction {
  std::array<std::string_view, 3> names;  // The name and its aliases. Those that are not used are empty.
  // Plans store these two numbers. Where rows share one, the first of them is the one that runs.
  Aggregation::Kind kind;
  uint8_t frame_kind;  // An over::WindowCall::Kind, or 0 if no window function has a name for it.
  AggregateArguments arguments;
  DataType (*result_type)(const DataType& first_argument);
  AggregateMethod method;

  bool gives(AggregateMethod::Result result) const { return method.result == result; }
  bool takes(AggregateArguments::Second second) const { return arguments.second == second; }
};

std::span<const AggregateFunction> aggregate_table();
const AggregateFunction& aggregate_of(Aggregation::Kind kind);
// These return null if there is no such row.
const AggregateFunction* aggregate_named(std::string_view name);
const AggregateFunction* aggregate_of_frame(uint8_t frame_kind);
}  // namespace rs
