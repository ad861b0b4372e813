#include "codecs/avro/encoder.h"

#include <algorithm>
#include <charconv>

#include "codecs/message_values.h"
#include "rows/value/times.h"

namespace rs::codecs::avro {
namespace {
using Kind = DataType::Kind;

bool is_null_type(const Type* type) { return type->base == Base::kNull; }
bool takes_null(const Type& type) {
  return is_null_type(&type) || (type.base == Base::kUnion && std::ranges::any_of(type.children, is_null_type));
}

std::optional<std::string_view> latin1_of(std::string_view utf8, std::string* bytes) {
  bytes->clear();
  for (size_t i = 0; i < utf8.size(); ++i) {
    const auto lead = static_cast<uint8_t>(utf8[i]);
    if (lead > 0xc3) return std::nullopt;
    RS_CHECK(lead < 0x80 || i + 1 < utf8.size(), "the text is valid UTF-8");
    bytes->push_back(static_cast<char>(lead < 0x80 ? lead : lead << 6 | (utf8[++i] & 0x3f)));
  }
  return *bytes;
}

// Reads any duration, or the form of ISO 8601 with months, such as P1M2DT3.500S.
std::optional<std::string_view> duration_of(std::string text, std::string* bytes) {
  bytes->clear();
  for (const char unit : {'M', 'D'}) {
    uint32_t count = 0;
    const auto [end, error] = std::from_chars(text.data() + !text.empty(), text.data() + text.size(), count);
    const bool is_given = text.starts_with('P') && error == std::errc() && *end == unit;
    put_fixed<uint32_t>(bytes, is_given ? count : 0);
    if (is_given) text.erase(1, static_cast<size_t>(end - text.data()));
    if (is_given && text == "P") text += "T0S";
  }
  const std::optional<rows::Ticks> rest = rows::parse_duration(text);
  if (!rest || rest->micros < 0 || rest->micros / 1000 > UINT32_MAX) return std::nullopt;
  put_fixed(bytes, static_cast<uint32_t>(rest->micros / 1000));
  return *bytes;
}
}  // namespace

std::optional<std::string_view> Encoder::binary(const Type& type, const JsonValue& json) {
  if (type.logical == Logical::kNone || type.logical == Logical::kUuid) return in_.bytes(type.plain.kind, json);
  if (type.plain.kind == Kind::kInterval) return in_.bytes(Kind::kInterval, json);
  if (type.logical == Logical::kDuration) return duration_of(std::string(in_.text(json)), &scratch_);
  const bool is_big = type.logical == Logical::kBigDecimal;
  RS_CHECK(is_big || type.logical == Logical::kDecimal, "the other logical types are not stored as bytes");
  if (type.trims_zeros) {  // `numeric` is never rounded.
    const auto written = in_.decimal(json, kLongestDecimalDigits, std::nullopt);
    if (!written || written->scale > type.scale) return std::nullopt;
  }
  const auto decimal =
      is_big ? in_.decimal(json, kLongestDecimalDigits, std::nullopt) : in_.decimal(json, type.precision, type.scale);
  if (!decimal || type.size > kLongestRowBytes) return std::nullopt;
  scratch_.assign(type.size - std::min(type.size, decimal->unscaled.size()),
                  (decimal->unscaled[0] & 0x80) != 0 ? '\xff' : '\0');
  if (!is_big) return scratch_.append(decimal->unscaled);
  put_bytes(decimal->unscaled, &scratch_);
  put_long(decimal->scale, &scratch_);
  return scratch_;
}

bool Encoder::number(const Type& type, const JsonValue& json, Mode mode) {
  std::optional<int64_t> whole = in_.integer(mode == Mode::kDefault ? Kind::kInt64 : type.plain.kind, json);
  if (!whole) return false;
  if (mode != Mode::kDefault && type.scale == 3 && std::abs(*whole) != INT64_MAX) {
    if (mode == Mode::kExact && *whole % 1000 != 0) return false;
    whole = rows::floor_divide(*whole, 1000);
  }
  put_long(*whole, out_);
  return type.base == Base::kLong || *whole == static_cast<int32_t>(*whole);
}

bool Encoder::scalar(const Type& type, const JsonValue& json, Mode mode) {
  if (type.base == Base::kInt || type.base == Base::kLong) return number(type, json, mode);
  if (type.base == Base::kString) {
    if (type.plain.kind == Kind::kUuid && mode != Mode::kDefault && !in_.bytes(Kind::kUuid, json)) return false;
    if (mode != Mode::kDefault && !is_spelling_of(type.plain.kind, json, &in_)) return false;
    put_bytes(type.logical == Logical::kJson && mode != Mode::kDefault ? in_.json(json) : in_.text(json), out_);
    return true;
  }
  if (type.base == Base::kBoolean) {
    const std::optional<int64_t> truth = in_.integer(Kind::kBoolean, json);
    if (truth) out_->push_back(static_cast<char>(*truth));
    return truth.has_value();
  }
  if (type.base == Base::kFloat || type.base == Base::kDouble) {
    const std::optional<double> real = in_.real(type.plain.kind, json);
    if (real && type.base == Base::kFloat) put_fixed(out_, static_cast<float>(*real));
    if (real && type.base == Base::kDouble) put_fixed(out_, *real);
    return real.has_value();
  }
  if (type.base == Base::kEnum) {
    const std::optional<size_t> symbol = type.names.find(in_.text(json), 0);
    if (symbol) put_long(static_cast<int64_t>(*symbol), out_);
    return symbol.has_value();
  }
  RS_CHECK(type.base == Base::kBytes || type.base == Base::kFixed, "the type is a scalar");
  const auto bytes =
      mode == Mode::kDefault && json.is_string() ? latin1_of(in_.text(json), &scratch_) : binary(type, json);
  if (!bytes || (type.base == Base::kFixed && bytes->size() != type.size)) return false;
  if (type.base == Base::kBytes) put_long(std::ssize(*bytes), out_);
  out_->append(*bytes);
  return true;
}

bool Encoder::is_exact(const Type& type, const JsonValue& json) {
  if (type.trims_zeros) return json.is_number();
  if (type.logical == Logical::kDecimal || type.logical == Logical::kBigDecimal) {
    const auto written = json.is_number() ? in_.decimal(json, kLongestDecimalDigits, std::nullopt) : std::nullopt;
    return written && (type.logical == Logical::kBigDecimal || written->scale == type.scale);
  }
  if (type.logical == Logical::kDuration) return json.text.starts_with("\"P");
  if (type.logical >= Logical::kTimestamp &&
      (json.text.find('T') == json.text.npos || json.text.ends_with("Z\"") != (type.logical == Logical::kTimestamp)))
    return false;
  if ((type.base == Base::kFloat || type.base == Base::kDouble) && json.kind == JsonValue::Kind::kInteger) return false;
  return in_.fits_exactly(type.plain.kind, json);
}

bool Encoder::scaled_decimal(const Type& type, const JsonValue& json) {
  const auto decimal = in_.decimal(json, kLongestDecimalDigits, std::nullopt);
  if (!decimal) return in_.misfit(type.title, json);
  put_long(decimal->scale, out_);
  put_bytes(decimal->unscaled, out_);
  return true;
}

// `type` is a union or a record. Returns nothing unless the value has a tag that decides the outcome.
std::optional<bool> Encoder::tagged(const Type& type, const JsonValue& json, Mode mode, size_t depth) {
  const std::optional<TaggedValue> found = mode == Mode::kDefault ? std::nullopt : split_tag(json);
  if (!found) return std::nullopt;
  const std::vector<const Type*> only = {&type};
  const std::vector<const Type*>& branches = type.base == Base::kUnion ? type.children : only;
  auto chosen = std::ranges::find(branches, found->tag, &Type::name);
  if (chosen == branches.end())
    chosen = std::ranges::find_if(branches, [&](const Type* branch) {
      return branch->short_name() == found->tag || std::ranges::count(branch->aliases, found->tag) > 0;
    });
  if (chosen == branches.end()) {
    const auto is_value = [](const Type* branch) { return !is_null_type(branch); };
    const auto is_map = [](const Type* branch) { return branch->base == Base::kMap; };
    if (std::ranges::count_if(branches, is_value) < 2 || std::ranges::any_of(branches, is_map)) return std::nullopt;
    return in_.fail("is a union that has no branch " + found->tag.substr(0, 80));
  }
  if (!(*chosen)->holds_its_tag() && is_absent(found->value)) return std::nullopt;
  if (type.base == Base::kUnion) put_long(chosen - branches.begin(), out_);
  if ((*chosen)->holds_its_tag()) return record(**chosen, found->record(), mode, depth);
  if ((*chosen)->base == Base::kRecord && found->value.is_object())
    return record(**chosen, found->value, mode, depth + 1);
  return value(**chosen, found->value, mode, depth + 1);
}

bool Encoder::is_unambiguous(const Type& type, const JsonValue& json, size_t depth) {
  const size_t begin = out_->size();
  const Type* first = nullptr;
  for (const Type* const child : type.children) {
    const bool holds = value(*child, json, Mode::kExact, depth);
    out_->resize(begin);
    if (holds && first != nullptr) return in_.fail(ambiguous_branch(tag_of(type, *first), tag_of(type, *child)));
    if (holds) first = child;
  }
  return true;
}

// A string can hold the text of any value, so it is the last resort.
bool Encoder::branch(const Type& type, const JsonValue& json, Mode mode, size_t depth) {
  const size_t begin = out_->size();
  const auto is_candidate = [&](const Type* child) { return is_null_type(child) == is_missing(json); };
  const auto attempt = [&](Mode how, bool with_strings, bool with_others) {
    for (size_t i = 0; i < type.children.size() && work_left_ >= 0; ++i) {
      const Type* const child = type.children[i];
      if (!is_candidate(child) || !(child->base == Base::kString ? with_strings : with_others)) continue;
      put_long(static_cast<int64_t>(i), out_);
      if (value(*child, json, how, depth)) return true;
      out_->resize(begin);
    }
    return false;
  };
  if (std::ranges::count_if(type.children, is_candidate) == 1) return attempt(mode, true, true);
  if (needs_branches_ && mode == Mode::kCast) {
    // Beside a map, a record would have a tag.
    const auto map = std::ranges::find(type.children, Base::kMap, &Type::base);
    if (json.is_object() && map != type.children.end()) {
      put_long(map - type.children.begin(), out_);
      return value(**map, json, mode, depth);
    }
    if (!is_unambiguous(type, json, depth)) return false;
  }
  if (attempt(mode == Mode::kCast ? Mode::kExact : mode, true, true)) return true;
  if (mode == Mode::kCast && (attempt(mode, false, true) || attempt(mode, true, false))) return true;
  return work_left_ >= 0 && in_.misfit(type.title, json);
}

bool Encoder::items(const Type& type, const JsonValue& json, Mode mode, size_t depth) {
  const std::optional<JsonInput::Values> children = in_.children(json, depth);
  if (!children) return false;
  const bool is_map = type.base == Base::kMap;
  if (!children->empty()) put_long(std::ssize(*children) / (is_map ? 2 : 1), out_);
  for (size_t i = 0; i < children->size(); ++i) {
    if (is_map) put_bytes(in_.text((*children)[i++]), out_);
    if (!value(*type.children[0], (*children)[i], mode, depth + 1)) return false;
  }
  put_long(0, out_);
  return true;
}

bool Encoder::record(const Type& type, const JsonValue& json, Mode mode, size_t depth) {
  const std::optional<JsonInput::Values> members = in_.members(json, type.names, depth, mode == Mode::kExact);
  if (!members) return false;
  RS_CHECK(members->size() == type.fields.size(), "each field has a name");
  for (size_t i = 0; i < type.fields.size(); ++i) {
    const Field& field = type.fields[i];
    const JsonValue &member = (*members)[i], initial{field.default_kind, field.default_text};
    const bool needs_default = is_absent(member) || (member.is_null() && !takes_null(*field.type));
    if (needs_default && mode == Mode::kExact) return in_.misfit(type.title, json);
    const bool keeps_null = rejects_nulls_ && mode != Mode::kDefault && !is_absent(member);
    const bool uses_default = needs_default && !is_absent(initial) && !keeps_null;
    if (!value(*field.type, uses_default ? initial : member, uses_default ? Mode::kDefault : mode, depth + 1))
      return in_.fail_within(type.names.names()[i]);
  }
  return true;
}

bool Encoder::spend(size_t work) {
  constexpr int64_t kStepWork = 16;
  work_left_ -= static_cast<int64_t>(work) + kStepWork;
  return (work_left_ >= 0 && out_->size() <= end_limit_) || in_.fail("is too large or too ambiguous for its schema");
}

bool Encoder::value(const Type& type, const JsonValue& json, Mode mode, size_t depth) {
  if (!spend(json.text.size() + type.children.size() + type.fields.size() + type.size)) return false;
  if (is_json_null(json)) {
    const auto branch = std::ranges::find(type.children, Logical::kJson, &Type::logical);
    const bool has_branch = type.base == Base::kUnion && branch != type.children.end();
    if (has_branch) put_long(branch - type.children.begin(), out_);
    if (has_branch || type.logical == Logical::kJson) {
      put_bytes("null", out_);
      return true;
    }
  }
  if (json.is_object() && (type.base == Base::kUnion || type.base == Base::kRecord))
    if (const std::optional<bool> fits = tagged(type, json, mode, depth)) return *fits;
  if (type.logical == Logical::kScaledDecimal && json.is_number()) return scaled_decimal(type, json);
  if (type.base == Base::kUnion) return branch(type, json, mode, depth);
  if (type.base == Base::kRecord && json.is_object()) return record(type, json, mode, depth);
  if ((type.base == Base::kArray && json.is_array()) || (type.base == Base::kMap && json.is_object()))
    return items(type, json, mode, depth);
  const bool fits = type.base == Base::kNull
                        ? is_missing(json)
                        : type.base < Base::kUnion && !is_missing(json) &&
                              (mode != Mode::kExact || is_exact(type, json)) && scalar(type, json, mode);
  return fits || in_.misfit(type.title, json);
}

Status Encoder::encode(const Type& row, std::string_view json_object, std::string* out) {
  constexpr int64_t kWorkForEachByte = 2048, kWorkForDefaults = 8 << 20;
  RS_CHECK(row.base == Base::kRecord, "a row is a record");
  const size_t begin = out->size();
  out_ = out;
  end_limit_ = begin + kLongestRowBytes;
  work_left_ = std::ssize(json_object) * kWorkForEachByte + kWorkForDefaults;
  if (record(row, {JsonValue::Kind::kObject, json_object}, Mode::kCast, 0) && spend(0)) return Ok();
  out->resize(begin);
  return in_.error();
}
}  // namespace rs::codecs::avro
