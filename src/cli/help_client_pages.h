// The pages of the commands that speak to a node; help.cc finds and prints them.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kNodePage = {"node", "list, watch and manage the nodes of a cluster",
                                       R"(rainstorm node ls [--ring]       list the nodes: id, state, generation, last
                                 update; --ring sorts them by ring position,
                                 which determines where files are stored
rainstorm node self              show one node; its id consists of its address,
                                 port and generation
rainstorm node join [HOST:PORT ...]
                                 rejoin the cluster with a new id, by default
                                 through the configured seeds
rainstorm node leave             leave the cluster; the others see "left" rather
                                 than a failure, and the process keeps running
rainstorm node drain NODE [--undo]
                                 move the node's tasks elsewhere, for example
                                 before an upgrade. It keeps its files, and gets
                                 no tasks until a restart or --undo
rainstorm node suspects [--all]  list the suspected nodes; --all lists every
                                 suspicion since the node started
rainstorm node protocol [gossip|ping suspect|nosuspect]
                                 show the failure detection protocol, or switch
                                 the whole cluster; a switch survives restarts
rainstorm node drop [P] [--all]  drop a fraction of incoming datagrams, such as
                                 0.3 or 30%; --all applies to every node
rainstorm node watch             print each join, leave, suspicion, refutation,
                                 failure, switch and drop as it happens
rainstorm node recover-meta [LOST-NODE ...]
                                 rebuild an empty or restored meta store from
                                 copies on the nodes; see
                                 docs/operating/meta-store.md
rainstorm node run [OPTIONS]     run a node (rainstorm help node-run)
rainstorm node init              set up a machine (rainstorm help machines)

  --cluster DIR  the cluster directory (default: $RAINSTORM_CLUSTER, or
                 ~/.local/state/rainstorm-cluster)
  --node NODE    the node to query, by name or by the HOST:PORT of its API
                 (default: $RAINSTORM_NODE, or the first node that responds).
                 With several nodes, join, leave, drop, logs and config need it
  --json         print JSON, one object per line

A node's information about other nodes may be out of date. REFUTATION is a
counter that a node raises to refute a suspicion that it has failed.

  rainstorm node ls --cluster /tmp/ten
  rainstorm node protocol ping suspect
)"};

inline constexpr HelpPage kStatusPage = {"status", "show the health of a node and its cluster",
                                         R"(rainstorm status [--node NODE] [--cluster DIR] [--json]

Names the nodes that are down, and then shows the node, the members of its
cluster, the meta store and any warnings. The section on files is collected from
all nodes. It lists placement groups with too few replicas and what they are
waiting for, the data left to copy, and each disk's free space, scrubbing
progress and damaged records.

A placement group is a set of files whose replicas are on the same nodes.
Scrubbing reads the stored data in the background to detect damage. `protocol`
and `drop` are settings of the failure detector (rainstorm help node).
)"};

inline constexpr HelpPage kConfigPage = {"config", "show the configuration of a running node",
                                         R"(rainstorm config show [--origin] [--node NODE] [--cluster DIR] [--json]

--origin shows where each value comes from: an option, the environment, a line
in a file, or the default. `rainstorm help node-config` lists the settings.
)"};

inline constexpr HelpPage kLogsPage = {"logs", "print the log of a node or a job",
                                       R"(rainstorm logs [-f] [--lines N] [--node NODE] [--cluster DIR] [--json]
rainstorm logs JOB [-f]   print the logs of a job's tasks (rainstorm help jobs)

  -f, --follow    keep printing lines as they are written
  -n, --lines N   start with the last N lines (default: 10; for a job, 1,000)
)"};

inline constexpr HelpPage kGrepPage = {"grep", "search the logs of all nodes",
                                       R"(rainstorm grep [GREP OPTIONS] PATTERN [--files GLOB] [--nodes a,b]

Runs grep on each node with the given options; with a pattern, -h is passed to
grep too. Matches are printed as they arrive, as NODE:FILE:LINE (with -c, as
NODE:FILE:COUNT). Each node's number of matches, or the reason it did not
respond, goes to standard error.

  --files GLOB                search only these files under each node's log root
  --nodes a,b                 print only the lines of these nodes
  --cluster DIR, --node NODE  the cluster, and the node that queries the others
  --json                      print a JSON object for each line, for each node,
                              and for the total

The exit code is that of grep (0 match, 1 no match, 2 error), or 11 if a node
did not respond and lines may be missing.

  rainstorm grep -i 'suspect n[0-9]*'
  rainstorm grep -c -E ' (fail|leave) ' --nodes n1,n2
)"};

