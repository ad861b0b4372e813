// The operators and functions of PostgreSQL's json and jsonb. Only the compiler of SQL calls them.
#include "rows/formats/jsonb.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "format/json/json_null.h"
#include "rows/functions/entries.h"
#include "rows/functions/row_kernel.h"

namespace rs::rows {
namespace {
using JsonbKind = Jsonb::Kind;
using JsonbArguments = std::vector<Jsonb>;

// Reads all arguments as JSON, so a path is an array of strings. The result is null if one of them is SQL's null.
template <Value (*kFunction)(JsonbArguments&, Operands&)>
class OnJsonb {
 public:
  Value operator()(Operands& in) {
    JsonbArguments arguments;
    for (size_t i = 0; i < in.size(); ++i) {
      if (is_sql_null(in[i])) return {};
      std::optional<Jsonb> argument = Jsonb::of(in[i], &reader_, in.arena());
      if (!argument) return in.refuse(i, {"is not valid JSON, or has more than 200 levels", {}});
      arguments.push_back(*std::move(argument));
    }
    return kFunction(arguments, in);
  }

 private:
  JsonReader reader_;
};

// A number names only an element, and a text only a member.
std::optional<size_t> place_of_key(const Jsonb& whole, const Jsonb& key, Arena* arena) {
  const bool fits = whole.kind == (key.kind == JsonbKind::kNumber ? JsonbKind::kArray : JsonbKind::kObject);
  return fits ? whole.find(to_text(key.scalar, arena)) : std::nullopt;
}

Jsonb* part_at_path(Jsonb* whole, std::span<const Jsonb> path, Arena* arena) {
  for (const Jsonb& step : path) {
    const std::optional<size_t> place =
        step.kind == JsonbKind::kNull ? std::nullopt : whole->find(to_text(step.scalar, arena));
    if (!place) return nullptr;
    whole = &whole->parts[*place];
  }
  return whole;
}

// The second argument is a key, a number, or a path.
Value jsonb_part(JsonbArguments& all, Operands& in) {
  if (all[1].kind == JsonbKind::kArray) {
    const Jsonb* const part = part_at_path(all.data(), all[1].parts, in.arena());
    return part != nullptr ? part->value(in.arena()) : Value();
  }
  if (!all[0].is_container()) all[0] = {.kind = JsonbKind::kArray, .parts = {all[0]}};  // As PostgreSQL stores it.
  const std::optional<size_t> place = place_of_key(all[0], all[1], in.arena());
  return place ? all[0].parts[*place].value(in.arena()) : Value();
}

Value jsonb_unquoted(JsonbArguments& all, Operands& in) {
  if (all[0].kind == JsonbKind::kNull) return {};
  if (all[0].kind == JsonbKind::kString) return Value::of_text(to_text(all[0].scalar, in.arena()));
  all[0].print(&in.empty_buffer());
  return in.buffered();
}

Value jsonb_normal_form(JsonbArguments& all, Operands& in) { return all[0].value(in.arena()); }
Value jsonb_containment(JsonbArguments& all, Operands&) { return Value::of_boolean(all[0].contains(all[1])); }

// The second argument lists texts. With kAll, each of them must be a key or a string element, and otherwise one.
template <bool kAll>
Value jsonb_has_keys(JsonbArguments& all, Operands&) {
  const auto is_there = [&whole = all[0]](const Jsonb& key) {
    if (key.kind == JsonbKind::kNull) return kAll;
    return whole.kind == JsonbKind::kObject ? whole.find(key.scalar.text()).has_value() : whole.contains(key);
  };
  return Value::of_boolean(kAll ? std::ranges::all_of(all[1].parts, is_there)
                                : std::ranges::any_of(all[1].parts, is_there));
}

Value jsonb_joined(JsonbArguments& all, Operands& in) {
  Jsonb joined{all[0].kind == JsonbKind::kObject && all[1].kind == JsonbKind::kObject ? JsonbKind::kObject
                                                                                      : JsonbKind::kArray};
  for (Jsonb& each : all) {
    if (each.kind == joined.kind)
      std::ranges::move(each.parts, std::back_inserter(joined.parts));
    else
      joined.parts.push_back(std::move(each));
  }
  joined.sort_members();
  return joined.value(in.arena());
}

Value refuse_scalar(Operands& in) { return in.refuse(0, {"is neither an object nor an array", {}}); }

// The second argument is a number, a key, or a list of keys.
Value jsonb_without(JsonbArguments& all, Operands& in) {
  Jsonb& whole = all[0];
  if (!whole.is_container()) return refuse_scalar(in);
  if (all[1].kind == JsonbKind::kNumber) {
    if (const std::optional<size_t> place = place_of_key(whole, all[1], in.arena()))
      whole.parts.erase(whole.parts.begin() + static_cast<ptrdiff_t>(*place));
    return whole.value(in.arena());
  }
  std::erase_if(whole.parts, [&](const Jsonb& part) {
    const Jsonb name = whole.kind == JsonbKind::kObject ? Jsonb{JsonbKind::kString, Value::of_text(part.key)} : part;
    return name.kind == JsonbKind::kString && all[1].contains(name);
  });
  return whole.value(in.arena());
}

// With only a path, it deletes what is there. The further arguments are a new value, and whether to add a missing one.
Value jsonb_edited(JsonbArguments& all, Operands& in) {
  const std::vector<Jsonb>& path = all[1].parts;
  if (!all[0].is_container()) return refuse_scalar(in);
  Jsonb* const parent =
      path.empty() ? nullptr : part_at_path(all.data(), std::span(path).first(path.size() - 1), in.arena());
  if (parent == nullptr || !parent->is_container()) return all[0].value(in.arena());
  const std::string_view step = to_text(path.back().scalar, in.arena());
  const std::optional<size_t> place = parent->find(step);
  std::vector<Jsonb>& parts = parent->parts;
  if (all.size() == 2) {
    if (place) parts.erase(parts.begin() + static_cast<ptrdiff_t>(*place));
    return all[0].value(in.arena());
  }
  all[2].key = step;
  if (place)
    parts[*place] = all[2];
  else if (all[3].scalar.is_true())
    parts.insert(step.starts_with('-') ? parts.begin() : parts.end(), all[2]);
  parent->sort_members();
  return all[0].value(in.arena());
}

void strip_null_members(Jsonb* whole) {
  if (whole->kind == JsonbKind::kObject)
    std::erase_if(whole->parts, [](const Jsonb& part) { return part.kind == JsonbKind::kNull; });
  for (Jsonb& part : whole->parts) strip_null_members(&part);
}

Value jsonb_without_nulls(JsonbArguments& all, Operands& in) {
  strip_null_members(all.data());
  return all[0].value(in.arena());
}

Value jsonb_kind(JsonbArguments& all, Operands&) {
  constexpr std::string_view kNames[] = {"null", "string", "number", "boolean", "array", "object"};
  return Value::of_text(kNames[static_cast<size_t>(all[0].kind)]);
}

// As in PostgreSQL, an empty array comes before all other values, unless it is a part of one.
Value jsonb_sort_key(JsonbArguments& all, Operands& in) {
  std::string key;
  if (all[0].kind != JsonbKind::kArray || !all[0].parts.empty()) all[0].put_key(&key);
  return Value::of_text(in.arena()->copy("x" + absl::BytesToHexString(key)));
}

// A null element stays JSON's null.
void put_listed(const Jsonb& element, std::string* out) {
  element.kind == JsonbKind::kNull ? void(out->append(kJsonNull)) : element.print(out);
}

// Returns a list of the elements of an array, or of the keys of an object.
template <JsonbKind kWanted>
Value jsonb_listed(JsonbArguments& all, Operands& in) {
  if (all[0].kind != kWanted)
    return in.refuse(0, {kWanted == JsonbKind::kArray ? "is not an array" : "is not an object", {}});
  std::string& out = in.empty_buffer().append("[");
  for (const Jsonb& part : all[0].parts) {
    out.append(&part == all[0].parts.data() ? "" : ",");
    if (kWanted == JsonbKind::kObject)
      put_json_string(part.key, &out);
    else
      put_listed(part, &out);
  }
  out += ']';
  return in.buffered(Type::kJson);
}

// A step of a jsonpath names a member, one element, or with neither of them all elements.
struct JsonbStep {
  std::optional<std::string> key = {};
  std::optional<size_t> place = {};
};

std::optional<JsonbStep> take_jsonb_step(absl::string_view* path) {
  const auto take_until = [path](char end) -> std::optional<absl::string_view> {
    const size_t size = path->find(end);
    if (size == path->npos) return std::nullopt;
    return std::exchange(*path, path->substr(size + 1)).substr(0, size);
  };
  if (absl::ConsumePrefix(path, "[")) {
    const absl::string_view index = absl::StripAsciiWhitespace(take_until(']').value_or(""));
    if (index == "*") return JsonbStep();
    int32_t place = 0;
    const bool is_number = std::ranges::all_of(index, absl::ascii_isdigit) && absl::SimpleAtoi(index, &place);
    return is_number ? std::optional(JsonbStep{.place = place}) : std::nullopt;
  }
  if (absl::ConsumePrefix(path, ".\"")) {
    const std::optional<absl::string_view> key = take_until('"');
    return key && key->find('\\') == key->npos ? std::optional(JsonbStep{std::string(*key)}) : std::nullopt;
  }
  if (!absl::ConsumePrefix(path, ".")) return std::nullopt;
  const auto is_of_key = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '_' || c >= 0x80; };
  const std::string key(path->begin(), std::ranges::find_if_not(*path, is_of_key));
  path->remove_prefix(key.size());
  return key.empty() || absl::ascii_isdigit(key[0]) ? std::nullopt : std::optional(JsonbStep{key});
}

// As in PostgreSQL's lax mode, a key also looks into the elements of an array, and any other value is its own element.
void follow_jsonb_step(const Jsonb& whole, const JsonbStep& step, std::vector<const Jsonb*>* found) {
  const std::span<const Jsonb> elements =
      whole.kind == JsonbKind::kArray ? std::span<const Jsonb>(whole.parts) : std::span<const Jsonb>(&whole, 1);
  for (size_t i = 0; i < elements.size(); ++i) {
    const Jsonb& element = elements[i];
    if (!step.key && step.place.value_or(i) == i) found->push_back(&element);
    if (!step.key || element.kind != JsonbKind::kObject) continue;
    if (const std::optional<size_t> place = element.find(*step.key)) found->push_back(&element.parts[*place]);
  }
}

// The arguments are JSON and a jsonpath.
enum class PathResult : uint8_t { kList, kFirst, kExistence };
template <PathResult kResult>
class JsonbAtPath {
 public:
  bool compile(Operands& in) {
    steps_.clear();
    absl::string_view path = absl::StripAsciiWhitespace({in.text(1).data(), in.text(1).size()});
    absl::ConsumePrefix(&path, "lax ");
    for (bool is_plain = absl::ConsumePrefix(&path, "$"); is_plain;) {
      if (path.empty()) return true;
      const std::optional<JsonbStep> step = take_jsonb_step(&path);
      is_plain = step.has_value();
      if (step) steps_.push_back(*step);
    }
    in.refuse(1, {"is not supported as a jsonpath", "write only keys and indexes, as in $.a.\"b c\"[0] or $.a[*].b"});
    return false;
  }

