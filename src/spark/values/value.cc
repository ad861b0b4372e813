#include "spark/values/value.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"
#include "format/text/python_text.h"
#include "operators/spark_writer.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"
#include "rows/value/reading.h"
#include "spark/values/operations.h"

namespace rs::spark {
namespace {
// Spark reads a dot in a name as a path, and a star as all columns.
std::string column_literal(const std::string& name) {
  const bool is_plain = !name.empty() && name.find_first_of(".`*") == std::string::npos;
  return python_str(is_plain ? name : "`" + absl::StrReplaceAll(name, {{"`", "``"}}) + "`");
}

// Python for a number, such that str() gives its digits back.
std::string python_number(const rows::Value& number) {
  RS_CHECK(number.is_number(), "the caller has checked the type");
  rows::Arena arena;
  const std::string text(rows::to_text(rows::without_spelling(number), &arena));
  if (number.type == rows::Type::kFloat) return std::isfinite(number.real) ? text : "float(\"" + text + "\")";
  const bool is_like_float = text == rows::to_text(rows::Value::of_float(rows::to_double(number)), &arena);
  return number.type == rows::Type::kInteger || is_like_float ? text : "Decimal(\"" + text + "\")";
}

Value time_literal(const rows::Value& time) {
  RS_CHECK(time.type == rows::Type::kTime, "the caller has checked the type");
  rows::Arena arena;
  const std::string text(rows::to_text(rows::without_spelling(time), &arena));
  constexpr size_t kDateBytes = std::string_view("2026-03-01").size();
  const bool is_date = time.size == kDateBytes && text.starts_with(time.text());
  Value value = is_date ? call(Type::kDate, "F.to_date", {spark_literal(time.text())})
                        : call(Type::kTime, "F.to_timestamp", {spark_literal(text)});
  value.may_lack_year = rows::read_value(time).form == rows::Ticks::Form::kNoYear;
  return value;
}

std::string python_timedelta(int64_t micros) {
  constexpr std::pair<const char*, int64_t> kUnits[] = {{"days", rows::kDayMicros},
                                                        {"hours", rows::kHourMicros},
                                                        {"minutes", rows::kMinuteMicros},
                                                        {"seconds", rows::kSecondMicros},
                                                        {"milliseconds", 1000}};
  for (const auto& [name, unit] : kUnits)
    if (micros % unit == 0) return absl::StrCat("timedelta(", name, "=", micros / unit, ")");
  return absl::StrCat("timedelta(microseconds=", micros, ")");
}

Value literal_of(const rows::Value& constant) {
  rows::Arena arena;
  switch (constant.type) {
    case rows::Type::kNull:
      return {};
    case rows::Type::kBoolean:
      return call(Type::kBoolean, "F.lit", {constant.is_true() ? "True" : "False"});
    case rows::Type::kInteger:
      return call(Type::kInteger, "F.lit", {python_number(constant)});
    case rows::Type::kDecimal: {
      const std::string digits(rows::to_text(rows::without_spelling(constant), &arena));
      return call(Type::kDecimal, "F.lit", {"Decimal(\"" + digits + "\")"});
    }
    case rows::Type::kFloat:
      return call(Type::kFloat, "F.lit", {python_number(constant)});
    case rows::Type::kTime:
      return time_literal(constant);
    case rows::Type::kDuration:
      return call(Type::kDuration, "F.lit", {python_timedelta(constant.integer)});
    case rows::Type::kJson:
      return call(Type::kJson, "F.parse_json", {spark_literal(constant.text())});
    default:
      return computed(constant.type == rows::Type::kCell ? Type::kCell : Type::kText, spark_literal(constant.text()));
  }
}

std::string mark_literal(DecimalMark mark) {
  RS_CHECK(mark != DecimalMark::kPlain, "the default is not written");
  return python_str(mark == DecimalMark::kAuto ? "auto" : (mark == DecimalMark::kPoint ? "point" : "comma"));
}

bool has_own_mark(const Value& value) {
  return (value.type == Type::kCell || value.type == Type::kText) && value.mark != DecimalMark::kPlain;
}
}  // namespace

std::string Value::argument() const { return column ? column_literal(*column) : code; }

Value column_value(const std::string& column, Type type) {
  return {.type = type, .code = "F.col(" + column_literal(column) + ")", .name = column, .column = column};
}

Value computed(Type type, std::string code) { return {.type = type, .code = std::move(code)}; }

Value call(Type type, std::string_view function, const std::vector<std::string>& arguments) {
  return computed(type, absl::StrCat(std::string(function), "(", absl::StrJoin(arguments, ", "), ")"));
}

Value operation(Type type, const Value& left, std::string_view sign, const Value& right) {
  const std::string second = right.constant ? literal_or_code(right) : right.operand();
  return {
      .type = type, .code = absl::StrCat(left.operand(), " ", std::string(sign), " ", second), .is_operation = true};
}

Value method(Type type, const Value& value, std::string_view call) {
  return computed(type, absl::StrCat(value.operand(), ".", std::string(call)));
}

Value cast_to(Type type, const Value& value, std::string_view spark_type) {
  return method(type, value, "cast(" + python_str(spark_type) + ")");
}

Value constant_of(const rows::Value& constant) {
  Value value = literal_of(constant);
  rows::put_typed(constant, &value.constant.emplace());
  value.collation = constant.collation();
  return value;
}

Value text_constant(std::string_view text) { return constant_of(rows::Value::of_text(text)); }
Value integer_constant(int64_t integer) { return constant_of(rows::Value::of_integer(integer)); }

std::optional<rows::Value> content_of(const Value& value, rows::Arena* arena) {
  if (!value.constant) return std::nullopt;
  const std::optional<rows::Value> content = rows::read_typed(*value.constant, arena);
  RS_CHECK(content.has_value(), "put_typed() has written the constant");
  return content;
}

std::optional<std::string> constant_text(const Value& value) {
  rows::Arena arena;
  const std::optional<rows::Value> content = content_of(value, &arena);
  if (!content || content->is_null()) return std::nullopt;
  return std::string(rows::to_text(*content, &arena));
}

std::optional<int64_t> constant_integer(const Value& value) {
  rows::Arena arena;
  const std::optional<rows::Value> content = content_of(value, &arena);
  const std::optional<rows::Value> number = content ? rows::as_number(*content) : std::nullopt;
  if (!number || number->is_null()) return std::nullopt;
  if (number->type == rows::Type::kInteger) return number->integer;
  const double real = rows::to_double(*number);
  return real == std::trunc(real) && std::abs(real) < 9e18 ? std::optional(static_cast<int64_t>(real)) : std::nullopt;
}

Value storable(const Value& value) {
  if (value.type != Type::kDecimal || value.places.empty()) return value;
  Value text = call(Type::kNumber, "fixed_text", {value.code, value.places});
  text.name = value.name;
  return text;
}

Value stored_in(const Value& value, const std::string& column) {
  RS_CHECK(value.places.empty(), "the value is storable");
  Value stored = value;
  stored.code = column_value(column, value.type).code;
  stored.is_operation = false;
  stored.column = column;
  if (stored.name.empty()) stored.name = column;
  return stored;
}

bool is_untyped(const Value& value) {
  return value.type == Type::kText || value.type == Type::kCell || value.type == Type::kJson;
}

bool is_numeric(const Value& value) {
  return (value.type >= Type::kInteger && value.type <= Type::kFloat) || value.type == Type::kNumber;
}

Status wrong_type(const Value& value, std::string_view problem) {
  return make_error(ErrorId::kValueType,
                    absl::StrCat(value.name.empty() ? "a value" : "column " + value.name, " ", std::string(problem)),
                    {{"next", "convert it with cast(COLUMN as TYPE), or get seconds with epoch(COLUMN)"}});
}

std::string literal_or_code(const Value& value) {
  constexpr std::string_view kLiteral = "F.lit(";
  const bool is_literal = value.constant && value.code.starts_with(kLiteral) && !value.code.starts_with("F.lit(b");
  return is_literal ? value.code.substr(kLiteral.size(), value.code.size() - kLiteral.size() - 1) : value.code;
}

std::string text_operand(const Value& value) {
  rows::Arena arena;
  const std::optional<rows::Value> content = content_of(value, &arena);
  if (content && content->is_number()) return python_number(*content);
  const bool casts_well = is_untyped(value) || value.type == Type::kInteger || value.type == Type::kNumber;
  return casts_well ? value.argument() : as_text(value).argument();
}

std::string pointed_operand(const Value& value) {
  if (!has_own_mark(value)) return text_operand(value);
  return call(Type::kCell, "with_point", {value.argument(), mark_literal(value.mark)}).code;
}

std::string numeral_operand(const Value& value) {
  return is_untyped(value) ? call_on_number(Type::kNumber, "numeral", value).code : text_operand(value);
}

std::vector<std::string> operands_with_mark(Arguments values) {
  const auto allows_point = [](const Value& value) {
    return !has_own_mark(value) || value.mark == DecimalMark::kPoint;
  };
  const auto marked = std::ranges::find_if(values, has_own_mark);
  const auto has_same_mark = [&](const Value& value) { return has_own_mark(value) && value.mark == marked->mark; };
  const bool share_mark = marked != values.end() &&
                          (std::ranges::all_of(values, allows_point) || std::ranges::all_of(values, has_same_mark));
  std::vector<std::string> operands;
  for (const Value& value : values) operands.push_back(share_mark ? text_operand(value) : pointed_operand(value));
  if (share_mark) operands.push_back("decimal=" + mark_literal(marked->mark));
  return operands;
}

Value call_with_mark(Type type, std::string_view function, const Value& value, std::vector<std::string> further) {
  further.insert(further.begin(), text_operand(value));
  if (has_own_mark(value)) further.push_back("decimal=" + mark_literal(value.mark));
  return call(type, function, further);
}

Value call_on_number(Type type, std::string_view function, const Value& value, std::vector<std::string> further) {
  if ((value.type == Type::kText && !has_own_mark(value)) || value.type == Type::kJson)
    further.emplace_back("decimal=\"text\"");
  return call_with_mark(type, function, value, std::move(further));
}
}  // namespace rs::spark
