#include "codecs/infer_types.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "codecs/member_index.h"
#include "codecs/parquet/fields.h"
#include "rows/parquet/parse_value.h"

namespace rs::codecs {
constexpr size_t kInferredDepthLimit = 24;  // What lies deeper is kept as JSON.

// True for a number in the range of a double, with no more digits than programs print for one.
static bool is_printed_double(std::string_view number) {
  constexpr int kMostDigits = 17, kMostExponent = 308;
  const std::optional<ExactNumber> exact = exact_number(number);
  return exact && exact->length <= kMostDigits && std::abs(exact->length + exact->exponent) < kMostExponent;
}

struct NumberRange {
  bool all_int64 = true, all_double = true, all_decimal = true;
  bool all_printed_doubles = true;  // Each is a double, although perhaps printed with more digits than it needs.
  int whole_digits = 1, scale = 0;

  void add(const JsonValue& number, ColumnBatch* scratch) {
    if (number.kind == JsonValue::Kind::kInteger && number.text.size() <= 15) {
      whole_digits = std::max(whole_digits, static_cast<int>(number.text.size()));
      return;
    }
    if (number.kind != JsonValue::Kind::kNumber || !is_covered(number.text)) widen(number, scratch);
  }

  // True for a short number with a point that cannot change the range.
  bool is_covered(std::string_view text) const {
    if (all_int64 || text.size() > 15) return false;
    int point = static_cast<int>(text.size()) - 1;
    while (point > 0 && absl::ascii_isdigit(text[point])) --point;
    return text[point] == '.' && point - (text[0] == '-') <= whole_digits && std::ssize(text) - point - 1 <= scale;
  }

  void widen(const JsonValue& number, ColumnBatch* scratch) {
    const bool is_integer = number.kind == JsonValue::Kind::kInteger;
    all_int64 = all_int64 && is_integer && fits_exactly({Kind::kInt64}, number, scratch);
    const bool is_double = (all_double || all_printed_doubles) && survives_as_double(number.text);
    all_double = all_double && is_double;
    all_printed_doubles = all_printed_doubles && (is_double || (!is_integer && is_printed_double(number.text)));
    const std::optional<ExactNumber> exact = all_decimal ? exact_number(number.text) : std::nullopt;
    all_decimal = exact.has_value();
    if (!exact) return;
    whole_digits = std::max(whole_digits, exact->length + exact->exponent);
    scale = std::max(scale, -exact->exponent);
    all_decimal = whole_digits + scale <= kDecimalTypeDigits;
  }

  DataType type() const {
    if (all_int64) return {Kind::kInt64};
    if (all_double) return {Kind::kDouble};
    if (!all_decimal || whole_digits + scale > kDecimalTypeDigits)
      return {all_printed_doubles ? Kind::kDouble : Kind::kJson};
    return {.kind = Kind::kDecimal, .precision = kDecimalTypeDigits, .scale = scale};
  }
};

struct StringRange {
  bool all_times = true;
  TimeSpelling times = {.fits_nanos = true};

  void add(const JsonValue& string) {
    const std::optional<TimeSpelling> time = time_spelling(string.text.substr(1, string.text.size() - 2));
    all_times = time.has_value();
    if (!time) return;
    times = {times.has_clock || time->has_clock, times.has_zone || time->has_zone, times.has_nanos || time->has_nanos,
             times.fits_nanos && time->fits_nanos};
  }

