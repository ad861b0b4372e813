#include "rows/formats/jsonb.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "format/json/json_null.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"

namespace rs::rows {
namespace {
constexpr int kMostJsonbLevels = 200;

std::optional<Jsonb> jsonb_at_level(const Value& value, int level, JsonReader* reader, Arena* arena) {
  using enum Jsonb::Kind;
  if (value.is_null()) return Jsonb();
  if (value.type != Type::kJson)
    return Jsonb{value.is_number() ? kNumber : value.type == Type::kBoolean ? kBoolean : kString, value};
  if (level > kMostJsonbLevels) return std::nullopt;
  std::vector<Value> elements;
  std::vector<std::pair<Value, Value>> members;
  Jsonb whole{reader->elements(value, arena, &elements) ? kArray : kObject};
  if (whole.kind == kObject && !reader->members(value, arena, &members)) return std::nullopt;
  for (const Value& element : elements) members.emplace_back(Value(), element);
  for (const auto& [key, member] : members) {
    std::optional<Jsonb> part = jsonb_at_level(member, level + 1, reader, arena);
    if (!part) return part;
    part->key = key.text();
    whole.parts.push_back(*std::move(part));
  }
  whole.sort_members();
  return whole;
}

std::pair<size_t, std::string_view> rank_of_key(const Jsonb& member) { return {member.key.size(), member.key}; }

bool is_same_scalar(const Jsonb& a, const Jsonb& b) {
  if (a.kind != b.kind || a.is_container()) return false;
  if (a.kind == Jsonb::Kind::kNumber) return compare_numbers(a.scalar, b.scalar) == 0;
  return a.kind == Jsonb::Kind::kString ? a.scalar.text() == b.scalar.text() : a.scalar.is_true() == b.scalar.is_true();
}

bool contains_part(const Jsonb& whole, const Jsonb& wanted) {
  if (!wanted.is_container() || whole.kind != wanted.kind) return is_same_scalar(whole, wanted);
  return std::ranges::all_of(wanted.parts, [&whole](const Jsonb& part) {
    if (whole.kind == Jsonb::Kind::kArray)
      return std::ranges::any_of(whole.parts, [&part](const Jsonb& own) { return contains_part(own, part); });
    const std::optional<size_t> place = whole.find(part.key);
    return place && contains_part(whole.parts[*place], part);
  });
}
}  // namespace

bool is_json_null(const Value& value) { return value.is_null() && value.data == kJsonNullBytes; }

std::optional<Jsonb> Jsonb::of(const Value& value, JsonReader* reader, Arena* arena) {
  return jsonb_at_level(value, 0, reader, arena);
}

Value Jsonb::value(Arena* arena) const {
  if (!is_container()) return kind == Kind::kNull ? Value().spelled(kJsonNull.substr(0, 0)) : scalar;
  std::string text;
  print(&text);
  return Value::of_json(arena->copy(text));
}

std::optional<size_t> Jsonb::find(std::string_view step) const {
  if (kind == Kind::kObject) {
    const auto found = std::ranges::lower_bound(parts, std::pair(step.size(), step), {}, rank_of_key);
    return found != parts.end() && found->key == step ? std::optional<size_t>(found - parts.begin()) : std::nullopt;
  }
  int64_t place = 0;
  if (!absl::SimpleAtoi({step.data(), step.size()}, &place)) return std::nullopt;
  if (place < 0) place += std::ssize(parts);
  return place >= 0 && place < std::ssize(parts) ? std::optional<size_t>(place) : std::nullopt;
}

void Jsonb::sort_members() {
  if (kind != Kind::kObject) return;
  std::ranges::reverse(parts);
  std::ranges::stable_sort(parts, {}, rank_of_key);
  parts.erase(std::ranges::unique(parts, {}, &Jsonb::key).begin(), parts.end());
}

// Only the outermost array contains a bare value.
bool Jsonb::contains(const Jsonb& other) const {
  return kind == Kind::kArray && !other.is_container() ? contains_part(*this, {.kind = kind, .parts = {other}})
                                                       : contains_part(*this, other);
}

void Jsonb::print(std::string* out) const {
  if (!is_container()) return put_json(kind == Kind::kNumber ? without_spelling(scalar) : scalar, out);
  *out += kind == Kind::kArray ? '[' : '{';
  for (const Jsonb& part : parts) {
    if (&part != parts.data()) *out += ", ";
    if (kind == Kind::kObject) put_json_string(part.key, out);
    part.print(&out->append(kind == Kind::kObject ? ": " : ""));
  }
  *out += kind == Kind::kArray ? ']' : '}';
}

void Jsonb::put_key(std::string* out) const {
  out->push_back(static_cast<char>(kind));
  if (kind == Kind::kString) out->append(scalar.text()).push_back('\0');
  if (kind == Kind::kNumber || kind == Kind::kBoolean) put_order_key(without_spelling(scalar), false, out);
  if (is_container()) absl::StrAppendFormat(out, "%08x", parts.size());
  for (const Jsonb& part : parts) {
    if (kind == Kind::kObject) out->append(part.key).push_back('\0');
    part.put_key(out);
  }
}
}  // namespace rs::rows
