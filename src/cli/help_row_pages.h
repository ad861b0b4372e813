// The pages about rows and tables; help.cc finds and prints them.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kRowsPage = {
    "rows", "filter, compute and aggregate columns of logs and events",
    R"page(A row has named columns. Rows come from csv: and json: (rainstorm help tables),
or from `parse`. A plain line is a row with the one column `line`.

  parse FORMAT [from COLUMN]
      json, logfmt         the keys of each record, such as user.id
      combined             an access log: client ident user time method path
                           query protocol status bytes referer agent extra
      syslog               time host program pid message priority data
      csv A,B   tsv A,B    cells with these names
      regex RE             the named groups of a pattern, such as (?P<id>\d+)
      grok PATTERN         the same with named patterns, as in %{IP:client}:
                           WORD NOTSPACE DATA GREEDYDATA QS INT NUMBER IP UUID
                           HOSTNAME PATH URI LOGLEVEL TIMESTAMP_ISO8601 and more
  where EXPR               keep the rows for which it is true
  set A = EXPR, ...        add or replace columns
  select A, B as C         keep and rename columns
  drop A, B                remove columns
  rename NEW = OLD, ...    rename columns, and keep the others
  unpivot A, B             one row for each of these columns: name and value;
                           also `unpivot except A`, and `... into NAME, VALUE`
  unnest COLUMN            one row for each element of an array
  lookup TABLE on A[=B]    add the columns of a local csv: or json: file of up
                           to 32 MiB (4 on a cluster); null if no row matches;
                           reload=10s before `on` follows a file that changes,
                           add=A,B and where=COND take only a part of it
  by A, B                  set the key of the next stats, top, count or operator
  stats A=AGG, ...         one row for each key; without `by`, one row in all
  pivot A using AGG        the same with a column for each value of A; on live
                           input, list them: pivot A in (X, Y) using AGG
  top N A, B asc [ties]    the N greatest rows; of each key directly after `by`
  dedup A, B [keep=last]   the first or the last row for each of these values
  sort A, B desc           order a result that ends
  limit N [offset M]       the first N rows, after skipping M; N may be `all`

AGG is count(), count(x), count_if(test), count_distinct(x), approx_distinct(x),
sum(x), avg(x), min(x), max(x), stddev(x), median(x), quantile(x, 0.95),
arg_min(x, y), arg_max(x, y), first(x), last(x), list(x) or string_agg(x, ',').
Quantiles are accurate to 1%. For EXPR, see rainstorm help expressions; for
windows and joins, rainstorm help time.

On a terminal, the result of stats is an aligned table with a header. On live
input it is redrawn in place, and a `where` or `top` after stats applies to the
current rows. Pipes and files get tab-separated lines without a header: on live
input, one for each change of a key. For names, end with > csv:- or > json:-.

  rainstorm run 'file:access.log | parse combined | by path
    | stats n=count(), p95=quantile(bytes, 0.95) | top 10 n'
  rainstorm run 'json:log.jsonl | where ms > 500 and level != "debug"
    | set seconds = ms / 1000 > json:slow.jsonl'
  rainstorm run 'json:tail:app.log | by level | stats count()'
)page"};

// help.cc takes the text from the module that defines the functions.
inline constexpr HelpPage kExpressionsPage = {"expressions", "the operators and functions of where, set and stats",
                                              "$EXPRESSIONS"};

inline constexpr HelpPage kTablesPage = {"tables", "read and write CSV, JSON and binary formats",
                                         R"(csv:PATH [OPTION=VALUE ...]  CSV or TSV, as saved by spreadsheets
json:PATH                    JSON Lines, or an array or a sequence of objects
parquet:PATH                 Parquet files
xlsx:PATH [sheet=NAME]       Excel workbooks; also header=ROW|none, cells=B2:D9
avro:PATH                    Avro container files
avro:kafka://BROKER/TOPIC    Avro messages, with registry=URL or schema=FILE
protobuf:kafka://...         Protobuf messages, with the same options

PATH can be a pattern, - for standard input, or any other source, as in
json:tail:app.log, json:stream:web and csv:hydfs:NAME. Verbs then refer to the
columns by name (rainstorm help rows). In JSON, a column is a key or a path such
as user.id or items[0].price.

csv: detects the format, and --plan shows the result. These options override it:

  separator=comma|semicolon|tab|pipe|space   decimal=point|comma
  header=LINE|yes|none                 columns=a,b,c
  encoding=utf-8|windows-1252          quote=double|single|none
  escape=backslash|none                comment=CHARACTER|none (also for json:)
  ragged=true|short                    accept uneven rows, or only short ones
  skip=N                               ignore the first N lines of each file

A guess that could make the result wrong produces a warning, even with -q.
The columns of several files are matched by name. unite=always does so even if
they share few names. In any format, filename=COLUMN adds the name of the file.

  > csv:PATH       write a header and the rows
  > json:PATH      write each row as one object on a line

PATH can be - for standard output, or any other sink, as in json:stream:alerts.
The csv: sink accepts separator= and header=none. It puts ' before any text that
a spreadsheet would evaluate as a formula, and the csv: source removes it again.
formulas=keep turns off either. JSON records get a column for each path, such as
geo.city, when the input has ended. The first records decide the columns instead
with keys=sample, on live input, and between two pipes unless keys=all is given.

  > parquet:FILE   write one Parquet file when the job ends
  > parquet:DIR/   write several, also to DIR/{day}/ and s3://BUCKET/PREFIX/
  > avro:PATH      the same for Avro
  > avro:kafka://BROKER/TOPIC and protobuf:kafka://... write messages

Columns of a binary source keep their types. In a file, the type of any other
column is chosen from all of its values.

  types=id:bigint,price:decimal(10,2)  set the types of some columns
  compression=zstd|snappy|gzip|none
  size=128MiB age=60s                  when a file in a directory ends

  rainstorm run 'csv:sales.csv | by city | stats count(), sum(amount)'
  rainstorm run 'csv:sales.csv | where amount > 100 | select city > json:-'
  rainstorm run 'json:log.jsonl | where status=500 | by path | count | top 10'
)"};
}  // namespace rs
