// The help page for tee, union, also and named results.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kBranchesPage = {"branches", "several sinks with tee, several sources with union",
                                           R"page(  tee ([STAGE | ...] > SINK)
  union SOURCE
  union (SOURCE | STAGE | ...)
  also (SOURCE | STAGE | ... > SINK)

`tee` sends its rows through a branch to a sink of its own, and also passes them
on. The input is read once. With --state or on a cluster, each sink is
exactly-once, and the slowest one sets the pace. Only the job's last sink can be
standard output. `exec tee` runs the Unix program.

`union` adds the rows of a second input, which can be any source. Columns are
matched by name, and a missing value is null. Put `by` and `window` after it. A
finite input holds the watermark back until it ends, so none of it is late.

`also` runs a further pipeline in the same job. Nothing passes between it and
the pipeline in which it stands.

A branch or an `also` that ends in `> result:NAME` names its rows. A later join,
union or also can read result:NAME, any number of times. A job can have 64
sources and 256 branches.

  rainstorm run 'file:access.log | parse combined
    | tee (where status >= 500 > json:errors.jsonl) | by path | count'
  rainstorm run 'json:old/*.jsonl | union json:tail:new.jsonl
    | window 1h on ts | count'
)page"};
}  // namespace rs
