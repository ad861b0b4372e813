// Functions that compiled SQL needs (docs/internals/design/sql.md).
#include <algorithm>

#include "base/hash.h"
#include "base/rules.h"
#include "rows/functions/conversion.h"
#include "rows/functions/groups.h"
#include "rows/functions/row_kernel.h"
#include "rows/program/lookup_table.h"
#include "rows/value/distant_times.h"
#include "rows/value/numbers.h"

namespace rs::rows {
namespace {
// Gives all values that a join would pair one spelling. Unless kForJoins is set, texts and dates keep theirs, because
// the result is shown as the key of a group.
template <bool kForJoins>
class Canonical final : public Kernel {
 public:
  void run(const Call& call) override {
    for (const uint32_t row : call.rows) {
      const Value& value = call.arguments[0][row];
      call.result[row] = is_canonical(value) ? value : respelled(value, call.arena);
    }
  }

  std::optional<Vector> run_vectors(std::span<const Vector> arguments, Selected) override {
    return arguments[0].form == WordForm{WordType::kExact} ? std::optional(arguments[0]) : std::nullopt;
  }

 private:
  // These are the usual keys: words, and integers without a sign.
  static bool is_canonical(const Value& value) {
    const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
    if (value.type == Type::kInteger)
      return value.data == nullptr ||
             (value.size > 0 && value.data[0] != '0' && std::ranges::all_of(value.text(), is_digit));
    if (value.type != Type::kCell || value.size == 0) return !kForJoins && value.type == Type::kText;
    return value.data[0] > '9' || std::ranges::all_of(value.text(), is_digit);
  }

  // Only the cells of a column that is known to have decimals can be such numbers.
  static Value without_thousands(const Value& value) {
    const bool has_mark = value.mark == DecimalMark::kPoint || value.mark == DecimalMark::kComma;
    if (value.type != Type::kCell || !has_mark || value.data[0] == '0' ||
        value.text().find_first_of("eE+") != std::string::npos)
      return value;
    const std::optional<Value> number = as_number(value);
    return number && !number->is_null() && number->type != Type::kFloat ? *number : value;
  }

  static Value respelled(const Value& value, Arena* arena) {
    if (is_absent(value)) return {};
    const Value key = lookup_value(without_thousands(value), arena);
    if (key.type == Type::kDecimal) {
      aggregate::Decimal number = key.decimal();
      for (; number.scale > 0 && number.mantissa % 10 == 0; --number.scale) number.mantissa /= 10;
      return exact_value(number);
    }
    const bool is_date = is_spelled_as_date(key);
    const bool keeps_spelling = key.type >= Type::kText || (!kForJoins && (is_date || has_no_year(key)));
    return keeps_spelling ? key : without_spelling(key);
  }
};

template <bool kForJoins>
std::unique_ptr<Kernel> make_canonical(std::span<const ArgumentShape>, CallProblem*) {
  return std::make_unique<Canonical<kForJoins>>();
}

// The arguments are a value, a count, the most that the count may be, and the problem if it is more.
Value value_within_limit(Operands& in) {
  if (in[1].type != Type::kInteger || in.integer(1) <= in.integer(2)) return in[0];
  return in.refuse(1, {std::string(in.text(3)), {}});
}

Value hash_of_texts(Operands& in) {
  std::string& texts = in.empty_buffer();
  for (size_t i = 0; i < in.size(); ++i) texts.append(to_text(in[i], in.arena())).push_back('\t');
  return Value::of_integer(static_cast<int64_t>(hash64(texts) >> 1));
}

Value list_of_values(Operands& in) {
  std::string& list = in.empty_buffer();
  list += '[';
  for (size_t i = 0; i < in.size() && !in.is_too_long(list.size()); ++i) {
    if (i > 0) list += ',';
    put_element(in[i], in.rules(), &list);
  }
  list += ']';
  return in.buffered(Type::kJson);
}

constexpr Function kQueryFunctions[] = {
    {"canonical", 1, 1, {}, {}, make_canonical<false>, &Rules::has_query_functions},
    {"canonical_key", 1, 1, {}, {}, make_canonical<true>, &Rules::has_query_functions},
    {"limited",
     4,
     4,
     {},
     {},
     by_row<value_within_limit, Need::kNullable, Need::kNullable, Need::kInteger, Need::kText>,
     &Rules::has_query_functions},
    {"hash",
     1,
     kAnyCount,
     {Topic::kOther, "hash(a, ...)", "any, ... -> bigint", "a number that depends only on the values' text",
      "hash('Oslo')"},
     Type::kInteger,
     by_row<hash_of_texts, Need::kNullable>,
     &Rules::has_query_functions},
    {"list_value",
     0,
     kAnyCount,
     {Topic::kLists, "list_value(a, ...)", "T, ... -> list(T)", "an array of the values", "list_value(1, 2)",
      "list_pack"},
     Type::kJson,
     by_row<list_of_values, Need::kNullable>,
     &Rules::has_query_functions},
};
}  // namespace

std::span<const Function> query_functions() { return kQueryFunctions; }
}  // namespace rs::rows
