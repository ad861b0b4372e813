// The stream reports neither the rows that a partition brings, nor those that it takes with it or loses by TRUNCATE.
// These functions find such changes by comparing two states of the catalog.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "connectors/postgres/source/source_table.h"

namespace rs::postgres {
// Says why the table must be copied again, or returns an empty text. `links` has the values of TableState::File::link
// from the time of `before`, in ascending order.
std::string unreported_change(const TableVersion& before, std::span<const int64_t> links, const TableState& now);

// The sorted links other than zero of those partitions that `versions` know. Both have an entry for each table.
std::vector<int64_t> links_of(std::span<const TableVersion> versions, std::span<const TableState> states);
bool has_file(const TableVersion& version, uint32_t oid);

// The server reports a change only under the name of the topmost table that is published, so a job cannot follow both a
// table and one of its partitions. Both lists have an entry for each table. Errors: kTableNotFollowed.
Status check_not_nested(std::span<const SourceTable> tables, std::span<const TableState> states);
}  // namespace rs::postgres
