// The table of the functions and operators that need code in SQL. Any other function is bound by its entry in
// rows/functions alone.
#pragma once
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "rows/functions/function.h"
#include "sql/algebra/plan_builder.h"
#include "sql/bind/functions.h"

namespace rs::sql {
struct FunctionCall {
  std::string name;                // It is that of `function`, even if the script has an alias.
  const rows::Function* function;  // It is null if only SQL has this name.
  std::vector<Expr> arguments;
  uint32_t at;
  PlanBuilder& builder;

  Expr& operator[](size_t place) { return arguments.at(place); }
  const Expr& operator[](size_t place) const { return arguments.at(place); }
  size_t size() const { return arguments.size(); }
  std::vector<Expr*> pointers();
  Expr with_type(DataType type) const { return call_expr(name, std::move(type), arguments); }
  Expr apply(const char* other, std::vector<Expr> values) const {
    return bind_function(other, std::move(values), at, &builder);
  }
};
using BoundCall = std::optional<Expr>;

// The steps run in this order. Each returns the finished call, or else nothing, and may then have changed the
// arguments.
struct FunctionBinding {
  std::initializer_list<std::string_view> names;
  // Runs in the jobs of all releases, with any number of arguments. It checks what it returns.
  BoundCall (*rewrite)(FunctionCall& call) = nullptr;
  // Makes the call from other functions, in a job that has column types. It too gets any number of arguments.
  BoundCall (*compose)(FunctionCall& call) = nullptr;
  // Runs in such a job if the entry allows this number of arguments.
  BoundCall (*bind)(FunctionCall& call) = nullptr;
  DataType (*type)(const FunctionCall& call) = nullptr;  // Of the result, if the signature cannot state it.
  bool takes_list = false;  // Its first argument may be a list, although the signature does not say so.
};
const FunctionBinding& binding_of(std::string_view name);  // It has no steps if the table lacks the name.

// functions.cc
BoundCall bind_arithmetic(FunctionCall& call);
BoundCall bind_comparison(FunctionCall& call, bool tests_equality);
BoundCall bind_extreme(FunctionCall& call);
BoundCall bind_nullif(FunctionCall& call);
BoundCall bind_choice(FunctionCall& call, bool has_conditions);

// library_functions.cc
BoundCall bind_list(FunctionCall& call);
BoundCall bind_element(FunctionCall& call);
BoundCall bind_concatenation(FunctionCall& call);
BoundCall bind_text_parts(FunctionCall& call);
BoundCall bind_joined_elements(FunctionCall& call);
BoundCall bind_membership(FunctionCall& call);
BoundCall bind_list_sort(FunctionCall& call);
BoundCall bind_to_char(FunctionCall& call);
BoundCall bind_to_json(FunctionCall& call);
BoundCall compose_struct(FunctionCall& call);
BoundCall compose_struct_insert(FunctionCall& call);
BoundCall compose_wildcard_path(FunctionCall& call);
BoundCall compose_json_array(FunctionCall& call);
BoundCall compose_overlap(FunctionCall& call);
BoundCall compose_containment(FunctionCall& call, size_t part);  // `part` is the place of the list that is contained.
BoundCall compose_cardinality(FunctionCall& call);
BoundCall compose_map_entries(FunctionCall& call);
BoundCall compose_series(FunctionCall& call, bool includes_end);

// time_functions.cc
BoundCall rewrite_clock(FunctionCall& call, TypeKind kind);
BoundCall rewrite_century(FunctionCall& call);
BoundCall rewrite_date(FunctionCall& call);
BoundCall rewrite_strftime(FunctionCall& call);
BoundCall rewrite_to_timestamp(FunctionCall& call);
BoundCall bind_sum(FunctionCall& call);
BoundCall bind_product(FunctionCall& call);
BoundCall bind_negation(FunctionCall& call);
BoundCall bind_months(FunctionCall& call);
BoundCall bind_added_months(FunctionCall& call);
BoundCall bind_time_zone(FunctionCall& call);
BoundCall bind_time_bucket(FunctionCall& call);
BoundCall bind_truncated_time(FunctionCall& call);
BoundCall bind_time_difference(FunctionCall& call);
BoundCall bind_date(FunctionCall& call);
BoundCall bind_clock_reading(FunctionCall& call, size_t place, TypeKind kind);  // The time is at `place`.
DataType epoch_type(const FunctionCall& call);
DataType parsed_time_type(const FunctionCall& call);

// blobs.cc
BoundCall rewrite_bytes_as_text(FunctionCall& call, bool encodes);
BoundCall rewrite_decoded_bytes(FunctionCall& call, bool reads_base64);
BoundCall rewrite_raw_concatenation(FunctionCall& call);
BoundCall rewrite_blob_element(FunctionCall& call);
}  // namespace rs::sql
