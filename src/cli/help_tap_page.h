// The help page of `tap`. See help_pages.h for the rules.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kTapPage = {"tap", "watch the rows that leave a stage of a running job",
                                      R"(rainstorm tap JOB[.STAGE] [-n N] [--rate N/s]

Prints a live sample of a stage's output, until the job ends or you press
Ctrl-C. The job is not restarted, and never waits for the tap.

STAGE is one of the following. Without it, the last stage is tapped.
  where           the first stage with this verb or program
  where:2         the second one
  1               the last stage in the tasks with this number, as shown by
                  rainstorm tasks
  source          the job's input

  -n, --lines N   exit after N rows
  --rate N/s      show at most N rows per second, up to 1,000 (default: 20)
  --json          print each row as a JSON object
  --cluster DIR, --node NODE
                  the cluster and node to use

Rows are shown before they are committed, so some may appear again after a
crash. A stage that emits nothing until its input ends shows nothing until then.

  rainstorm tap errors.parse -n 5
  rainstorm tap j12.1
)"};
}  // namespace rs