  Kind kind() const {
    if (!all_times || (times.has_nanos && !times.fits_nanos)) return Kind::kText;
    if (!times.has_clock) return Kind::kDate;
    if (times.has_nanos) return times.has_zone ? Kind::kTimestampNanosUtc : Kind::kTimestampNanos;
    return times.has_zone ? Kind::kTimestampUtc : Kind::kTimestamp;
  }
};

// The values of such a type are not taken apart.
static bool is_undivided(const DataType& type) { return !type.is_nested() || type.kind == Kind::kUnion; }

// Makes a preferred type agree with what the plan says about it.
static void follow_plan(const DataType& planned, DataType* preferred) {
  if (preferred->kind == Kind::kAny ||
      (planned.is_final() && (planned.kind != preferred->kind || is_undivided(planned))))
    *preferred = planned;
  if (planned.kind != preferred->kind || planned == *preferred) return;
  preferred->is_inferred = planned.is_inferred;
  for (size_t i = 0; i < planned.children.size() && !is_undivided(planned); ++i) {
    const DataType& child = planned.children[i];
    std::vector<DataType>& others = preferred->children;
    const bool is_in_place = i < others.size() && others[i].name == child.name;
    const auto other = is_in_place ? others.begin() + static_cast<ptrdiff_t>(i)
                                   : std::ranges::find(others, child.name, &DataType::name);
    other == others.end() ? others.push_back(child) : follow_plan(child, &*other);
  }
}

// The members of a wide row tend to come in the order of the type, and then need no search.
static const DataType* member_near(const DataType* type, std::string_view name, size_t likely) {
  if (type == nullptr || type->kind != Kind::kStruct) return nullptr;
  return likely < type->children.size() && type->children[likely].name == name ? &type->children[likely]
                                                                               : type->member(name);
}

// What has been seen at one place in the rows.
struct Seen {
  const DataType* preferred = nullptr;
  const DataType* planned = nullptr;
  bool is_final = preferred != nullptr && planned != nullptr && planned->is_final();  // Both then have one kind.
  bool is_fixed = false;
  bool fits = true;  // All values fit the preferred type, apart from what its children say.
  bool booleans = false, numbers = false, strings = false, arrays = false, objects = false;
  bool is_opaque = false;  // It is too deep or has too many keys.
  NumberRange number_range = {};
  NumberWidth widest = {};  // Of the values of a preferred `numeric`, if that must become a decimal.
  StringRange string_range = {};
  MemberIndex index = {};
  std::vector<Seen> members = {};
  std::vector<Seen> element = {};  // At most one: of the arrays, or of the values of a preferred map.

  bool prefers(Kind kind) const { return preferred != nullptr && preferred->kind == kind; }
  Seen& element_of(Kind container) {
    const auto element_type = [container](const DataType* type) {
      return type != nullptr && type->kind == container ? &type->children.back() : nullptr;
    };
    if (element.empty()) element.push_back({element_type(preferred), element_type(planned)});
    return element[0];
  }
  size_t add_member(std::string_view name) {
    members.push_back({member_near(preferred, name, members.size()), member_near(planned, name, members.size())});
    return index.add(name);
  }
};

namespace {
DataType chosen_type(const Seen& seen);

DataType chosen_struct(const Seen& seen) {
  DataType type{Kind::kStruct};
  for (size_t i = 0; i < seen.members.size(); ++i)
    type.children.emplace_back(chosen_type(seen.members[i])).name = seen.index.names()[i];
  for (size_t i = 0; seen.prefers(Kind::kStruct) && i < seen.preferred->children.size(); ++i)
    if (!seen.index.find(seen.preferred->children[i].name, i)) type.children.push_back(seen.preferred->children[i]);
  return type;
}

DataType chosen_type(const Seen& seen) {
  const int kinds = seen.booleans + seen.numbers + seen.strings + seen.arrays + seen.objects;
  const bool keeps = seen.preferred != nullptr &&
                     (kinds == 0 || (seen.fits && is_undivided(*seen.preferred)) || (seen.is_final && seen.is_opaque));
  DataType type;
  if (keeps) {
    type = *seen.preferred;
    // If no scale suits all values, the encoder refuses the greatest, so that none is rounded.
    const int scale = std::max(seen.widest.places, std::min(kNumericScale, kDecimalTypeDigits - seen.widest.whole));
    if (type.is_numeric() && scale != kNumericScale)
      type = DataType::decimal(kDecimalTypeDigits, std::min(scale, kDecimalTypeDigits));
  } else if (seen.is_opaque || kinds > 1) {
    type.kind = seen.arrays || seen.objects ? Kind::kJson : Kind::kText;
  } else if (seen.arrays) {
    type = {.kind = Kind::kList, .children = {chosen_type(seen.element[0])}};
  } else if (seen.objects && seen.prefers(Kind::kMap)) {
    const DataType key = seen.fits || seen.is_final ? seen.preferred->children[0] : DataType{Kind::kText};
    type = {.kind = Kind::kMap, .children = {key, chosen_type(seen.element[0])}};
  } else if (seen.objects) {
    type = chosen_struct(seen);
    if (type.children.empty()) type.kind = Kind::kJson;
  } else if (seen.numbers) {
    type = seen.number_range.type();
  } else if (kinds > 0) {
    type.kind = seen.booleans ? Kind::kBoolean : seen.string_range.kind();
  }
  type.name.clear();
  return type;
}

void make_writable(bool has_numeric, DataType* type) {
  type->is_inferred = false;
  if (type->is_numeric() && !has_numeric) {
    type->precision = kDecimalTypeDigits;
    type->scale = kNumericScale;
  }
  for (DataType& child : type->children) make_writable(has_numeric, &child);
}
}  // namespace

class TypeInference::Rows {
 public:
  explicit Rows(TypeHints hints) : hints_(std::move(hints)) {
    follow_plan(hints_.planned, &hints_.preferred);
    for (const DataType& column : hints_.fixed.children) {
      const auto known = std::ranges::find(hints_.preferred.children, column.name, &DataType::name);
      (known != hints_.preferred.children.end() ? *known : hints_.preferred.children.emplace_back()) = column;
    }
    row_.preferred = &hints_.preferred;
    row_.planned = &hints_.planned;
    keep_order(&row_);
  }

