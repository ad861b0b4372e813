// The stored position of a feed has a place for each table that the job has ever followed through its slot, and an
// update adds places at the end. A fetcher knows only the tables that the job follows now. Pure.
#pragma once

#include <optional>
#include <vector>

#include "connectors/postgres/source/fetcher.h"

namespace rs::postgres {

struct TablePlaces {
  std::vector<bool> is_dropped;
  bool may_have_grown = false;  // An update has changed the inputs of the job at some time.

  size_t table_at(size_t place) const;  // The number of followed tables before that place.

  struct Restored {
    ReadPosition position;
    bool has_other_tables = false;  // They are not those with which the position was stored.
  };
  std::optional<Restored> restore(ReadPosition stored) const;  // It is empty if the position is damaged.
  ReadPosition to_store(ReadPosition position) const;
};

}  // namespace rs::postgres
