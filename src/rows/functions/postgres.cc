// The functions with which the dialect of PostgreSQL computes what those of DuckDB compute in another way. Only the
// compiler of SQL calls them (sql/postgres/).
#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <string>
#include <vector>

#include "absl/strings/str_format.h"
#include "re2/re2.h"
#include "rows/formats/jsonb.h"
#include "rows/formats/postgres_text.h"
#include "rows/functions/entries.h"
#include "rows/functions/row_kernel.h"
#include "rows/value/interval.h"
#include "rows/value/numbers.h"
#include "rows/value/times.h"

namespace rs::rows {
namespace {
using Magnitude = unsigned __int128;

Magnitude magnitude_of(const aggregate::Decimal& number) {
  return static_cast<Magnitude>(number.mantissa < 0 ? -number.mantissa : number.mantissa);
}

// PostgreSQL holds a numeric in digits of the base 10000. Returns the exponent of the first one, and that digit.
std::pair<int, int64_t> leading_digit(const aggregate::Decimal& number) {
  constexpr int kPlacesOfDigit = 4;
  const auto size = static_cast<__int128>(magnitude_of(number));
  if (size == 0) return {0, 0};
  int length = 1;
  while (length < aggregate::kMaxDigits && size >= power_of_ten(length)) ++length;
  const auto weight = static_cast<int>(floor_divide(length - 1 - number.scale, kPlacesOfDigit));
  const int shift = weight * kPlacesOfDigit + number.scale;
  return {weight, static_cast<int64_t>(shift >= 0 ? size / power_of_ten(shift) : size * power_of_ten(-shift))};
}

// Multiplies the rest by ten and divides it. That product may exceed 128 bits, so it is reached by additions.
int next_digit(Magnitude divisor, Magnitude* rest) {
  int digit = 0;
  const Magnitude step = std::exchange(*rest, 0);
  for (int times = 0; times < 10; ++times) {
    *rest += step;
    if (*rest < divisor) continue;
    *rest -= divisor;
    ++digit;
  }
  return digit;
}

Value checked_divisor(Operands& in) {
  if (to_double(in[in.size() - 1]) != 0) return in[in.size() - 1];
  return in.refuse(in.size() - 1, {"cannot be a divisor", "write nullif(DIVISOR, 0) to get null for such rows"});
}

Value float_quotient(Operands& in) {
  return checked_divisor(in).is_null() ? Value() : Value::of_float(to_double(in[0]) / to_double(in[1]));
}

// The quotient has about 16 significant digits, and no fewer places than an operand, as far as 38 digits allow.
Value numeric_quotient(Operands& in) {
  constexpr int kSignificantDigits = 16;
  if (checked_divisor(in).is_null()) return {};
  const Value inexact = Value::of_float(to_double(in[0]) / to_double(in[1]));
  if (in[0].type == Type::kFloat || in[1].type == Type::kFloat) return inexact;
  const aggregate::Decimal a = to_decimal(in[0]), b = to_decimal(in[1]);
  const auto [weight_a, first_a] = leading_digit(a);
  const auto [weight_b, first_b] = leading_digit(b);
  const int weight = weight_a - weight_b - (first_a <= first_b ? 1 : 0);
  const int wanted =
      std::min(std::max<int>({kSignificantDigits - 4 * weight, a.scale, b.scale}), aggregate::kMaxDigits);
  const Magnitude divisor = magnitude_of(b), most = static_cast<Magnitude>(power_of_ten(aggregate::kMaxDigits - 1));
  Magnitude quotient = magnitude_of(a) / divisor, rest = magnitude_of(a) % divisor;
  int scale = a.scale - b.scale;
  for (; scale < wanted && quotient < most; ++scale)
    quotient = 10 * quotient + static_cast<Magnitude>(next_digit(divisor, &rest));
  if (2 * rest >= divisor) ++quotient;
  if (scale < 0 || quotient >= 10 * most) return inexact;
  const auto mantissa = static_cast<__int128>(quotient);
  return exact_value({(a.mantissa < 0) != (b.mantissa < 0) ? -mantissa : mantissa, static_cast<uint8_t>(scale)});
}

// The result has exactly so many places, if they fit. With kCuts, it is rounded towards zero.
template <bool kCuts>
Value with_places(Operands& in) {
  constexpr int64_t kMostPlaces = 300;
  const int64_t places = std::clamp(in.integer(1), -kMostPlaces, kMostPlaces);
  if (in[0].type == Type::kFloat) {
    const double unit = std::pow(10.0, static_cast<double>(places)), scaled = in[0].real * unit;
    return std::isfinite(scaled) ? Value::of_float((kCuts ? std::trunc(scaled) : std::round(scaled)) / unit) : in[0];
  }
  aggregate::Decimal exact = to_decimal(in[0]);
  if (kCuts && places < exact.scale)
    exact.mantissa -=
        exact.mantissa % power_of_ten(static_cast<int>(std::min<int64_t>(exact.scale - places, aggregate::kMaxDigits)));
  const Value rounded = round_exact(exact_value(exact), places);
  if (rounded.type == Type::kFloat || places <= 0 || places > aggregate::kMaxDigits) return rounded;
  exact = to_decimal(rounded);
  aggregate::add_decimal(&exact, {0, static_cast<uint8_t>(places)});
  return exact_value(exact);
}

Value rounded_to_even(Operands& in) { return Value::of_float(std::nearbyint(to_double(in[0]))); }

// The second argument is the number of significant digits that the type of the float guarantees.
Value numeric_of_float(Operands& in) {
  const double real = to_double(in[0]);
  if (!std::isfinite(real)) return in[0];
  const std::string digits = absl::StrFormat("%.*g", static_cast<int>(in.integer(1)), real);
  return without_spelling(as_number(Value::of_text(digits)).value_or(in[0]));
}

// The difference of two timestamps counts each 24 hours as a day.
Value with_whole_days(Operands& in) {
  const int64_t micros = in.integer(0);
  return interval_value({.days = micros / kDayMicros, .micros = micros % kDayMicros}, in.arena()).value_or(in[0]);
}

// The arguments are a zone, a value, and its type. In that, `jsonb` may stand for `json`.
class WriterOfType {
 public:
  bool compile(Operands& in) {
    std::string name(in.text(2));
    const size_t place = name.ends_with("jsonb") || name.ends_with("jsonb)") ? name.rfind('b') : std::string::npos;
    is_jsonb_ = place != std::string::npos;
    const StatusOr<DataType> type = parse_data_type(is_jsonb_ ? name.erase(place, 1) : name);
    const std::optional<ZoneOffsets> zone = ZoneOffsets::of(in.text(0));
    if (!type.ok() || !zone) return in.refuse(type.ok() ? 0 : 2, {"is not a known zone or type", {}}), false;
    type_ = *type;
    zone_ = *zone;
    return true;
  }

