// The pages of the commands that speak to a node; help.cc finds and prints them.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kNodePage = {
    "node", "the nodes of a cluster: list, watch, join, leave",
    R"(rainstorm node ls [--ring]       all nodes: id, state, generation, last update;
                                 --ring: by their places on the ring, which
                                 decide where files are
rainstorm node self              one node: its id is address, port, generation
rainstorm node join [HOST:PORT ...]
                                 enter the cluster again, with a new id; by
                                 default through the configured seeds
rainstorm node leave             leave it: the others see "left", and no
                                 failure; the process goes on
rainstorm node drain n4 [--undo] move its tasks to other nodes, as before an
                                 upgrade; it gets none until it is restarted,
                                 or until --undo. Its files stay
rainstorm node suspects [--all]  who is suspected now; --all: since the start
rainstorm node protocol [gossip|ping suspect|nosuspect]
                                 show the protocol, or switch the whole cluster;
                                 restarts keep the switch
rainstorm node drop [P] [--all]  throw away a part of what is received: 0.3 or
                                 30%; --all: on every node
rainstorm node watch             each join, leave, suspicion, refutation,
                                 failure, switch and drop as it happens
rainstorm node recover-meta [LOST-NODE ...]
                                 refill an empty or restored meta store from
                                 the nodes' copies (docs/operating/meta-store.md)
rainstorm node run [OPTIONS]     be a node (rainstorm help node-run)
rainstorm node init              set up real machines (rainstorm help machines)

  --cluster D  the folder of the cluster (RAINSTORM_CLUSTER;
               ~/.local/state/rainstorm-cluster)
  --node n4    the node to ask (RAINSTORM_NODE), or HOST:PORT of its API; else
               the first that answers. Where there are several nodes, join,
               leave, drop, logs and config need it
  --json       one object, or one object a line

What a node says about others may be out of date.

  rainstorm node ls --cluster /tmp/ten
  rainstorm node protocol ping suspect
)"};

inline constexpr HelpPage kStatusPage = {"status", "what a node thinks of itself and its cluster",
                                         R"(rainstorm status [--node n4] [--cluster D] [--json]

The part about files comes from all nodes: placement groups that have too few
replicas and what they wait for, what is left to copy, and for each disk how
much is free, how much was checked for damage, and what was found.
)"};

inline constexpr HelpPage kConfigPage = {"config", "the configuration of a running node",
                                         R"(rainstorm config show [--origin] [--node n4] [--cluster D] [--json]

--origin adds where each value is from: an option, the environment, a file and
its line, or the default. The settings: rainstorm help node-config.
)"};

inline constexpr HelpPage kLogsPage = {"logs", "the log of a node, or of a job",
                                       R"(rainstorm logs [-f] [--lines N] [--node n4] [--cluster D] [--json]
rainstorm logs JOB [-f]   the logs of all tasks of a job (rainstorm help jobs)

  -f, --follow    go on with each line as it is written
  -n, --lines N   begin with the newest N lines (10)
)"};

inline constexpr HelpPage kGrepPage = {"grep", "the program grep over the logs of all nodes",
                                       R"(rainstorm grep [OPTIONS OF GREP] PATTERN [--files GLOB] [--nodes a,b]

grep itself runs on each node with these options (beside a pattern, -h is grep's
too). Lines are printed while it runs: NODE:FILE:LINE, with -c NODE:FILE:COUNT.
How many lines each node has, and why one did not answer, go to standard error.

  --files GLOB           these files below each node's log root, not all logs
  --nodes a,b            print the lines of these nodes
  --cluster D --node n4  the cluster, and the node that asks the others
  --json                 one JSON object for each line, each node, and the end

The exit code is grep's: 0 found, 1 nothing found, 2 error; or 11: a node did
not answer, so lines may be missing.

  rainstorm grep -i 'suspect n[0-9]*'
  rainstorm grep -c -E ' (fail|leave) ' --nodes n1,n2
)"};

