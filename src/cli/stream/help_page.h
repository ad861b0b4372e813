// The page about streams; help.cc finds and prints it.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kStreamPage = {"stream", "create, write and read the streams of a cluster",
                                         R"(rainstorm stream create NAME [--keep AGE] [--keep SIZE] [--partitions N]
rainstorm stream set NAME --keep ...    replace the retention
rainstorm stream ls                     list the streams
rainstorm stream stat NAME ...          show size, times, retention and writers
rainstorm stream append NAME [FILE]     commit lines from FILE or standard input
                                        as they arrive
rainstorm stream cat NAME [--from WHEN]
                                        print the lines up to the current end
rainstorm stream tail NAME [-n LINES]   print the last 10 lines, and follow
rainstorm stream rm NAME ...            remove streams and all their lines

A stream is an append-only sequence of lines, from which the oldest are deleted
according to its retention.

  --keep LIMIT     an age (90s, 12h, 7d), a size (500MB, 10GiB), or forever
                   (default: 7d). With both an age and a size, lines are deleted
                   as soon as either limit is reached
  --partitions N   spread the stream over the cluster in N parts (1 to 64). The
                   lines of one writer, or of one key of a job, stay in order
  --from WHEN      oldest (the default), latest, a time (2026-01-31T12:00Z), or
                   an age (10m). Times refer to when lines were appended
  --no-follow      tail: stop at the end
  --producer NAME  append: the writer's name in `stream stat`. It also chooses
                   the partition
  --cluster DIR, --node NODE, --json, -q
                   as for `rainstorm fs`

`append` writes each line once and in order, even if nodes fail. If it has to
give up, it reports how many lines were committed. When retention deletes lines
before they are read, `cat` fails, and `tail` reports the gap and continues.

  rainstorm stream create web --keep 7d --keep 10GB
  journalctl -f | rainstorm stream append web
  rainstorm stream cat web --from 10m | grep -c error
)"};
}  // namespace rs
