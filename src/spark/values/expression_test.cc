// What the Columns compute is compared with the embedded engine by test/spark/values.test.
#include "spark/values/expression.h"

#include <gtest/gtest.h>
#include <set>

#include "base/error.h"
#include "rows/expr/bind.h"
#include "rows/expr/syntax.h"
#include "rows/functions/function.h"
#include "rows/functions/groups.h"

namespace rs::spark {
namespace {
// Each column of the expression is called `a`, and has this type.
StatusOr<Value> translation_of(const std::string& text, Type type = Type::kCell) {
  const rows::Scope scope{
      .column = [](const rows::Syntax&) -> StatusOr<rows::BoundColumn> { return rows::BoundColumn{1}; }};
  const rows::Expression expression =
      rows::bind_expression(rows::parse_expression(text).value(), text, scope).value().expression;
  return translate_expression(expression, [type](rows::Slot) -> StatusOr<Value> { return column_value("a", type); });
}

TEST(SparkExpression, ListsEveryFunction) {
  std::set<std::string_view> untranslated = {"regexp_split_to_array", "regexp_escape"};  // They are refused by name.
  for (const auto group :
       {rows::trigonometric_functions, rows::integer_functions, rows::letter_functions, rows::template_functions,
        rows::similarity_functions, rows::encoding_functions, rows::date_functions, rows::to_char_functions,
        rows::list_functions, rows::object_functions, rows::postgres_functions, rows::jsonb_functions})
    for (const rows::Function& function : group()) untranslated.insert(function.name);
  for (const rows::Function& function : rows::all_functions()) {
    if (untranslated.contains(function.name)) continue;
    if (function.name == "join_objects") continue;  // The stages translate it themselves.
    EXPECT_NE(find_translation(function.name), nullptr) << function.name;
  }
}

TEST(SparkExpression, RefusesByName) {
  for (const auto& [text, name] :
       {std::pair("typeof(a)", "typeof"), {"round(a, a)", "round"}, {"md5(a)", "md5"}, {"a > '$5'", "$5"}}) {
    const Status status = translation_of(text).status();
    ASSERT_EQ(error_id(status), ErrorId::kNotInSpark) << text;
    EXPECT_NE(report_of(status).message.find(name), std::string::npos) << status;
  }
}

TEST(SparkExpression, UsesSparksOperatorsWhereTheyAreExact) {
  EXPECT_EQ(translation_of("a % 7 = 0 or not a > 2 + 3", Type::kInteger)->code,
            R"(((F.col("a") % 7) == 0) | (~(F.col("a") > 5)))");
  EXPECT_EQ(translation_of("a in ('x', 'y')")->code, R"(F.col("a").isin("x", "y"))");
  EXPECT_EQ(translation_of("a * 0.908")->code, R"(multiply(numeral("a"), 0.908))");
  EXPECT_EQ(translation_of("a * 1.50")->code, R"(multiply(numeral("a"), Decimal("1.50")))");
}

// No combination of types may fail a check: it is translated, or refused with an error for the user.
TEST(SparkExpression, TranslatesOrRefusesAllTypes) {
  constexpr int kTypes = static_cast<int>(Type::kJson) + 1;
  for (const char* name : {"+", "-", "*", "/", "//", "%", "=", "<", "in", "nullif", "greatest", "is_distinct_from"}) {
    const rows::Expression call =
        rows::call_expression(name, {rows::column_expression(0, "a"), rows::column_expression(1, "b")});
    for (int types = 0; types < kTypes * kTypes; ++types) {
      const StatusOr<Value> value = translate_expression(call, [types](rows::Slot slot) -> StatusOr<Value> {
        return column_value("a", static_cast<Type>(slot == 0 ? types / kTypes : types % kTypes));
      });
      if (!value.ok()) {
        EXPECT_EQ(error_id(value.status()), ErrorId::kValueType) << name << " " << types;
      }
    }
  }
}
}  // namespace
}  // namespace rs::spark