 protected:
  bool put_text(const DataType& type, const Value& value, std::string* out) {
    const DataType* element = &type;
    while (element->kind == DataType::Kind::kList) element = &element->children.at(0);
    const int scale = element->kind == DataType::Kind::kDecimal && !element->is_inferred ? element->scale : 0;
    return text_.put({element->kind, element != &type, is_jsonb_, scale}, value, zone_, out);
  }
  static Value refuse_misfit(Operands& in) { return in.refuse(1, {"is out of range for the type of its column", {}}); }
  const DataType& type() const { return type_; }

 private:
  DataType type_;
  bool is_jsonb_ = false;
  ZoneOffsets zone_;
  PostgresText text_;
};

struct AsPostgresText : WriterOfType {
  Value operator()(Operands& in) {
    if (type().kind == DataType::Kind::kJson ? is_sql_null(in[1]) : is_missing(in[1])) return {};
    return put_text(type(), in[1], &in.empty_buffer()) ? in.buffered() : refuse_misfit(in);
  }
};

// Times have the ISO form with the offset of the zone, and intervals and bytes their usual text.
class AsPostgresJson : public WriterOfType {
 public:
  Value operator()(Operands& in) {
    const bool is_plain = type().is_number() || type().kind <= DataType::Kind::kBoolean ||
                          type().kind == DataType::Kind::kText || type().kind == DataType::Kind::kJson;
    if (is_plain || in[1].is_null()) return without_point(type(), in[1]);
    std::string& out = in.empty_buffer();
    if (type().is_nested()) return put(type(), in[1], in.arena(), &out) ? in.buffered(Type::kJson) : refuse_misfit(in);
    return put_string(type(), in[1], &out) ? in.buffered() : refuse_misfit(in);
  }

 private:
  // A whole float has no places in JSON. A larger one has an exponent instead.
  static Value without_point(const DataType& type, const Value& value) {
    const double real = type.is_floating() && value.is_number() ? to_double(value) : 0.5;
    return std::abs(real) < 1e15 && std::trunc(real) == real ? Value::of_integer(static_cast<int64_t>(real)) : value;
  }

  bool put_string(const DataType& type, const Value& value, std::string* text) {
    if (!put_text(type, value, text)) return false;
    const size_t space = text->find(' ');
    if (!type.is_timestamp() || space == std::string::npos) return true;
    (*text)[space] = 'T';
    if (type.has_zone() && text->find_last_of("+-") == text->size() - 3) text->append(":00");
    return true;
  }

  bool put(const DataType& type, const Value& value, Arena* arena, std::string* out) {
    using enum DataType::Kind;
    const bool has_other_text = type.is_timestamp() || type.is_interval() || type.kind == kBlob;
    if (value.is_null() || (!has_other_text && type.kind != kList && type.kind != kStruct))
      return put_json(without_point(type, value), out), true;
    if (std::string text; has_other_text) return put_string(type, value, &text) && (put_json_string(text, out), true);
    std::vector<Value> elements;
    std::vector<std::pair<Value, Value>> members;
    if (type.kind == kList ? !reader_.elements(value, arena, &elements) : !reader_.members(value, arena, &members))
      return false;
    for (const Value& element : elements) members.emplace_back(Value(), element);
    *out += type.kind == kList ? '[' : '{';
    for (const auto& [key, member] : members) {
      if (&key != &members[0].first) *out += ',';
      if (type.kind == kStruct) put_json_string(key.text(), out), *out += ':';
      const DataType* const known = type.kind == kList ? type.children.data() : type.member(key.text());
      if (!put(known != nullptr ? *known : DataType(), member, arena, out)) return false;
    }
    *out += type.kind == kList ? ']' : '}';
    return true;
  }

