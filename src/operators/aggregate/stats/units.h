// min and max do not convert units, so they have no result for a group with amounts such as 900g and 1kg.
#pragma once
#include <cstdint>
#include <memory>

#include "operators/aggregate/stats/accumulator.h"
#include "operators/aggregate/stats/specs.h"

namespace rs {
class RowBuilder;
struct RowColumn;
}  // namespace rs

namespace rs::stats {
// The codes between the first two stand for one unit each. All codes are stored.
constexpr uint8_t kNoUnit = 0, kSeveralUnits = 0xfe, kAmongWords = 0xff;

// A word gives kAmongWords, since 5g is a name or an id among words. Zero and an unknown suffix give kNoUnit.
uint8_t unit_code(const rows::Value& value);
// Returns the code of a group with the values of both. The order of the calls does not matter.
uint8_t united_units(uint8_t first, uint8_t second);

constexpr char kAdviceOnUnits[] =
    "keep one unit with `where`, or convert the values to numbers; if commas separate thousands, write it like "
    "cast(regexp_extract(replace(x, ',', ''), '-?[0-9.]+') as double) * if(x like '%kg', 1000, 1)";

// These functions are `sortable` and `ordered` under other names, by which a plan asks for the check of units.
constexpr char kSortableInOneUnit[] = "sortable_in_one_unit", kOrderedInOneUnit[] = "ordered_in_one_unit";
// Like converted(), for the argument of an aggregate. It takes those names if the column may have amounts.
rows::Slot aggregated(const RowColumn& column, const char* function, RowBuilder* rows);
bool needs_one_unit(const StatsSpec& spec, const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_extreme_in_one_unit(const Aggregation& aggregation);
}  // namespace rs::stats
