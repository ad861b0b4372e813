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
    R"(rainstorm: Unix pipes, parallel, and exactly once whatever crashes.

  rainstorm run 'file:wiki.txt | grep science | replace the THE > file:out.txt'
  rainstorm run --state wc 'file:wiki.txt | words | count > file:counts.tsv'

Kill the second one and run it again: it goes on where it was.

Commands: run, check, state, submit, jobs, stop, rescale, events, tasks, top,
          node, dev, fs, status, config, logs, grep, shell, explain, help,
          stream, dlq, token, key, export, completion, version.
More: rainstorm help
)";

inline constexpr HelpPage kRunPage = {"run", "run a job in this process",
                                      R"(rainstorm run [OPTIONS] 'SOURCE | STAGE | ... > SINK'
rainstorm run [OPTIONS] job.yaml       (see: rainstorm help job-file)

Without --state a job is all or nothing: the output file appears when all is
done. With --state it is exactly once: after kill -9 or a power loss the same
command goes on where it was.

  --state X         keep a state: X with a / is a folder, else a name
                    (see: rainstorm help state)
  --fresh           discard that state and the output it wrote, and start over
  --overwrite       let the first start of a state replace an existing output
  -n, --plan        draw the plan; do nothing
  --rate N/s        at most N tuples a second: 10/s, 100k/s, 1M/s
  --emit changes    print each change of a keyed result, not only final values
  --stdin=resend    standard input brings the same bytes again at each start
  --no-chain        make every stage a task of its own
  --at-least-once   repeats are possible after a crash, loss is not
  --on-error quarantine[:FILE]
                    keep bad lines in FILE, or in OUTPUT.quarantine, and go on
                    (see: rainstorm help dlq). Default: fail. A state keeps the
                    choice it began with
  --batch-timeout TIME, --program-memory SIZE, --program-processes N
                    limits for programs (see: rainstorm help dlq)
  --max-line SIZE   the longest line that is accepted: 1MiB, at most 16MiB
  --grace TIME      how long the job may take to stop after Ctrl-C: 10s
  --memory SIZE     memory for keys and sorting, such as 8GiB; by default a
                    quarter of the machine's. More keys are refused; sort goes
                    on with files. A job also needs some 300 MB, and room for
                    its results while they are written
  --temp-dir DIR    where sort puts these files: $TMPDIR, or /tmp
  --profile[=F.svg] at the end, show how long each task worked, was blocked and
                    had no input; with a file name also as a picture
  --engine spark[=MASTER]
                    run it on Apache Spark (see: rainstorm help spark)
  --cluster D --node n4
                    the cluster and the node to ask, for stream: and hydfs:
  --save FILE.yaml  only write the job and its options to a file; - prints them
  -q, --quiet       errors only
  --json            the end of the run, and errors, as one JSON object

  rainstorm run 'file:logs/*.log | 4x grep " 500 " | by 7 | count'
  rainstorm run --state wc 'file:wiki.txt | words | count > file:counts.tsv'
)"};

inline constexpr HelpPage kPipelinePage = {"pipeline", "how a job is written",
                                           R"(SOURCE | STAGE | ... > SINK

  source  file:PATH, tail:PATH, stream:NAME and others (rainstorm help
          connectors); several are read in turn: file:a.txt file:b.txt
          csv:PATH    a table; also json:PATH (rainstorm help tables)
          stdin:      the default; - is the same
  stage   a verb (rainstorm help verbs) or any program with its arguments
          4x STAGE    as four tasks
          exec NAME   the program NAME, where a verb has the same name
  sink    file:PATH, csv:PATH, stream:NAME, hydfs:NAME, or stdout: (the default;
          - is the same)

gzip, zstd and UTF-16 are recognized by their first bytes and decoded; one task
reads such files in turn. A byte-order mark is dropped.

Words are quoted as in a shell: 'literal', "literal but for \" \\ \$ \`", and a
backslash before one character. No shell is started: outside quotes
$ ~ ; & < >> ( ) and the backtick are refused.

Without `by` and `words` the order of the input is kept, byte for byte as by
`cat FILES | ...`, except that each file ends its last line. A line has at most
1 MiB (--max-line): a longer one fails the job, and is never cut.

A program is one process for the whole stream, as in a pipe; with --state or 4x
it runs batch by batch and must treat each line by itself. Its first lines are
run again, with RAINSTORM_TRIAL=1, to check that.

  rainstorm run 'file:wiki.txt | ./tokenize.py | sort | uniq -c > file:freq.txt'
  zcat access.log.gz | rainstorm run 'words | count | top 20'
)"};

// help.cc fills in $SOURCES and $SINKS from the descriptors of the connectors.
inline constexpr HelpPage kConnectorsPage = {"connectors", "what a job reads from and writes to",
                                             R"(Sources:
$SOURCES
Sinks:
$SINKS
Settings follow the name: stream:web from=latest. With a source that never ends,
results by key are written whenever they change. `run` reaches the streams and
files of a cluster too, and waits while the cluster is away. See docs/using/logs.md
for tail:, and docs/using/streams.md for stream: and tail:hydfs:.

  rainstorm run --state ship 'tail:/var/log/nginx/*.log > stream:web'
  rainstorm submit --detach 'stream:web | grep " 500 " > stream:errors'
)"};

