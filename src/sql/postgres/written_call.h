// The rows of the table of differences, by subject. Each returns nothing if the call means what it does in a script.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql::postgres {
struct WrittenCall {
  const std::string& name;
  std::vector<Expr> arguments;
  uint32_t at;
  PlanBuilder& builder;

  const Expr& operator[](size_t place) const { return arguments.at(place); }
  size_t size() const { return arguments.size(); }

  Expr in_scripts(const std::string& function, std::vector<Expr> values) const;
  Expr in_scripts() const { return in_scripts(name, arguments); }
  Expr in_postgres(const std::string& function, std::vector<Expr> values) const;
  Expr kernel(const char* function, DataType type, std::vector<Expr> values) const;  // Calls rows/functions directly.
  Expr cast(Expr value, const DataType& target) const;                               // As PostgreSQL does.
  Expr refuse(const std::string& feature, std::string_view next) const;
};
using Meaning = std::optional<Expr>;

inline bool is_text_literal(const Expr& value) { return value.is_literal() && value.has_type(TypeKind::kText); }
// PostgreSQL has no integer beyond bigint, so larger ones are numerics.
inline bool is_postgres_integer(const DataType& type) {
  return type.is_integer() && type.kind != TypeKind::kInt128 && type.kind != TypeKind::kUint64;
}
inline bool is_exact(const DataType& type) { return type.is_number() && !type.is_floating(); }
Expr with_type(Expr value, const DataType& type);  // REQUIRES: its values need no conversion to have that type.

// casts.cc
Meaning converted(const WrittenCall& call, const DataType& target, bool is_trying);  // Its one argument is the value.
bool adapt_literals(const WrittenCall& call, const std::vector<Expr*>& values);      // True if it has changed one.
Expr text_of(const WrittenCall& call, Expr value);  // As a client would get it, so a boolean is t or f.
Expr typed_text_call(const WrittenCall& call, const char* function, DataType result, Expr value);

// numbers.cc
Meaning quotient(WrittenCall& call);
Meaning arithmetic(WrittenCall& call);
Meaning rounding(WrittenCall& call);
Meaning numeric_function(WrittenCall& call);
Meaning integer_result(WrittenCall& call);
Expr as_numeric(const WrittenCall& call, Expr real);

// texts.cc
Meaning comparison(WrittenCall& call);
Meaning like_test(WrittenCall& call);
Meaning similarity_test(WrittenCall& call);
Meaning concatenation(WrittenCall& call);
Meaning text_function(WrittenCall& call);
Meaning formatted_text(WrittenCall& call);
Meaning substring(WrittenCall& call);
Meaning matched_groups(WrittenCall& call);
Meaning encoded_bytes(WrittenCall& call);

// times.cc
Meaning time_part(WrittenCall& call);
Meaning time_difference(WrittenCall& call);
Meaning truncated_time(WrittenCall& call);
Meaning binned_time(WrittenCall& call);
Meaning shifted_time(WrittenCall& call);
Meaning parsed_time(WrittenCall& call);

// containers.cc
Meaning json_part(WrittenCall& call);
Meaning path_query(WrittenCall& call);
Meaning containment(WrittenCall& call);
Meaning jsonb_operator(WrittenCall& call);
Meaning json_builder(WrittenCall& call);
Meaning json_function(WrittenCall& call);
Meaning array_function(WrittenCall& call);
}  // namespace rs::sql::postgres
