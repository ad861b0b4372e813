#include "rows/functions/function.h"

#include <gtest/gtest.h>

#include <random>

#include "absl/strings/str_split.h"
#include "base/check.h"
#include "rows/value/convert.h"

namespace rs::rows {
namespace {
// 'text, `cell, an object or an array, null, true, false, a number or a duration.
Value written_value(std::string_view text) {
  RS_CHECK(!text.empty(), "the empty text is written as a quote");
  if (text[0] == '\'') return Value::of_text(text.substr(1));
  if (text[0] == '`') return Value::of_cell(text.substr(1));
  if (text[0] == '{' || text[0] == '[') return Value::of_json(text);
  if (text == "true" || text == "false") return Value::of_boolean(text == "true");
  return text == "null" ? Value() : recognize(Value::of_text(text));
}

// Bit i of `constants` says whether argument i is a constant.
std::string call_once(const Function& function, const std::vector<Value>& values, unsigned constants) {
  RS_CHECK(values.size() >= function.least_arguments && values.size() <= function.most_arguments, "the call is valid");
  std::vector<ArgumentShape> shapes(values.size());
  std::vector<Argument> arguments;
  for (size_t i = 0; i < values.size(); ++i) {
    if ((constants >> i & 1) != 0) shapes[i].constant = values[i];
    arguments.push_back({&values[i], shapes[i].constant ? 0 : UINT32_MAX});
  }
  CallProblem problem;
  const std::unique_ptr<Kernel> kernel = function.make(shapes, &problem);
  RS_CHECK((kernel == nullptr) == !problem.message.empty(), "a call that cannot work has a reason");
  if (kernel == nullptr) return "refused";
  Arena arena;
  Value result;
  std::vector<Fault> faults;
  const uint32_t row = 0;
  kernel->run({arguments, {&row, 1}, &result, &arena, &faults});
  RS_CHECK(faults.empty() || result.is_null(), "the result is null after a fault");
  RS_CHECK(result.is_null() || function.result.value_or(result.type) == result.type,
           "the result has the declared type");
  if (!faults.empty()) return "refused";
  return result.is_null() ? "null" : std::string(to_text(result, &arena));
}

// A case is the name, the arguments and the result, separated by semicolons. Each of the arguments from the first one
// up to `columns` is tried as a column and as a constant.
void expect_calls(std::initializer_list<const char*> cases, unsigned columns = 4) {
  for (const char* text : cases) {
    const std::vector<std::string> words = absl::StrSplit(text, ';');
    const Function* function = find_function(words[0]);
    ASSERT_NE(function, nullptr) << text;
    std::vector<Value> values;
    for (size_t i = 1; i + 1 < words.size(); ++i) values.push_back(written_value(words[i]));
    for (unsigned mask = 0; mask < 1U << columns; ++mask)
      EXPECT_EQ(call_once(*function, values, ~mask), words.back()) << text << " with the columns " << mask;
  }
}

TEST(Functions, Arithmetic) {
  expect_calls({"+;0.1;0.2;0.3",
                "+;9223372036854775807;1;9223372036854775808",
                "*;1e30;1e30;1.0000000000000001e+60",
                "-;`5;'1.5;3.5",
                "+;`NA;1;null",
                "+;'x;1;refused",
                "/;7;2;3.5",
                "/;4;2;2.0",
                "/;1;0;inf",
                "//;-7;2;-3",
                "//;7.5;2;3.75",
                "//;1;0;refused",
                "//;-9223372036854775808;-1;9223372036854775808",
                "%;-7.5;2;-1.5",
                "%;1;0;refused",
                "negate;`007;-7",
                "abs;-1.50;1.50",
                "abs;-2s;2s",
                "round;2.5;3",
                "round;-1.255;2;-1.26",
                "round;1250;-2;1300",
                "round;1.25;5;1.25",
                "floor;-1.5;-2",
                "ceil;1.2;2",
                "trunc;-1.7;-1",
                "sqrt;-1;nan",
                "pow;2;3;8.0",
                "log;2;8;3.0",
                "amount;'1.5kB;1500.0",
                "amount;'$1,200.50;1200.50"});
}

TEST(Functions, TimeArithmetic) {
  expect_calls({"+;'2026-03-01T23:30:00Z;1h;2026-03-02T00:30:00Z", "-;'2026-03-01 10:00;'2026-03-01 08:30;1h30m",
                "+;1772361005;5s;2026-03-01T10:30:10Z", "+;'2026-03-01;1;2026-03-02T00:00:00Z", "+;500;1s;refused",
                "*;1.5;1h;1h30m", "/;90s;1m;1.5", "/;1m;8;7.5s", "/;1m;0;refused", "+;'9999-12-31;2d;refused",
                "-;'Mar 1 10:00:00;'2026-03-01;refused", "add_months;'2026-01-31 10:00;1;2026-02-28T10:00:00Z"});
}

TEST(Functions, Comparisons) {
  expect_calls({"<;1;1.5;true",
                ">=;'2026-03-01T10:00:00.500Z;'2026-03-01 10:30:00;false",
                ">;`1200ms;1s;true",
                ">;`$120.00;100;true",
                "<;`NA;5;null",
                "<;null;5;null",
                "<;`abc;5;refused",
                ">;`12/31/2025;'01/01/2026;refused",
                ">;1772361005;'2026-03-01;true",
                "=;`abc;5;false",
                "=;`1,234;1234;refused",
                "in;`12/31/2025;'2025-12-31;refused",
                "<;'9,000.5;'12,000.5;true",
                "=;`NA;'NA;true",
                "=;`NA;5;null",
                "!=;{};'x;true",
                "=;`true;true;true",
                "=;`01234;'1234;false",
                "in;`5;'x;7;5.0;true",
                "in;'b;'c;'b;'a;true",
                "in;1;2;null;null",
                "in;1;2;3;false",
                "in;null;1;null",
                "in;'60s;1m;true",
                "not;null;null",
                "not;'x;refused",
                "is_null;`NA;true",
                "is_null;{};false",
                "is_null;';false",
                "is_distinct_from;null;null;false",
                "is_distinct_from;1;null;true",
                "nullif;0;0.0;null",
                "nullif;1;null;1",
                "greatest;`9;null;`10;10",
                "least;'1s;'900ms;900ms"});
}

TEST(Functions, Text) {
  expect_calls({"substring;'hello;0;2;h",
                "substring;'hello;-7;4;he",
                "substring;'hello;3;-2;he",
                "substr;'h\u00e9llo;2;2;\u00e9l",
                "left;'hello;-2;hel",
                "right;'hello;-2;llo",
                "right;'hello;9;hello",
                "left;'a;1.5;refused",
                "length;'h\u00e9;2",
                "upper;'stra\u00dfe \u00e9\u0436;STRA\u1e9eE \u00c9\u0416",
                "lower;'\u0100A;\u0101a",
                "trim;' a\u00a0;a",
                "rtrim;'a\u00e9x;'x\u00e9;a",
                "replace;'aXbX;'X;'--;a--b--",
                "split_part;'a,b;',;-1;b",
                "split_part;'a,b;',;3;",
                "split_part;'a,b;',;-3;",
                "split_part;'abc;';2;b",
                "string_split;'a,\";',;[\"a\",\"\\\"\"]",
                "strpos;'\u00e9b;'b;2",
                "chr;233;\u00e9",
                "chr;-1;refused",
                "repeat;'ab;2;abab",
                "repeat;'ab;1e9;refused",
                "concat;null;1;'a;1a",
                "concat_ws;',;null;1;2;1,2",
                "||;'a;null;null",
                "lpad;'a;4;'xy;xyxa",
                "rpad;'hello;3;'x;hel",
                "lpad;'a;99999999999;'x;refused",
                "reverse;'a\u00e9;\u00e9a",
                "url_decode;'a+b%20%zz%4;a+b %zz%4",
                "field;' a  b c\r;2;b",
                "field;'a b c ;-1;c",
                "field;'a\nb c;2;b",
                "field;'a b;-3;null",
                "field;'a b;3;null"});
}

TEST(Functions, Patterns) {
  expect_calls({"like;'/api/v1;'/api%;true", "like;'aba;'ab%ba;false", "like;'a\u00e9\n;'a__;true",
                "like;'a.b;'a!_b;'!;false", "ilike;'\u00c9COLE;'\u00e9c%;true", "~;'abc;'b;true",
                "~;'a\xff z;'^a.*z;true", "~;'a;'(;refused", "regexp_matches;'ABC;'b;'i;true",
                "regexp_full_match;'abc;'b;false", "regexp_extract;'id=42;'id=(\\d+);1;42", "regexp_extract;'a;'x;",
                "regexp_extract;'a;'a;1;refused", "regexp_replace;'abab;'(a);'\\1\\1;aabab",
                "regexp_replace;'axb;'x*;'-;'g;-a-b-", "regexp_replace;'a;'a;'\\3;refused",
                "regexp_extract_all;'ab;'(a)|b;1;[\"a\",null]"});
}

TEST(Functions, Times) {
  expect_calls({"date_trunc;'week;'2026-03-01 10:00;2026-02-23T00:00:00Z",
                "date_trunc;'Quarter;'2026-06-30;2026-04-01T00:00:00Z",
                "date_trunc;'minute;'1969-12-31 23:59:30;1969-12-31T23:59:00Z",
                "date_trunc;'eon;'2026-03-01;refused",
                "time_bucket;7m;'2000-01-03 00:08;2000-01-03T00:07:00Z",
                "time_bucket;0s;'2026-03-01;refused",
                "date_diff;'hour;'1969-12-31 23:59;'1970-01-01 00:01;1",
                "date_diff;'month;'2026-01-31;'2025-12-01;-1",
                "date_trunc;'minute;'Mar  1 10:00:05;Mar  1 10:00:00",
                "+;'Dec 31 23:00:00;2h;Jan  1 01:00:00",
                "date;'Mar 10 10:00:05;Mar 10",
                "year;'Mar  1 10:00:05;refused",
                "strftime;'Mar  1 10:00:05;'%a;refused",
                "hour;'Mar  1 10:00:05;10",
                "dayofweek;'2026-03-01;0",
                "week;'2027-01-01;53",
                "hour;26h;26",
                "year;'x;refused",
                "epoch;1500ms;1.5",
                "epoch_ms;1500;1970-01-01T00:00:01.500Z",
                "epoch_ms;'1970-01-02;86400000",
                "to_timestamp;1e15;refused",
                "strftime;'2026-03-01 09:05:07.25;'%a %-d %B %y %I%p %T.%g %j %U %W %%;Sun 1 March 26 09AM "
                "09:05:07.250 060 09 08 %",
                "strftime;'2026-03-01;'%;refused",
                "strptime;'12/31/2025 1:05 PM;'%m/%d/%Y %I:%M %p;2025-12-31T13:05:00Z",
                "strptime;'02/30/2026;'%m/%d/%Y;refused",
                "try_strptime;'x;'%Y;null",
                "timezone;'+05:30;'2026-03-01;2026-03-01T05:30:00",
                "timezone;'Europe/Oslo;'2026-07-01 10:00;2026-07-01T12:00:00",
                "to_utc;'Europe/Oslo;'2026-03-01 10:00;2026-03-01T09:00:00Z",
                "timezone;'localtime;'2026-03-01;refused",
                "timezone;'/etc/localtime;'2026-03-01;refused"});
}

TEST(Functions, JsonAndCasts) {
  expect_calls({"json_extract;{\"a\":[1,\"x\"]};'$.a[1];x",
                "json_extract;'{\"a\":1};'b;null",
                "json_extract;'{\"a;'a;refused",
                "len;[1,[2,3]];2",
                "list_extract;[1,2];-1;2",
                "list_extract;[1,2];0;null",
                "list_extract;{\"k\":5};'k;5",
                "list_contains;[1,null];2;false",
                "contains;[\"ab\"];'a;false",
                "array_to_string;[1,null,\"a\"];'-;1-a",
                "generate_series;1;3;[1,2,3]",
                "generate_series;5;0;-2;[5,3,1]",
                "generate_series;2;1;[]",
                "generate_series;1;3;0;refused",
                "generate_series;1;9223372036854775807;refused",
                "cast_json;'[1,\n2];[1,2]",
                "try_cast_json;'[1,;null",
                "cast_integer;'2.5;3",
                "cast_integer;true;1",
                "cast_integer;'x;refused",
                "try_cast_integer;NaN;null",
                "cast_float;`1;1.0",
                "cast_boolean;'Yes;true",
                "cast_date;1772361005;2026-03-01",
                "cast_time;'01/Mar/2026:10:00:05 +0100;2026-03-01T09:00:05Z",
                "typeof;`1.5;decimal"});
  expect_calls({"cast_decimal;1.005;5;2;1.01", "cast_decimal;1;5;2;1.00", "cast_decimal;1000;5;2;refused",
                "cast_decimal;1;5;6;refused"},
               1);
}

TEST(Functions, InputsOfVerbs) {
  expect_calls({"number;`+5;5", "number;'N/A;null", "number;`$5;refused", "number;true;refused", "summand;`1s;1s",
                "summand;`3:45;refused", "ordered;`$5;$5", "ordered;'2026-03-01 10:00;2026-03-01 10:00",
                "ordered;'abc;refused", "sortable;`12/31/2025;refused", "sortable;`NA;null", "sortable;'abc;abc",
                "order_key;null;true;ff"});
}

TEST(Functions, ShortWhere) {
  expect_calls({"where;`3.2e-120;'<;'0.01;true;true",
                "where;null;'!=;'5;true;false",
                "where;`-;'!=;'5;true;false",
                "where;`NA;'<;'5;true;false",
                "where;`abc;'!=;'5;true;true",
                "where;`abc;'<;'5;true;refused",
                "where;`1,5;'=;'5;true;refused",
                "where;`$120.00;'>;'100;true;true",
                "where;`900ms;'>;'100;true;refused",
                "where;{\"code\":1};'!=;';false;true",
                "where;null;'=;';false;true",
                "where;null;'!=;'Oslo;false;true",
                "where;null;'<;'m;false;false",
                "where;'3M;'<;'m;false;true",
                "where;`12;'<;'m;false;refused",
                "where;`9;'<;'100;false;false",
                "where;1234;'=;'01234;false;false",
                "where;true;'=;'true;false;true",
                "where;'2026-03-01T11:00:00Z;'>=;'2026-03-01 10:30:00;false;true",
                "where;'2026-03-05;'>=;'2026-03;false;true",
                "where;`2024-25;'>;'2009-10;false;true",
                "where;`12/31/2025;'>=;'01/01/2026;false;refused",
                "where;`1000ms;'=;'1s;false;true",
                "where;500;'~;'^5;false;true",
                "where;'a\nb;'~;'^b;false;false"},
               1);
}

TEST(Functions, ResultsHaveALimit) {
  const std::string text(size_t{2} << 20, 'a');
  const Value large = Value::of_text(text);
  EXPECT_EQ(call_once(*find_function("upper"), {large}, 0).size(), text.size());
  EXPECT_EQ(call_once(*find_function("replace"), {large, Value::of_text("a"), large}, 0), "refused");
  EXPECT_EQ(call_once(*find_function("regexp_replace"), {large, Value::of_text(".+"), Value::of_text("\\0\\0")}, 0),
            "refused");
}

// The checks are those in call_once() and in the functions themselves.
TEST(Functions, AnyArgumentsGiveAResultOrARefusal) {
  constexpr const char* kSamples[] = {"null",
                                      "true",
                                      "0",
                                      "-1",
                                      "2",
                                      "0.5",
                                      "9223372036854775807",
                                      "-9223372036854775808",
                                      "99999999999999999999999999999999999999",
                                      "0.00000000000000000000000000000000000001",
                                      "1e300",
                                      "3e-120",
                                      "NaN",
                                      "-inf",
                                      "'",
                                      "`",
                                      "`NA",
                                      "'a",
                                      "'\xff\u00e9\xc3",
                                      "'%Y %j%",
                                      "'%G%V%f",
                                      "'day",
                                      "'month",
                                      "'UTC",
                                      "'$",
                                      "'(a*)",
                                      "'\\1",
                                      "'g",
                                      "'0000-01-01",
                                      "'9999-12-31 23:59:59",
                                      "'Mar 1 10:00",
                                      "`1,234",
                                      "`1.2.3",
                                      "`12/31/2025",
                                      "'5%",
                                      "1s",
                                      "-2562047788h",
                                      "2562047788h",
                                      "[]",
                                      "[1,\"a\",null]",
                                      "{\"a\":{}}",
                                      "'{",
                                      "'<"};
  std::mt19937_64 random(4);
  for (const Function& function : all_functions()) {
    EXPECT_EQ(function.about.usage.empty(), function.about.help.empty()) << function.name;
    for (int round = 0; round < 150; ++round) {
      std::vector<Value> values(std::min<size_t>(function.least_arguments + random() % 3, function.most_arguments));
      for (Value& value : values) value = written_value(kSamples[random() % std::size(kSamples)]);
      const auto constants = static_cast<unsigned>(random());
      EXPECT_EQ(call_once(function, values, constants), call_once(function, values, constants)) << function.name;
    }
  }
}
}  // namespace
}  // namespace rs::rows
