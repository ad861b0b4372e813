#include "lifecycle/term.h"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/hash.h"

namespace rs {
namespace {
bool calls_one_of(const Term& term, std::initializer_list<std::string_view> names) {
  return term.kind == Term::Kind::kCall && std::ranges::count(names, std::string_view(term.text)) > 0;
}

bool is_zero_term(const Term& term) {
  double number = 1;
  return term.kind == Term::Kind::kLiteral && absl::SimpleAtod(term.text, &number) && number == 0;
}

std::string_view without_try(std::string_view name) { return name.substr(name.starts_with("try_") ? 4 : 0); }

// The values for which a call refuses the row.
struct RefusedValues {
  bool zero = false;
  bool text = false;        // That is not a number or a time.
  bool skips_zero = false;  // It refuses no value, but treats zero as it treats null.
  auto operator<=>(const RefusedValues&) const = default;
  bool includes(const Term& constant) const {
    double number = 0;
    return (zero && is_zero_term(constant)) ||
           (text && constant.kind == Term::Kind::kText && !absl::SimpleAtod(constant.text, &number));
  }
};

RefusedValues refused_by(const Term& call, size_t argument) {
  RS_CHECK(argument < call.arguments.size(), "the call has this argument");
  const bool divides = calls_one_of(call, {"/", "//", "%"}), is_logarithm = calls_one_of(call, {"ln", "log", "log10"});
  const bool computes = calls_one_of(call, {"+",
                                            "-",
                                            "*",
                                            "negate",
                                            "abs",
                                            "round",
                                            "round_double",
                                            "floor",
                                            "ceil",
                                            "sqrt",
                                            "<",
                                            "<=",
                                            ">",
                                            ">=",
                                            "sum",
                                            "avg",
                                            "stddev",
                                            "stddev_samp",
                                            "stddev_pop",
                                            "variance",
                                            "var_samp",
                                            "var_pop",
                                            "approx_quantile",
                                            "strptime",
                                            kWindowTimeCall});
  const bool converts =
      (without_try(call.text).starts_with("cast_") && !call.text.ends_with("_text")) || call.text == "constrain";
  return {.zero = is_logarithm || (divides && argument == 1),
          .text = divides || is_logarithm || computes || converts,
          .skips_zero = calls_one_of(call, {"sum"})};
}

// Decides whether one term is another with guards added.
class GuardFinder {
 public:
  // A strict search accepts only the guards of only_adds_guards(), and no other spelling of a call.
  explicit GuardFinder(bool is_strict) : is_strict_(is_strict) {}

  bool guards(const Term& guarded, const Term& plain, RefusedValues refused = {}) {
    // Both bound the work for any job. Terms that exceed them count as different.
    constexpr size_t kDeepest = 1000, kMostPairs = 1'000'000;
    if (guarded.hash == plain.hash) return true;
    const auto pair = std::tuple(&guarded, &plain, refused);
    if (const auto known = known_.find(pair); known != known_.end()) return known->second;
    if (depth_ == kDeepest || known_.size() >= kMostPairs) return false;
    ++depth_;
    const bool result = has_guarded_arguments(guarded, plain) || wraps(guarded, plain, refused);
    --depth_;
    known_[pair] = result;
    return result;
  }

 private:
  bool has_guarded_arguments(const Term& guarded, const Term& plain) {
    const std::vector<const Term*>&own = guarded.arguments, &other = plain.arguments;
    if (own.empty() || guarded.kind != plain.kind || own.size() != other.size()) return false;
    const bool relaxes = !is_strict_ && plain.text == "constrain" && without_try(guarded.text) == "cast_to";
    if (guarded.text != plain.text && without_try(guarded.text) != plain.text && !relaxes) return false;
    const auto matches = [&](size_t i, size_t j) {
      return guards(*own[i], *other[j],
                    is_strict_ ? RefusedValues{.zero = plain.text == "//" && j == 1} : refused_by(plain, j));
    };
    // The precision of a decimal only decides which values are refused.
    if (!is_strict_ && without_try(plain.text) == "cast_decimal" && own.size() == 3)
      return matches(0, 0) && matches(2, 2);
    const bool commutes = !is_strict_ && own.size() == 2 && calls_one_of(plain, {"+", "*", "=", "!=", "and", "or"});
    if (commutes && matches(0, 1) && matches(1, 0)) return true;
    for (size_t i = 0; i < own.size(); ++i)
      if (!matches(i, i)) return false;
    return true;
  }