  Status add(std::string_view line) {
    const std::vector<JsonValue>* members = json_.members_of_row(line);
    if (members == nullptr) return absl::InvalidArgumentError("a row is not a JSON object");
    add(*members);
    return Ok();
  }
  void add(std::span<const JsonValue> members) { add_members(members, 0, &row_); }

  bool is_settled() const {
    const auto is_fixed = [](const Seen& seen) {
      return seen.is_final && !seen.planned->is_nested() && !seen.preferred->is_numeric();
    };
    // The encoder of Avro, which has `numeric`, would not report a further column that is null.
    return !hints_.has_numeric && !has_more_columns_ && row_.members.size() == hints_.preferred.children.size() &&
           std::ranges::all_of(row_.members, is_fixed);
  }

  DataType columns() const {
    DataType all = chosen_struct(row_);
    if (has_more_columns_) {
      std::erase_if(all.children, [](const DataType& column) { return column.name == kMoreColumns; });
      all.children.push_back({Kind::kJson, std::string(kMoreColumns)});
    }
    if (all.children.empty()) all.children.push_back({Kind::kAny, "line"});  // Readers refuse a file without columns.
    make_writable(hints_.has_numeric, &all);
    return stored_type(std::move(all));
  }

 private:
  void keep_order(Seen* seen) {
    if (!hints_.continues || !seen->prefers(Kind::kStruct) || !seen->members.empty()) return;
    for (const DataType& member : seen->preferred->children) add_member(member.name, seen);
  }

  size_t add_member(std::string_view name, Seen* seen) {
    const size_t position = seen->add_member(name);
    seen->members[position].is_fixed = seen == &row_ && hints_.fixed.member(name) != nullptr;
    nested_members_ += seen != &row_;
    name_bytes_ += name.size();
    return position;
  }

