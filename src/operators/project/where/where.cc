#include "operators/project/where/where.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/selection.h"
#include "format/table/cell_number.h"
#include "format/table/cells.h"
#include "format/text/field.h"
#include "format/text/regex.h"
#include "operators/aggregate/faults.h"
#include "operators/parse_words.h"
#include "rows/functions/short_condition.h"
#include "rows/value/address.h"

namespace rs {
namespace {
using Comparison = Where::Comparison;

// Longer signs stand first, for the first one that fits counts.
constexpr std::pair<std::string_view, Comparison> kSigns[] = {
    {"==", Comparison::kEqual},  {"!=", Comparison::kUnequal}, {"<>", Comparison::kUnequal},
    {"<=", Comparison::kAtMost}, {">=", Comparison::kAtLeast}, {"=~", Comparison::kMatches},
    {"=", Comparison::kEqual},   {"<", Comparison::kLess},     {">", Comparison::kGreater},
    {"~", Comparison::kMatches}};

bool is_quote(char c) { return c == '\'' || c == '"'; }

// Takes off the quotes around `text`, and returns whether it had some.
bool unquote(std::string_view* text) {
  const bool quoted = text->size() >= 2 && is_quote(text->front()) && text->find(text->front(), 1) == text->size() - 1;
  if (quoted) *text = text->substr(1, text->size() - 2);
  return quoted;
}

bool orders(Comparison comparison) { return comparison >= Comparison::kLess && comparison <= Comparison::kAtLeast; }

bool spells_number(std::string_view text) {
  aggregate::Decimal number;
  const aggregate::NumberFault fault = parse_cell_number(text, DecimalMark::kAuto, &number);
  return fault == aggregate::NumberFault::kNone || fault == aggregate::NumberFault::kAmbiguous;
}

bool is_iso_date(std::string_view text) { return text.find_first_not_of("0123456789") == 4 && text[4] == '-'; }

// Refuses values that would silently be compared as text though something else was meant.
Status read_value(std::string_view value, Where* where) {
  const bool quoted = unquote(&value);
  where->value = value;
  if (where->comparison == Comparison::kMatches) {
    if (Regex(value, Regex::Prefer::kFirst, Regex::Unit::kCharacters).ok()) return Ok();
    return wrong_use("where", "`" + where->value + "` is not a valid regular expression",
                     "where \"path ~ ^/api/(v1|v2)\"");
  }
  if (quoted) return Ok();
  if (Regex("(?i)^[=<>]| or | \\w+[=<>~]|( and |&&|\\|\\|).*[=<>~]", Regex::Prefer::kFirst).matches(value))
    return wrong_use("where", "expected a single comparison",
                     "where a=1 | where b=2; for \"or\": where \"a ~ ^(1|2)$\"; for text that contains such words: "
                     "where \"a = 'x or y'\"");
  aggregate::Decimal number;
  const bool is_code = value.size() > 1 && value[0] == '0' && value[1] != '.' && !orders(where->comparison);
  const aggregate::NumberFault fault = aggregate::parse_decimal(value, &number);
  // For = and !=, a long run of digits is an id, which a float would not hold.
  const bool is_float = !where->former_values && fault == aggregate::NumberFault::kTooLong &&
                        (orders(where->comparison) || value.find_first_of(".-") != value.npos) &&
                        rows::as_number(rows::Value::of_text(value)).has_value();
  const bool is_number = fault == aggregate::NumberFault::kNone || is_float;
  where->numeric = is_number && !is_code;
  if ((orders(where->comparison) || value.find(',') != value.npos) && !is_number &&
      (spells_number(value) || value.empty()))
    return wrong_use("where", "expected a number with a decimal point and no thousands separator, or text in ' '",
                     "where \"amount > 1234.5\"");
  return Ok();
}

class WhereOperator final : public Operator {
 public:
  explicit WhereOperator(const Where& where) : where_(where), field_(where.field, !where.former_values) {
    if (where.comparison == Comparison::kMatches)
      pattern_.emplace(where.value, Regex::Prefer::kFirst, Regex::Unit::kCharacters);
    else if (!where.former_values)
      by_value_.emplace(sign_of(where.comparison), where.value, where.numeric);
    RS_CHECK(!pattern_ || pattern_->ok(), "the pattern was checked with the job");
    const bool is_decimal = aggregate::parse_decimal(where.value, &number_) == aggregate::NumberFault::kNone;
    RS_CHECK(by_value_ ? by_value_->ok() : !where.numeric || is_decimal, "the number was checked with the job");
    always_by_value_ =
        by_value_ && (where.numeric ? !is_decimal : orders(where.comparison) || !by_value_->compares_bytes());
  }