inline constexpr HelpPage kFsPage = {"fs", "files of the cluster: put, get, append, list, check",
                                     R"(rainstorm fs ls [PREFIX]            all files, or those whose names begin so
rainstorm fs ls NAME                one file, and the nodes that store it now
rainstorm fs ls --node n3           what that node stores; --all: all files
rainstorm fs stat NAME ...          as fs ls NAME
rainstorm fs put LOCAL NAME         make a file; fails if it exists. - is stdin
rainstorm fs append NAME LOCAL ...  append each local file, whole or not at all
rainstorm fs get NAME [LOCAL]       into a local file, which appears when it is
                                    whole; - is standard output
rainstorm fs cat NAME ...           to standard output
rainstorm fs tail [-f] [-n N] NAME  the last 10 lines; -f: and all later ones
rainstorm fs rm NAME ...            remove files
rainstorm fs merge NAME ...         make all replicas identical, and wait for it
rainstorm fs settle NAME TICKET     after error RS1306: prints "written" or
                                    "not written", and that answer is final
rainstorm fs du [PREFIX]            how much each node stores
rainstorm fs check [PREFIX]         compare all replicas byte by byte; exit
                                    code 9: some differ

  --via n1,n2            append: send the local files at once, each through the
                         next of these nodes
  --replica n3           get, cat: the raw bytes of that node's replica
  -n, --no-clobber       get: never replace a local file (exit code 5)
  --overwrite            get: replace a local file without asking
  --cluster D --node n4  the cluster, and the node to ask
  --json                 one object a file; for get - and cat on standard error
  -q, --quiet            nothing but what was asked for

In a terminal, get asks before it replaces a local file. Without a terminal, or
with --json, it replaces the file.

Names are flat; slashes are allowed. A transfer of any size needs little memory,
and Ctrl-C takes back what it began. A disk that is 85 % full takes no new
files, and from 95 % on no appends (RS1303 names its node); reading and removing
go on. A file with too few live replicas waits for a copy; a command waits up to
15 s, and says for what. Exit code 11 means that a list is partial: standard
error names the nodes that did not answer.

put, append, get, cat and tail go on at another node when theirs dies or stands
still. A put or append that fails wrote nothing, unless its error is RS1306.

  zcat access.log.gz | rainstorm fs put - logs/access.log
  rainstorm fs get logs/access.log - | grep ' 500 '
  rainstorm fs append --via n1,n2 logs/access.log monday.log tuesday.log
)"};

inline constexpr HelpPage kShellPage = {"shell", "the classic commands under their names",
                                        R"(rainstorm shell [-c 'COMMAND'] [--node n4] [--cluster D]

  list_mem                              node ls: all nodes and their states
  list_self                             node self: the node that is asked
  join [HOST:PORT ...], leave           node join, node leave
  display_suspects [--all]              node suspects: now, or since the start
  switch gossip|ping suspect|nosuspect  node protocol: of the whole cluster
  display_protocol                      node protocol
  drop P [--all]                        node drop: P is 0.3 or 30%
  grep [OPTIONS] PATTERN                grep: the logs of all nodes
  list_mem_ids                          node ls --ring: by ring id
  create LOCAL FILE                     fs put: prints where the replicas are
  get FILE LOCAL                        fs get
  append LOCAL FILE                     fs append FILE LOCAL
  merge FILE, delete FILE, stat FILE    fs merge, fs rm, fs stat
  ls FILE                               fs ls FILE: who stores it now
  list, liststore (store)               fs ls: all files; those of the node
  cat FILE, tail [-f] FILE              fs cat, fs tail
  getfromreplica NODE FILE LOCAL        fs get --replica NODE FILE LOCAL
  multiappend FILE NODE... LOCAL...     fs append --via: at once; also as pairs
                                        NODE LOCAL NODE LOCAL ...
  list_tasks, kill_task NODE PID        tasks, tasks kill
  RainStorm STAGES TASKS OP1 ARGS1 ... SOURCE OUTPUT EXACTLY_ONCE AUTOSCALE
            RATE [LOW HIGH]
      submit --classic: each stage has TASKS tasks, tuples are spread by key
      between all stages, counts are running ones, and the output, a file of the
      cluster, is shown. ARGS is one word, '' for none; RATE 0 is no limit
  help [COMMAND], exit

The other commands work too: node watch, status, jobs, logs -f, config show.
--node n4 after a command picks the node to ask. Words are quoted as in a POSIX
shell. With -c, or with a pipe for input, there is no prompt; the exit code is
that of the last command.

In a terminal, the arrow and Emacs keys edit the line (see editrc(5)). Tab
completes commands, options, nodes and files. Up and Ctrl-R recall the last
1,000 lines, kept in $XDG_STATE_HOME/rainstorm-history (~/.local/state).
Ctrl-C drops the line or ends the command; Ctrl-D ends the shell.

  rainstorm shell -c 'switch gossip nosuspect'
  rainstorm shell -c 'RainStorm 2 3 grep Sign count csv:7 in out true false 100'
)"};
}  // namespace rs
