// The functions, aggregates and window functions. The usage and the text of a function are those of its definition.
#include <initializer_list>

#include "base/check.h"
#include "cli/reference/reference.h"
#include "rows/functions/function.h"

namespace rs {
namespace {
// Each example begins with the name of its function.
ReferenceGroup scalar_group(std::string_view title, std::initializer_list<std::string_view> examples) {
  ReferenceGroup group{.title = title, .entries = {}};
  for (const std::string_view example : examples) {
    const rows::Function* const function = rows::find_function(example.substr(0, example.find('(')));
    RS_CHECK(function != nullptr && !function->usage.empty(), "an example is of a documented function");
    group.entries.push_back({function->usage, function->help, example});
  }
  return group;
}

ReferenceGroup conditional_forms() {
  return {
      .title = "Conditions and casts",
      .entries = {
          {"case when a then x [else y] end", "the result of the first true condition, or else y or null",
           "CASE WHEN 2 > 1 THEN 'yes' END"},
          {"if(a, x, y)", "x if a is true, and otherwise y", "if(2 > 3, 'yes', 'no')"},
          {"coalesce(x, y, ...)", "the first value that is not null; also ifnull", "coalesce(NULL, 5)"},
          {"cast(x as TYPE), x::TYPE", "converts a value; if that fails, the row is a bad line", "'12'::integer + 1"},
          {"try_cast(x as TYPE)", "the same, but null if it fails", "try_cast('twelve' AS integer)"},
          {"extract(hour from time)", "the same as date_part", "extract(day FROM DATE '2026-03-02')"},
          {"now()", "the job's clock; only in a filter, and not on Spark",
           "(SELECT count(*) FROM 'sales.csv' WHERE date < now())"},
      }};
}

ReferenceGroup aggregate_functions() {
  return {
      .title = "Aggregates",
      .entries =
          {
              {"count(), count(x)", "the number of rows, or of values", "count(*)"},
              {"count_if(condition)", "the number of rows for which it is true", "count_if(amount > 100)"},
              {"count_distinct(x), count(distinct x)", "the number of different values", "count(DISTINCT city)"},
              {"approx_distinct(x)",
               "the same in at most 16 KiB: exact up to 512 values, and then with a standard error of 0.8 %",
               "approx_distinct(city)"},
              {"sum(x)", "the sum, which never depends on the order of the rows", "sum(amount)"},
              {"avg(x)", "the mean, as a float", "avg(day(date))"},
              {"min(x)", "the least value", "min(amount)"},
              {"max(x)", "the greatest value", "max(date)"},
              {"arg_min(a, x)", "a of the row with the least x; also min_by", "arg_min(city, amount)"},
              {"arg_max(a, x)", "a of the row with the greatest x; also max_by", "arg_max(city, amount)"},
              {"first(x)", "the first value", "first(product)"},
              {"last(x)", "the last value", "last(city)"},
              {"list(x)", "the values as an array; in verbs the first 1,000, or with list(x, n) the first n",
               "list(day(date))"},
              {"string_agg(x, separator)", "the same as one text", "string_agg(left(city, 1), '')"},
              {"stddev(x), stddev_pop(x)", "the standard deviation of a sample, or of a population",
               "round(stddev(amount), 1)"},
              {"variance(x), var_pop(x)", "the variance of a sample, or of a population", "round(variance(amount), 1)"},
              {"median(x)", "the middle value; in the verb stats, within 1 %", "median(amount)"},
              {"quantile(x, q)",
               "the value at the fraction q of the sorted values; in the verb stats, within 1 %, but value_reaching is "
               "exact",
               "quantile(amount, 0.75)"},
              {"quantile_cont(x, q)", "the same, interpolated between two values", "quantile_cont(amount, 0.75)"},
              {"approx_quantile(x, q)", "in SQL, a quantile within 1 %, which also works in live windows",
               "approx_quantile(amount, 0.75)"},
              {"percentile_cont(q) within group (order by x)",
               "in SQL, the same as quantile_cont; percentile_disc does not interpolate",
               "percentile_cont(0.5) WITHIN GROUP (ORDER BY amount)"},
              {"bool_and(x), bool_or(x)", "in SQL, true if all values are true, or if any is", "bool_and(amount > 20)"},
          },
      .text =
          "Aggregates skip nulls. Over no values, the counts are 0 and the others are null. In SQL they take DISTINCT, "
          "FILTER and ORDER BY.",
      .table = "sales.csv"};
}

ReferenceGroup window_functions() {
  return {
      .title = "Window functions",
      .entries =
          {
              {"row_number()", "1, 2, 3 and so on", "row_number() OVER (ORDER BY ts)"},
              {"rank()", "the place of the row, with gaps after ties", "rank() OVER (ORDER BY status)"},
              {"dense_rank()", "the same without gaps", "dense_rank() OVER (ORDER BY status)"},
              {"percent_rank()", "(rank - 1) / (rows - 1)", "percent_rank() OVER (ORDER BY status)"},
              {"cume_dist()", "the share of rows up to the last of its ties", "cume_dist() OVER (ORDER BY status)"},
              {"ntile(n)", "which of n nearly equal parts has the row", "ntile(3) OVER (ORDER BY ts)"},
              {"lag(x[, n[, default]])", "x of the row that is n rows earlier", "lag(ms) OVER (ORDER BY ts)"},
              {"lead(x[, n[, default]])", "x of the row that is n rows later", "lead(ms, 2, 0) OVER (ORDER BY ts)"},
              {"first_value(x)", "x of the first row of the frame", "first_value(ms) OVER (ORDER BY ts)"},
              {"last_value(x)", "x of the last row of the frame", "last_value(ms) OVER (ORDER BY ts)"},
              {"nth_value(x, n)", "x of the nth row of the frame", "nth_value(ms, 2) OVER (ORDER BY ts)"},
              {"AGGREGATE(x) over (...)", "any aggregate of the frame", "sum(ms) OVER (ORDER BY ts ROWS 1 PRECEDING)"},
          },
      .text =
          "A window function computes a column from other rows, and keeps every row. The verb set also has the short "
          "forms fill_down(x), fill_up(x), running_sum(x) and moving_avg(x, 7).",
      .table = "events.jsonl"};
}

ReferenceGroup line_functions() {
  const rows::Function& field = *rows::find_function("field");
  return {.title = "Plain lines",
          .entries = {{field.usage, field.help, "(FROM 'file:access.log | limit 1 | select status = field(9)')"}},
          .text = "In SQL, this function can stand only in the verbs after a source."};
}

ReferenceGroup number_examples() {
  return scalar_group("Numbers", {"abs(-1.5)", "round(2.567, 1)", "floor(2.7)", "ceil(2.1)", "trunc(-2.7)", "sign(-4)",
                                  "sqrt(16)", "pow(2, 10)", "exp(0)", "ln(1)", "log10(1000)", "log2(8)", "isnan(1.5)",
                                  "isfinite(1.5)", "amount('1.5kB')"});
}

ReferenceGroup null_examples() {
  return scalar_group("Nulls and comparisons", {"nullif(5, 0)", "greatest(1, 7, NULL)", "least(4, 2)"});
}

ReferenceGroup text_examples() {
  return scalar_group("Text", {"lower('Oslo')",
                               "upper('Oslo')",
                               "length('K\u00f6ln')",
                               "strlen('K\u00f6ln')",
                               "trim('--a--', '-')",
                               "ltrim('007', '0')",
                               "rtrim('1.500', '0')",
                               "substring('umbrella', 3, 4)",
                               "left('umbrella', 3)",
                               "right('umbrella', 4)",
                               "replace('a-b-c', '-', '/')",
                               "split_part('a,b,c', ',', -1)",
                               "string_split('a,b', ',')",
                               "starts_with('/cart', '/')",
                               "ends_with('a.csv', '.csv')",
                               "contains('raincoat', 'coat')",
                               "strpos('raincoat', 'coat')",
                               "concat('a', NULL, 1)",
                               "concat_ws('-', 'a', 'b')",
                               "lpad('7', 3, '0')",
                               "rpad('7', 3, '.')",
                               "reverse('rain')",
                               "repeat('ab', 2)",
                               "chr(65)",
                               "url_decode('a%20b')",
                               "url_encode('a b')"});
}

ReferenceGroup pattern_examples() {
  return scalar_group("Patterns", {"regexp_matches('Error 5', 'error', 'i')", "regexp_full_match('a12', '[a-z]\\d')",
                                   "regexp_extract('order 1041', '\\d+')", "regexp_extract_all('1 and 22', '\\d+')",
                                   "regexp_replace('a1b2', '\\d', '#', 'g')"});
}

ReferenceGroup date_examples() {
  return scalar_group("Dates and times", {"date_trunc('hour', TIMESTAMP '2026-03-02 10:30:15')",
                                          "time_bucket(20m, TIMESTAMP '2026-03-02 10:30:15')",
                                          "date_diff('day', DATE '2026-02-27', DATE '2026-03-02')",
                                          "date_part('month', DATE '2026-03-02')",
                                          "date(TIMESTAMP '2026-03-02 10:30:15')",
                                          "year(DATE '2026-03-02')",
                                          "quarter(DATE '2026-03-02')",
                                          "month(DATE '2026-03-02')",
                                          "week(DATE '2026-03-02')",
                                          "day(DATE '2026-03-02')",
                                          "dayofweek(DATE '2026-03-02')",
                                          "isodow(DATE '2026-03-02')",
                                          "dayofyear(DATE '2026-03-02')",
                                          "dayname(DATE '2026-03-02')",
                                          "monthname(DATE '2026-03-02')",
                                          "hour(TIMESTAMP '2026-03-02 10:30:15')",
                                          "minute(TIMESTAMP '2026-03-02 10:30:15')",
                                          "second(TIMESTAMP '2026-03-02 10:30:15')",
                                          "epoch(TIMESTAMP '2026-03-02 10:30:15')",
                                          "epoch_ms(TIMESTAMP '2026-03-02 10:30:15')",
                                          "to_timestamp(1772447415)",
                                          "timezone('Europe/Oslo', TIMESTAMPTZ '2026-03-02 10:00:00Z')",
                                          "to_utc('Europe/Oslo', TIMESTAMP '2026-03-02 10:30:15')",
                                          "strftime(TIMESTAMP '2026-03-02 10:30:15', '%d.%m. %H:%M')",
                                          "strptime('03/02/2026', '%m/%d/%Y')",
                                          "try_strptime('soon', '%m/%d/%Y')"});
}

ReferenceGroup list_examples() {
  return scalar_group("Lists and JSON",
                      {"list_value(1, 2)", "list_contains([1, 2], 2)", "list_extract([5, 6, 7], -1)",
                       "array_to_string([1, 2], '+')", "generate_series(1, 5, 2)",
                       "json_extract('{\"a\": [4, 5]}', '$.a[0]')", "json_extract_string('{\"a\": \"x\"}', '$.a')"});
}

ReferenceGroup other_examples() { return scalar_group("Other functions", {"typeof(1.5)", "hash('Oslo')"}); }
}  // namespace

std::vector<ReferenceGroup> function_reference() {
  return {conditional_forms(), number_examples(),     null_examples(),   text_examples(),
          pattern_examples(),  date_examples(),       list_examples(),   other_examples(),
          line_functions(),    aggregate_functions(), window_functions()};
}
}  // namespace rs