  Value operator()(Operands& in) {
    if (is_sql_null(in[0])) return {};
    const std::optional<Jsonb> whole = Jsonb::of(in[0], &reader_, in.arena());
    if (!whole) return in.refuse(0, {"is not valid JSON, or has more than 200 levels", {}});
    std::vector<const Jsonb*> found = {&*whole};
    for (const JsonbStep& step : steps_)
      for (const Jsonb* const each : std::exchange(found, {})) follow_jsonb_step(*each, step, &found);
    if (kResult == PathResult::kExistence) return Value::of_boolean(!found.empty());
    if (kResult == PathResult::kFirst) return found.empty() ? Value() : found[0]->value(in.arena());
    std::string& out = in.empty_buffer().append("[");
    for (const Jsonb* const each : found) put_listed(*each, &out.append(each == found[0] ? "" : ","));
    out += ']';
    return in.buffered(Type::kJson);
  }

 private:
  std::vector<JsonbStep> steps_;
  JsonReader reader_;
};

// The arguments are keys and their values. Of equal keys, the last one counts.
class ObjectOfJsonb {
 public:
  Value operator()(Operands& in) {
    Jsonb whole{JsonbKind::kObject};
    for (size_t i = 0; i + 1 < in.size(); i += 2) {
      std::optional<Jsonb> member = Jsonb::of(in[i + 1], &reader_, in.arena());
      if (in[i].is_null() || !member) return in.refuse(i, {"gives an object with a null key or too many levels", {}});
      member->key = to_text(in[i], in.arena());
      whole.parts.push_back(*std::move(member));
    }
    whole.sort_members();
    return whole.value(in.arena());
  }