  JsonReader reader_;
};

// A text in brackets is a list as the scripts write it.
Value list_of_array_text(Operands& in) {
  if (in.text(0).starts_with('[')) return in[0];
  const std::optional<ArrayElements> elements = read_postgres_array(in.text(0));
  if (!elements) return in.refuse(0, {"is not an array of one dimension", "write '{a,b}', or ARRAY['a', 'b']"});
  std::string& out = in.empty_buffer().append("[");
  for (const std::optional<std::string>& element : *elements)
    put_json(element ? Value::of_text(*element) : Value(), &out.append(&element == elements->data() ? "" : ","));
  out += ']';
  return in.buffered(Type::kJson);
}

Value time_text(Operands& in) {
  return Value::of_text(in.arena()->copy(readable_time_text(in.text(0), in[1].is_true())));
}

// Returns a list with the groups of each match, or with the whole match if the pattern has none. The third argument has
// flags, of which g asks for all matches.
class MatchedGroups {
 public:
  bool compile(Operands& in) {
    finds_all_ = in.text(2).find('g') != std::string_view::npos;
    RE2::Options options(RE2::Quiet);
    options.set_case_sensitive(in.text(2).find('i') == std::string_view::npos);
    options.set_dot_nl(true);
    pattern_.emplace(std::string(in.text(1)), options);
    const bool has_other_flag = in.text(2).find_first_not_of("gi") != std::string_view::npos;
    if (has_other_flag || !pattern_->ok())
      in.refuse(has_other_flag ? 2 : 1, {"is not supported in a regular expression", {}});
    return !has_other_flag && pattern_->ok();
  }

  Value operator()(Operands& in) {
    const re2::StringPiece text(in.text(0).data(), in.text(0).size());
    std::vector<re2::StringPiece> groups(1 + static_cast<size_t>(pattern_->NumberOfCapturingGroups()));
    std::string& out = in.empty_buffer().append("[");
    for (size_t at = 0;
         at <= text.size() && !in.is_too_long(out.size()) &&
         pattern_->Match(text, at, text.size(), RE2::UNANCHORED, groups.data(), static_cast<int>(groups.size()));) {
      out.append(out.size() > 1 ? ",[" : "[");
      for (const re2::StringPiece& group : std::span(groups).subspan(groups.size() > 1 ? 1 : 0))
        put_json(group.data() == nullptr ? Value() : Value::of_text({group.data(), group.size()}),
                 &out.append(out.ends_with('[') ? "" : ","));
      out += ']';
      if (!finds_all_) break;
      at = static_cast<size_t>(groups[0].end() - text.begin()) + (groups[0].empty() ? 1 : 0);
      while (at < text.size() && (text[at] & 0xC0) == 0x80) ++at;
    }
    out += ']';
    return in.buffered(Type::kJson);
  }

 private:
  std::optional<RE2> pattern_;
  bool finds_all_ = false;
};

constexpr Function kPostgresFunctions[] = {
    internal_function("numeric_quotient", 2, 2, by_row<numeric_quotient, Need::kNumber>),
    internal_function("float_quotient", 2, 2, by_row<float_quotient, Need::kNumber>),
    internal_function("round_to_places", 2, 2, by_row<with_places<false>, Need::kNumber, Need::kInteger>),
    internal_function("cut_to_places", 2, 2, by_row<with_places<true>, Need::kNumber, Need::kInteger>),
    internal_function("round_to_even", 1, 1, by_row<rounded_to_even, Need::kNumber>),
    internal_function("numeric_of_float", 2, 2, by_row<numeric_of_float, Need::kNumber, Need::kInteger>),
    internal_function("with_whole_days", 1, 1, by_row<with_whole_days, Need::kDuration>),
    internal_function("postgres_text", 3, 3,
                      with_state<AsPostgresText, Need::kSetting, Need::kNullable, Need::kSetting>),
    internal_function("postgres_json", 3, 3,
                      with_state<AsPostgresJson, Need::kSetting, Need::kNullable, Need::kSetting>),
    internal_function("list_of_array_text", 1, 1, by_row<list_of_array_text, Need::kText>),
    internal_function("readable_time_text", 2, 2, by_row<time_text, Need::kText, Need::kAny>),
    internal_function("matched_groups", 3, 3, with_state<MatchedGroups, Need::kText, Need::kSetting>),
};
}  // namespace

std::span<const Function> postgres_functions() { return kPostgresFunctions; }
}  // namespace rs::rows
