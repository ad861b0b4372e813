#include "rows/expr/help.h"

#include <algorithm>
#include <string_view>

#include "base/check.h"
#include "rows/functions/function.h"

namespace rs::rows {
namespace {
constexpr std::string_view kLanguageHelp =
    R"(Expressions are written as in SQL, in where, set, select, by, stats and top:

  where status >= 500 and path != "/health"
  set seconds = ms / 1000, slow = if(ms > 500, 'yes', 'no')
  stats rate = count_if(status >= 500) / count()

Values:
  status  user.id  items[0].price   a column, or a path into JSON
  `Post code`                       a column with an unusual name
  'text'  "text"  'it''s'           a backslash is an ordinary character
  42  1.50  1e-9  true  null        exact numbers, booleans and null
  5m  500ms  interval 2 hour        durations: us ms s m h d w
  timestamp '2026-03-01 10:30:00'   a time, in UTC unless it has an offset

Operators, from the tightest to the loosest:
  x::integer  x[1]  x->'key'  x->>'key'
  -x
  t at time zone 'Europe/Oslo'
  ^  **
  *  /  //  %
  +  -
  ||
  [not] in (a, b)   [not] between a and b   [not] like   [not] ilike   ~   !~
  =  ==  !=  <>  <  <=  >  >=
  is [not] null   is [not] true   is [not] distinct from
  not
  and
  or

Conditionals and casts:
  case when a then x when b then y else z end
  if(a, x, y)   coalesce(x, y)   cast(x as TYPE)   try_cast(x as TYPE)
  TYPE: integer decimal(p,s) double text boolean timestamp date interval json

Most operations on null give null, and where keeps a row only if its condition
is true. A value of the wrong type refuses its row; try_cast gives null instead.
The short form `where city=Oslo` needs no quotes; an expression does.
An expression may be 64 KiB long and 100 levels deep.

Aggregates, in stats:
  count()  count(x)  count_if(c)  count_distinct(x)  approx_distinct(x)
  sum(x)  avg(x)  min(x)  max(x)  arg_min(a, x)  arg_max(a, x)
  stddev(x)  variance(x)  median(x)  quantile(x, 0.95)  quantile_cont(x, 0.95)
  value_below(x, 0.5)  value_above(x, 0.5)  value_reaching(x, 0.5)
  covariance(list_value(x, y))  third_moment(x)  fourth_moment(x)
  first(x)  last(x)  list(x[, limit])  string_agg(x, ','[, limit])
  The last four follow the time of a window, and then the order of the input.
  A list or text has the first 1000 values, or `limit` of them (up to 100000).

Window functions, in set, for each key of `by`:
  row_number()  lag(x[, n[, default]])  lead(x[, n[, default]])
  fill_down(x)  fill_up(x)  running_sum(x)  moving_avg(x, 7)
  These follow the order of the input, or that of over (order by t). Any
  aggregate can be running_ or moving_, and with an order also moving by 5m.
  rank()  dense_rank()  percent_rank()  cume_dist()  ntile(n)
  first_value(x)  last_value(x)  nth_value(x, n)  and all aggregates, as in SQL:
  sum(x) [filter (where c)] over ([partition by k] [order by t] [FRAME])

Functions:
)";

constexpr size_t kHelpColumns = 80, kDescriptionColumn = 32;

void append_entry(const Function& function, std::string* page) {
  RS_CHECK(function.about.usage.size() + 2 <= kHelpColumns, "a function's usage fits on a line");
  std::string line = "  " + std::string(function.about.usage);
  for (std::string_view rest = function.about.help; !rest.empty();) {
    const std::string_view word = rest.substr(0, rest.find(' '));
    const bool is_first = rest.size() == function.about.help.size();
    if (is_first ? line.size() + 2 > kDescriptionColumn : line.size() + 1 + word.size() > kHelpColumns) {
      page->append(line).push_back('\n');
      line.clear();
    }
    line.resize(std::max(line.size() + 1, kDescriptionColumn), ' ');
    line += word;
    rest.remove_prefix(std::min(word.size() + 1, rest.size()));
  }
  page->append(line).push_back('\n');
}
}  // namespace

std::string expression_help() {
  std::string page(kLanguageHelp);
  for (const Function& function : all_functions())
    if (!function.about.usage.empty()) append_entry(function, &page);
  return page;
}
}  // namespace rs::rows
