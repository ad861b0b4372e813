// Reads JSON records, and the members and elements of JSON values.
#include <limits>

#include "base/error.h"
#include "format/json/json_null.h"
#include "format/json/scanner.h"
#include "format/json/text.h"
#include "format/table/row_errors.h"
#include "format/text/field.h"
#include "rows/formats/parse_step.h"
#include "rows/value/short_number.h"
#include "rows/vector/packed.h"

namespace rs::rows {
namespace {
// Reads one to eight digits. Eight bytes must be readable.
inline int64_t up_to_eight_digits(const char* digits, size_t count) {
  uint64_t word = 0;
  std::memcpy(&word, digits, sizeof word);
  return value_of_digits(word, count);
}

[[gnu::noinline]] Value uncommon_json_value(JsonSpan::Kind kind, std::string_view text, Arena* arena) {
  switch (kind) {
    case JsonSpan::Kind::kFalse:
    case JsonSpan::Kind::kTrue:
      return Value::of_boolean(kind == JsonSpan::Kind::kTrue).spelled(text);
    case JsonSpan::Kind::kInteger:
    case JsonSpan::Kind::kNumber: {
      const std::optional<Value> number = as_number(Value::of_text(text));
      return number ? *number : Value::of_cell(text);
    }
    case JsonSpan::Kind::kNotFinite: {
      constexpr double kInfinity = std::numeric_limits<double>::infinity();
      const double real = text[0] == 'N' ? std::numeric_limits<double>::quiet_NaN() : kInfinity;
      return Value::of_float(text[0] == '-' ? -real : real).spelled(text);
    }
    case JsonSpan::Kind::kEscapedString:
      return Value::of_text(arena->commit(unescape_json(text.substr(1, text.size() - 2), arena->reserve(text.size()))));
    case JsonSpan::Kind::kObject:
    case JsonSpan::Kind::kArray:
      return Value::of_json(text);
    default:
      RS_CHECK(kind == JsonSpan::Kind::kAbsent || kind == JsonSpan::Kind::kNull, "the caller reads plain strings");
      return {};
  }
}

// `json` is the text that the scanner has just accepted.
[[gnu::always_inline]] inline void read_json_value(const JsonScanner& scanner, const JsonSpan& span,
                                                   std::string_view json, Arena* arena, Value* value) {
  const std::string_view text = span.in(json);
  if (span.kind == JsonSpan::Kind::kString) {
    *value = Value::of_text({text.data() + 1, text.size() - 2});
  } else if (span.kind == JsonSpan::Kind::kInteger && text.size() <= 16) {
    const bool negative = text[0] == '-';
    const char* const digits = scanner.padded() + span.begin + negative;
    const size_t count = text.size() - negative;
    const int64_t size =
        count <= 8 ? up_to_eight_digits(digits, count)
                   : up_to_eight_digits(digits, count - 8) * 100'000'000 + up_to_eight_digits(digits + count - 8, 8);
    set_exact(negative ? -size : size, 0, text, value);
  } else if (span.kind == JsonSpan::Kind::kNumber && parse_short_number(text, DecimalMark::kPlain, value)) {
    value->data = text.data();
    value->size = static_cast<uint32_t>(text.size());
  } else if (span.kind == JsonSpan::Kind::kNull && begins_with_json_null(json.substr(span.begin))) {
    *value = Value().spelled(kJsonNull.substr(0, 0));  // As a text it is empty, like any null.
  } else {
    *value = uncommon_json_value(span.kind, text, arena);
  }
}

std::vector<JsonPath> paths_of_columns(const Parse& parse) {
  std::vector<JsonPath> paths;
  for (const ParsedColumn& column : parse.columns) paths.push_back(column.path);
  return paths;
}

class JsonFormat {
 public:
  explicit JsonFormat(const Parse& parse) : columns_(parse.columns.size()), scanner_(paths_of_columns(parse)) {}

  bool read(std::string_view text, ParsedRow row, Arena* arena) {
    if (!scanner_.scan(text) || scanner_.whole().kind != JsonSpan::Kind::kObject) return false;
    for (size_t i = 0; i < columns_; ++i) {
      if (scanner_.found(i).kind == JsonSpan::Kind::kNumber) has_fraction_[i] = 1;
      read_json_value(scanner_, scanner_.found(i), text, arena, &row[i]);
    }
    return true;
  }
  // True if a number in the column has had a point or an exponent since the last call.
  bool take_fraction(size_t column) { return std::exchange(has_fraction_[column], 0) != 0; }

  Status refusal(std::string_view text) const {
    constexpr std::string_view kSpace = " \t\r\n\v";
    const size_t first = text.find_first_not_of(kSpace);
    if (first == text.npos || text[first] != '{' || text[text.find_last_not_of(kSpace)] != '}')
      return incomplete_object(text);
    return make_error(ErrorId::kBrokenJson, "could not read a value from a line of JSON: " + scanner_.fault(),
                      {{"tuple", shown_line(text)}, {"next", "set such lines aside with --on-error quarantine"}});
  }