 private:
  JsonReader reader_;
};

class ParseJson {
 public:
  Value operator()(Operands& in) {
    std::string list = "[" + std::string(in.text(0)) + "]";
    std::ranges::replace_if(
        list, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
    std::vector<Value> values;
    if (!reader_.elements(Value::of_json(in.arena()->copy(list)), in.arena(), &values) || values.size() != 1)
      return in.refuse(0, {"is not valid JSON", "put a string in double quotes"});
    return values[0].is_null() ? Value().spelled(kJsonNull.substr(0, 0)) : values[0];
  }

 private:
  JsonReader reader_;
};

Value lacks_json(Operands& in) { return Value::of_boolean(is_sql_null(in[0])); }

template <Value (*kFunction)(JsonbArguments&, Operands&)>
constexpr auto kOnJsonb = with_state<OnJsonb<kFunction>, Need::kNullable>;

template <PathResult kResult>
constexpr auto kAtPath = with_state<JsonbAtPath<kResult>, Need::kNullable, Need::kSetting>;

constexpr Function kJsonbFunctions[] = {
    internal_function("jsonb_all_at_path", 2, 2, kAtPath<PathResult::kList>),
    internal_function("jsonb_first_at_path", 2, 2, kAtPath<PathResult::kFirst>),
    internal_function("jsonb_has_path", 2, 2, kAtPath<PathResult::kExistence>),
    internal_function("jsonb_part", 2, 2, kOnJsonb<jsonb_part>),
    internal_function("jsonb_unquoted", 1, 1, kOnJsonb<jsonb_unquoted>),
    internal_function("jsonb_normal_form", 1, 1, kOnJsonb<jsonb_normal_form>),
    internal_function("jsonb_containment", 2, 2, kOnJsonb<jsonb_containment>),
    internal_function("jsonb_has_any_key", 2, 2, kOnJsonb<jsonb_has_keys<false>>),
    internal_function("jsonb_has_all_keys", 2, 2, kOnJsonb<jsonb_has_keys<true>>),
    internal_function("jsonb_joined", 2, 2, kOnJsonb<jsonb_joined>),
    internal_function("jsonb_without", 2, 2, kOnJsonb<jsonb_without>),
    internal_function("jsonb_without_path", 2, 2, kOnJsonb<jsonb_edited>),
    internal_function("jsonb_edited", 4, 4, kOnJsonb<jsonb_edited>),
    internal_function("jsonb_without_nulls", 1, 1, kOnJsonb<jsonb_without_nulls>),
    internal_function("jsonb_kind", 1, 1, kOnJsonb<jsonb_kind>),
    internal_function("jsonb_sort_key", 1, 1, kOnJsonb<jsonb_sort_key>),
    internal_function("jsonb_element_list", 1, 1, kOnJsonb<jsonb_listed<JsonbKind::kArray>>),
    internal_function("jsonb_key_list", 1, 1, kOnJsonb<jsonb_listed<JsonbKind::kObject>>),
    internal_function("jsonb_of_pairs", 2, kAnyCount, with_state<ObjectOfJsonb, Need::kNullable>),
    internal_function("json_of_text", 1, 1, with_state<ParseJson, Need::kText>),
    internal_function("lacks_json", 1, 1, by_row<lacks_json, Need::kNullable>),
};
}  // namespace

std::span<const Function> jsonb_functions() { return kJsonbFunctions; }
}  // namespace rs::rows
