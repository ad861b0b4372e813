// An expression gives the same values and refusals, whatever the form of its columns is.
#include "rows/vector/vector.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_replace.h"
#include "rows/expr/bind.h"
#include "rows/expr/evaluator.h"
#include "rows/program/forced_batches.h"
#include "rows/value/convert.h"
#include "rows/vector/test_vectors.h"

namespace rs::rows::vector_test {
namespace {
constexpr size_t kRows = 48;

// Each of these has a kernel for words. #x and #y stand for operands.
constexpr const char* kOnWords[] = {"(#x = #y)",
                                    "(#x != #y)",
                                    "(#x < #y)",
                                    "(#x <= #y)",
                                    "(#x > #y)",
                                    "(#x >= #y)",
                                    "(#x + #y)",
                                    "(#x - #y)",
                                    "(#x * #y)",
                                    "(#x / #y)",
                                    "(#x // #y)",
                                    "(#x % #y)",
                                    "(not #x)",
                                    "(#x is null)",
                                    "conform(#x, 'double')",
                                    "cast_to(#x, 'double')",
                                    "conform(#x, 'bigint')",
                                    "cast_to(#x, 'int')",
                                    "conform(#x, 'timestamp')",
                                    "try_cast_to(#x, 'timestamp')",
                                    "cast_to(#x, 'date')",
                                    "canonical(#x)",
                                    "summand(#x)",
                                    "ordered(#x)",
                                    "sortable(#x)",
                                    "year(#x)",
                                    "week(#x)",
                                    "hour(#x)",
                                    "millisecond(#x)",
                                    "epoch(#x)",
                                    "date_part('minute', #x)",
                                    "date_part('doy', #x)",
                                    "date_trunc('quarter', #x)",
                                    "date_trunc('week', #x)",
                                    "date_trunc('second', #x)"};
constexpr const char* kOnValues[] = {"(#x and #y)", "(#x or #y)", "coalesce(#x, #y)", "if(#x, #y, 1)",
                                     "(#x || #y)",  "upper(#x)",  "(#x in (1, 'a'))", "conform(#x, 'date')"};
constexpr const char* kConstants[] = {"0",
                                      "2",
                                      "-3",
                                      "1.5",
                                      "0.1",
                                      "0.30000000000000004",
                                      "0.30000000000000003",
                                      "9007199254740993",
                                      "4611686018427387904",
                                      "cast_to(2, 'double')",
                                      "true",
                                      "null",
                                      "'a'",
                                      "'2026-03'",
                                      "'2026-03-01'",
                                      "'2024-02-29'",
                                      "'2026-02-28T24:00:00Z'",
                                      "'2026-03-01 00:00:00.000000001'",
                                      "'Mar 1 00:00:00'",
                                      "timestamp '2026-03-01 02:00:00'"};

// The columns a and b are in the slots 1 and 2.
StatusOr<BoundExpression> bound_text(const std::string& text) {
  RS_ASSIGN_OR_RETURN(tree, parse_expression(text));
  return bind_expression(tree, text, {.column = [](const Syntax& name) -> StatusOr<BoundColumn> {
                           return BoundColumn{.slot = static_cast<Slot>(name.path.front().name[0] - 'a' + 1)};
                         }});
}

std::string applied(const char* pattern, const std::string& x, const std::string& y) {
  return absl::StrReplaceAll(pattern, {{"#x", x}, {"#y", y}});
}

std::string random_expression(int depth, std::mt19937_64& random) {
  if (depth == 0) return random() % 4 == 0 ? random_element(kConstants, random) : random() % 2 == 0 ? "a" : "b";
  const char* const pattern = random() % 4 == 0 ? random_element(kOnValues, random) : random_element(kOnWords, random);
  const std::string x = random_expression(depth - 1, random);
  return applied(pattern, x, random_expression(static_cast<int>(random() % depth), random));
}

struct Outcome {
  std::vector<std::string> texts;  // It has the typed value of each row, and then the refusals.
  bool has_words = false, has_dictionary = false;
};

Outcome outcome_of(Evaluator* evaluator, std::span<const Vector> inputs, const std::vector<uint32_t>& rows) {
  Columns columns({Column(kRows, Value::of_text("line")), Column(kRows), Column(kRows)});
  Arena arena;
  columns.begin_batch(&rows, &arena);
  for (Slot slot = 1; slot <= inputs.size(); ++slot) columns.set(slot, inputs[slot - 1]);
  Refusals refusals;
  Column space(kRows);
  const Vector result = evaluator->compute({&columns, &arena, &refusals}, rows, space.data());
  Outcome outcome{.texts = {}, .has_words = result.has_words(), .has_dictionary = result.dictionary != nullptr};
  for (const uint32_t row : rows) put_typed(value_at(result, row, &arena), &outcome.texts.emplace_back());
  for (const Refusal& refusal : refusals) outcome.texts.push_back(std::to_string(refusal.row) + refusal.why.ToString());
  return outcome;
}

struct Coverage {
  int with_words = 0, with_dictionary = 0;
};

// Evaluates some batches with one evaluator, so that what it remembers is used.
void expect_same_results(const Expression& expression, WordType a, WordType b, std::mt19937_64& random,
                         Coverage* seen) {
  Evaluator on_vectors(expression);
  Evaluator on_values(expression);
  RandomColumn left(a, random());
  RandomColumn right(b, random());
  for (int batch = 0; batch < 3; ++batch) {
    std::vector<uint32_t> rows;
    for (uint32_t row = 0; row < kRows; ++row)
      if (random() % 3 == 0 || row == kRows / 2) rows.push_back(row);
    const Vector vectors[] = {left.next(kRows), right.next(kRows)};
    Arena arena;
    const Column values[] = {all_values(vectors[0], kRows, &arena), all_values(vectors[1], kRows, &arena)};
    const Vector mixed[] = {{.values = values[0].data()}, {.values = values[1].data()}};
    const Outcome outcome = outcome_of(&on_vectors, vectors, rows);
    ASSERT_EQ(outcome.texts, outcome_of(&on_values, mixed, rows).texts)
        << "with the types " << static_cast<int>(a) << " and " << static_cast<int>(b);
    seen->with_words += outcome.has_words ? 1 : 0;
    seen->with_dictionary += outcome.has_dictionary ? 1 : 0;
  }
}

// It skips a text that the binder refuses, such as the sum of a column and a word.
void expect_same_results(const std::string& text, WordType a, WordType b, std::mt19937_64& random, Coverage* seen) {
  SCOPED_TRACE(text);
  const StatusOr<BoundExpression> bound = bound_text(text);
  if (bound.ok()) expect_same_results(bound->expression, a, b, random, seen);
}

TEST(Vectors, TheShortFormOfWhereAgreesWithItsValues) {
  std::mt19937_64 random(GTEST_FLAG_GET(random_seed));
  Coverage seen;
  for (const char* const sign : {"=", "!=", "<", "<=", ">", ">=", "~"}) {
    for (const char* const number : {"2", "0.1", "-1e300"}) {
      const Expression condition = call_expression(
          "where", {column_expression(1, "a"), constant_expression(Value::of_text(sign)),
                    constant_expression(Value::of_text(number)), constant_expression(Value::of_boolean(true))});
      for (const WordType type : kAllWordTypes) expect_same_results(condition, type, type, random, &seen);
    }
  }
  EXPECT_GT(seen.with_words, 50);
}

TEST(Vectors, EachKernelForWordsAgreesWithItsValues) {
  std::mt19937_64 random(GTEST_FLAG_GET(random_seed));
  for (const char* const pattern : kOnWords) {
    Coverage seen;
    const bool is_binary = std::string_view(pattern).find("#y") != std::string_view::npos;
    for (const WordType a : kAllWordTypes) {
      for (const WordType b : kAllWordTypes)
        for (int round = 0; round < (a == b ? 12 : 2); ++round)
          expect_same_results(applied(pattern, "a", "b"), a, b, random, &seen);
      for (const char* const constant : std::span(kConstants).first(is_binary ? std::size(kConstants) : 0)) {
        expect_same_results(applied(pattern, "a", constant), a, a, random, &seen);
        expect_same_results(applied(pattern, constant, "a"), a, a, random, &seen);
      }
    }
    EXPECT_GT(seen.with_words, 0) << pattern;
  }
}

TEST(Vectors, RandomExpressionsAgreeWithTheirValues) {
  std::mt19937_64 random(GTEST_FLAG_GET(random_seed));
  Coverage seen;
  for (int round = 0; round < 4000 && !HasFailure(); ++round) {
    const std::string text = random_expression(1 + round % 3, random);
    const WordType a = random_element(kAllWordTypes, random);
    expect_same_results(text, a, round % 2 == 0 ? a : random_element(kAllWordTypes, random), random, &seen);
  }
  EXPECT_GT(seen.with_words, 500);
  EXPECT_GT(seen.with_dictionary, 100);
}

TEST(Vectors, CellsThatAgreeBecomeWordsWithTheSameResults) {
  constexpr const char* kWhole[] = {"0", "-0", "7", "007", "-12", "2147483648", "999999999999999999"};
  constexpr const char* kCents[] = {"0.00", "-0.00", "1.50", ".25", "-3.10", "9999999999999999.99"};
  constexpr const char* kOthers[] = {"NA", "1.5", "1e3", "+1", "1.", "2026-03-01", "5s"};
  std::mt19937_64 random(GTEST_FLAG_GET(random_seed));
  const auto random_cells = [&] {
    const bool is_whole = random() % 2 == 0;
    const auto mark = static_cast<DecimalMark>(random() % 4);
    Column cells(kRows);
    for (Value& cell : cells)
      if (random() % 9 != 0)
        cell = Value::of_cell(is_whole ? random_element(kWhole, random) : random_element(kCents, random), mark);
    if (random() % 4 == 0) cells[1] = Value::of_cell(random_element(kOthers, random));
    return cells;
  };
  int with_words = 0;
  for (const char* const text : {"a + b", "a - b", "a * b", "1.5 - a", "conform(a, 'bigint')", "cast_to(a, 'int')",
                                 "summand(a)", "ordered(a)", "a + timestamp '2026-03-01 02:00:00'"}) {
    const Expression expression = bound_text(text).value().expression;
    for (int round = 0; round < 200; ++round) {
      const Column cells[] = {random_cells(), random_cells()};
      const Vector vectors[] = {{.values = cells[0].data()}, {.values = cells[1].data()}};
      Evaluator on_words(expression);
      Evaluator on_cells(expression);
      const Outcome outcome = outcome_of(&on_words, vectors, {0, 1, 5});
      forced_batches.kind = ForcedBatches::Kind::kValues;
      const Outcome expected = outcome_of(&on_cells, vectors, {0, 1, 5});
      forced_batches = {};
      ASSERT_EQ(outcome.texts, expected.texts) << text;
      ASSERT_FALSE(expected.has_words);
      with_words += outcome.has_words ? 1 : 0;
    }
  }
  EXPECT_GT(with_words, 300);
}

TEST(Vectors, ValuesAreMadeOnlyForTheRowsThatAreAskedFor) {
  const int64_t words[] = {10, 20, 30};
  const std::vector<uint32_t> selected = {0, 2};
  Arena arena;
  Columns columns({Column(3)});
  columns.begin_batch(&selected, &arena);
  columns.set(0, {.form = {WordType::kExact, 1}, .words = words});
  EXPECT_EQ(to_text(columns.at(0, 2), &arena), "3.0");
  EXPECT_TRUE(columns.writable()[0][0].is_null());
  EXPECT_EQ(to_text(columns[0][0], &arena), "1.0");
  EXPECT_TRUE(columns[0][1].is_null());
}
}  // namespace
}  // namespace rs::rows::vector_test
