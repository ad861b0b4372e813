// The pages about jobs on a cluster; help.cc finds and prints them.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kSubmitPage = {"submit", "run a job on a cluster",
                                         R"(rainstorm submit [OPTIONS] 'SOURCE | STAGE | ... > SINK'
rainstorm submit [OPTIONS] job.yaml    (see rainstorm help job-file)

Runs a job on the nodes of a cluster, with the same syntax as `run` (rainstorm
help pipeline). The job outlives this command and any single node: failed tasks
are replaced, and each input line affects the output exactly once.

  source  stream:NAME, hydfs:NAME, tail:hydfs:NAME (rainstorm help connectors)
          file: dir: stdin:  local input, which is uploaded first
  stage   a verb or a program. A local program such as ./tokenize.py is
          uploaded, and so are scripts in its arguments (python3 x.py, awk -f)
          and the local modules that they import. An interpreter or a name such
          as awk must exist on the nodes. Programs run once per batch and must
          process lines independently (but see rainstorm help operators)
          4x count       four tasks
          2-16x count    two to sixteen tasks, depending on the load
  sink    stream:NAME or hydfs:NAME. The job appends to it, so submitting an
          unnamed job twice writes its output twice. Without a sink, the output
          goes to a new HyDFS file and is printed here

The command prints the output as it is committed and exits when the job ends,
with code 3 if the job failed. Ctrl-C detaches and leaves the job running.

With --name, the command is safe to repeat: it attaches to the job if that is
running, resumes it if it has failed or was stopped, and only reports it if it
has finished. The name works wherever an id does.

  --name NAME            name the job (default: the name in its job file)
  --fresh                replace the job of that name, and start over; if it is
                         still running, stop it first
  --overwrite            with --fresh, replace an output that is not empty
  --accept-loss          with --fresh, discard the rows that clients wrote
  --detach               print the job's id and exit
  --format FORM          print a query's rows as table, csv, tsv, json or
                         markdown (see rainstorm help sql)
  --file PATH            also send this file or directory; can be repeated, up
                         to 1,000 files and 256 MiB in all
  --env NAME             pass this variable to the programs; can be repeated.
                         Its value appears in no listing, log or API response
  --requirements FILE    run Python in a virtual environment with these packages
  --retry-for TIME|forever
                         how long to retry a failing task, with back-off, while
                         the job shows WAITING (default: four attempts, or
                         forever if the source is endless). Tasks that are lost
                         with their node are always replaced
  --serve                serve a script's views (see rainstorm help views)
  --keep-state TIME      how long the job can be resumed after it has failed or
                         was stopped (default: 7d; see rainstorm help resume)
  --rate N/s             read at most N tuples per second: 10/s, 100k/s, 1M/s
  --autoscale LOW-HIGH   scale the stages that have a range of tasks so that
                         each task receives LOW to HIGH tuples per second
  --plan                 print the plan without starting the job
  --dry-run              run the job, but only log scaling decisions instead of
                         applying them (see rainstorm events JOB)
  --emit changes         print every change of a keyed result, not just the last
  --at-least-once        allow duplicates after a crash, but no loss
  --on-error quarantine  set bad lines aside and continue (rainstorm help dlq)
  --max-line SIZE        maximum line length (default: 1MiB; at most 16MiB)
  --latency TIME         how long a live job may collect input before it commits
                         (1ms to 1m). A longer time costs less CPU and disk
  --backlog SIZE         with views, how much may wait for a sink (256MiB)
  --memory SIZE          limit for each task process, beyond which its state
                         spills to the node's disk (default: half of the
                         machine's memory)
  --batch-timeout TIME, --program-memory SIZE, --program-processes N
                         limits for programs (rainstorm help dlq)
  --classic              behave like RainStorm in the classic shell (rainstorm
                         help shell)
  --cluster DIR, --node NODE
                         the cluster and node to use
  --json                 print the job's final status and errors as JSON
  -q, --quiet            report only errors, and warnings about the result

  rainstorm submit 'file:wiki.txt | grep science | words | count' > counts.tsv
  rainstorm submit 'hydfs:logs/ | 4x grep " 500 " | by 7 | count > hydfs:errors'
  rainstorm submit --name words 'hydfs:logs/ | words | count > hydfs:words'
)"};