  void add_members(std::span<const JsonValue> members, size_t depth, Seen* seen) {
    RS_CHECK(members.size() % 2 == 0, "each key has a value");
    keep_order(seen);
    size_t likely = 0;
    for (size_t i = 0; i < members.size(); i += 2) {
      const std::string_view name = members[i].content(&key_);
      std::optional<size_t> position = seen->index.find(name, likely);
      if (!position) {
        const size_t count = seen->members.size();
        const bool is_full =
            name_bytes_ + name.size() > kMaxNameBytes ||
            (depth == 0 ? count >= kMaxColumns : count >= kMaxStructMembers || nested_members_ >= kMaxColumns);
        if (is_full && depth > 0) {
          seen->is_opaque = true;
          return;
        }
        if (is_full && hints_.preferred.member(name) == nullptr) {
          has_more_columns_ = true;
          continue;
        }
        position = add_member(name, seen);
      }
      add_value(members[i + 1], depth + 1, &seen->members[*position]);
      likely = *position + 1;
    }
  }

  void add_entries(std::span<const JsonValue> entries, size_t depth, Seen* map) {
    Seen& values = map->element_of(Kind::kMap);
    for (size_t i = 0; i < entries.size(); i += 2) {
      scratch_.clear();
      map->fits = map->fits && parse_value(map->preferred->children[0], entries[i], &scratch_);
      add_value(entries[i + 1], depth + 1, &values);
    }
  }

  static bool has_planned_children(const DataType& type, const JsonValue& value) {
    return !is_undivided(type) && (type.kind == Kind::kList ? value.is_array() : value.is_object());
  }

  void add_numeric(const JsonValue& value, Seen* seen) {
    const NumberWidth width = width_of_number(value.content(&key_)).value_or(NumberWidth());
    seen->widest = {std::max(seen->widest.whole, width.whole), std::max(seen->widest.places, width.places)};
    if (seen->widest.whole + seen->widest.places > kDecimalTypeDigits) seen->fits = false;
  }

  [[gnu::always_inline]] void add_value(const JsonValue& value, size_t depth, Seen* seen) {
    if (value.is_null() || seen->is_fixed) return;
    if (!hints_.has_numeric && seen->preferred != nullptr && seen->preferred->is_numeric()) add_numeric(value, seen);
    if (seen->is_final && !has_planned_children(*seen->planned, value)) return;
    if (seen->preferred != nullptr && is_undivided(*seen->preferred) && seen->fits)
      seen->fits = (hints_.continues && seen->prefers(Kind::kText)) || fits_exactly(*seen->preferred, value, &scratch_);
    if (value.is_string()) {
      seen->strings = true;
      if (seen->string_range.all_times) seen->string_range.add(value);
    } else if (value.is_number()) {
      seen->numbers = true;
      seen->number_range.add(value, &scratch_);
    } else if (value.is_boolean()) {
      seen->booleans = true;
    } else {
      add_nested(value, depth, seen);
    }
  }

  void add_nested(const JsonValue& value, size_t depth, Seen* seen) {
    RS_CHECK(value.is_array() || value.is_object(), "no other kind of value is left");
    (value.is_array() ? seen->arrays : seen->objects) = true;
    seen->is_opaque |= depth > kInferredDepthLimit;
    if (seen->is_opaque) return;
    const std::span<const JsonValue> children = json_.children(value, depth);
    if (value.is_object())
      return seen->prefers(Kind::kMap) ? add_entries(children, depth, seen) : add_members(children, depth, seen);
    Seen& element = seen->element_of(Kind::kList);
    for (const JsonValue& child : children) add_value(child, depth + 1, &element);
  }

  TypeHints hints_;
  Seen row_;
  size_t nested_members_ = 0, name_bytes_ = 0;
  bool has_more_columns_ = false;
  JsonLevels json_;
  ColumnBatch scratch_;
  std::string key_;
};

TypeInference::TypeInference(TypeHints hints) : rows_(std::make_unique<Rows>(std::move(hints))) {}
TypeInference::~TypeInference() = default;
Status TypeInference::add_row(std::string_view line) { return rows_->add(line); }
void TypeInference::add_parsed_row(std::span<const JsonValue> members) { rows_->add(members); }
bool TypeInference::is_settled() const { return rows_->is_settled(); }
DataType TypeInference::columns() const { return rows_->columns(); }
}  // namespace rs::codecs
