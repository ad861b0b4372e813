// The help page of `rainstorm sql`. See help_pages.h for the rules.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kSqlPage = {"sql", "run a query in SQL, or open a prompt",
                                      R"(rainstorm sql [OPTIONS] "SCRIPT"
rainstorm sql [OPTIONS] -f FILE        (- is standard input)
rainstorm sql [OPTIONS]                a prompt, or a script from a pipe

A script is one job, with the engine and the guarantees of any other. It has
statements in the dialect of DuckDB and PostgreSQL, separated by semicolons:

  SELECT ... FROM 'SOURCE'     print rows, as a table on a terminal. SOURCE is a
                               file, or any source followed by any verbs
  COPY (SELECT ...) TO 'SINK'  write rows; each COPY is one sink of the job
  CREATE TABLE name (columns) FROM 'SOURCE'
                               name a source, and declare its types; without
                               FROM, clients of the served job write its rows
  CREATE VIEW name AS SELECT ...
  DESCRIBE 'SOURCE'            list the columns and types of a source or a query
  SHOW TABLES                  list the tables and views
  SET TimeZone = 'Europe/Oslo'
  EXPLAIN SELECT ...           show the plan and its state, and run nothing
  EXPLAIN ANALYZE SELECT ...   run it, and show the rows and time of each step
`rainstorm help statements` has all statements and clauses, with examples.

  -f, --script FILE   read the script from FILE
  --format table|csv|tsv|json|markdown
                      print the rows in this form, with the names of their
                      columns. Rows that change get a last column, weight
  --bind FILE         parameters and tables, as rainstorm.sql() passes them
  --state NAME        run exactly once. The state keeps the script and its plan;
                      a changed script needs --update or --fresh
  --listen PORT       serve the materialized views (rainstorm help views)
  --job NAME          query the views of this job or ./STATE
All other options of run apply too (see rainstorm help run), such as --memory,
--on-error, --engine spark, --plan, --json and -q.

run, submit, update, check and export spark accept a script in place of a job:
as text, or as a file whose name ends in .sql. Within a job, the verb sql runs a
query over the rows of the pipe.

At the prompt, a statement ends with a semicolon and may span lines. CREATE and
SET apply to all later statements. Tab completes keywords, functions, tables,
columns, and files after a quote. Ctrl-C cancels a statement, and Ctrl-D or exit
leaves. The history is kept beside the states, in rainstorm-sql-history.
Of a long result, the first and last 20 rows are shown; --format shows all.

  \d [NAME]           SHOW TABLES, or DESCRIBE NAME
  \i FILE             run the statements of FILE
  .mode FORMAT        print rows as table, line, csv, tsv, json or markdown
  \timing [on|off]    print the time of each statement
  \x [on|off]         print each value on a line of its own

  rainstorm sql "SELECT path, count(*) FROM 'access.jsonl' GROUP BY ALL"
  rainstorm sql --state shop -f shop.sql
  rainstorm submit --name shop shop.sql
)"};
}  // namespace rs
