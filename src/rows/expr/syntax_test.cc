#include "rows/expr/syntax.h"

#include <gtest/gtest.h>

#include <random>

#include "base/check.h"
#include "rows/expr/caret.h"
#include "rows/expr/short_form.h"

namespace rs::rows {
namespace {
std::string prefix_form(const Syntax& tree) {
  if (tree.kind == Syntax::Kind::kLiteral && tree.type == Type::kText) return "'" + tree.text + "'";
  if (tree.arguments.empty() && tree.kind != Syntax::Kind::kCall) return tree.text;
  std::string text = "(" + tree.text + (tree.distinct ? " distinct" : "");
  for (const Syntax& argument : tree.arguments) text += " " + prefix_form(argument);
  return text + ")";
}

std::string parsed_form(std::string_view text) {
  const StatusOr<Syntax> tree = parse_expression(text);
  return tree.ok() ? prefix_form(*tree) : std::string(tree.status().message());
}

PlacedError syntax_error_of(std::string_view text) {
  const StatusOr<Syntax> tree = parse_expression(text);
  if (tree.ok()) return {.offset = SIZE_MAX, .message = "accepted", .next = ""};
  const std::optional<PlacedError> error = placed_error(tree.status());
  RS_CHECK(error.has_value(), "every error of the parser has an offset");
  return *error;
}

std::string times(size_t count, const std::string& text) {
  std::string result;
  for (size_t i = 0; i < count; ++i) result += text;
  return result;
}

TEST(ExpressionSyntax, FollowsThePrecedenceOfSql) {
  const std::pair<const char*, const char*> cases[] = {
      {"a + b * c - d", "(- (+ a (* b c)) d)"},
      {"-a ** 2 ^ 3", "(pow (pow (negate a) 2) 3)"},
      {"a || b + 1 like c", "(like (|| a (+ b 1)) c)"},
      {"a or b AND Not c = 1 or d", "(or a (and b (not (= c 1))) d)"},
      {"a == b is not null", "(not (is_null (= a b)))"},
      {"a not between 1 and 2 and b", "(and (not (and (>= a 1) (<= a 2))) b)"},
      {"a not in (1, 'x')", "(not (in a 1 'x'))"},
      {"a !~ '\\d+'", "(not (~ a '\\d+'))"},
      {"-a::int", "(negate (cast_integer a))"},
      {"try_cast(a as decimal(10))", "(try_cast_decimal a 10 0)"},
      {"a is not distinct from b + 1", "(not (is_distinct_from a (+ b 1)))"},
      {"case a when 1 then 'x' else \"it\"\"s\" end", "(case (= a 1) 'x' 'it\"s')"},
      {"t - interval 2 years", "(add_months t (negate (* 2 12)))"},
      {"t + INTERVAL '1 month'", "(add_months t (* 1 1))"},
      {"interval 5 minute + 1h30m", "(+ (* 5 1m) 1h30m)"},
      {"extract(hour from t at time zone z)", "(date_part 'hour' (timezone z t))"},
      {"COUNT(*) / count(distinct x) + count()", "(+ (/ (count *) (count distinct x)) (count))"},
      {"split(a, ',')[1]", "(list_extract (split a ',') 1)"},
      {"1_000 + .5e3", "(+ 1000 .5e3)"},
  };
  for (const auto& [text, expected] : cases) EXPECT_EQ(parsed_form(text), expected) << text;
}

TEST(ExpressionSyntax, KeywordsAreColumnsWhereNothingElseFits) {
  EXPECT_EQ(parsed_form("end - timestamp > interval and case = date"),
            "(and (> (- end timestamp) interval) (= case date))");
  EXPECT_EQ(parsed_form("`and` = @timestamp"), "(= and @timestamp)");
}

TEST(ExpressionSyntax, ReadsPaths) {
  const Syntax column = parse_expression("items[0].`unit.price`").value();
  EXPECT_EQ(column.path, (JsonPath{{"items"}, {"", 0}, {"unit.price"}}));
  EXPECT_TRUE(column.quoted);
}

TEST(ExpressionSyntax, ReadsListsAndStopsAtAWord) {
  constexpr std::string_view kText = "n = a + 1, b as `c d` desc, *, e asc ties";
  size_t end = 0;
  const std::vector<ListItem> items = parse_list(kText, &end).value();
  ASSERT_EQ(items.size(), 4u);
  EXPECT_EQ(items[0].name, "n");
  EXPECT_EQ(kText.substr(items[0].value.begin, items[0].value.end - items[0].value.begin), "a + 1");
  EXPECT_EQ(items[1].name, "c d");
  EXPECT_EQ(items[1].descending, true);
  EXPECT_EQ(items[2].value.kind, Syntax::Kind::kStar);
  EXPECT_EQ(items[3].descending, false);
  EXPECT_EQ(kText.substr(end), "ties");
  EXPECT_FALSE(parse_list(kText).ok());
}

TEST(ExpressionSyntax, FindsAggregatesWithinAnExpression) {
  const Syntax tree = parse_expression("round(count_if(s >= 500) / count(), 2)").value();
  ASSERT_EQ(aggregates_in(tree).size(), 2u);
  EXPECT_EQ(aggregates_in(tree)[0]->text, "count_if");
  EXPECT_EQ(columns_in(tree).size(), 1u);
}

TEST(ExpressionSyntax, PointsAtSlipsAndSuggestsTheSpelling) {
  struct Slip {
    const char* text;
    size_t offset;
    const char* advice;
  };
  const Slip slips[] = {
      {"a = 1 && b = 2", 6, "`and`"},
      {"a = 1 || b = 2", 6, "`or`"},
      {"a === 1", 2, "write ="},
      {"count() by a", 8, "by path | stats"},
      {"a =~ 'x'", 2, "write ~"},
      {"!a", 0, "`not`"},
      {"a = 'x", 4, "closing '"},
      {"f(a, (b + 1)", 1, "closing )"},
      {"a + 1)", 5, "opening"},
      {"1 < a < 3", 6, "between"},
      {"2=500", 0, "field(2)"},
      {"9 > 2 * 3", 0, "field(9)"},
      {"9 in (500, 502)", 0, "field(9)"},
      {"day=2026-03-01", 4, "'2026-03-01'"},
      {"day >= 01/03/2026", 7, "'01/03/2026'"},
      {"zip=01234", 4, "'01234'"},
      {"ip=10.0.0.1", 3, "'10.0.0.1'"},
      {"status=5xx", 7, "'5xx'"},
      {"path=/a/b and c", 5, "'/a/b'"},
      {"\"Post code\" = 5", 0, "`Post code`"},
      {"$9 = 500", 0, "field(3)"},
      {"a::intger", 3, "integer"},
      {"sum(a) over (rows between 1 following and current row)", 13, "rows between"},
      {"tags[i]", 5, "list_extract"},
      {"a and", 5, "a column"},
  };
  for (const Slip& slip : slips) {
    const PlacedError error = syntax_error_of(slip.text);
    EXPECT_EQ(error.offset, slip.offset) << slip.text << ": " << error.message;
    EXPECT_NE(error.next.find(slip.advice), std::string::npos) << slip.text << ": " << error.next;
  }
}

TEST(ExpressionSyntax, EnforcesItsLimits) {
  EXPECT_TRUE(parse_expression(times(99, "(") + "a" + times(99, ")")).ok());
  EXPECT_TRUE(parse_expression(times(99, "a+") + "a").ok());
  EXPECT_EQ(parse_expression(times(5000, "a=1 or ") + "b").value().height, 3u);
  for (const std::string& text :
       {times(100, "(") + "a" + times(100, ")"), times(30000, "("), times(100, "a+") + "a", times(30000, "a+") + "a",
        times(10000, "not ") + "a", times(10000, "- ") + "a", times(10000, "f("), "a" + times(10000, "::int"),
        times(40, "(") + "a" + times(40, " between b and c)"), "'" + times(kMaxExpressionBytes, "x") + "'"})
    EXPECT_EQ(error_id(parse_expression(text).status()), ErrorId::kExpression) << text.substr(0, 30);
}

TEST(ExpressionSyntax, AnyTokensGiveATreeOrAPlacedError) {
  const char* const tokens[] = {"a",   "b.c",   "`",  "'",  "'x'",  "1",       "2.5",   "5m",  "(",        ")",
                                "[",   "]",     ",",  "+",  "-",    "*",       "=",     "<",   "::",       "int",
                                "and", "not",   "in", "is", "null", "case",    "when",  "end", "interval", "then",
                                "f(",  "cast(", "as", " ",  " ",    "between", "month", "\xff"};
  size_t accepted = 0;
  for (uint32_t seed = 0; seed < 10000; ++seed) {
    std::mt19937 random(seed);
    std::string text;
    for (size_t count = 1 + random() % 8; count > 0; --count)
      text.append(tokens[random() % std::size(tokens)]).append(random() % 2, ' ');
    const StatusOr<Syntax> tree = parse_expression(text);
    condition_form(text, [](std::string_view name) { return name == "a"; });
    if (!tree.ok()) {
      ASSERT_LE(syntax_error_of(text).offset, text.size()) << text;
      continue;
    }
    ++accepted;
    ASSERT_LE(tree->end, text.size()) << text;
    ASSERT_EQ(parsed_form("(" + text + ")"), prefix_form(*tree)) << text;
  }
  EXPECT_GT(accepted, 250u);
}

ConditionForm form_with_columns(std::string_view condition) {
  return condition_form(condition, [](std::string_view name) {
    return name == "a" || name == "b" || name == "ms" || name == "Post code" || name == "user-agent";
  });
}

TEST(ShortForm, ReleasedConditionsKeepTheirForm) {
  for (const char* condition : {"a=500",
                                "a >= -1.5e3",
                                "a==1",
                                "9=500",
                                "6=\"GET",
                                "json:.level=error",
                                "csv:2 < 5",
                                "a=Oslo",
                                "a=New York",
                                "a=2026-03-01",
                                "a >= 2026-03-01 10:30:00",
                                "a=/x/y",
                                "a=web-1",
                                "a=555-1234",
                                "a=1/2",
                                "a=01234",
                                "a=",
                                "a != null",
                                "a > 1000ms",
                                "a > -5m",
                                "a = 'x or y'",
                                "Post code = 5",
                                "'Post code' = 5",
                                "user-agent=curl",
                                "a ~ ^(1|2)$",
                                "a ~ b+ms",
                                "a =~ x or y",
                                "a=rock and roll",
                                "a=not found",
                                "a=main()",
                                "typo=1",
                                "a=O'Brien"})
    EXPECT_FALSE(form_with_columns(condition).is_expression) << condition;
}

TEST(ShortForm, EverythingElseIsAnExpression) {
  for (const char* condition : {"(a=Oslo)",
                                "a >= 500 and b != \"x\"",
                                "a=1 or typo=2",
                                "a=1 && b=2",
                                "a=1 and typo is null",
                                "a > b * 2",
                                "a > 1024*1024",
                                "a > 1/2",
                                "a = b-ms",
                                "ms/1000 > 2",
                                "lower(a) = 'x'",
                                "not a = 1",
                                "`a` = `b`",
                                "a = `b`",
                                "a is null",
                                "a in (1, 2)",
                                "a",
                                "",
                                "a ~ 'x' and b = 1",
                                "a ~ ^x and b = 1",
                                "a !~ 'x'",
                                "a = 'it''s'",
                                "a > timestamp '2026-03-01'",
                                "a > now()",
                                "a is null or b = 1",
                                "a->>'k' = 'x'",
                                "9=500 or 9=502"})
    EXPECT_TRUE(form_with_columns(condition).is_expression && may_be_expression(condition)) << condition;
}

TEST(ShortForm, ReportsAValueThatNamesAColumn) {
  EXPECT_EQ(form_with_columns("a = b").column_as_value, "b");
  EXPECT_EQ(form_with_columns("a = 'b'").column_as_value, "");
  EXPECT_EQ(form_with_columns("a = c").column_as_value, "");
}
}  // namespace
}  // namespace rs::rows