  Status process(const Batch& in, Emitter& out) override {
    Status status;
    selection_.keep(in, [&](std::string_view line) {
      const StatusOr<bool> kept = holds(line);
      if (!kept.ok() && status.ok()) status = out.refuse(line, kept.status());
      return kept.value_or(false);
    });
    RS_RETURN_IF_ERROR(status);
    return out.emit(selection_.of(in));
  }

 private:
  StatusOr<bool> holds(std::string_view line) {
    using aggregate::NumberFault;
    std::string_view cell;
    if (field_.skips(line)) return false;
    if (!field_.read(line, &cell)) return holds_without_cell(line);
    if (pattern_) return pattern_->matches(cell);
    const bool ordering = orders(where_.comparison);
    // A path is no number, time or amount, which spares the attempts to read it as one.
    if (cell.starts_with('/') && (where_.numeric ? !ordering : where_.value.starts_with('/')))
      return fits(cell.compare(where_.value));
    if (always_by_value_) return holds_by_value(cell, line);
    if (!where_.numeric) return ordering ? orders_text(cell, line) : fits(cell.compare(where_.value));
    aggregate::Decimal number;
    const NumberFault fault = field_.number(cell, &number);
    if (fault == NumberFault::kNone) return fits(aggregate::compare_value(number, number_));
    if (fault == NumberFault::kMissing) return false;
    if (by_value_ && (ordering || cell.empty() || !absl::ascii_isalpha(cell.front())))
      return holds_by_value(cell, line);
    if (!ordering && (by_value_ || fault == NumberFault::kTooLong)) return fits(1);
    // A text is unequal to every number. A number with the other decimal mark is no such text.
    if (!ordering && parse_cell_number(cell, DecimalMark::kAuto, &number) == NumberFault::kNotANumber) return fits(1);
    return aggregate::not_a_number(cell, fault, line, where_.field.kind == FieldSpec::Kind::kCell);
  }

  // An object or an array is not null, and equals no value.
  StatusOr<bool> holds_without_cell(std::string_view line) const {
    if (by_value_ && !orders(where_.comparison) && field_.found_container()) return fits(1);
    return field_.broken(line);
  }

  StatusOr<bool> holds_by_value(std::string_view cell, std::string_view line) {
    const rows::Value value = rows::Value::of_cell(cell);
    if (const std::optional<bool> holds = by_value_->test(value, &arena_)) return *holds;
    if (by_value_->wants_number(value)) return aggregate::not_a_number(cell, aggregate::NumberFault::kNotANumber, line);
    const rows::Reason reason = by_value_->why_refused(value);
    std::string message;
    rows::put_json_string(shown_line(cell), &message);
    return make_error(ErrorId::kNotANumber, message + " " + reason.problem,
                      {{"tuple", shown_line(line)}, {"next", std::string(reason.next)}});
  }

  // The former rule: the order of bytes, unless an ISO date meets another form of date, or a text meets a number.
  StatusOr<bool> orders_text(std::string_view cell, std::string_view line) const {
    if (cell.empty() || cell == "-") return false;
    const bool other_date = is_iso_date(where_.value) && !is_iso_date(cell);
    if (!other_date && (!spells_number(cell) || spells_number(where_.value))) return fits(cell.compare(where_.value));
    return make_error(
        ErrorId::kNotANumber,
        "`where` cannot compare " + shown_line(cell) + " and " + where_.value +
            (other_date ? ": only one is a date of the form YYYY-MM-DD" : ": one is a number and the other is text"),
        {{"tuple", shown_line(line)}, {"next", "compare with a value of the column's type, or match with ~"}});
  }

