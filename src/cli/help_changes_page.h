// The help page for results that change.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kChangesPage = {"changes", "results that follow updates and deletions",
                                          R"page(  postgres://db/table changes=on|events
  mysql://db/table changes=on|events
  json:SOURCE changes=debezium [key=COLUMN,...]
  SOURCE changes=upserts [key=COLUMN,...]
  SOURCE changes=weights
  > SINK changes=weights
  window SIZE on TIME late=update:TIME
  where TIME > now() - DURATION

After every epoch, a live result equals its query run from scratch on the input
so far. Rows that can change have a weight: 1 inserts a row, and -1 deletes it.
Aggregates, top, dedup, limit, joins and window functions take such rows.
Programs, sort, sessions, first, last and list do not.

With changes=upserts, a row replaces the one with the same key, and a tombstone
of Kafka deletes it. changes=weights reads or writes the column `weight`. In a
finite job, a source of changes gives the rows that remain at its end.
changes=events appends a row for each change instead.

A PostgreSQL sink deletes and upserts by key, Kafka gets tombstones, and a
terminal shows the current table. Any other sink needs changes=weights if rows
can vanish. The key is that of the last `by`, unless the sink has key=.

late=update:1h corrects a closed window for an hour of event time. A filter
with now() deletes each row when it becomes too old.

  rainstorm run 'postgres://shop/orders changes=on | by country
    | stats revenue=sum(total) > postgres://reports/revenue'
  rainstorm run 'json:tail:bids.jsonl | by auction | top 10 price
    > json:- changes=weights'
)page"};
}  // namespace rs
