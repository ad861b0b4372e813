// The texts alone; help.cc finds and prints them. Lines have at most 80 columns. A line that begins with "rainstorm "
// is a usage line: up to its first two spaces it also goes into the synopsis of the man page.
#pragma once
#include <string_view>

namespace rs {
struct HelpPage {
  std::string_view topic;
  std::string_view summary;  // one line in the overview
  std::string_view text;
};

inline constexpr std::string_view kShortHelp =
    R"(rainstorm: parallel Unix pipelines with exactly-once results, even after crashes

  rainstorm run 'json:log.jsonl | by path | stats n=count(), avg(ms) | top 10 n'
  rainstorm run --state wc 'file:wiki.txt | words | count > file:counts.tsv'

Kill the second job and run it again: it resumes where it stopped.

Commands: run, sql, check, state, submit, jobs, wait, stop, resume, update,
          rescale, events, tasks, top, why, tap, node, dev, fs, status, config,
          logs, grep, shell, stream, dlq, token, key, ui, export, explain, help,
          snapshot, test, compare, sequences, completion, version.
More: rainstorm help
)";

inline constexpr HelpPage kRunPage = {"run", "run a job in this process",
                                      R"(rainstorm run [OPTIONS] 'SOURCE | STAGE | ... > SINK'
rainstorm run [OPTIONS] job.yaml       (see rainstorm help job-file)
rainstorm run [OPTIONS] script.sql     (see rainstorm help sql)

Without --state, a job is all or nothing: its output file appears only when the
job has finished. With --state, it runs exactly once: after kill -9 or a power
failure, the same command resumes where the job stopped.

  --state NAME      keep a state under this name, or in this directory if NAME
                    contains a slash (see rainstorm help state)
  --fresh           discard the state and its local output, and start over;
                    output already written to a cluster stays there
  --accept-loss     with --fresh or --update, discard rows that clients wrote
  --update          change the state's job, keeping its positions and state; see
                    rainstorm help update, also for --from-now and --replay
  --skip-missing    continue after removed input, a lost slot or Kafka commits
  --overwrite       let a new state, or --save, replace an existing file
  -n, --plan        print the plan without running the job
  --rate N/s        read at most N tuples per second: 10/s, 100k/s, 1M/s
  --emit changes    print every change of a keyed result, not just final values
  --stdin=resend    declare that standard input is the same on every run
  --no-chain        run each stage in separate tasks
  --at-least-once   allow duplicates after a crash, but no loss
  --on-error fail|quarantine[:FILE]
                    on a bad line, fail (the default), or save the line in FILE
                    (default: OUTPUT.quarantine) and continue. A state keeps
                    its quarantine once it has one (see rainstorm help dlq)
  --retry-for TIME|forever
                    how long to retry a failing program, with back-off (default:
                    four attempts, or forever if the source is endless)
  --batch-timeout TIME, --program-memory SIZE, --program-processes N
                    limits for programs (see rainstorm help dlq)
  --max-line SIZE   maximum line length (default: 1MiB; at most 16MiB)
  --grace TIME      time allowed for stopping after Ctrl-C (default: 10s)
  --latency TIME    how long a live job may collect input before it commits
                    (1ms to 1m). A longer time costs less CPU and disk
  --backlog SIZE    in a job with views, how much may wait for each slow or dead
                    sink before the input waits too (default: 256MiB)
  --memory SIZE     limit for the whole process, such as 500MiB. Aggregates,
                    windows, joins, dedup and operators spill to disk to stay
                    within it, and so does sort, but not on lines with a state
                    (default: a quarter of the machine's memory for state)
  --temp-dir DIR    where to spill (default: $TMPDIR, or /tmp)
  --profile[=F.svg] report how long each task was busy, blocked and idle, and
                    optionally draw a diagram
  --ui[=PORT]       show the job in a browser, served on 127.0.0.1
  --listen PORT     serve the job's views to psql (see rainstorm help views)
  --engine spark[=MASTER]
                    run the job on Apache Spark (see rainstorm help spark)
  --file PATH       with Spark, also send this file or directory to executors
  --cluster DIR, --node NODE
                    the cluster and node to use for stream: and hydfs:
  --save FILE.yaml  save the job and its options instead of running it; use -
                    for standard output
  --format FORM     print a query's rows as table, csv, tsv, json or markdown
  -q, --quiet       report only errors, and warnings about the result
  --json            print the summary and errors as JSON

  rainstorm run 'file:logs/*.log | 4x grep " 500 " | by 7 | count'
  rainstorm run --state wc 'file:wiki.txt | words | count > file:counts.tsv'
)"};

inline constexpr HelpPage kPipelinePage = {"pipeline", "the syntax of a job",
                                           R"(SOURCE | STAGE | ... > SINK

  source  file:PATH, tail:PATH, stream:NAME and others (rainstorm help
          connectors); several files are read in turn: file:a.txt file:b.txt
          csv:PATH    a table; also json:PATH, json:tail:PATH and so on
                      (rainstorm help tables)
          stdin:      the default; can be written as -
  stage   a verb (rainstorm help verbs) or any program with its arguments
          4x STAGE    run the stage as four tasks
          exec NAME   run the program NAME even if a verb has that name
          builtin NAME
                      use the verb even if a program in PATH has that name
          operator [--rows] PROGRAM ARG...
                      a long-lived program with state (rainstorm help operators)
  sink    file:PATH, csv:PATH, json:PATH, stream:NAME or hydfs:NAME
          stdout:     the default; can be written as -

gzip, zstd and UTF-16 input is detected by its first bytes and decoded; a single
task reads such files in turn. A byte-order mark is removed. An output named
.gz or .zst is compressed.

Quoting works as in a shell: 'literal', "literal except for \" \\ \$ \`", or a
backslash before one character. No shell is started, so $ ~ ; & < >> ( ) and the
backtick are rejected outside quotes. Verbs with expressions are the exception:
they read their stage as it is typed (rainstorm help expressions).

Unless a job uses `by` or `words`, it preserves the order of its input, byte for
byte like `cat FILES | ...`, except that a missing newline at the end of a file
is added. A line longer than 1 MiB (--max-line) fails the job; lines are never
truncated.

A program normally runs as one process for the whole stream, as in a pipe. With
--state, with 4x or on a cluster, it runs once per batch and must process each
line independently. To check this, its first lines are run again with
RAINSTORM_TRIAL=1 in the environment.

  rainstorm run 'file:wiki.txt | ./tokenize.py | sort | uniq -c > file:freq.txt'
  zcat access.log.gz | rainstorm run 'words | count | top 20'
)"};

// help.cc fills in $SOURCES and $SINKS from the descriptors of the connectors.
inline constexpr HelpPage kConnectorsPage = {"connectors", "sources and sinks",
                                             R"(Sources:
$SOURCES
Sinks:
$SINKS
Settings follow the name: stream:web from=latest. With an endless source, keyed
results are written whenever they change. `run` can also use the streams and
files of a cluster, and waits while the cluster is unreachable.

See docs/connectors/logs.md for tail:, docs/connectors/streams.md for stream:.
Put csv: or json: before any source or sink to read or write a table, as in
json:tail:app.log (rainstorm help tables).

  rainstorm run --state ship 'tail:/var/log/nginx/*.log > stream:web'
  rainstorm submit --detach 'stream:web | grep " 500 " > stream:errors'
)"};

inline constexpr HelpPage kJobFilePage = {"job-file", "save a job as a YAML file, check it and run it",
                                          R"(rainstorm run --save job.yaml 'JOB'  write a job file
rainstorm check job.yaml             report all errors, with line and column
  --connect                          also try its servers (help connections)
rainstorm run job.yaml               run it; the command line overrides options
rainstorm submit job.yaml            run it on a cluster, under its name

  apiVersion: rainstorm/v1
  name: errors-by-path             # optional
  source: { file: "logs/*.log" }   # any connector, csv or json; default: stdin
  stages:
    - run: [grep, " 500 "]         # a verb or a program; exec: forces a program
      parallel: 4
    - run: [./mark.pl]
      protocol: frames             # or rows (rainstorm help operators)
    - by: csv:7
      aggregate: count             # or [sum, csv:5]
  sink: { file: errors.tsv }       # default: standard output
  options: { state: errors, memory: 8GiB }

`result: NAME` in a stage names its rows, for a later join or union with
result:NAME.

Paths are relative to the working directory, not to the job file. Settings go
next to their connector: { stream: web, from: latest }. The options are state,
rate, emit, stdin, on-error, grace, memory, temp-dir, max-line, no-chain,
at-least-once, retry-for, batch-timeout, program-memory and program-processes.
`submit` ignores state, stdin, grace, temp-dir and no-chain, and takes --file,
--env and --requirements only on its command line.

`tests:` holds inputs and expected rows (rainstorm help test).
`rainstorm help schema` prints a JSON Schema for editors.
)"};

// help.cc fills in $VERBS and $RESERVED from the registry of operators.
inline constexpr HelpPage kVerbsPage = {"verbs", "the built-in stages",
                                        R"($VERBS
Without a preceding `by` or `words`, the key of a plain line is the whole line;
stats and the aggregates of a table then give one result. Aggregates skip a
missing number (empty, -, NA, null), and report how many they skipped.

Keyed results are lines of the form KEY<tab>VALUE; distinct prints only the
keys. With options that are not built in, grep and cut run the real program, as
the plan shows (rainstorm run -n).

`rainstorm help rows` explains the verbs that work on columns.

Reserved names: $RESERVED.

  rainstorm run 'file:access.log | where 9=200 | by 7 | sum 10 | top 5'
)"};

inline constexpr HelpPage kStatePage = {"state", "list, show and remove the states of jobs",
                                        R"(rainstorm state ls           list the named states
rainstorm state show NAME    show a state and its job; NAME can be a directory
rainstorm state rm NAME      remove a state, but not the job's output

`rainstorm run --state NAME` creates a state, which records what the job has
committed. After a crash, the same command resumes the job; once the job has
finished, the command reports that and does nothing. A state belongs to one job:
a job with different sources, stages or sink is rejected, and the error shows
the difference; --update accepts changes that keep the state meaningful. Named
states are kept in $XDG_STATE_HOME/rainstorm (default:
~/.local/state/rainstorm). A name that contains a slash is a directory path.

With a state, the output file grows under its final name while the job runs. It
contains only committed lines, which are never retracted. The final results of
aggregates and top appear all at once at the end, unless you use --emit changes.
Without --state, every output file appears only at the end.

  rainstorm run --state wc 'file:wiki.txt | words | count > file:counts.tsv'
  rainstorm state show wc
)"};

inline constexpr HelpPage kSparkPage = {
    "spark", "run the same job on Apache Spark",
    R"(rainstorm export spark 'JOB'                 print the job as a PySpark program
rainstorm run --engine spark[=MASTER] 'JOB'  run the job with spark-submit

JOB can also be a job file. MASTER defaults to local[*]. spark-submit is looked
up in $SPARK_HOME/bin, then in PATH (pip install pyspark). It must be Spark 4.

Executors read and write s3://, hdfs://, kafka:// and directories themselves.
They must see a local path as this machine does, or the job stops. Programs are
sent to them.

  --file PATH      also send this file or directory; can be repeated
  --at-least-once  accept that a crash may repeat results; a kafka:// sink
                   requires it
  --state X        with run, for tail: or a followed topic: keep the checkpoint
                   in X.spark. On a cluster, X must be in a shared directory,
                   or be an hdfs:// or s3:// URL

tail: needs pyarrow, and its logs may only grow: a rotation stops the job.

Not supported: hydfs:, stream:, postgres:, tail:s3:, --rate, --on-error
quarantine, --fresh, --plan, --profile, --ui, --update, --retry-for, operators
and limits for programs. docs/guides/spark.md says when to use which engine, and
docs/reference/details/spark-differences.md has the full list.

  rainstorm export spark 'file:wiki.txt | words | count > file:n.tsv' > job.py
  rainstorm run --engine spark=yarn 'csv:s3://shop/sales/ | by city | count'
)"};

inline constexpr HelpPage kExplainPage = {"explain", "explain an error code",
                                          R"(rainstorm explain CODE

Explains what an error means and what to do about it. `rainstorm help errors`
lists all codes.

  rainstorm explain RS1012
)"};

inline constexpr HelpPage kCompletionPage = {"completion", "tab completion for bash, zsh and fish",
                                             R"(rainstorm completion bash|zsh|fish

Prints a completion script. A comment at its top shows where to install it.

  source <(rainstorm completion bash)
)"};

inline constexpr HelpPage kVersionPage = {"version", "print the version and commit",
                                          R"(rainstorm version [--json]

Prints the version of this program and the commit that it was built from.
)"};
}  // namespace rs
