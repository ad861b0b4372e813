// The pages about snapshots and tests; help.cc finds and prints them.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kSnapshotPage = {
    "snapshot", "back up a job, restore it, or move it",
    R"page(rainstorm snapshot JOB PLACE            copy a running job of the cluster
rainstorm snapshot --state NAME PLACE   copy the job of a state of `run`
  --stop                                stop the job at exactly that point
  --keep N                              add to a series below PLACE; keep N
  --file PATH                           with --state: also copy this file
rainstorm snapshot JOB                  list the snapshots that were taken

rainstorm submit --from-snapshot PLACE [JOB]
rainstorm run --state NAME --from-snapshot PLACE [JOB]
  --repeat-rows     continue although the output has later rows
  --restart-input   keep the state, but read recreated streams from the start

rainstorm submit --snapshot-every 1h --snapshot-to PLACE JOB
  --snapshot-keep N                     how many to keep (3)

PLACE is a new directory, or s3://BUCKET/PREFIX. A snapshot holds the job's
plan, programs, positions and state, but no secret and no output. Of a series,
--from-snapshot takes the newest complete one. A JOB after it may have other
numbers of tasks, or other changes that `update` allows.

After --stop, the new job continues the output exactly once. The stopped job
then refuses to continue, unless it gets --force.
)page"};

inline constexpr HelpPage kTestPage = {"test", "test a job on given rows, without servers",
                                       R"page(rainstorm test FILE...   run the tests in job files and in SQL scripts
  --junit FILE           also write a report as JUnit XML

  tests:
    - name: counts errors
      input: ["/a 500", "/b 200"]   # lines: a list, a text, or { from: FILE }
      expect: [[/a, 1]]             # a list in a list is joined by tabs
    - now: 2026-03-01T10:00:00Z     # the clock; only `wait` moves it
      steps:                        # with steps, live sources do not end
        - input: { web: ["/a 500"] }    # by the end of a source's name
          expect: []                    # what is written during this step
        - wait: 2m
          expect: { alerts: ['{"path": "/a"}'] }

In a script, the same text stands in a comment that begins with /* tests:

No source or sink is opened. Databases and binary formats have JSON lines
instead. The order of lines matters only with `ordered: true`. A test can also
expect `late: N`, `quarantined: N`, or `error: TEXT`. The exit code is 9 if a
test fails.
)page"};
}  // namespace rs