  // The outermost call of `guarded` is the guard.
  bool wraps(const Term& guarded, const Term& plain, RefusedValues refused) {
    const std::vector<const Term*>& arguments = guarded.arguments;
    if (guarded.kind != Term::Kind::kCall || arguments.empty()) return false;
    const Term& first = *arguments[0];
    if (guarded.text == "nullif")
      return arguments.size() == 2 && refused.includes(*arguments[1]) && guards(first, plain, refused);
    if (is_strict_) return false;
    // A default also replaces the nulls of rows that never failed.
    const auto acts_as_null = [&](const Term* value) {
      return (value->kind == Term::Kind::kLiteral && value->text == "null") ||
             (refused.skips_zero && is_zero_term(*value));
    };
    if (guarded.text == "coalesce")
      return std::all_of(arguments.begin() + 1, arguments.end(), acts_as_null) && guards(first, plain, refused);
    if (guarded.text == "case") {
      const bool is_test = calls_one_of(first, {"=", "!="}) && first.arguments.size() == 2;
      const size_t usual = first.text == "=" ? 2 : 1;
      if (usual == 1 && arguments.size() == 3 && !acts_as_null(arguments[2])) return false;
      return is_test && arguments.size() <= 3 && usual < arguments.size() &&
             fails_for(plain, *first.arguments[0], *first.arguments[1]) && guards(*arguments[usual], plain, refused);
    }
    // A cast to integers or to a number of places would round.
    const bool converts = calls_one_of(
        guarded, {"try_cast_decimal", "try_cast_float", "try_cast_time", "cast_float", "cast_time", "cast_text"});
    const bool keeps_value = calls_one_of(guarded, {"conform", "cast_to", "try_cast_to"}) && arguments.size() == 2 &&
                             (guarded.text == "conform" || arguments[1]->text == "double" ||
                              arguments[1]->text == "timestamp" || arguments[1]->text == "timestamptz");
    return ((converts && arguments.size() == 1) || keeps_value) && refused.text && guards(first, plain, refused);
  }

  // True if `term` refuses each row in which `value` equals `constant`. It looks only a few levels down.
  static bool fails_for(const Term& term, const Term& value, const Term& constant, int levels = 6) {
    if (levels == 0 || term.kind != Term::Kind::kCall || calls_one_of(term, {"case", "coalesce", "and", "or"}))
      return false;
    for (size_t i = 0; i < term.arguments.size(); ++i) {
      const Term& argument = *term.arguments[i];
      if (argument.hash == value.hash && refused_by(term, i).includes(constant)) return true;
      if (fails_for(argument, value, constant, levels - 1)) return true;
    }
    return false;
  }

  const bool is_strict_;
  std::map<std::tuple<const Term*, const Term*, RefusedValues>, bool> known_;
  size_t depth_ = 0;
};

constexpr size_t kLongestTermText = 200;

bool is_added_by_compiler(const Term& term) {
  if (term.arguments.size() == 1 && calls_one_of(term, {"coalesce", "spelling_key"})) return true;
  return !term.arguments.empty() &&
         calls_one_of(term, {"as_type", "collate", "conform", "constrain", "uncollate", "untrimmed"});
}

void append_term(const Term& term, size_t depth, std::string* text) {
  if (text->size() > kLongestTermText || depth > kLongestTermText) return;
  if (term.kind == Term::Kind::kText) return absl::StrAppend(text, "'", term.text, "'");
  if (term.kind == Term::Kind::kColumn || term.kind == Term::Kind::kLiteral) return absl::StrAppend(text, term.text);
  if (term.kind == Term::Kind::kPassage || term.text.starts_with("canonical") || is_added_by_compiler(term))
    return append_term(*term.arguments.at(0), depth + 1, text);
  const bool is_infix = term.arguments.size() >= 2 &&
                        (calls_one_of(term, {"and", "or"}) || !absl::ascii_isalpha(static_cast<uint8_t>(term.text[0])));
  absl::StrAppend(text, is_infix ? "" : term.text, "(");
  for (size_t i = 0; i < term.arguments.size(); ++i) {
    if (i > 0) absl::StrAppend(text, is_infix ? " " + term.text + " " : ", ");
    append_term(*term.arguments[i], depth + 1, text);
  }
  text->push_back(')');
}
}  // namespace

const Term* Terms::make(Term::Kind kind, std::string text, std::vector<const Term*> arguments, uint32_t input) {
  RS_CHECK(kind != Term::Kind::kPassage || !arguments.empty(), "a passage has a value");
  std::string all = absl::StrCat(static_cast<int>(kind), " ", input, " ", text.size(), " ", text);
  for (const Term* argument : arguments) absl::StrAppend(&all, " ", argument->hash);
  return &terms_.emplace_back(Term{kind, std::move(text), std::move(arguments), hash64(all)});
}

bool is_same_measure(const Term& before, const Term& after) {
  GuardFinder finder(false);
  return finder.guards(after, before) || finder.guards(before, after);
}

bool only_adds_guards(const Term& guarded, const Term& plain) { return GuardFinder(true).guards(guarded, plain); }

std::string term_text(const Term& term) {
  std::string text;
  append_term(term, 0, &text);
  return text.size() > kLongestTermText ? text.substr(0, kLongestTermText) + "..." : text;
}
}  // namespace rs