 private:
  const size_t columns_;
  JsonScanner scanner_;
  std::vector<uint32_t> has_fraction_ = std::vector<uint32_t>(columns_);
};

// A column whose values in a batch are all integers, or all booleans, also becomes a vector of words.
class JsonParser final : public FormatStep {
 public:
  explicit JsonParser(const Parse& parse) : values_(parse) {
    for (const ParsedColumn& column : parse.columns) columns_.push_back({column.slot});
  }
  void run(std::span<Column> slots, Selected rows, Arena* arena, Refusals* refusals) override {
    values_.run(slots, rows, arena, refusals);
    vectors_.clear();
    for (size_t i = 0; i < columns_.size() && !rows.empty(); ++i)
      if (!values_.format().take_fraction(i)) add_words(slots[columns_[i].slot].data(), rows, &columns_[i]);
  }
  std::span<const std::pair<Slot, Vector>> vectors() const override { return vectors_; }
  bool keeps_values() const override { return true; }

 private:
  struct Words {
    Slot slot = 0;
    std::vector<int64_t> words = {};
    std::vector<uint8_t> nulls = {};
  };

  // Without a point and an exponent, JSON has one spelling for each of these values, except for -0.
  void add_words(const Value* values, Selected rows, Words* column) {
    const Type type = values[rows.front()].type;
    if (type != Type::kInteger && type != Type::kBoolean) return;
    int64_t* const words = room_in(&column->words, rows.back() + size_t{1});
    uint8_t* const nulls = room_in(&column->nulls, rows.back() + size_t{1});
    bool has_nulls = false;
    for (const uint32_t row : rows) {
      const Value& value = values[row];
      const bool is_null = value.is_null() && value.data == nullptr;
      if (!is_null && (value.type != type || (value.integer == 0 && value.size == 2))) return;
      words[row] = is_null ? 0 : value.integer;
      nulls[row] = is_null ? 1 : 0;
      has_nulls |= is_null;
    }
    const WordForm form = form_of_tag(type == Type::kInteger ? kPackedSpelledInteger : kPackedSpelledBoolean);
    vectors_.emplace_back(column->slot, Vector{.form = form, .words = words, .nulls = has_nulls ? nulls : nullptr});
  }

  ParseStep<JsonFormat> values_;
  std::vector<Words> columns_;
  std::vector<std::pair<Slot, Vector>> vectors_;
};

bool may_hold_json(const Value& value) {
  return value.type == Type::kJson || value.type == Type::kText || value.type == Type::kCell;
}
}  // namespace

Value read_json_token(JsonSpan::Kind kind, std::string_view token, Arena* arena) {
  if (kind == JsonSpan::Kind::kString) return Value::of_text(token.substr(1, token.size() - 2));
  const bool may_be_short = kind == JsonSpan::Kind::kNumber || (kind == JsonSpan::Kind::kInteger && token.size() <= 16);
  if (Value number; may_be_short && parse_short_number(token, DecimalMark::kPlain, &number))
    return number.spelled(token);
  return uncommon_json_value(kind, token, arena);
}

std::unique_ptr<FormatStep> make_json_parser(const Parse& parse) { return std::make_unique<JsonParser>(parse); }

struct JsonReader::State {
  JsonScanner scanner;
  std::vector<JsonSpan> children = {};
};

JsonReader::JsonReader(const JsonPath& path) : state_(new State{JsonScanner(std::vector<JsonPath>{path})}) {}
JsonReader::~JsonReader() = default;

bool JsonReader::member(const Value& json, Arena* arena, Value* member) {
  JsonScanner& scanner = state_->scanner;
  const std::string_view text = json.text();
  if (!may_hold_json(json) || !scanner.scan(text)) return false;
  if (scanner.whole().kind != JsonSpan::Kind::kObject && scanner.whole().kind != JsonSpan::Kind::kArray) return false;
  read_json_value(scanner, scanner.found(0), text, arena, member);
  return true;
}

bool JsonReader::elements(const Value& array, Arena* arena, std::vector<Value>* elements) {
  JsonScanner& scanner = state_->scanner;
  const std::string_view text = array.text();
  if (!may_hold_json(array) || !scanner.scan_children(text, &state_->children)) return false;
  if (scanner.whole().kind != JsonSpan::Kind::kArray) return false;
  for (const JsonSpan& span : state_->children) read_json_value(scanner, span, text, arena, &elements->emplace_back());
  return true;
}

bool JsonReader::members(const Value& object, Arena* arena, std::vector<std::pair<Value, Value>>* members) {
  JsonScanner& scanner = state_->scanner;
  const std::string_view text = object.text();
  if (!may_hold_json(object) || !scanner.scan_children(text, &state_->children)) return false;
  if (scanner.whole().kind != JsonSpan::Kind::kObject) return false;
  for (size_t i = 0; i + 1 < state_->children.size(); i += 2) {
    auto& [key, value] = members->emplace_back();
    const std::string_view name = state_->children[i].in(text).substr(1, state_->children[i].in(text).size() - 2);
    key = Value::of_text(arena->commit(unescape_json(name, arena->reserve(name.size()))));
    read_json_value(scanner, state_->children[i + 1], text, arena, &value);
  }
  return true;
}
}  // namespace rs::rows
