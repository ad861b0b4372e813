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
  static constexpr OperatorTraits kTraits = {.keeps_lines = true, .planned_as_edit = true};
  enum class Comparison { kEqual, kUnequal, kLess, kAtMost, kGreater, kAtLeast, kMatches };
  FieldSpec field;
  Comparison comparison = Comparison::kEqual;
  std::string value;
  bool numeric = false;  // Else texts are compared, byte by byte.
};
template <class Fields>
void fields_of(Where& where, Fields& f) {
  f(where.field, choice(where.comparison, Where::Comparison::kMatches), where.value, where.numeric);
}

std::unique_ptr<Operator> make_where(const Where& where);

// `find` resolves what stands left of the comparison; its error is passed on.
StatusOr<Where> parse_condition(std::span<const std::string> argv,
                                const std::function<StatusOr<FieldSpec>(std::string_view name)>& find);
}  // namespace rs
