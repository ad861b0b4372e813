// The functions that lay out values as text: format(), printf() and bar().
#include <algorithm>
#include <charconv>
#include <cmath>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "re2/re2.h"
#include "rows/functions/entries.h"
#include "rows/functions/row_kernel.h"
#include "rows/value/characters.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"

namespace rs::rows {
namespace {
struct Placeholder {
  std::string before = {};  // The literal text in front of it.
  size_t argument = 0;
  std::string fill = " ";
  char alignment = 0;     // One of < > ^, or = for zeros after the sign. By default only numbers are aligned right.
  std::string plus = {};  // What stands for the sign of a number that is not negative.
  size_t width = 0;
  bool has_commas = false;
  int precision = -1;
  char type = 0;
};

void put_commas(std::string* number) {
  const size_t begin = number->starts_with('-') ? 1 : 0;
  for (size_t end = std::min(number->find_first_not_of("0123456789", begin), number->size()); end > begin + 3; end -= 3)
    number->insert(end - 3, ",");
}

std::optional<std::string> formatted_number(const Placeholder& field, const Value& number) {
  const int precision = field.precision < 0 ? 6 : field.precision;
  const double real = to_double(number);
  const char type = absl::ascii_tolower(static_cast<unsigned char>(field.type));
  if (type == 'f') return absl::StrFormat("%.*f", precision, real);
  if (type == 'e') return absl::StrFormat("%.*e", precision, real);
  if (type == 'g' || (type == 0 && field.precision >= 0)) return absl::StrFormat("%.*g", precision, real);
  char digits[std::max<size_t>(kMaxNumberText, 65)];
  if (type == 0 || (type == 'd' && number.type != Type::kFloat && number.scale == 0))
    return std::string(digits, print_number(number, digits));
  if (real != std::trunc(real) || std::abs(real) >= 9e18) return std::nullopt;
  const int base = type == 'd' ? 10 : type == 'x' ? 16 : type == 'o' ? 8 : 2;
  const int64_t whole = number.type == Type::kInteger ? number.integer : static_cast<int64_t>(real);
  return std::string(digits, std::to_chars(digits, std::end(digits), whole, base).ptr);
}

// Returns false if the value is not of the placeholder's type.
bool put_placeholder(const Placeholder& field, const Value& value, Arena* arena, std::string* out) {
  const bool has_number_options = field.has_commas || field.precision >= 0 || field.width > 0 || !field.plus.empty();
  const std::optional<Value> number = value.type == Type::kText && field.type == 0 ? std::nullopt : as_number(value);
  const bool is_number = field.type == 0 ? has_number_options && number && !number->is_null() : field.type != 's';
  std::string text;
  if (is_number) {
    const std::optional<std::string> digits =
        number && !number->is_null() ? formatted_number(field, *number) : std::nullopt;
    if (!digits) return false;
    text = absl::ascii_isupper(static_cast<unsigned char>(field.type)) ? absl::AsciiStrToUpper(*digits) : *digits;
    if (field.has_commas) put_commas(&text);
    if (!text.starts_with('-')) text.insert(0, field.plus);
    if (field.alignment == '=' && text.size() < field.width)
      text.insert(std::min<size_t>(text.find_first_not_of("+- "), 1), field.width - text.size(), '0');
  } else {
    text = to_text(value, arena);
    if (field.precision >= 0) text.resize(bytes_of_characters(text, static_cast<size_t>(field.precision)));
  }
  const size_t lacking = field.width - std::min(field.width, count_characters(text));
  const char alignment = field.alignment != 0 ? field.alignment : is_number ? '>' : '<';
  const size_t left = alignment == '<' ? 0 : alignment == '^' ? lacking / 2 : lacking;
  for (size_t i = 0; i < left; ++i) *out += field.fill;
  *out += text;
  for (size_t i = left; i < lacking; ++i) *out += field.fill;
  return true;
}

// `rest` begins with the brace or the percent sign. `field` has the argument that is next in order.
template <bool kBraces>
bool take_placeholder(re2::StringPiece* rest, Placeholder* field) {
  static const RE2 with_braces(
      R"(\{(\d{0,3})(?::(?:([^{}]?)([<>^]))?([-+ ]?0?)(\d{0,4})(,?)(?:\.(\d{1,3}))?([sdfeEgGxXob]?))?\})");
  static const RE2 with_percent(
      R"(%(?:([1-9]\d{0,2})\$)?()()([-+ 0,']*)(\d{0,4})(,?)(?:\.(\d{1,3}))?l{0,2}([sdifeEgGxXob]))");
  std::string index, fill, alignment, flags, width, comma, precision, type;
  if (!RE2::Consume(rest, kBraces ? with_braces : with_percent, &index, &fill, &alignment, &flags, &width, &comma,
                    &precision, &type))
    return false;
  const auto has_flag = [&flags](char flag) { return flags.find(flag) != flags.npos; };
  if (!index.empty()) field->argument = std::stoul(index) + (kBraces ? 1 : 0);
  if (!fill.empty()) field->fill = fill;
  field->alignment = kBraces ? alignment[0] : has_flag('-') ? '<' : '>';
  if (has_flag('0') && field->alignment == (kBraces ? 0 : '>')) field->alignment = '=';
  field->plus = has_flag('+') ? "+" : has_flag(' ') ? " " : "";
  field->width = width.empty() ? 0 : std::stoul(width);
  field->has_commas = !comma.empty() || has_flag(',') || has_flag('\'');
  field->precision = precision.empty() ? -1 : std::stoi(precision);
  field->type = type == "i" ? 'd' : type[0];
  return true;
}

template <bool kBraces>
class FillTemplate {
 public:
  bool compile(Operands& in) {
    fields_.clear();
    end_.clear();
    for (re2::StringPiece rest(in[0].data, in[0].size); !rest.empty();) {
      const bool is_special = kBraces ? rest[0] == '{' || rest[0] == '}' : rest[0] == '%';
      if (!is_special || (rest.size() > 1 && rest[1] == rest[0])) {
        end_ += rest[0];
        rest.remove_prefix(is_special ? 2 : 1);
        continue;
      }
      Placeholder& field = fields_.emplace_back(Placeholder{std::exchange(end_, {}), fields_.size() + 1});
      if (!take_placeholder<kBraces>(&rest, &field)) return refuse(in, "has a placeholder that is not supported");
      if (field.argument >= in.size()) return refuse(in, "has more placeholders than there are values");
    }
    return !fields_.empty() || in.size() == 1 || refuse(in, "has no placeholder");
  }

