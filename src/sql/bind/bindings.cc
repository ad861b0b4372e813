#include "sql/bind/bindings.h"

#include <algorithm>
#include <map>

#include "base/check.h"
#include "rows/expr/spellings.h"
#include "sql/bind/result_types.h"

namespace rs::sql {
namespace {
// Makes a step of a function that has further parameters.
template <auto kStep, auto... kSettings>
BoundCall with(FunctionCall& call) {
  return kStep(call, kSettings...);
}

BoundCall refuse_field(FunctionCall& call) {
  call.builder.fail(call.at, "`field` is not supported in SQL",
                    "name the field in the source: 'file:a | set x = field(3)'");
  return std::nullopt;
}

BoundCall rewrite_mod(FunctionCall& call) { return call.size() == 2 ? call.apply("%", call.arguments) : BoundCall(); }
BoundCall rewrite_nvl(FunctionCall& call) { return call.apply("coalesce", call.arguments); }

BoundCall drop_first_dimension(FunctionCall& call) {
  if (call.size() == 2 && integer_of(call[1]) == 1) call.arguments.pop_back();
  return std::nullopt;
}

DataType instant_type(const FunctionCall&) { return types::kTimestampUtc; }

DataType signed_type(const FunctionCall& call) {
  const DataType& type = call[0].type;
  return type.is_number() || type.is_interval() || type.kind == TypeKind::kNull ? type : types::kAny;
}

DataType rounded_type(const FunctionCall& call) {
  DataType type = call[0].type;
  if (!type.is_number()) return types::kAny;
  if (type.spelling == DataType::Spelling::kOfSource) type.spelling = DataType::Spelling::kVarious;
  if (type.kind != TypeKind::kDecimal || type.is_numeric()) return type;
  const std::optional<int64_t> places = call.size() > 1 ? integer_of(call[1]) : 0;
  if (!places) return derived_from(types::kNumeric, std::span(call.arguments).first(1));
  type.scale = static_cast<int>(std::clamp<int64_t>(*places, 0, type.scale));
  return type;
}

BoundCall bind_rounded_double(FunctionCall& call) {
  if (call.size() != 2 || !call[0].type.is_floating()) return std::nullopt;
  return call_expr("round_double", rounded_type(call), call.arguments);
}

BoundCall compose_cut_to_places(FunctionCall& call) {
  if (call.size() != 2) return std::nullopt;
  const DataType& type = call[0].type;
  if (type.is_floating()) return call_expr("cut_to_places", types::kDouble, call.arguments);
  return call_expr("cut_to_places", type.is_integer() ? type : types::kNumeric, call.arguments);
}

const FunctionBinding kBindings[] = {
    // Conditions and numbers.
    {.names = {"=", "!=", "in", "is_distinct_from"}, .bind = with<bind_comparison, true>},
    {.names = {"<", "<=", ">", ">="}, .bind = with<bind_comparison, false>},
    {.names = {"greatest", "least"}, .bind = bind_extreme},
    {.names = {"nullif"}, .bind = bind_nullif},
    {.names = {"case"}, .bind = with<bind_choice, true>},
    {.names = {"coalesce"}, .bind = with<bind_choice, false>},
    {.names = {"nvl"}, .rewrite = rewrite_nvl},
    {.names = {"+", "-"}, .bind = bind_sum},
    {.names = {"*", "/", "//", "%"}, .bind = bind_product},
    {.names = {"mod"}, .rewrite = rewrite_mod},
    {.names = {"negate"}, .bind = bind_negation, .type = signed_type},
    {.names = {"abs"}, .type = signed_type},
    {.names = {"round"}, .bind = bind_rounded_double, .type = rounded_type},
    {.names = {"trunc"}, .compose = compose_cut_to_places, .type = rounded_type},
    {.names = {"floor", "ceil", "ceiling"}, .type = rounded_type},
    // Texts and blobs.
    {.names = {"||"}, .rewrite = rewrite_raw_concatenation, .bind = bind_concatenation},
    {.names = {"concat", "concat_ws"}, .bind = bind_text_parts},
    {.names = {"field"}, .rewrite = refuse_field},
    {.names = {"to_char"}, .bind = bind_to_char},
    {.names = {"encode"}, .rewrite = with<rewrite_bytes_as_text, true>},
    {.names = {"decode"}, .rewrite = with<rewrite_bytes_as_text, false>},
    {.names = {"from_base64"}, .rewrite = with<rewrite_decoded_bytes, true>},
    {.names = {"unhex"}, .rewrite = with<rewrite_decoded_bytes, false>},
    // Dates and times.
    {.names = {"now", "current_timestamp"}, .rewrite = with<rewrite_clock, TypeKind::kTimestampUtc>},
    {.names = {"today", "current_date"}, .rewrite = with<rewrite_clock, TypeKind::kDate>},
    {.names = {"current_time", "localtime"}, .rewrite = with<rewrite_clock, TypeKind::kTime>},
    {.names = {"localtimestamp"}, .rewrite = with<rewrite_clock, TypeKind::kTimestamp>},
    {.names = {rows::kMonthsCall}, .bind = bind_months},
    {.names = {"add_months"}, .bind = bind_added_months},
    {.names = {"timezone"}, .bind = bind_time_zone},
    {.names = {"to_utc"}, .type = instant_type},
    {.names = {"time_bucket"}, .bind = bind_time_bucket},
    {.names = {"date_trunc", "datetrunc"}, .bind = bind_truncated_time},
    {.names = {"date_diff", "datediff"}, .bind = bind_time_difference},
    {.names = {"date"}, .rewrite = rewrite_date, .bind = bind_date},
    {.names = {"century"}, .rewrite = rewrite_century},
    {.names = {"date_part", "datepart"}, .bind = with<bind_clock_reading, 1, TypeKind::kInt64>},
    {.names = {"year", "isoyear", "quarter", "month", "week", "weekofyear", "day", "dayofmonth", "dayofyear",
               "dayofweek", "weekday", "isodow", "hour", "minute", "second", "millisecond", "microsecond", "epoch"},
     .bind = with<bind_clock_reading, 0, TypeKind::kInt64>},
    {.names = {"dayname", "monthname"}, .bind = with<bind_clock_reading, 0, TypeKind::kText>},
    {.names = {"strftime"}, .rewrite = rewrite_strftime, .bind = with<bind_clock_reading, 0, TypeKind::kText>},
    {.names = {"strptime", "try_strptime"}, .type = parsed_time_type},
    {.names = {"to_timestamp"}, .rewrite = rewrite_to_timestamp, .type = instant_type},
    {.names = {"epoch_ms", "epoch_us"}, .type = epoch_type},
    // Lists, maps, structs and JSON.
    {.names = {"list_value"}, .bind = bind_list},
    {.names = {"list_extract"}, .rewrite = rewrite_blob_element, .bind = bind_element},
    {.names = {"list_slice", "len", "length"}, .takes_list = true},
    {.names = {"array_length"}, .rewrite = drop_first_dimension, .takes_list = true},
    {.names = {"cardinality"}, .compose = compose_cardinality},
    {.names = {"array_to_string"}, .bind = bind_joined_elements},
    {.names = {"list_contains", "array_contains", "list_has", "contains"}, .bind = bind_membership},
    {.names = {"@>"}, .compose = with<compose_containment, 1>},
    {.names = {"<@"}, .compose = with<compose_containment, 0>},
    {.names = {"&&"}, .compose = compose_overlap},
    {.names = {"list_sort"}, .bind = bind_list_sort},
    {.names = {"generate_series"}, .compose = with<compose_series, true>},
    {.names = {"range"}, .compose = with<compose_series, false>},
    {.names = {"map_entries"}, .compose = compose_map_entries},
    {.names = {"struct_pack"}, .compose = compose_struct},
    {.names = {"struct_insert"}, .compose = compose_struct_insert},
    {.names = {"json_extract", "json_extract_string"}, .compose = compose_wildcard_path},
    {.names = {"json_array"}, .compose = compose_json_array},
    {.names = {"to_json"}, .bind = bind_to_json},
};
}  // namespace

std::vector<Expr*> FunctionCall::pointers() {
  std::vector<Expr*> all;
  for (Expr& value : arguments) all.push_back(&value);
  return all;
}

const FunctionBinding& binding_of(std::string_view name) {
  static const FunctionBinding kNone{};
  static const auto* const by_name = [] {
    auto* const all = new std::map<std::string_view, const FunctionBinding*>;
    for (const FunctionBinding& binding : kBindings)
      for (const std::string_view each : binding.names) {
        const bool is_new = all->emplace(each, &binding).second;
        RS_CHECK(is_new, "a function has one row");
      }
    return all;
  }();
  const auto found = by_name->find(name);
  return found != by_name->end() ? *found->second : kNone;
}
}  // namespace rs::sql
