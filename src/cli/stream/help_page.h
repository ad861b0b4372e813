// The page about streams; help.cc finds and prints it.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kStreamPage = {"stream", "endless lines in the cluster, with a retention",
                                         R"(rainstorm stream create NAME [--keep AGE] [--keep SIZE]
rainstorm stream set NAME --keep ...    replace the retention
rainstorm stream ls                     list the streams
rainstorm stream stat NAME ...          size, times, retention and writers
rainstorm stream append NAME [FILE]     commit lines as they come; without FILE,
                                        those of standard input
rainstorm stream cat NAME [--from WHEN]
                                        print the lines that are there now
rainstorm stream tail NAME [-n LINES]   print the last 10 lines, and follow
rainstorm stream rm NAME ...            remove streams with all their lines

  --keep LIMIT     an age (90s, 12h, 7d), a size (500MB, 10GiB), or forever.
                   With an age and a size, the first one reached deletes the
                   oldest lines. Default: 7d
  --from WHEN      oldest (the default), latest, a time (2026-01-31T12:00Z), or
                   an age (10m). Times are those of the appends
  --no-follow      tail: stop at the end
  --producer NAME  append: the writer's name in `stream stat`
  --cluster D, --node N, --json, -q: as for `rainstorm fs`

`append` writes each line once and in order, even if nodes fail. If it has to
give up, it reports how many lines were committed. When retention deletes lines
before they are read, `cat` fails, and `tail` names the gap and continues.

  rainstorm stream create web --keep 7d --keep 10GB
  journalctl -f | rainstorm stream append web
  rainstorm stream cat web --from 10m | grep -c error
)"};
}  // namespace rs
