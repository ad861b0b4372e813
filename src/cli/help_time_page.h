// The page about windows, joins and event time; help.cc finds and prints it.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kTimePage = {"time", "windows, joins, event time and late rows",
                                       R"page(  window SIZE [every|cumulate STEP] [on TIME] [delay=5s] [idle=1m|off]
         [zone=UTC] [offset=5h] [fill=zero|null|previous [for=1h]]
         [emit=changes]
  window session GAP [on TIME] [delay=5s] [idle=1m|off]
  window N rows [on TIME] [delay=5s] [idle=1m|off]

`window` applies to the next stats, count, sum, avg, min, max, distinct, top or
dedup, which then has a result for each window and key. Results have the columns
window_start and window_end, and are written once, when the window closes. A
`top` after them ranks each window by itself, and so does an aggregate `by
window_start`. Without `by`, count is the number of rows in the window.

SIZE is a duration such as 10s, 5m, 1h, 1d or 1w, or months: 1mo, 1y. With
`every`, windows overlap. With zone=Europe/Oslo, days begin at local midnight.
With `cumulate`, the windows of a SIZE share its start, and grow by STEP.
offset= moves the borders: the days of `window 1d offset=5h` begin at 05:00.
A session ends when its key has had no row for GAP. TIME is a column, or an
expression in parentheses; without `on`, rows have the time of their arrival.
`window 100 rows` aggregates each 100 rows of a key, in the order of TIME and
then of the input. Its window_start and window_end count the key's rows from 0.

With fill=, an aggregate also has a row for each window in which a key is
silent: for 1000 windows after its last row, or for as long as for= says.
With --emit changes, an aggregate also writes the results of open tumbling and
hopping windows as they change, unless a later stage keeps state. With
emit=changes, later stages and views see them too, as rows that change.

  join [left|semi|anti] SOURCE [as NAME] on A[=B] [where (EXPR)]
       [within D of TIME[=TIME]]
      pairs rows with those of a second input: after `window`, in each window.
      semi keeps the rows that have a match, and anti keeps the others.
      (SOURCE | STAGE ...) gives that input stages of its own
  join [left] SOURCE [as NAME] on A[=B] asof TIME[=TIME] | now
      gives each row the version of its key at its time, or the current one
  dedup A, B within D [of TIME]
      drops a row if one with its key was kept at most D earlier
  expire D
      the next aggregate forgets a key after D without a row, on live input

On finite input without delay=, rows may come in any order and none is late.
Otherwise each file, followed log or writer of a stream has a watermark: the
highest time that two consecutive rows have reached, less the delay. A window
closes when all watermarks have passed its end. A row that comes after its own
watermark has passed it is late: it is counted, and kept for `rainstorm dlq`.
If windows overlap, it still counts in those that this watermark leaves open.
Logs keep their watermarks through programs, dedup and streams. A log that has
been quiet for `idle` no longer holds time back. If all are quiet, time passes
until the open windows have closed. Sessions, joins and dedup take delay= and
idle= too. `stop --drain` closes all open windows.

  rainstorm run 'tail:app.log | grep ERROR | window 1m | count'
  rainstorm run 'file:access.log | parse combined | window 5m every 1m on time
    | by path | stats errors=count_if(status >= 500) | top 3 errors'
  rainstorm run 'json:clicks.jsonl | join json:views.jsonl on ad
    within 10m of time | by campaign | count'
)page"};
}  // namespace rs