  Value operator()(Operands& in) const {
    std::string& out = in.empty_buffer();
    for (const Placeholder& field : fields_) {
      if (in.is_too_long(out.size())) break;
      if (!put_placeholder(field, in[field.argument], in.arena(), &out.append(field.before)))
        return in.refuse(field.argument, {"is not the kind of number that its placeholder takes", kForms});
    }
    out += end_;
    return in.buffered();
  }

 private:
  static constexpr std::string_view kForms = kBraces ? "write {}, {:>8}, {:05d} or {:,.2f}; for %s, use printf"
                                                     : "write %s, %-8s, %05d or %.2f, and %% for a percent sign";

  static bool refuse(Operands& in, const char* problem) {
    in.refuse(0, {problem, kForms});
    return false;
  }

  std::vector<Placeholder> fields_;
  std::string end_;  // The literal text after the last one.
};

// The bar ends in an eighth of a block, and is padded with spaces to its full width.
Value draw_bar(Operands& in) {
  constexpr std::string_view kEighths[] = {"", "\u258f", "\u258e", "\u258d", "\u258c", "\u258b", "\u258a", "\u2589"};
  const int64_t width = in.size() > 3 ? in.integer(3) : 80;
  if (width < 1 || width > 1000) return in.refuse(3, {"is not a width from 1 to 1000", {}});
  const double x = to_double(in[0]), low = to_double(in[1]), high = to_double(in[2]);
  const double length = x <= low    ? 0
                        : x >= high ? static_cast<double>(width)
                                    : static_cast<double>(width) * (x - low) / (high - low);
  const auto eighths = static_cast<size_t>(std::isfinite(length) ? 8 * length : 0);
  std::string& out = in.empty_buffer();
  for (size_t i = 0; i < eighths / 8; ++i) out += "\u2588";
  out.append(kEighths[eighths % 8]).append(static_cast<size_t>(width) - (eighths + 7) / 8, ' ');
  return in.buffered();
}

constexpr Function kTemplateFunctions[] = {
    described({Topic::kText, "bar(x, low, high[, width])", "number, number, number[, integer] -> text",
               "a bar for a chart, of up to 80 characters by default", "trim(bar(45, 0, 100, 10))"},
              by_row<draw_bar, Need::kNumber, Need::kNumber, Need::kNumber, Need::kInteger>),
    described({Topic::kText, "format(template, a, ...)", "format, ... -> text",
               "fills the values into {}, {:>8}, {:,.2f} and the like", "format('{}: {:,.2f}', 'Oslo', 1234.5)"},
              with_state<FillTemplate<true>, Need::kSetting, Need::kAny>),
    described({Topic::kText, "printf(template, a, ...)", "format, ... -> text",
               "the same for %s, %05d, %.2f and the like", "printf('%s-%05d', 'A', 42)"},
              with_state<FillTemplate<false>, Need::kSetting, Need::kAny>),
};
}  // namespace

std::span<const Function> template_functions() { return kTemplateFunctions; }
}  // namespace rs::rows
