// The names of types, in casts, literals and declarations.
#include <algorithm>
#include <array>

#include "absl/strings/numbers.h"
#include "rows/expr/spellings.h"
#include "sql/syntax/blob_casts.h"
#include "sql/syntax/parser.h"

namespace rs::sql {
namespace {
constexpr size_t kDeepestWrittenType =
    7;  // Of lists, and of structs and maps. Together they stay within kTypeDepthLimit.

using NamedKind = std::pair<std::string_view, DataType::Kind>;

// As in PostgreSQL, FLOAT has 64 bits.
constexpr auto kSqlTypeNames = [] {
  using enum DataType::Kind;
  return std::to_array<NamedKind>({{"boolean", kBoolean},
                                   {"bool", kBoolean},
                                   {"tinyint", kInt8},
                                   {"int1", kInt8},
                                   {"smallint", kInt16},
                                   {"int2", kInt16},
                                   {"integer", kInt32},
                                   {"int", kInt32},
                                   {"int4", kInt32},
                                   {"int32", kInt32},
                                   {"bigint", kInt64},
                                   {"long", kInt64},
                                   {"int8", kInt64},
                                   {"int64", kInt64},
                                   {"hugeint", kInt128},
                                   {"utinyint", kUint8},
                                   {"usmallint", kUint16},
                                   {"uinteger", kUint32},
                                   {"ubigint", kUint64},
                                   {"real", kFloat},
                                   {"float4", kFloat},
                                   {"double", kDouble},
                                   {"float", kDouble},
                                   {"float8", kDouble},
                                   {"decimal", kDecimal},
                                   {"numeric", kDecimal},
                                   {"text", kText},
                                   {"varchar", kText},
                                   {"string", kText},
                                   {"char", kText},
                                   {"character", kText},
                                   {"json", kJson},
                                   {"jsonb", kJson},
                                   {"blob", kBlob},
                                   {"bytea", kBlob},
                                   {"uuid", kUuid},
                                   {"date", kDate},
                                   {"time", kTime},
                                   {"timetz", kTimeUtc},
                                   {"time_ns", kTimeNanos},
                                   {"timestamp", kTimestamp},
                                   {"datetime", kTimestamp},
                                   {"timestamptz", kTimestampUtc},
                                   {"timestamp_ns", kTimestampNanos},
                                   {"interval", kInterval},
                                   {"duration", kDuration},
                                   {"map", kMap},
                                   {"struct", kStruct}});
}();

const NamedKind* type_named(std::string_view name) {
  const auto* found = std::ranges::find(kSqlTypeNames, name, &NamedKind::first);
  return found == kSqlTypeNames.end() ? nullptr : found;
}

// Returns the T of the verbs' function cast_T, or "to" if they have none.
std::string_view family_of_type(const DataType& type) {
  using enum DataType::Kind;
  if (type.is_number()) return type.is_integer() ? "integer" : type.is_floating() ? "float" : "decimal";
  if (type.is_timestamp() || type.is_interval()) return type.is_interval() ? "duration" : "time";
  if (type.kind == kText || type.kind == kJson) return type.kind == kText ? "text" : "json";
  return type.kind == kBoolean ? "boolean" : type.kind == kDate ? "date" : "to";
}

// Returns the name that PostgreSQL's catalog has for the type, or for that of its elements.
std::string postgres_type_name(const DataType& type) {
  using enum DataType::Kind;
  if (type.kind == kList) return postgres_type_name(type.children.at(0));
  constexpr NamedKind kNames[] = {{"bool", kBoolean}, {"int2", kInt16},    {"int4", kInt32},      {"int8", kInt64},
                                  {"float4", kFloat}, {"float8", kDouble}, {"numeric", kDecimal}, {"bytea", kBlob}};
  const auto* const own = std::ranges::find(kNames, type.kind, &NamedKind::second);
  return is_jsonb(type)            ? "jsonb"
         : own != std::end(kNames) ? std::string(own->first)
                                   : data_type_text({type.kind == kMap || type.kind == kStruct ? kJson : type.kind});
}
}  // namespace

Syntax ScriptParser::cast(std::string_view verb, Syntax value, uint32_t sign) {
  if (std::optional<Syntax> found = catalog_cast(value, sign)) return *std::move(found);
  std::vector<Syntax> arguments = rows::trees(std::move(value));
  const bool is_bytea = at("bytea");
  const bool is_varying = at("varchar") || peek().keyword == "varying",
             is_padded = !is_varying && at_any({"char", "character", "bpchar"});
  const bool has_length = is_padded && !at("bpchar");
  const auto target = std::make_shared<const DataType>(data_type(&arguments));
  if (has_length && target->kind == DataType::Kind::kText && arguments.size() == 1)
    arguments.push_back(literal(rows::Type::kDecimal, "1", sign));
  const std::optional<Syntax> length =
      target->kind == DataType::Kind::kText && arguments.size() > 1 ? std::optional(arguments[1]) : std::nullopt;
  if (target->kind != DataType::Kind::kDecimal) arguments.resize(1);
  const std::string inner_name = postgres_name(arguments[0], false);
  Syntax result = call(std::string(verb).append("_").append(is_bytea ? kByteaCast : family_of_type(*target)), sign,
                       std::move(arguments));
  result.target = target;
  if (!is_postgres()) return result;
  if (length) result = cut_to_length(std::move(result), *length, is_padded);
  const std::string type = is_varying ? "varchar" : is_padded ? "bpchar" : postgres_type_name(*target);
  return with_column_name(std::move(result), inner_name.empty() ? type : inner_name, inner_name.empty());
}

StatusOr<DataType> ScriptParser::type_name() {
  std::vector<Syntax> digits;
  DataType type = data_type(&digits);
  if (token_.kind != rows::Lexeme::Kind::kEnd) fail_expected("the end of the type", "");
  RS_RETURN_IF_ERROR(error_);
  return type;
}

StatusOr<DataType> parse_type_name(std::string_view text) { return ScriptParser(text, {}).type_name(); }

// An interval has a syntax of its own.
bool ScriptParser::at_typed_literal() const {
  if (type_named(token_.keyword) == nullptr || at("interval")) return false;
  const rows::Lexeme next = peek();
  const bool names_zone = (at("timestamp") || at("time")) && (next.keyword == "with" || next.keyword == "without");
  return next.kind == rows::Lexeme::Kind::kText ||
         (names_zone && next_lexeme(text_, next.end, rows::Dialect::kSql).keyword == "time");
}

Syntax ScriptParser::typed_literal() {
  const uint32_t begin = token_.begin;
  std::vector<Syntax> digits;
  const bool is_bytea = at("bytea");
  const auto target = std::make_shared<const DataType>(data_type(&digits));
  const Name text = quoted_text("a text", "write TIMESTAMP WITH TIME ZONE '2026-03-01 10:00:00+01'");
  Syntax result = call("cast_" + std::string(is_bytea ? kByteaCast : family_of_type(*target)), begin,
                       rows::trees(literal(rows::Type::kText, text.text, text.at)));
  result.target = target;
  return with_column_name(std::move(result), postgres_type_name(*target), true);
}

// The precision and the scale of a decimal are also appended to *digits, so that an error can point at them.
DataType ScriptParser::data_type(std::vector<Syntax>* digits) {
  std::string name = token_.keyword;
  if (is_postgres() &&
      (name == "oid" || name == "name" || name == "bpchar" || (token_.quoted && token_.text == "char")))
    name = name == "oid" ? "bigint" : "text";
  const NamedKind* const named = type_named(name);
  if (named == nullptr) {
    const std::string meant(rows::nearest_type_name(name));
    fail_expected("a type", meant.empty() ? "the types include integer, bigint, decimal, double, text, boolean, date, "
                                            "time, timestamp, interval and json"
                                          : "did you mean " + meant + "?");
    return {DataType::Kind::kText};
  }
  advance();
  if (name == "double") accept("precision");
  if (name == "character") accept("varying");
  DataType type = type_arguments(name == "jsonb" ? jsonb_type() : DataType{named->second}, digits);
  if ((type.is_timestamp() || type.is_time_of_day()) && at_any({"with", "without"}) && peek().keyword == "time") {
    if (at("with")) type.kind = type.is_timestamp() ? DataType::Kind::kTimestampUtc : DataType::Kind::kTimeUtc;
    advance();
    for (const char* word : {"time", "zone"}) expect(word, "write timestamp with time zone");
  }
  for (size_t depth = 0; at("[") && peek().keyword == "]"; ++depth) {
    if (depth == kDeepestWrittenType) fail_too_deep(token_.begin);
    advance();
    advance();
    type = DataType::list(std::move(type));
  }
  if (at("[") && type.is_number()) refuse("an array of a fixed size", "write INTEGER[]");
  return type;
}

// The length of a text is appended to *digits too.
DataType ScriptParser::type_arguments(DataType type, std::vector<Syntax>* digits) {
  const uint32_t opened = token_.begin;
  if (!type.is_nested() && !at("(")) return type;
  expect("(", "write STRUCT(a integer, b text) or MAP(text, integer)");
  if (type.is_nested()) {
    if (++type_depth_ > kDeepestWrittenType) fail_too_deep(opened);
    do {
      const Name name = type.kind == DataType::Kind::kStruct ? identifier("the name of a member") : Name();
      if (type.member(name.text) != nullptr) fail(name.at, "this member appears twice", "remove one of them");
      type.children.push_back(data_type(digits).named(name.text));
    } while (accept(","));
    --type_depth_;
    if (type.kind == DataType::Kind::kMap && (type.children.size() != 2 || type.children[0].is_nested()))
      fail(opened, "a map has a plain type for its keys, and one for its values", "write MAP(text, integer)");
  } else if (type.kind == DataType::Kind::kDecimal) {
    digits->push_back(expression());
    digits->push_back(accept(",") ? expression() : literal(rows::Type::kDecimal, "0", opened));
    const Syntax &precision = digits->end()[-2], &scale = digits->back();
    const bool has_precision = absl::SimpleAtoi(precision.text, &type.precision) && type.precision >= 1 &&
                               type.precision <= kDecimalTypeDigits;
    if (!has_precision || !absl::SimpleAtoi(scale.text, &type.scale) || type.scale > type.precision)
      fail(has_precision ? scale.begin : precision.begin, "a decimal has 1 to 38 digits, and at most as many places",
           "write decimal(18, 2)");
  } else {
    digits->push_back(expression());
  }
  close(opened);
  return type;
}
}  // namespace rs::sql
