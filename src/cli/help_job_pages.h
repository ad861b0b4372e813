// The pages about jobs on a cluster; help.cc finds and prints them.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kSubmitPage = {"submit", "run a job on the cluster",
                                         R"(rainstorm submit [OPTIONS] 'SOURCE | STAGE | ... > SINK'

Runs the same line as `run` (rainstorm help pipeline) on the nodes of a cluster.
The job outlives this command and any node: what dies is replaced, and each
input line affects the output exactly once.

  source  stream:NAME, hydfs:NAME, tail:hydfs:NAME (rainstorm help connectors)
          file: dir: stdin:  local input, which is sent to the cluster first
  stage   a verb, or a program: a local ./tokenize.py is sent along, awk is
          looked up in PATH on the nodes. It runs batch by batch, so it must
          treat each line by itself
          4x count       four tasks
          2-16x count    two to sixteen, as many as its load needs
  sink    stream:NAME    the job appends to it; hydfs:NAME is the same. Without
                         a sink the output gets a file, and is shown here

The command shows the output as it is committed, and ends with the job: exit
code 3 if that failed. Ctrl-C leaves the job running, and says how to find it.

  --detach               print the job's id and return
  --rate N/s             at most N tuples a second: 10/s, 100k/s, 1M/s
  --autoscale LOW-HIGH   scale stages with a range of tasks so that each task
                         gets this many tuples a second
  --dry-run              run the job without scaling it; rainstorm events JOB
                         says what would change
  --emit changes         print each change of a keyed result, not only the last
  --at-least-once        repeats are possible after a crash, loss is not
  --on-error quarantine  keep bad lines aside and go on (rainstorm help dlq)
  --max-line SIZE        the longest line that is accepted: 1MiB, at most 16MiB
  --batch-timeout TIME, --program-memory SIZE, --program-processes N
                         limits for programs (rainstorm help dlq)
  --classic              as the command RainStorm does (rainstorm help shell)
  --cluster D --node n4  the cluster, and the node to ask
  --json                 the job at its end, and errors, as one JSON object
  -q, --quiet            errors only

  rainstorm submit 'file:wiki.txt | grep science | words | count' > counts.tsv
  rainstorm submit 'hydfs:logs/ | 4x grep " 500 " | by 7 | count > hydfs:errors'
  JOB=$(rainstorm submit --detach 'hydfs:logs/ | words | count > hydfs:words')
)"};

inline constexpr HelpPage kDlqPage = {"dlq", "bad lines and failing programs: the quarantine, limits",
                                      R"(rainstorm dlq ls JOB [--all]            list the lines that wait, or all
rainstorm dlq show JOB [ID ...]         with origin and the program's last words
rainstorm dlq replay JOB [ID ...]       run them through the mended program
rainstorm dlq drop JOB ID ...|--all     give them up

JOB is a job of the cluster (j12), or the quarantine file or state of a `run`.

With --on-error quarantine a job keeps bad lines aside, once each, and ends with
exit code 10: lines that a verb refuses, lines that are too long (up to 16 MiB),
and lines on which a program fails. A batch that fails four times is halved
until those are found. In `run` without --state this needs 1x PROGRAM; behind a
program without Nx, later stages use FILE.2, FILE.3.

replay runs the job's stages from the failed program on, and appends the result
to the job's output exactly once. If a line fails again, nothing is replayed.

  --print             replay: write the result to standard output instead
  --through 'STAGES'  replay: use these stages, and print the result
  --raw               show: only the lines, byte for byte

run, submit and replay take limits for each run of a program, with all that it
forks. A program that exceeds one is killed, which counts as a failed try.
The defaults hold on a cluster, and elsewhere once one limit is set.

  --batch-timeout TIME   for one batch. Default: 10 minutes without CPU time
  --program-memory SIZE  default: half of the machine's
  --program-processes N  processes and threads. Default: 4096

The kernel enforces the last two if RAINSTORM_CGROUP names a cgroup to use.

  rainstorm submit --on-error quarantine 'hydfs:in | ./enrich.py > hydfs:out'
  rainstorm dlq replay j12
)"};

inline constexpr HelpPage kJobsPage = {"jobs", "jobs on the cluster: list, stop, their tasks and logs",
                                       R"(rainstorm jobs                     all that run, or ended within a week
rainstorm jobs JOB                 its progress, its output, what it waits for
rainstorm stop JOB                 end it at once; its output so far is right
rainstorm stop JOB --drain         stop reading, write all that was read, end
rainstorm rescale JOB STAGE TASKS  give a stage (numbered as by tasks) another
                                   number of tasks; its state stays. More pairs
                                   change other stages at the same time
rainstorm events JOB [-f]          what its leader did, and why: tasks started
                                   and replaced, stages changed
rainstorm events JOB --plot F.svg  draw the rate, the marks and the number of
                                   tasks of each stage over time
rainstorm tasks [JOB]              each task: node, pid, log, incarnation, rate
rainstorm tasks kill NODE PID      kill the process of a task, as a crash would;
                                   another one takes its place
rainstorm top                      live rates, load and bottlenecks; q ends it
rainstorm logs JOB [-f]            the logs of its tasks and its leader, by time

  -n, --lines N          logs, events: begin with the newest N lines (1,000)
  -f, --follow           logs, events: go on until the job has ended
  --cluster D --node n4  the cluster, and the node to ask
  --json                 one object a line

A WAITING job says what it lacks, and goes on when that is there.

top shows jobs, their stages (0: the sources), and the tasks of an opened stage.
BUSY, BLOCKED and IDLE say how the average task spent the last second: it
worked; it waited for room in the next stage or the output; it had no input.
LAG is the input that is not processed yet, STATE what the tasks keep. * marks
the stage for which the others wait. Without a terminal it prints one table.

  rainstorm jobs j12
  rainstorm logs j12 -f
)"};
}  // namespace rs
