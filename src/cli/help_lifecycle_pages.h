// The pages about resuming, updating and awaiting a job, and about operators; help.cc finds and prints them.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kResumePage = {"resume", "continue a failed or stopped job",
                                         R"(rainstorm resume JOB [OPTIONS]

Continues a failed or stopped job exactly where it was, with the same id, state
and output. The command returns once the job runs again. A job can be resumed
for 7 days (submit --keep-state); `rainstorm jobs` shows until when. A job that
has finished or was drained is final.

Programs, files, variables and limits stay as they are, except for those given:

  --file PATH            send a corrected program, or another file or directory
  --env NAME             pass the current value of this variable
  --requirements FILE    replace the Python requirements
  --on-error quarantine  set bad lines aside from now on (rainstorm help dlq)
  --skip-missing         continue after lost input, Kafka commits or a slot
  --retry-for TIME|forever
                         how long to retry a failing task
  --latency TIME         how long the job may collect input before it commits
  --backlog SIZE         with views, how much may wait for a sink
  --memory SIZE          limit for each task process
  --max-line SIZE, --batch-timeout TIME, --program-memory SIZE,
  --program-processes N  limits (rainstorm help dlq)
  --cluster DIR, --node NODE
                         the cluster and node to use
  --json                 print the job as JSON

resume also applies these options to a job that is WAITING because a task keeps
failing.

  rainstorm resume j12 --file enrich.py && rainstorm wait j12
)"};

inline constexpr HelpPage kUpdatePage = {"update", "change a running job, keeping its state",
                                         R"(rainstorm update JOB [OPTIONS] 'SOURCE | STAGE | ... > SINK'
rainstorm update JOB [OPTIONS] job.yaml

Replaces the stages of a job between two epochs, and keeps its input positions
and state. Each record is handled once, by either the old job or the new one,
even if a node fails during the change. The command prints what changes, and
returns when that has taken effect. A failed or stopped job is also resumed.

Filters, programs and limits can change. Branches with their sinks, and
aggregates, can be added or removed, and `stats` can gain measures at its end.
New state starts empty. The sources, the last sink, the columns of a csv: sink,
and the keys of stages with state cannot change; the error names the difference.
Repeat the sources and the sinks as you submitted them. Local programs are sent
again, but local input is not.

A job with views, or whose rows can be deleted, can change more. What changes is
filled from the rows that the job keeps, and sinks get only the difference.

It accepts the options of `resume` (rainstorm help resume), and:

  --rate N/s|none   change or remove the limit on the input rate
  -n, --plan        print what would change, and how many rows that reads
  --from-now        start new results without the rows that are not kept
  --replay          read the sources of those rows again instead
  --accept-loss     let other views and sinks lose or change their history,
                    and discard the rows of tables that clients write
  --edit            the argument has CREATE, ALTER or DROP for its script
  --detach          do not wait until new views are shown and filled
  --cancel          give up an update that has not taken effect

An option that is left out keeps its value. For a job in this process, use
`rainstorm run --state NAME --update`.

  rainstorm update errors 'stream:web | grep -E " 50[0-9] " > stream:errors'
)"};

inline constexpr HelpPage kWaitPage = {"wait", "wait for a job and exit with its outcome",
                                       R"(rainstorm wait JOB [--timeout TIME]

Waits until the job has ended, and prints its summary. If the node that it asks
is lost, it asks another one. The exit code is the job's outcome:

   0  the job finished, or it was endless and was drained
   3  it failed or was stopped
   4  there is no such job
   7  no node responded for a minute
   8  it had not ended within --timeout, such as 90s or 2h; it keeps running
  10  it finished, and some lines are in its quarantine
  11  it was drained before the end of its input, so its result is partial

With --json, it prints the job as JSON.

  rainstorm submit --detach --name nightly job.yaml && rainstorm wait nightly
)"};

inline constexpr HelpPage kOperatorsPage = {
    "operators", "write a stage with state, in Python or any language",
    R"page(An operator is a stage of your own that keeps running and has state for each
key of `by`. The state commits with the output, exactly once, and survives
crashes and rescaling. A Python script that imports rainstorm is an operator,
and the package is always available to it:

  #!/usr/bin/env python3
  from rainstorm import operator, run

  @operator(expire=3600)      # optional: forget a key after an idle hour
  def count(batch, ctx):
      for key, line in batch:
          ctx.state[key] = ctx.state.get(key, 0) + 1
          yield f"{key}\t{ctx.state[key]}"

  if __name__ == "__main__":
      run(count)

  batch.lines, batch.keys   the batch as two lists of strings
  ctx.state                 a dict of the batch's keys; values are pickled
  ctx.epoch_time            the epoch's time, in seconds since 1970
  ctx.set_timer(key, after=SECONDS), ctx.cancel_timer(key)
                            each key has one timer
  @count.on_timer           marks f(key, ctx), called when a timer fires
  @count.on_end             marks f(ctx), called at the end of the input with
                            the state of all keys of the task

With @row_operator instead, the loop is `for key, row in batch`. Each row is a
dict, and the function yields dicts, whose keys later stages use as columns. To
say so in the job, write the stage as `operator --rows PROGRAM`.

print writes to the log. An exception shows its traceback and its line. Test an
operator without the engine with rainstorm.testing.Harness, or with
`RAINSTORM_BY=7 python3 count.py < sample`; both need the wheel.

In other languages, implement docs/internals/formats/operator.md and write the
stage as `operator PROGRAM ARG...`. See docs/guides/operators.md.

  rainstorm run 'file:access.log | by 7 | ./count.py'
)page"};
}  // namespace rs
