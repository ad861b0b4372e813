#include "spark/functions/time_format.h"

#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "format/text/utf8_bytes.h"
#include "operators/spark_writer.h"
#include "rows/functions/settings.h"

namespace rs::spark {
namespace {
struct TimeSpecifier {
  char letter;
  std::string_view padded, unpadded;  // Patterns of Spark. Where one is empty, the specifier is `number`.
  std::string_view number = {};       // A Column, in which $ stands for the time.
  int digits = 0;
};
constexpr TimeSpecifier kTimeSpecifiers[] = {
    {'Y', "yyyy", "y"},
    {'y', "yy", "", "(F.year($) % 100)"},
    {'m', "MM", "M"},
    {'d', "dd", "d"},
    {'H', "HH", "H"},
    {'I', "hh", "h"},
    {'M', "mm", "m"},
    {'S', "ss", "s"},
    {'g', "SSS", "", R"(F.date_format($, "SSS").cast("int"))"},
    {'f', "SSSSSS", "", R"(F.date_format($, "SSSSSS").cast("int"))"},
    {'n', "SSSSSSSSS", "", R"(F.date_format($, "SSSSSSSSS").cast("int"))"},
    {'j', "DDD", "D"},
    {'a', "EEE", "EEE"},
    {'A', "EEEE", "EEEE"},
    {'b', "MMM", "MMM"},
    {'B', "MMMM", "MMMM"},
    {'p', "a", "a"},
    {'z', "x", "x"},
    {'u', "", "", "(F.weekday($) + 1)"},
    {'w', "", "", "(F.dayofweek($) - 1)"},
    {'U', "", "", "week_number($, 6)", 2},
    {'W', "", "", "week_number($, 0)", 2},
    {'V', "", "", "F.weekofyear($)", 2},
    {'G', "", "", R"(F.extract(F.lit("YEAROFWEEK"), $))", 4},
};

// Collects as much of a format as possible in one call of date_format(), and concatenates the rest.
class TimePrinter {
 public:
  explicit TimePrinter(const Value& time) : time_(time) {}

  void add(const rows::FormatItem& item) {
    if (!item.is_specifier || item.letter == 'Z') {
      literal_ += item.is_specifier ? "UTC" : std::string(1, item.letter);
      return;
    }
    const auto* specifier = std::ranges::find(kTimeSpecifiers, item.letter, &TimeSpecifier::letter);
    RS_CHECK(specifier != std::end(kTimeSpecifiers), "the planner has checked the format");
    const std::string_view letters = item.padded ? specifier->padded : specifier->unpadded;
    end_literal();
    if (letters.empty() || pattern_.ends_with(letters[0])) end_pattern();
    pattern_ += letters;
    if (!letters.empty()) return;
    const std::string number =
        absl::StrReplaceAll(std::string(specifier->number), {{"$", time_.code}}) + ".cast(\"string\")";
    const bool pads = item.padded && specifier->digits > 0;
    pieces_.push_back(pads ? absl::StrCat("F.lpad(", number, ", ", specifier->digits, ", \"0\")") : number);
  }

  Value finish() {
    end_literal();
    if (!pattern_.empty() || pieces_.empty()) pieces_.push_back(formatted());
    return pieces_.size() == 1 ? computed(Type::kText, pieces_[0]) : call(Type::kText, "F.concat", pieces_);
  }

 private:
  std::string formatted() const {
    return call(Type::kText, "F.date_format", {time_.argument(), python_str(pattern_)}).code;
  }

  void end_literal() {
    const auto is_special = [](char c) {
      return absl::ascii_isalpha(c) || std::string_view("[]{}#").find(c) != std::string_view::npos;
    };
    const char* const quote = std::ranges::any_of(literal_, is_special) ? "'" : "";
    absl::StrAppend(&pattern_, quote, absl::StrReplaceAll(literal_, {{"'", "''"}}), quote);
    literal_.clear();
  }

  void end_pattern() {
    if (!pattern_.empty()) pieces_.push_back(formatted());
    pattern_.clear();
  }

  const Value& time_;
  std::string literal_, pattern_;
  std::vector<std::string> pieces_;
};

StatusOr<std::vector<rows::FormatItem>> constant_format(const Value& value, const std::string& function) {
  RS_ASSIGN_OR_RETURN(format, constant_setting(value, "format", function));
  std::optional<std::vector<rows::FormatItem>> items =
      rows::format_items(format, function == "strftime" ? rows::kPrintedSpecifiers : rows::kParsedSpecifiers);
  if (items && is_utf8(format)) return std::move(*items);
  return not_in_spark("the function " + function, "its format is not valid", "correct the format");
}

// Python gets the format with only one spelling for each specifier.
StatusOr<Value> parsed_time(Operands in, const std::string& function) {
  if (in[1].type == Type::kNull) return Value();
  RS_ASSIGN_OR_RETURN(items, constant_format(in[1], function));
  std::string format;
  for (const rows::FormatItem& item : items) {
    constexpr std::string_view kAliases = "gnABZ", kMeanings = "ffabz";
    const size_t alias = item.is_specifier ? kAliases.find(item.letter) : kAliases.npos;
    if (item.is_specifier || item.letter == '%') format += '%';
    format += alias != kAliases.npos ? kMeanings[alias] : item.letter;
  }
  return call(Type::kTime, function, {text_input(in[0]), python_str(format)});
}
}  // namespace

StatusOr<Value> translate_strftime(Operands in) {
  if (in[1].type == Type::kNull) return Value();
  RS_ASSIGN_OR_RETURN(items, constant_format(in[1], "strftime"));
  RS_ASSIGN_OR_RETURN(time, time_operand(in[0], rows::has_specifier(items, rows::kDatedSpecifiers)));
  TimePrinter printer(time);
  for (const rows::FormatItem& item : items) printer.add(item);
  return printer.finish();
}

StatusOr<Value> translate_strptime(Operands in) { return parsed_time(in, "strptime"); }
StatusOr<Value> translate_try_strptime(Operands in) { return parsed_time(in, "try_strptime"); }
}  // namespace rs::spark