  bool fits(int order) const {
    const Comparison wanted = where_.comparison;
    if (order == 0)
      return wanted == Comparison::kEqual || wanted == Comparison::kAtMost || wanted == Comparison::kAtLeast;
    if (order < 0)
      return wanted == Comparison::kUnequal || wanted == Comparison::kLess || wanted == Comparison::kAtMost;
    return wanted == Comparison::kUnequal || wanted == Comparison::kGreater || wanted == Comparison::kAtLeast;
  }

  const Where where_;
  FieldReader field_;
  std::optional<Regex> pattern_;
  aggregate::Decimal number_;
  // Decides what the fast tests for decimals and equal bytes cannot. It is absent with former values and for a pattern.
  std::optional<rows::ShortCondition> by_value_;
  bool always_by_value_ = false;
  rows::Arena arena_;
  Selection selection_;
};
}  // namespace

StatusOr<Where> parse_condition(std::span<const std::string> argv,
                                const std::function<StatusOr<FieldSpec>(std::string_view name)>& find,
                                bool former_values) {
  RS_CHECK(!argv.empty(), "the verb is the first word");
  const std::string words = absl::StrJoin(argv.begin() + 1, argv.end(), " ");
  const std::string_view text = without_spaces(words);
  const size_t name_end = !text.empty() && is_quote(text[0]) ? text.find(text[0], 1) : 0;
  const size_t at = std::min(text.find_first_of("=!<>~", name_end), text.size());
  const auto* sign =
      std::ranges::find_if(kSigns, [&](const auto& row) { return text.substr(at).starts_with(row.first); });
  if (at == 0 || sign == std::end(kSigns))
    return wrong_use("where", "expected a column, one of = != < <= > >= ~, and a value",
                     "where status=500, or where amount > 100 and city != \"Oslo\"");
  Where where{.comparison = sign->second, .former_values = former_values};
  RS_RETURN_IF_ERROR(read_value(without_spaces(text.substr(at + sign->first.size())), &where));
  std::string_view name = without_spaces(text.substr(0, at));
  unquote(&name);
  StatusOr<FieldSpec> field = find(name);
  if (!field.ok()) return field.status();
  where.field = *std::move(field);
  if (where.field.kind == FieldSpec::Kind::kJson && where.value == "null" && text.ends_with("null") &&
      where.comparison != Comparison::kMatches)
    where.value.clear();
  return where;
}

bool tests_addresses(std::span<const std::string> argv) {
  const auto any_field = [](std::string_view) { return FieldSpec(); };
  const StatusOr<Where> where = parse_condition(argv, any_field, false);
  return where.ok() && rows::address_test(sign_of(where->comparison), where->value) != rows::AddressTest::kNone;
}

StoredForm Where::form() const {
  if (former_values) return kForm;
  if (field.kind == FieldSpec::Kind::kJson) return kFormByValue;
  if (comparison == Comparison::kMatches) return kForm;
  const bool as_before =
      !orders(comparison) && rows::ShortCondition(sign_of(comparison), value, numeric).compares_bytes();
  return as_before ? kForm : kFormByValue;
}

std::string_view sign_of(Comparison comparison) {
  constexpr std::string_view kCanonicalSigns[] = {"=", "!=", "<", "<=", ">", ">=", "~"};
  RS_CHECK(static_cast<size_t>(comparison) < std::size(kCanonicalSigns), "each comparison has a sign");
  return kCanonicalSigns[static_cast<size_t>(comparison)];
}

std::unique_ptr<Operator> make_where(const Where& where) { return std::make_unique<WhereOperator>(where); }
}  // namespace rs
