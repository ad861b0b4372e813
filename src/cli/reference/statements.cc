// The statements and clauses of SQL.
#include "cli/reference/reference.h"

namespace rs {
namespace {
ReferenceGroup script_statements() {
  return {
      .title = "Statements",
      .entries =
          {
              {"SELECT ...", "Prints the rows of a query. Only the last statement of a script can be a query.",
               "SELECT city, amount FROM 'sales.csv' WHERE amount > 130"},
              {"COPY (query) TO 'SINK' [(FORMAT csv, DELIMITER ';')]\n"
               "COPY name TO 'SINK'",
               "Writes rows to any sink. Each COPY is one sink of the job. The format follows from the extension "
               "unless FORMAT says csv, json, parquet, avro or markdown. Further options are HEADER, NULL, DATEFORMAT, "
               "TIMESTAMPFORMAT, "
               "COMPRESSION, PARTITION_BY (column, ...), WRITE_PARTITION_COLUMNS and OVERWRITE.",
               "COPY (FROM 'teams.csv') TO 'json:-'"},
              {"CREATE TABLE name [(column [type], ...)] FROM 'SOURCE'",
               "Names a source. With a list, the table has only those columns. They are matched by name, and a "
               "value that does not fit its type is a bad line. PRIMARY KEY gives the key of a source with "
               "changes=. Neither it nor NOT NULL is enforced. A table without FROM enforces both, and gets its rows "
               "from the clients of a served job.",
               "CREATE TABLE t (amount decimal(10, 1)) FROM 'sales.csv';\n"
               "SELECT max(amount) FROM t"},
              {"CREATE [MATERIALIZED] VIEW name AS query\n"
               "CREATE TABLE name AS query",
               "Names a query for the later statements. With --listen or submit --serve, the job keeps the rows of a "
               "materialized view for clients to query. Otherwise nothing is stored under that name.",
               "CREATE VIEW big AS FROM 'sales.csv' WHERE amount > 100;\n"
               "SELECT count(*) FROM big"},
              {"CREATE INDEX [name] ON view (column, ...)",
               "Lets clients find the rows of a served view or table by these columns. It has no other effect.",
               "CREATE MATERIALIZED VIEW big AS FROM 'sales.csv' WHERE amount > 100;\n"
               "CREATE INDEX ON big (city);\n"
               "SELECT count(*) FROM big"},
              {"CREATE SINK name FROM view | (query) TO 'SINK' [(options)]\n"
               "CREATE ALERT name FROM view | (query) [KEY (a, b)] [FOR interval] TO 'SINK'",
               "A sink is a COPY with a name, so that a client can add it to a job that serves views, and drop it. An "
               "alert sends a message when a key enters a live result, and another when it leaves. With FOR, the key "
               "must first stay for so long.",
               "CREATE SINK teams FROM (FROM 'teams.csv') TO 'json:-'"},
              {"CREATE MACRO name(a, b := default) AS expression\n"
               "CREATE MACRO name(a) AS TABLE query",
               "Names an expression or a query with parameters, for the later statements.",
               "CREATE MACRO gross(x, tax := 0.25) AS x * (1 + tax);\n"
               "SELECT gross(100)"},
              {"SUMMARIZE 'SOURCE' | name | query",
               "Lists the range, the mean, the quartiles and the share of nulls of each column.",
               "SELECT column_name, min, max FROM (SUMMARIZE 'sales.csv')"},
              {"DESCRIBE 'SOURCE' | name | query",
               "Lists the columns and their types. It can also stand in parentheses after FROM.",
               "SELECT column_name, column_type FROM (DESCRIBE 'teams.csv')"},
              {"SHOW TABLES", "Lists the tables and views that the earlier statements have named.",
               "CREATE VIEW big AS FROM 'sales.csv' WHERE amount > 100;\n"
               "SHOW TABLES"},
              {"EXPLAIN query\n"
               "EXPLAIN COPY ...",
               "Prints the plan, the state that it keeps, and the job in verbs. It runs nothing. "
               "EXPLAIN ANALYZE runs the statement, and prints the rows and the time of each step.",
               "EXPLAIN SELECT count(*) FROM 'sales.csv'"},
          },
      .text = "A script is one job. Its statements are separated by semicolons."};
}

ReferenceGroup script_settings() {
  return {.title = "Settings",
          .entries = {
              {"SET TimeZone = 'ZONE'", "Chooses the calendar of instants for the later statements.",
               "SET TimeZone = 'America/Lima';\n"
               "SELECT hour(min(ts)) FROM 'events.jsonl'"},
              {"SET dialect = 'postgres'",
               "Gives the later statements the meaning that they have in PostgreSQL. The default is 'rainstorm'.",
               "SET dialect = 'postgres'; SELECT round(3.75 / 50, 2), 7 / 2 AS half"},
              {"SET integer_division = true", "Makes / truncate the quotient of two integers.",
               "SET integer_division = true; SELECT 7 / 2"},
              {"SET default_null_order = 'ORDER'",
               "Places nulls in ORDER BY. The orders are nulls_last (the default), nulls_first, "
               "nulls_last_on_asc_first_on_desc (as in PostgreSQL) and nulls_first_on_asc_last_on_desc.",
               "SET default_null_order = 'nulls_first';\n"
               "SELECT path FROM 'events.jsonl' ORDER BY msg, ts LIMIT 1"},
              {"SET max_recursion_rounds = N", "Lets WITH RECURSIVE take N rounds instead of 10,000.",
               "SET max_recursion_rounds = 50000; SELECT 1"},
              {"SET state_ttl = 'DURATION' | off",
               "Makes live joins, aggregates and DISTINCT forget a key or a row after this time. CREATE VIEW name WITH "
               "(state_ttl = 'DURATION') AS sets it for one query.",
               "SET state_ttl = '1 day'; SELECT count(DISTINCT city) FROM 'sales.csv'"},
              {"SET idle_timeout = 'DURATION' | off",
               "Sets how long live windows and joins wait for a quiet input. It is also an option of a view.",
               "SET idle_timeout = '10 seconds'; SELECT 1"},
              {"SET parallelism = N",
               "Gives N tasks to each stage with state that need not keep an order. By default, one task computes all "
               "changing results.",
               "SET parallelism = 4; SELECT count(DISTINCT city) FROM 'sales.csv'"},
              {"SET enable_optimizer = false",
               "Runs the script as it is written: filters and joins stay in their places, and unused columns are "
               "computed. Use it to check whether a wrong answer comes from the optimizer.",
               "SET enable_optimizer = false; SELECT count(*) FROM 'sales.csv'"},
          }};
}

ReferenceGroup table_clauses() {
  return {
      .title = "Tables",
      .entries = {
          {"FROM 'SOURCE'",
           "Reads any source. A path gets its format from its extension: .csv, .tsv, .json, .jsonl, .ndjson, .parquet, "
           ".avro or .xlsx. Any other file has the one column line. Options, verbs and programs may follow the source.",
           "SELECT count(*) FROM 'file:nginx.log | parse combined'\n"
           "WHERE status = 500"},
          {"read_csv('PATH' [, OPTION = VALUE, ...])\n"
           "read_json(...), read_parquet(...), read_xlsx(...)",
           "Read a path or a list of paths in this format, with DuckDB's options, such as header, delim, columns, "
           "types, nullstr, dateformat, filename, union_by_name and sheet. No verb or program can follow the path, so "
           "use them for a name that comes from elsewhere.",
           "SELECT count(*) FROM read_csv('sales.csv', header = true)"},
          {"VALUES (a, b), ...", "Makes a table of up to 1,000 constant rows.",
           "SELECT sum(n) FROM (VALUES (1), (2)) AS v(n)"},
          {"range(n), generate_series(a, b[, step])",
           "Make a table of the whole numbers below n, or from a to b. With an interval as the step, a and b are "
           "times.",
           "SELECT sum(n) FROM generate_series(1, 4) AS s(n)"},
          {"UNNEST(array) AS u(x)",
           "Makes a row for each element. It can also stand in the select list, where it makes a column of each member "
           "of a struct.",
           "SELECT count(*) FROM 'events.jsonl', UNNEST(tags) AS u(tag)\n"
           "WHERE tag = 'slow'"},
          {"PIVOT table ON column [IN (values)] USING aggregate [GROUP BY keys]",
           "Makes a column for each value. Live input needs IN.",
           "PIVOT 'sales.csv' ON product IN ('boots') USING count(*)\n"
           "GROUP BY city ORDER BY city"},
          {"UNPIVOT table ON columns [INTO NAME a VALUE b]", "Makes a row for each of these columns that is not null.",
           "UNPIVOT (SELECT 3 AS jan, 4 AS feb) ON jan, feb"},
          {"a [INNER | LEFT | RIGHT | FULL | SEMI | ANTI] JOIN b ON condition\n"
           "a JOIN b USING (column), a NATURAL JOIN b, a CROSS JOIN b",
           "Pairs the rows of two tables. With LATERAL, a subquery can use the columns of the tables before it.",
           "SELECT team, count(*) FROM 'events.jsonl'\n"
           "JOIN 'teams.csv' USING (path) GROUP BY ALL ORDER BY 1"},
          {"a ASOF [LEFT] JOIN b ON a.time >= b.time",
           "Pairs each row with the nearest row of the other table that meets the inequality.",
           "SELECT t, price FROM (VALUES (5)) AS a(t)\n"
           "ASOF JOIN (VALUES (1, 10), (4, 12), (9, 15)) AS b(since, price)\n"
           "ON t >= since"},
          {"a [LEFT] JOIN b FOR SYSTEM_TIME AS OF a.time | proctime() ON keys",
           "Pairs each row with the version of its key that was valid at its time, or with the current one.",
           "SELECT count(team) FROM 'events.jsonl'\n"
           "JOIN 'teams.csv' FOR SYSTEM_TIME AS OF proctime() USING (path)"},
      }};
}

ReferenceGroup query_clauses() {
  return {
      .title = "Queries",
      .entries = {
          {"SELECT DISTINCT [ON (keys)] ...", "Keeps each row once, or the first row of each key.",
           "SELECT DISTINCT ON (city) city, amount FROM 'sales.csv'\n"
           "ORDER BY city, amount DESC"},
          {"SELECT * EXCLUDE (column) REPLACE (expression AS column)", "Selects all columns with these exceptions.",
           "SELECT * EXCLUDE (path) REPLACE (upper(team) AS team) FROM 'teams.csv'"},
          {"COLUMNS(* | 'pattern' | [names] | lambda)", "Repeats the expression around it for each of these columns.",
           "SELECT max(COLUMNS('city|amount')) FROM 'sales.csv'"},
          {"WHERE condition", "Keeps the rows for which the condition is true. It can use an alias of the select list.",
           "SELECT ms // 100 AS tenths FROM 'events.jsonl' WHERE tenths > 9"},
          {"GROUP BY keys | ALL [HAVING condition]",
           "Makes one row for each key. ALL groups by everything in the select list that is no aggregate.",
           "SELECT city, count(*) FROM 'sales.csv'\n"
           "GROUP BY ALL HAVING count(*) > 2"},
          {"GROUP BY ROLLUP (...) | CUBE (...) | GROUPING SETS (...)",
           "Groups in up to 64 ways at once. grouping(key) is 1 in the rows that do not have that key.",
           "SELECT grouping(level) AS total, count(*) FROM 'events.jsonl'\n"
           "GROUP BY ROLLUP (level) ORDER BY 1, 2"},
          {"function(...) OVER ([PARTITION BY ...] [ORDER BY ...] [FRAME])\n"
           "WINDOW name AS (...)\n"
           "QUALIFY condition",
           "Computes a window function. A frame is given in ROWS, RANGE or GROUPS. QUALIFY filters by the result.",
           "SELECT city, amount FROM 'sales.csv'\n"
           "QUALIFY rank() OVER (ORDER BY amount DESC) = 1"},
          {"(query), EXISTS (query), x IN (query), x > ANY | ALL (query)",
           "Uses a subquery as a value or a condition. It may refer to the enclosing query.",
           "SELECT city FROM 'sales.csv'\n"
           "WHERE amount = (SELECT min(amount) FROM 'sales.csv')"},
          {"WITH name AS (query) ...", "Names a query within a statement.",
           "WITH slow AS (FROM 'events.jsonl' WHERE ms > 500)\n"
           "SELECT count(*) FROM slow"},
          {"WITH RECURSIVE name AS (start UNION [ALL] step) ...",
           "Repeats the step on the rows of its last round until it finds none. The input must be finite.",
           "WITH RECURSIVE t(n) AS (\n"
           "  SELECT 1 UNION ALL SELECT n * 2 FROM t WHERE n < 8)\n"
           "SELECT sum(n) FROM t"},
          {"query UNION [ALL] [BY NAME] query\n"
           "query INTERSECT [ALL] query\n"
           "query EXCEPT [ALL] query",
           "Combines the rows of two queries.", "SELECT path FROM 'events.jsonl' EXCEPT SELECT path FROM 'teams.csv'"},
          {"ORDER BY x [DESC] [NULLS FIRST] LIMIT n OFFSET m", "Orders the result, and keeps n rows after skipping m.",
           "SELECT amount FROM 'sales.csv' ORDER BY amount DESC LIMIT 2 OFFSET 1"},
      }};
}

ReferenceGroup time_clauses() {
  return {.title = "Time",
          .entries =
              {
                  {"tumble(table, time, SIZE)", "Puts each row into one window of this size.",
                   "SELECT window_start, count(*)\n"
                   "FROM tumble('events.jsonl', ts, INTERVAL '2 minutes')\n"
                   "GROUP BY ALL ORDER BY 1"},
                  {"hop(table, time, STEP, SIZE)",
                   "Puts each row into all windows of this size that hold it. One starts at every step.",
                   "SELECT window_start, count(*)\n"
                   "FROM hop('events.jsonl', ts, INTERVAL '2 minutes', INTERVAL '4 minutes')\n"
                   "GROUP BY ALL ORDER BY 1"},
                  {"cumulate(table, time, STEP, SIZE)",
                   "Makes windows that share the start of each period of this size, and grow by a step.",
                   "SELECT window_end, count(*)\n"
                   "FROM cumulate('events.jsonl', ts,\n"
                   "  INTERVAL '2 minutes', INTERVAL '4 minutes')\n"
                   "GROUP BY ALL ORDER BY 1"},
                  {"session(table, time, GAP)",
                   "Puts the rows of a key into one window until they pause for the gap. The key consists of the other "
                   "columns of GROUP BY, which must follow directly.",
                   "SELECT user.name, window_start, count(*)\n"
                   "FROM session('events.jsonl', ts, INTERVAL '1 minute')\n"
                   "GROUP BY ALL ORDER BY 2"},
                  {"WATERMARK FOR time AS time - INTERVAL '30 seconds'",
                   "Among the columns of a table, declares its event time, and how long windows, joins and window "
                   "functions wait for rows that are out of order.",
                   "CREATE TABLE t (ts timestamp,\n"
                   "  WATERMARK FOR ts AS ts - INTERVAL '30 seconds') FROM 'events.jsonl';\n"
                   "SELECT count(*) FROM tumble(t, ts, INTERVAL '1 hour')\n"
                   "GROUP BY window_start"},
              },
          .text =
              "A window adds the columns window_start and window_end. It takes the options of the verb window as named "
              "arguments, such as delay => '30s' or zone => 'Europe/Oslo'."};
}

}  // namespace

std::vector<ReferenceGroup> statement_reference() {
  return {script_statements(), script_settings(), table_clauses(), query_clauses(), time_clauses()};
}
}  // namespace rs
