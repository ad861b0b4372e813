// The help page for served views. See help_pages.h for the rules.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kViewsPage = {"views", "live results that clients of PostgreSQL can query",
                                        R"page(rainstorm sql -f SCRIPT [--state NAME] --listen PORT
rainstorm submit --serve --name NAME SCRIPT
rainstorm sql --job NAME ["QUERY"]

  > view:NAME [key=COLUMN,...] [index=COLUMN,A+B]
  view:JOB/NAME [until=end]

With --listen or --serve, a job keeps its materialized views and its tables with
changes=, and psql and other clients can query them. CREATE INDEX speeds up
lookups. A statement sees all views at one durable epoch. It fails while the job
is still reading the input that it found at its start.

--listen prints a URL with a password, and accepts only clients on this machine.
On a cluster, clients connect to the address in the setting `sql` of any node.
The database is the job's name, and the password is a token; see --views in
rainstorm help machines. --job sends a query through the API instead.

  SELECT * FROM rainstorm_views         list the views, their rows and status
  COPY (SUBSCRIBE name) TO STDOUT       get the rows, and then each change
  CREATE [OR REPLACE] ..., DROP ...     edit the script, and update the job
  CREATE ALERT name FROM view TO 'URL'  say when a key enters or leaves a view

The source view: gives another job the rows and the changes, exactly once. JOB
is a job on the cluster, or a state on this machine.

  rainstorm sql -f shop.sql --state shop --listen 5433
  rainstorm sql "SELECT count(*) FROM 'view:shop/spend until=end'"
)page"};
}  // namespace rs
