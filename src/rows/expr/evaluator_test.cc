#include "rows/expr/evaluator.h"

#include <gtest/gtest.h>

#include <numeric>
#include <random>

#include "base/check.h"
#include "rows/expr/bind.h"
#include "rows/expr/caret.h"
#include "rows/expr/help.h"
#include "rows/value/convert.h"

namespace rs::rows {
namespace {
// The columns a, b and c are in the slots 1 to 3. `rare` stands for a key of JSON that the sample did not have.
StatusOr<BoundColumn> letter_column(const Syntax& name) {
  const std::string& first = name.path.front().name;
  if (first == "rare") return BoundColumn{.slot = 1, .unseen = true};
  if (first != "a" && first != "b" && first != "c") return make_error(ErrorId::kNoColumn, "no such column");
  return BoundColumn{.slot = static_cast<Slot>(first[0] - 'a' + 1),
                     .rest = JsonPath(name.path.begin() + 1, name.path.end())};
}

StatusOr<BoundExpression> bound_text(std::string_view text) {
  RS_ASSIGN_OR_RETURN(tree, parse_expression(text));
  return bind_expression(tree, text, {.column = letter_column});
}

using TestRow = std::vector<Value>;  // The first of a, b and c; the others are null.

std::vector<Column> test_columns(const std::vector<TestRow>& rows) {
  std::vector<Column> slots(4);
  for (const TestRow& row : rows) {
    RS_CHECK(row.size() < slots.size(), "a row has at most three values");
    slots[0].push_back(Value::of_text("first 2 last"));
    for (size_t i = 0; i < 3; ++i) slots[i + 1].push_back(i < row.size() ? row[i] : Value());
  }
  return slots;
}

// For each row, its value or the message of its first refusal.
std::vector<std::string> results_of(std::string_view text, const std::vector<TestRow>& rows) {
  const StatusOr<BoundExpression> bound = bound_text(text);
  if (!bound.ok()) return {std::string(bound.status().message())};
  RS_CHECK(check_expression(bound->expression).ok(), "what the binder accepts can be stored");
  const Columns slots(test_columns(rows));
  std::vector<uint32_t> selected(rows.size());
  std::iota(selected.begin(), selected.end(), 0);
  Arena arena;
  Refusals refusals;
  Column values(rows.size());
  Evaluator evaluator(bound->expression);
  copy_values(evaluator.compute({&slots, &arena, &refusals}, selected, values.data()), selected, &arena, values.data());
  std::vector<std::string> results;
  for (const Value& value : values) results.emplace_back(value.is_null() ? "null" : to_text(value, &arena));
  for (auto refusal = refusals.rbegin(); refusal != refusals.rend(); ++refusal)
    results[refusal->row] = std::string(refusal->why.message());
  return results;
}

std::string result_of(std::string_view text, const TestRow& row = {}) { return results_of(text, {row}).front(); }

TEST(ExpressionValues, FollowTheLogicOfNull) {
  const Value yes = Value::of_boolean(true), no = Value::of_boolean(false), null = {};
  const std::vector<TestRow> rows = {{yes, yes}, {yes, no},    {yes, null}, {null, no},
                                     {no, null}, {null, null}, {no, no}};
  using Texts = std::vector<std::string>;
  EXPECT_EQ(results_of("a and b", rows), (Texts{"true", "false", "null", "false", "false", "null", "false"}));
  EXPECT_EQ(results_of("a or b", rows), (Texts{"true", "true", "true", "null", "null", "null", "false"}));
  EXPECT_EQ(results_of("b is not true", rows), (Texts{"false", "true", "true", "true", "true", "true", "true"}));
  EXPECT_EQ(results_of("case when b then 1 when a then 2 end", rows),
            (Texts{"1", "2", "2", "null", "null", "null", "null"}));
  EXPECT_EQ(result_of("a not in (1, null)", {Value::of_integer(2)}), "null");
  EXPECT_EQ(result_of("coalesce(a, b, 7)", {Value::of_cell("NA")}), "7");
}

TEST(ExpressionValues, ReadLiteralsPathsAndFields) {
  EXPECT_EQ(result_of("interval 90 minute = 1h30m"), "true");
  EXPECT_EQ(result_of("timestamp '2026-01-31 10:00:00' + interval 1 month + 500ms > date '2026-02-28'"), "true");
  EXPECT_EQ(result_of(".5"), "0.5");
  EXPECT_EQ(result_of("a.items[1].n + 1", {Value::of_json(R"({"items":[0,{"n":4}]})")}), "5");
  EXPECT_EQ(result_of("field(-1) || field(2) * 2"), "last4");
}

TEST(ExpressionValues, SkipArgumentsThatCannotChangeTheResult) {
  const TestRow word = {Value::of_text("x")};
  EXPECT_EQ(result_of("a != 'x' and a + 1 > 2", word), "false");
  EXPECT_EQ(result_of("a = 'x' or a + 1 > 2", word), "true");
  EXPECT_EQ(result_of("if(a = 'x', 0, a + 1)", word), "0");
  EXPECT_EQ(result_of("coalesce(a, a + 1)", word), "x");
}

TEST(ExpressionValues, RefusalsNameColumnAndValue) {
  const TestRow row = {Value::of_integer(1), Value::of_cell("abc")};
  EXPECT_TRUE(result_of("a + b", row).starts_with("column b: \"abc\" ")) << result_of("a + b", row);
  EXPECT_TRUE(result_of("b or a = 2", row).starts_with("column b: \"abc\" "));
  EXPECT_TRUE(result_of("upper(b) * 2", row).starts_with("an expression of b: \"ABC\" "));
  EXPECT_TRUE(result_of("field(1) * 2", row).starts_with("field 1: \"first\" "));
}

TEST(ExpressionBinding, FoldsConstants) {
  const BoundExpression bound = bound_text("-(2 + 3) * length('ab')").value();
  Arena arena;
  ASSERT_EQ(bound.expression.nodes.size(), 1u);
  EXPECT_EQ(plain_constant(bound.expression, &arena)->integer, -10);
  EXPECT_EQ(bound.type, Type::kInteger);
  EXPECT_EQ(plain_column(bound_text("(b)").value().expression), 2u);
}

TEST(ExpressionBinding, PointsAtMistakesBeforeAnyData) {
  struct Mistake {
    const char* text;
    size_t offset;
    const char* words;  // Of the message or the suggestion.
  };
  const Mistake mistakes[] = {
      {"1 + lowr(a)", 4, "did you mean lower?"},
      {"lower(a, b)", 0, "takes 1 argument, not 2"},
      {"field()", 0, "takes 1 argument, not 0"},
      {"\"a\" + 1", 0, "\"a\""},
      {"a ~ '('", 4, ""},
      {"a at time zone 'Mars/Base'", 15, "Mars/Base"},
      {"1 + sum(a)", 4, "`stats`"},
      {"max(a, b)", 0, "greatest"},
      {"a > now()", 4, "replay"},
      {"a > current_date", 4, "replay"},
      {"random() < 0.1", 0, "replay"},
      {"a=Oslo and b", 2, "'Oslo'"},
      {"a=web-1", 2, "'web-1'"},
      {"a in (b, Oslo)", 9, "'Oslo'"},
      {"a = rare", 4, "backticks"},
      {"b + typo", 4, "no such column"},
      {"a and 'x'", 6, "expected a condition"},
      {"interval 1 month", 0, "added to a time"},
      {"int(a)", 0, "cast(VALUE as int)"},
  };
  for (const Mistake& mistake : mistakes) {
    const std::optional<PlacedError> error = placed_error(bound_text(mistake.text).status());
    ASSERT_TRUE(error.has_value()) << mistake.text;
    const std::string shown = error->message + "; " + error->next;
    EXPECT_EQ(error->offset, mistake.offset) << mistake.text << ": " << shown;
    EXPECT_NE(shown.find(mistake.words), std::string::npos) << mistake.text << ": " << shown;
  }
  EXPECT_TRUE(bound_text("rare = a and a = `rare`").ok());
}

TEST(ExpressionBinding, DoubtsABareWordIfNoColumnIsKnown) {
  size_t warnings = 0;
  const Scope scope{.column = [](const Syntax&) -> StatusOr<BoundColumn> { return BoundColumn{.unchecked = true}; },
                    .warn = [&](const std::string&) { ++warnings; }};
  const auto binds = [&](std::string_view text) {
    return bind_condition(parse_expression(text).value(), text, scope).ok();
  };
  EXPECT_FALSE(binds("level=info and ms > 5"));
  EXPECT_TRUE(binds("ms>=limit and a=`b` and c = d.e and f=lower(g)"));
  EXPECT_EQ(warnings, 0u);
  EXPECT_TRUE(binds("level = info"));
  EXPECT_EQ(warnings, 1u);
}

TEST(ExpressionBinding, LeavesAggregatesToTheScope) {
  constexpr std::string_view kText = "count_if(unknown >= 500) / count()";
  Slot next = 5;
  const auto aggregate = [&](const Syntax&) -> StatusOr<BoundColumn> { return BoundColumn{.slot = next++}; };
  const Expression rate = bind_expression(parse_expression(kText).value(), kText, {.aggregate = aggregate})->expression;
  ASSERT_EQ(rate.nodes.size(), 3u);
  EXPECT_EQ(rate.nodes[1].slot, 6u);
  EXPECT_EQ(rate.nodes[1].text, "count()");
}

std::string random_expression(std::mt19937& random, int depth) {
  const char* const leaves[] = {"a", "b", "c", "a", "b", "c", "(1)", "2.5", "null", "true", "'x'"};
  const char* const forms[] = {"(? + ?)",
                               "(? // ?)",
                               "(? < ?)",
                               "(? = ?)",
                               "(? and ?)",
                               "(? or ? or ?)",
                               "(not ?)",
                               "(? is null)",
                               "if(?, ?, ?)",
                               "coalesce(?, ?)",
                               "(? || ?)",
                               "(? in (?, ?))",
                               "try_cast(? as int)",
                               "(? between ? and ?)"};
  if (depth == 0 || random() % 5 == 0) return leaves[random() % std::size(leaves)];
  std::string text;
  for (const char c : std::string_view(forms[random() % std::size(forms)]))
    text += c == '?' ? random_expression(random, depth - 1) : std::string(1, c);
  return text;
}

TEST(ExpressionValues, DoNotDependOnOtherRows) {
  const Value values[] = {Value(),
                          Value::of_boolean(true),
                          Value::of_boolean(false),
                          Value::of_integer(0),
                          Value::of_integer(7),
                          Value::of_cell("7"),
                          Value::of_text("x"),
                          Value::of_float(0.5)};
  size_t evaluated = 0;
  for (uint32_t seed = 0; seed < 400; ++seed) {
    std::mt19937 random(seed);
    const std::string text = random_expression(random, 3);
    if (!bound_text(text).ok()) continue;
    ++evaluated;
    std::vector<TestRow> rows(8, TestRow(3));
    for (TestRow& row : rows)
      for (Value& value : row) value = values[random() % std::size(values)];
    const std::vector<std::string> together = results_of(text, rows);
    for (size_t i = 0; i < rows.size(); ++i) ASSERT_EQ(together[i], result_of(text, rows[i])) << text;
  }
  EXPECT_GT(evaluated, 80u);
}

TEST(ExpressionHelp, ListsEveryDocumentedFunctionWithinEightyColumns) {
  const std::string page = expression_help();
  for (const Function& function : all_functions()) EXPECT_NE(page.find(function.about.usage), std::string::npos);
  for (size_t begin = 0; begin < page.size(); begin = page.find('\n', begin) + 1)
    EXPECT_LE(page.find('\n', begin) - begin, 80u) << page.substr(begin, 80);
}
}  // namespace
}  // namespace rs::rows