inline constexpr HelpPage kFsPage = {"fs", "read, write and check files in HyDFS, the cluster's file system",
                                     R"(rainstorm fs ls [PREFIX]            list all files, or those with this prefix
rainstorm fs ls NAME                show a file and the nodes that store it
rainstorm fs ls --node n3           list the files on a node; --all: all files
rainstorm fs stat NAME ...          same as fs ls NAME
rainstorm fs put LOCAL NAME         create a file; fails if it already exists.
                                    LOCAL can be - for standard input
rainstorm fs append NAME LOCAL ...  append each local file atomically
rainstorm fs get NAME [LOCAL]       download a file; LOCAL appears only when it
                                    is complete, and - is standard output
rainstorm fs cat NAME ...           write files to standard output
rainstorm fs tail [-f] [-n N] NAME  print the last 10 lines; -f follows the file
rainstorm fs rm NAME ...            remove files
rainstorm fs merge NAME ...         make all replicas identical, and wait for it
rainstorm fs settle NAME TICKET     after error RS1306, print the final outcome:
                                    "written" or "not written"
rainstorm fs du [PREFIX]            show how much each node stores
rainstorm fs check [PREFIX]         compare all replicas byte by byte; exits
                                    with code 9 if any differ

  --via n1,n2         append: send the local files concurrently, each through
                      the next node in this list
  --replica n3        get, cat: read the raw bytes of this node's replica
  -n, --no-clobber    get: never replace a local file (exit code 5)
  --overwrite         get: replace a local file without asking
  --cluster DIR, --node NODE
                      the cluster and node to use
  --json              print one JSON object per file (to standard error for
                      `get -` and cat)
  -q, --quiet         print only the requested data and errors

In a terminal, get asks before it replaces a local file. Without a terminal, or
with --json, it replaces the file.

The namespace is flat, but names can contain slashes. Transfers of any size use
little memory, and Ctrl-C rolls back an unfinished one. A disk accepts no new
files once it is 85% full, and no appends at 95% (RS1303 names the node); reads
and removals still work. If a file has too few live replicas, a command waits up
to 15 s for a new one and reports why. Exit code 11 means that a listing is
incomplete; standard error names the nodes that did not respond.

put, append, get, cat and tail switch to another node if theirs fails or hangs.
A put or append that fails has written nothing, unless the error is RS1306.

  zcat access.log.gz | rainstorm fs put - logs/access.log
  rainstorm fs get logs/access.log - | grep ' 500 '
  rainstorm fs append --via n1,n2 logs/access.log monday.log tuesday.log
)"};

inline constexpr HelpPage kShellPage = {"shell", "an interactive shell with the classic commands",
                                        R"(rainstorm shell [-c 'COMMAND'] [--node NODE] [--cluster DIR]

Each classic command on the left is equivalent to the command on the right.

  list_mem                              node ls: all nodes and their states
  list_self                             node self: the queried node
  join [HOST:PORT ...], leave           node join, node leave
  display_suspects [--all]              node suspects: now, or since the start
  switch gossip|ping suspect|nosuspect  node protocol: switch the whole cluster
  display_protocol                      node protocol
  drop P [--all]                        node drop: P is like 0.3 or 30%
  grep [OPTIONS] PATTERN                grep: search the logs of all nodes
  list_mem_ids                          node ls --ring: sorted by ring id
  create LOCAL FILE                     fs put: also prints the replicas
  get FILE LOCAL                        fs get
  append LOCAL FILE                     fs append FILE LOCAL
  merge FILE, delete FILE, stat FILE    fs merge, fs rm, fs stat
  ls FILE                               fs ls FILE: the nodes that store it
  list, liststore (store)               fs ls: all files; this node's files
  cat FILE, tail [-f] FILE              fs cat, fs tail
  getfromreplica NODE FILE LOCAL        fs get --replica NODE FILE LOCAL
  multiappend FILE NODE... LOCAL...     fs append --via: concurrent appends;
                                        also accepts NODE LOCAL pairs
  list_tasks, kill_task NODE PID        tasks, tasks kill
  RainStorm STAGES TASKS OP1 ARGS1 ... SOURCE OUTPUT EXACTLY_ONCE AUTOSCALE
            RATE [LOW HIGH]
      submit --classic: each stage has TASKS tasks, tuples are partitioned by
      key between all stages, and counts are running totals. OUTPUT is a HyDFS
      file, and is also printed. ARGS is a single argument ('' for none), and a
      RATE of 0 means no limit
  help [COMMAND], exit

Other commands work too, such as node watch, status, jobs, logs -f and config
show. Add --node NODE to a command to choose the node. Quoting works as in a
POSIX shell. With -c or piped input, there is no prompt, and the exit code is
that of the last command.

In a terminal, the arrow keys and Emacs keys edit the line (see editrc(5)). Tab
completes commands, options, nodes, jobs and files. Up and Ctrl-R recall the
last 1,000 lines, which are kept in $XDG_STATE_HOME/rainstorm-history (by
default under ~/.local/state). Ctrl-C clears the line or interrupts the command,
and Ctrl-D exits.

  rainstorm shell -c 'switch gossip nosuspect'
  rainstorm shell -c 'RainStorm 2 3 grep Sign count csv:7 in out true false 100'
)"};
}  // namespace rs
