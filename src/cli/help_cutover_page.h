// The help page of `compare` and `sequences`. See help_pages.h for the rules.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kComparePage = {
    "compare", "verify a copy in PostgreSQL, and set its sequences",
    R"(rainstorm compare JOB      name the tables and keys that differ from the source
rainstorm sequences JOB    advance the copy's sequences to the source's

JOB is the one-liner or the job file that copies the tables, without stages.

compare reads both databases, while the job and the source's writers continue.
It exits with 9 if the copy differs.

  -n, --lines N        name up to N rows of each table (default: 20)
  --timeout DURATION   the longest wait for a snapshot or the job (default: 1m)
  --json               print an object for each table

Run sequences after the source's writers have stopped. It exits with 9 if the
copy lacks one of them.

  rainstorm compare 'postgres://shop/public.* > postgres://replica/public.*'
)"};
}  // namespace rs
