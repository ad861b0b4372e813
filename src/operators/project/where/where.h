// The words of `where`: a column, one of = != < <= > >= ~, and a number or a text.
#pragma once
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "operators/option_fields.h"
#include "operators/verb.h"

namespace rs {
struct Where {
  static constexpr StoredForm kForm = {.name = "where", .tag = 9};
  static constexpr StoredForm kFormByValue = {.name = "where", .version = 2};  // The same fields, and !former_values.
  static constexpr OperatorTraits kTraits = {.keeps_lines = true, .planned_as_edit = true};
  enum class Comparison { kEqual, kUnequal, kLess, kAtMost, kGreater, kAtLeast, kMatches };
  FieldSpec field;
  Comparison comparison = Comparison::kEqual;
  std::string value;
  bool numeric = false;  // The value was written as a number.
  // The released rules, which a replay of older epochs must follow: times and amounts are ordered as bytes, and NA,
  // very small numbers, JSON objects and lines of JSON with NaN in them are refused.
  bool former_values = true;

  StoredForm form() const;  // The oldest that has this meaning.
};
template <class Fields>
void fields_of(Where& where, Fields& f) {
  f(where.field, choice(where.comparison, Where::Comparison::kMatches), where.value, where.numeric);
}

std::string_view sign_of(Where::Comparison comparison);

std::unique_ptr<Operator> make_where(const Where& where);

// `find` resolves what stands left of the comparison; its error is passed on.
StatusOr<Where> parse_condition(std::span<const std::string> argv,
                                const std::function<StatusOr<FieldSpec>(std::string_view name)>& find,
                                bool former_values);
// True for a condition on an IP address or a range of them, which only a row program can test.
bool tests_addresses(std::span<const std::string> argv);
}  // namespace rs
