#include "spark/stages/datum.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "format/text/python_text.h"

namespace rs::spark {
namespace {
using DatumKind = Datum::Kind;

void set_member(const std::string& name, Datum part, Datum* object) {
  const auto found = std::ranges::find(object->names, name);
  if (found != object->names.end()) {
    object->parts[static_cast<size_t>(found - object->names.begin())] = std::move(part);
    return;
  }
  object->names.push_back(name);
  object->parts.push_back(std::move(part));
}

// True if a name such as user.id refers to a part of one of the object's members.
bool is_inside_member(const std::string& name, const Datum& object) {
  const size_t end = name.find_first_of(".[");
  return end != name.npos && std::ranges::count(object.names, name.substr(0, end)) > 0;
}

// Returns a Column of MAP<STRING, VARIANT>.
std::string member_map(const Datum& datum) {
  if (datum.kind == DatumKind::kMerged) {
    RS_CHECK(datum.objects.size() == 2 && !datum.names.empty(), "a join merges two objects under a prefix");
    const std::vector<std::string> keys(datum.names.begin() + 1, datum.names.end());
    return absl::StrCat("merged_members(", member_map(datum.objects[0]), ", ", member_map(datum.objects[1]), ", ",
                        python_str(datum.names[0]), ", ", python_strs(keys), ")");
  }
  if (datum.kind != DatumKind::kObject) return "json_map(" + as_text(value_of(datum)).argument() + ")";
  std::vector<std::string> maps;
  for (const Datum& object : datum.objects) maps.push_back(member_map(object));
  std::string map = maps.empty() ? "json_map(F.lit(None))" : maps[0];
  if (maps.size() > 1) map = call(Type::kNull, "F.map_concat", maps).code;
  for (size_t i = 0; i < datum.parts.size(); ++i)
    map = absl::StrCat("with_member(", map, ", name=", python_str(datum.names[i]),
                       ", text=", as_json_text(value_of(datum.parts[i])).code, ")");
  return map;
}

std::optional<Value> as_struct_field(const Datum& part) {
  return part.kind == DatumKind::kNested ? std::optional(part.value) : as_json_member(value_of(part));
}

// Spark's to_json() writes the object if it spells all members correctly.
Value object_text(const Datum& object) {
  RS_CHECK(object.has_known_members() && object.names.size() == object.parts.size(), "each member has a name");
  const bool is_struct =
      std::ranges::all_of(object.parts, [](const Datum& part) { return as_struct_field(part).has_value(); });
  std::string members;
  for (size_t i = 0; i < object.parts.size(); ++i) {
    const Value value =
        is_struct ? as_struct_field(object.parts[i]).value_or(Value()) : as_json_text(value_of(object.parts[i]));
    absl::StrAppend(&members, i > 0 ? ", " : "", python_str(object.names[i]), ": ", value.code);
  }
  return call(Type::kText, is_struct ? "json_of_values" : "json_of_texts", {"{" + members + "}"});
}

bool may_need_quotes(const Value& value, CsvDialect dialect) {
  const bool is_text = value.type == Type::kText || value.type == Type::kCell || value.type == Type::kJson;
  return is_text || (dialect.separator == ':' && value.type == Type::kTime);
}

Value row_text(const Datum& row) {
  std::vector<std::string> cells;
  for (const Datum& part : row.parts) {
    const Value value = value_of(part), text = as_text(value);
    const bool is_quoted = row.dialect.quote != '\0' && may_need_quotes(value, row.dialect);
    cells.push_back(is_quoted ? "quoted_cell(" + text.argument() + dialect_arguments(row.dialect) + ")"
                              : text.argument());
  }
  cells.insert(cells.begin(), python_str({&row.dialect.separator, 1}));
  return call(Type::kText, "joined_cells", cells);
}
}  // namespace

Datum edited_object(std::vector<Datum> objects, const std::vector<std::string>& names, std::vector<Datum> parts) {
  RS_CHECK(names.size() == parts.size(), "each column has a name");
  if (objects.size() == 1 && parts.empty()) return std::move(objects[0]);
  Datum object{.kind = DatumKind::kObject, .objects = std::move(objects)};
  if (object.objects.size() == 1 && object.objects[0].has_known_members() &&
      std::ranges::none_of(names, [&](const std::string& name) { return is_inside_member(name, object.objects[0]); }))
    object = Datum(object.objects[0]);
  for (size_t i = 0; i < names.size(); ++i) set_member(names[i], std::move(parts[i]), &object);
  return object;
}

Datum merged_object(Datum left, Datum right, const std::string& prefix, const std::vector<std::string>& keys) {
  if (!left.has_known_members() || !right.has_known_members()) {
    Datum merged{.kind = DatumKind::kMerged, .names = keys, .objects = {std::move(left), std::move(right)}};
    merged.names.insert(merged.names.begin(), prefix);
    return merged;
  }
  const std::vector<std::string> taken = left.names;
  for (size_t i = 0; i < right.names.size(); ++i) {
    const std::string& name = right.names[i];
    const bool repeats = std::ranges::count(taken, name) > 0;
    if (!repeats || std::ranges::count(keys, name) == 0)
      set_member(repeats ? prefix + name : name, std::move(right.parts[i]), &left);
  }
  return left;
}

Value value_of(const Datum& datum) {
  switch (datum.kind) {
    case DatumKind::kValue:
      return datum.value;
    case DatumKind::kNested: {
      Value json = call(Type::kJson, "F.to_variant_object", {datum.value.argument()});
      json.name = datum.value.name;
      return json;
    }
    case DatumKind::kTuple:
      return row_text({.kind = DatumKind::kRow, .parts = datum.parts, .dialect = {'\t', '\0'}});
    case DatumKind::kRow:
      return row_text(datum);
    default:
      return datum.has_known_members() ? object_text(datum) : call(Type::kText, "F.to_json", {member_map(datum)});
  }
}

Value line_of(const Datum& datum) { return as_text(value_of(datum)); }

void for_each_value(Datum* datum, const std::function<void(Value&)>& visit) {
  if (datum->kind == DatumKind::kValue || datum->kind == DatumKind::kNested) visit(datum->value);
  for (Datum& part : datum->parts) for_each_value(&part, visit);
  for (Datum& object : datum->objects) for_each_value(&object, visit);
}

std::string dialect_arguments(CsvDialect dialect) {
  std::string arguments;
  if (dialect.separator != ',') arguments += ", separator=" + python_str({&dialect.separator, 1});
  if (dialect.quote != '"') arguments += ", quote=" + python_str({&dialect.quote, dialect.quote == '\0' ? 0U : 1U});
  return arguments;
}
}  // namespace rs::spark