inline constexpr HelpPage kJobFilePage = {"job-file", "a job to keep: job.yaml",
                                          R"(rainstorm run --save job.yaml 'JOB'  write a job file
rainstorm check job.yaml             list its faults, with line and column
rainstorm run job.yaml               run it; the command line overrides options

  apiVersion: rainstorm/v1
  name: errors-by-path             # may be left out
  source: { file: "logs/*.log" }   # any connector, csv or json; default: stdin
  stages:
    - run: [grep, " 500 "]         # a verb or a program; exec: forces a program
      parallel: 4
    - by: csv:7
      aggregate: count             # or [sum, csv:5]
  sink: { file: errors.tsv }       # default: standard output
  options: { state: errors, memory: 8GiB }

Paths are relative to the folder in which the job is run. Options: state, rate,
emit, stdin, on-error, grace, memory, temp-dir, max-line, no-chain,
at-least-once, batch-timeout, program-memory, program-processes.
Settings stand beside their connector: { stream: web, from: latest }.
Editors check the form with the output of rainstorm help schema.
)"};

// help.cc fills in $VERBS and $RESERVED from the registry of operators.
inline constexpr HelpPage kVerbsPage = {"verbs", "the built-in stages",
                                        R"($VERBS
Without `by` or `words` before it, the whole line is the key. A number that is
empty, `-` or null is left out and counted.

Results by key are lines KEY<tab>VALUE; distinct prints only the keys. Other
options of grep and cut run the real program, and the plan says so
(rainstorm run -n). Reserved: $RESERVED.

  rainstorm run 'file:access.log | where 9=200 | by 7 | sum 10 | top 5'
)"};

inline constexpr HelpPage kTablesPage = {"tables", "CSV and JSON, by the names of their columns",
                                         R"(csv:PATH [OPTION=VALUE ...]  CSV or TSV, as spreadsheets save them
json:PATH                    JSON Lines, or an array of objects

PATH may be a pattern, - for standard input, or hydfs:NAME with submit.

  where "a > 1"    = != < <= > >= with a number or a text; ~ with a pattern
  select a,b       keep these columns
  by a,b           the key for count, distinct, sum c, avg c, min c, max c;
                   without it they give one number for the whole table
  > csv:PATH       write a header and the rows; - is standard output

--plan shows what csv: recognized. These options say it instead:

  separator=comma|semicolon|tab|pipe   decimal=point|comma
  header=LINE|none                     columns=a,b,c
  encoding=utf-8|windows-1252          quote=double|single|none
  ragged=true                          take rows with more or fewer cells

The sink takes separator= too. It puts ' before a text that a spreadsheet would
run as a formula, unless formulas=keep follows it.

  rainstorm run 'csv:sales.csv | by city | sum amount'
  rainstorm run 'csv:sales.csv | where "amount > 100" | select city > csv:b.csv'
  rainstorm run 'json:log.jsonl | where status=500 | by path | count | top 10'
)"};

inline constexpr HelpPage kStatePage = {"state", "list, show, remove the states of jobs",
                                        R"(rainstorm state ls           the states with a name
rainstorm state show NAME    one of them (or a folder), with its job
rainstorm state rm NAME      remove it; what the job wrote stays

A state is made by rainstorm run --state NAME. It remembers what is committed,
so that the same command goes on after any crash, and says so when the job is
finished. It belongs to one job: other sources, stages or another sink are
refused, with the difference. Named states are kept in $XDG_STATE_HOME/rainstorm
(~/.local/state/rainstorm); a name with a / is a folder of your own.

While such a job runs, an output of lines (and one of --emit changes)
grows under its final name. It holds only what is committed, and that is never
taken back. Final values of count, sum, min, max and top appear at the end, all
at once. Without --state every output file does.

  rainstorm run --state wc 'file:wiki.txt | words | count > file:counts.tsv'
  rainstorm state show wc
)"};

inline constexpr HelpPage kSparkPage = {"spark", "the same job on Apache Spark",
                                        R"(rainstorm export spark 'JOB'                 print it as a PySpark program
rainstorm run --engine spark[=MASTER] 'JOB'  run it by spark-submit

JOB may be a job file. MASTER is local[*] unless it is given. spark-submit is
taken from $SPARK_HOME/bin, or else from PATH (pip install pyspark). Executors
must see the inputs and programs at the same paths as this machine.

tail: becomes Structured Streaming, which needs Spark 4 and pyarrow. Its logs
may only grow: a rotation stops the job. --state X keeps the checkpoint in the
folder X.spark.

Refused: hydfs:, stream:, --rate, --on-error quarantine, --fresh, --plan,
--profile, and without tail: also --state and --emit changes. docs/using/spark.md has
the full list.

  rainstorm export spark 'file:wiki.txt | words | count > file:n.tsv' > job.py
  rainstorm run --engine spark=yarn 'csv:/shared/sales.csv | by city | count'
)"};

inline constexpr HelpPage kExplainPage = {"explain", "what an error code means, and what to do",
                                          R"(rainstorm explain CODE

  rainstorm explain RS1012

All codes: rainstorm help errors
)"};

inline constexpr HelpPage kCompletionPage = {"completion", "Tab completion for bash, zsh and fish",
                                             R"(rainstorm completion bash|zsh|fish

Prints a completion script. Its first comment says where to save it for good.

  source <(rainstorm completion bash)
)"};

inline constexpr HelpPage kVersionPage = {"version", "the version of this program", "rainstorm version [--json]\n"};
}  // namespace rs