inline constexpr HelpPage kDlqPage = {"dlq", "inspect and replay quarantined lines; limits for programs",
                                      R"(rainstorm dlq ls JOB [--all]            list the waiting lines, or all lines
rainstorm dlq show JOB [ID ...]         show lines with their origin and error
rainstorm dlq replay JOB [ID ...]       run lines again after a fix
rainstorm dlq drop JOB ID ...|--all     mark lines as dropped

JOB is a cluster job's id or name, or the quarantine file or state of a `run`.

With --on-error quarantine, a job sets each bad line aside exactly once,
continues, and exits with code 10. A line is bad if a verb rejects it, if it is
too long (up to 16 MiB), if a program fails on it, or if PostgreSQL or Kafka
rejects it. A batch that fails four times is bisected to find the bad lines. In
`run` without --state, give the program a task count (1x PROGRAM) so that it
runs in batches. After a program without one, stages use further quarantine
files, which end in .2, .3 and so on.

replay runs the job's stages starting at the program that failed, and appends
the result to the job's output exactly once. If any line fails again, nothing is
replayed. Rows that a sink rejected are sent straight to that sink again.

  --print             replay: write the result to standard output instead
  --through 'STAGES'  replay: use these stages, and print the result
  --file PATH, --env NAME, --requirements FILE
                      replay on a cluster: as for submit
  --raw               show: print only the lines, byte for byte

run, submit and replay accept limits for each run of a program, including its
child processes. A program that exceeds a limit is killed, which counts as a
failed attempt. The defaults always apply on a cluster; in `run`, they apply
once you set any limit.

  --batch-timeout TIME   time per batch (default: none, but a program that uses
                         no CPU time for 10 minutes is killed)
  --program-memory SIZE  memory (default: half of the machine's)
  --program-processes N  processes and threads (default: 4096)

The kernel enforces the last two if RAINSTORM_CGROUP names a cgroup to use.

  rainstorm submit --on-error quarantine 'hydfs:in | ./enrich.py > hydfs:out'
  rainstorm dlq replay j12
)"};

inline constexpr HelpPage kJobsPage = {"jobs", "list, monitor, rescale, stop and remove jobs on a cluster",
                                       R"(rainstorm jobs                     list running, resumable and recent jobs
rainstorm jobs ls                  the same
rainstorm jobs JOB                 show a job's state, progress and output
rainstorm jobs JOB --script        print the script that it serves
rainstorm jobs rm JOB ...          remove an ended job and its state, and free
                                   its name; the sink that it wrote is kept
rainstorm stop JOB                 stop it now; it can be resumed
rainstorm stop JOB --drain         stop reading, finish what was read, and close
                                   all windows. This is final, and a finite
                                   result is partial
rainstorm rescale JOB STAGE TASKS  change the number of tasks of a stage,
                                   keeping its state. `tasks` shows the stage
                                   numbers. Add pairs to change several stages
rainstorm events JOB [-f]          show what the leader did and why: tasks
                                   started and replaced, stages rescaled
rainstorm events JOB --plot F.svg  plot the rate, thresholds and number of tasks
                                   of each stage over time
rainstorm tasks [JOB]              list tasks: node, pid, log, incarnation, rate
rainstorm tasks kill NODE PID      kill a task's process to simulate a crash;
                                   the task is replaced
rainstorm top [JOB]                show live rates and bottlenecks; q quits
rainstorm why JOB                  name the stage and the cause of a stall or of
                                   slowness; JOB may be a ./STATE
rainstorm logs JOB [-f]            print the task and leader logs in time order

  -n, --lines N   logs, events: start with the last N lines (default: 1,000)
  -f, --follow    logs, events: keep printing until the job ends
  --cluster DIR, --node NODE
                  the cluster and node to use
  --json          print JSON, one object per line

JOB is an id or a name. See also rainstorm help resume, update, wait and tap.
A WAITING job reports what it is waiting for, and continues automatically.
INCARNATION identifies one start of a task; it is not a count of restarts.

top shows the jobs, their stages (stage 0 is the source), and the tasks of an
expanded stage. BUSY, BLOCKED and IDLE show how the average task spent the last
second: working, waiting for the next stage or the output, or waiting for input.
LAG is the unprocessed input, STATE is the size of the tasks' state, and * marks
the bottleneck. Without a terminal, top prints one table and exits.

  rainstorm jobs j12
  rainstorm logs j12 -f
)"};
}  // namespace rs
