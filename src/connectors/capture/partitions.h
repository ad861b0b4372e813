// The stream reports neither the rows that a partition brings, nor those that it takes with it or loses by TRUNCATE.
// These functions find such changes by comparing two states of the catalog.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "connectors/capture/position.h"

namespace rs::postgres {
// Says why the table must be copied again, or returns an empty text. `links` are those from the time of `before`.
std::string unreported_change(const TableFiles& before, std::span<const int64_t> links, const TableState& now);
std::vector<int64_t> links_of(const TableState& state);  // Those other than zero, in ascending order.
bool has_file(const TableFiles& files, uint32_t oid);

// With a given publication, a pattern matches only tables of that. It does not match a partition if it matches the
// partitioned table, which is among `all`.
bool is_matched(const SourceTable& input, const TableState& state, std::span<const TableState> all);
// The server reports a change only under the name of the topmost table that is published, so a job cannot follow both a
// table and one of its partitions. Errors: kTableNotFollowed.
Status check_not_nested(std::span<const SourceInput> inputs, std::span<const TableState> states);
}  // namespace rs::postgres
