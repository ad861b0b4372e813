#include "sql/postgres/differences.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/str_split.h"
#include "sql/bind/calendar_days.h"
#include "sql/bind/casts.h"
#include "sql/bind/functions.h"
#include "sql/postgres/written_call.h"

namespace rs::sql {
namespace {
using postgres::Meaning;
using postgres::WrittenCall;

struct Difference {
  const char* names;  // Of operators and functions, with spaces between them.
  Meaning (*meaning)(WrittenCall& call);
};

// The first row that gives a call a meaning counts.
constexpr Difference kDifferences[] = {
    {"= != < <= > >= in is_distinct_from is_null nullif greatest least case coalesce", postgres::comparison},
    {"/", postgres::quotient},
    {"-", postgres::time_difference},
    {"|| - #- ? ?| ?&", postgres::jsonb_operator},
    {"+ - * %", postgres::arithmetic},
    {"round trunc floor ceil ceiling sign", postgres::rounding},
    {"sqrt exp ln log log10 pow power div", postgres::numeric_function},
    {"like ilike", postgres::like_test},
    {"similar()", postgres::similarity_test},
    {"||", postgres::concatenation},
    {"concat concat_ws length char_length character_length btrim octet_length quote_literal", postgres::text_function},
    {"format", postgres::formatted_text},
    {"substring substr", postgres::substring},
    {"regexp_match regexp_matches()", postgres::matched_groups},
    {"encode decode", postgres::encoded_bytes},
    {"extract date_part", postgres::time_part},
    {"date_trunc", postgres::truncated_time},
    {"date_bin", postgres::binned_time},
    {"timezone", postgres::shifted_time},
    {"to_timestamp", postgres::parsed_time},
    {"-> ->> #> #>> json_extract_path json_extract_path_text jsonb_extract_path jsonb_extract_path_text",
     postgres::json_part},
    {"jsonb_path_query() jsonb_path_query_first jsonb_path_exists", postgres::path_query},
    {"@> <@ &&", postgres::containment},
    {"to_json row_to_json array_to_json to_jsonb json_build_object jsonb_build_object json_array jsonb_build_array",
     postgres::json_builder},
    {"json_typeof jsonb_typeof jsonb_array_length jsonb_set jsonb_strip_nulls json_strip_nulls json_elements() "
     "json_texts() json_keys()",
     postgres::json_function},
    {"array_length array_to_string string_to_array array_cat array_remove generate_series", postgres::array_function},
    {"strpos ascii cardinality width_bucket json_array_length array_position", postgres::integer_result},
};

const std::multimap<std::string, const Difference*, std::less<>>& differences_by_name() {
  static const auto* const by_name = [] {
    auto* const all = new std::multimap<std::string, const Difference*, std::less<>>;
    for (const Difference& difference : kDifferences)
      for (const absl::string_view name : absl::StrSplit(difference.names, ' ')) all->emplace(name, &difference);
    return all;
  }();
  return *by_name;
}

// Any other function takes a character(n) as a text, which lacks the spaces at its end.
bool keeps_padding(const std::string& name) {
  constexpr std::string_view kNames[] = {"like",         "ilike",      "~",          "regexp_matches",
                                         "similar()",    "concat",     "concat_ws",  "format",
                                         "octet_length", "list_value", "struct_pack"};
  const auto row = differences_by_name().find(name);
  return std::ranges::count(kNames, name) > 0 ||
         (row != differences_by_name().end() &&
          (row->second->meaning == postgres::comparison || row->second->meaning == postgres::json_builder));
}

Expr call_in_scripts(const std::string& name, std::vector<Expr> arguments, uint32_t at, PlanBuilder* builder) {
  if (std::optional<Expr> sum = instant_plus_interval(name, arguments, at, builder)) return *std::move(sum);
  const auto may_be_integer = [](const Expr& value) {
    return !value.type.is_final() || value.type.is_integer() || value.has_type(TypeKind::kNull) ||
           value.has_type(TypeKind::kBoolean);
  };
  const bool truncates = name == "/" && builder->truncates_quotients && std::ranges::all_of(arguments, may_be_integer);
  return bind_function(truncates ? "//" : name, std::move(arguments), at, builder);
}

Expr cast_in_postgres(const Syntax& cast, std::vector<Expr> arguments, PlanBuilder* builder) {
  const WrittenCall call{cast.text, {arguments.at(0)}, cast.at, *builder};
  Meaning meaning = postgres::converted(call, *cast.target, cast.text.starts_with("try_"));
  return meaning ? *std::move(meaning) : bind_cast(cast, std::move(arguments), false, builder);
}

Meaning aggregate_in_postgres(Call call, const std::function<Expr(Call)>& add, const WrittenCall& site) {
  const std::string name = call.function;
  const DataType type = call.arguments.empty() ? types::kAny : call.arguments[0].type;
  if (name == "ntile") return postgres::with_type(add(std::move(call)), types::kInteger);
  if (is_padded_text(type) && name == "string_agg") {
    call.arguments[0] = site.cast(call.arguments[0], types::kText);
    return add(std::move(call));
  }
  const bool has_reals = !call.arguments.empty() && call.arguments[0].is_call("recast") &&
                         call.arguments[0].arguments[0].has_type(TypeKind::kFloat);
  if (name == "sum" && has_reals) return site.cast(add(std::move(call)), {TypeKind::kFloat});
  if (!postgres::is_exact(type)) return std::nullopt;
  if (name == "sum" && type.is_integer()) {
    const bool is_short =
        type.kind <= TypeKind::kInt32 || type.kind == TypeKind::kUint8 || type.kind == TypeKind::kUint16;
    return postgres::with_type(add(std::move(call)),
                               is_short ? types::kBigint : DataType::decimal(kDecimalTypeDigits, 0));
  }
  if (name.starts_with("stddev") || name.starts_with("var")) return postgres::as_numeric(site, add(std::move(call)));
  if (name == "quantile_cont" && type.kind == TypeKind::kDecimal) {
    call.arguments[0] = site.cast(call.arguments[0], types::kDouble);
    return add(std::move(call));
  }
  if (name != "avg") return std::nullopt;
  Call count = call;
  call.function = "sum";
  count.function = "count";
  return site.kernel("numeric_quotient", types::kNumeric, {add(std::move(call)), add(std::move(count))});
}
}  // namespace

namespace postgres {
Expr WrittenCall::in_scripts(const std::string& function, std::vector<Expr> values) const {
  return call_in_scripts(function, std::move(values), at, &builder);
}

Expr WrittenCall::in_postgres(const std::string& function, std::vector<Expr> values) const {
  return written_call(function, std::move(values), at, &builder);
}

Expr WrittenCall::kernel(const char* function, DataType type, std::vector<Expr> values) const {
  Expr call = call_expr(function, std::move(type), std::move(values));
  call.at = at;
  check_call(call, &builder);
  return call;
}

Expr WrittenCall::cast(Expr value, const DataType& target) const {
  return cast_in_postgres({.text = "cast_to", .at = at, .target = std::make_shared<const DataType>(target)},
                          {std::move(value)}, &builder);
}

Expr WrittenCall::refuse(const std::string& feature, std::string_view next) const {
  builder.fail(at, feature + " is not supported", next);
  return {};
}

Expr with_type(Expr value, const DataType& type) {
  value.type = type;
  return value;
}
}  // namespace postgres

bool is_postgres_function(std::string_view name) { return differences_by_name().contains(name); }

Expr written_call(const std::string& name, std::vector<Expr> arguments, uint32_t at, PlanBuilder* builder) {
  if (builder->dialect == Dialect::kScripts) return call_in_scripts(name, std::move(arguments), at, builder);
  WrittenCall call{name, std::move(arguments), at, *builder};
  for (Expr& value : call.arguments)
    if (is_padded_text(value.type) && !keeps_padding(name)) value = call.cast(value, types::kText);
  for (auto [row, end] = differences_by_name().equal_range(name); row != end && !builder->failed(); ++row) {
    Meaning meaning = row->second->meaning(call);
    if (!meaning) continue;
    builder->has_postgres_types |= !meaning->has_type(TypeKind::kBoolean) || name == "regexp_matches()";
    return *std::move(meaning);
  }
  return call_in_scripts(name, std::move(call.arguments), at, builder);
}

Expr written_cast(const Syntax& cast, std::vector<Expr> arguments, PlanBuilder* builder) {
  return builder->dialect == Dialect::kScripts || builder->failed()
             ? bind_cast(cast, std::move(arguments), false, builder)
             : cast_in_postgres(cast, std::move(arguments), builder);
}

Expr written_aggregate(Call call, const std::function<Expr(Call)>& add, uint32_t at, PlanBuilder* builder) {
  Meaning meaning = builder->dialect == Dialect::kScripts
                        ? std::nullopt
                        : aggregate_in_postgres(call, add, {call.function, {}, at, *builder});
  builder->has_postgres_types |= meaning.has_value();
  return meaning ? *std::move(meaning) : add(std::move(call));
}

Expr written_sort_key(Expr value, PlanBuilder* builder) {
  if (builder->dialect == Dialect::kScripts || !is_jsonb(value.type)) return value;
  return call_expr("jsonb_sort_key", types::kText, {std::move(value)});
}

void adapt_written_literals(const std::vector<Expr*>& values, PlanBuilder* builder) {
  const std::string name;
  if (builder->dialect == Dialect::kPostgres && !values.empty())
    postgres::adapt_literals({name, {}, values[0]->at, *builder}, values);
}
}  // namespace rs::sql
