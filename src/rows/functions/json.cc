// Functions of arrays and objects. They also accept a text that holds one.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/rules.h"
#include "format/json/scanner.h"
#include "format/json/text.h"
#include "format/table/json_records.h"
#include "format/text/json_field.h"
#include "rows/formats/format.h"
#include "rows/functions/entries.h"
#include "rows/functions/groups.h"
#include "rows/functions/row_kernel.h"
#include "rows/functions/settings.h"
#include "rows/value/characters.h"

namespace rs::rows {
namespace {
template <bool kAsText>
class ExtractMember {
 public:
  bool compile(Operands& in) {
    const std::optional<JsonPath> path = member_path(in.text(1));
    if (path)
      reader_.emplace(*path);
    else
      in.refuse(1, {"is not a path", "write a key, or a path such as '$.user.id' or '$.items[0]'"});
    return path.has_value();
  }

  Value operator()(Operands& in) {
    RS_CHECK(reader_.has_value(), "the path is compiled before the first row");
    Value member;
    if (!reader_->member(in[0], in.arena(), &member)) {
      const bool looks_like_json = in[0].type >= Type::kText && in.text(0).find_first_of("{[") == 0;
      return looks_like_json ? in.refuse(0, {"is not valid JSON", "use try_cast(COLUMN as json) to get null for it"})
                             : Value();
    }
    return kAsText && !member.is_null() ? Value::of_text(to_text(member, in.arena())) : member;
  }

 private:
  std::optional<JsonReader> reader_;
};

// The base of the functions whose first argument is an array.
class ArrayBody {
 protected:
  bool read(Operands& in) {
    elements_.clear();
    return reader_.elements(in[0], in.arena(), &elements_);
  }
  static Value refuse_other(Operands& in) {
    if (is_missing(in[0])) return {};
    return in.refuse(
        0, {"is not an array", in[0].type == Type::kJson ? "name a member of the object, as in COLUMN.items"
                                                         : "string_split(COLUMN, ',') makes an array of a text"});
  }
  Value holds(const Value& wanted) const {
    const auto is_wanted = [&](const Value& element) { return !element.is_null() && equal(element, wanted); };
    return Value::of_boolean(std::ranges::any_of(elements_, is_wanted));
  }
  Value count() const { return Value::of_integer(static_cast<int64_t>(elements_.size())); }

  std::vector<Value> elements_;

 private:
  JsonReader reader_;
};

struct LengthOf : ArrayBody {
  Value operator()(Operands& in) {
    if (in[0].type == Type::kJson) return read(in) ? count() : refuse_other(in);
    return Value::of_integer(static_cast<int64_t>(count_characters(to_text(in[0], in.arena()))));
  }
};

struct ArrayLength : ArrayBody {
  Value operator()(Operands& in) { return read(in) ? count() : refuse_other(in); }
};

struct ArrayContains : ArrayBody {
  Value operator()(Operands& in) { return read(in) ? holds(in[1]) : refuse_other(in); }
};

struct ContainsPart : ArrayBody {
  Value operator()(Operands& in) {
    if (in[0].type == Type::kJson && read(in)) return holds(in[1]);
    const std::string_view text = to_text(in[0], in.arena());
    return Value::of_boolean(find_part(text, to_text(in[1], in.arena())) != text.npos);
  }
};

struct JoinElements : ArrayBody {
  Value operator()(Operands& in) {
    if (!read(in)) return refuse_other(in);
    std::erase_if(elements_, [](const Value& element) { return element.is_null(); });
    std::string& out = in.empty_buffer();
    for (size_t i = 0; i < elements_.size() && !in.is_too_long(out.size()); ++i)
      out.append(i > 0 ? in.text(1) : "").append(to_text(elements_[i], in.arena()));
    return in.buffered();
  }
};

class ElementAt : ArrayBody {
 public:
  Value operator()(Operands& in) {
    const std::optional<Value> index = as_number(in[1]);
    if (in[0].type >= Type::kText && in.text(0).starts_with('{')) return member(in);
    if (!read(in)) return refuse_other(in);
    if (index && index->is_null()) return {};
    if (!index || index->type != Type::kInteger) return in.refuse(1, {"is not a whole number", {}});
    const int64_t size = count().integer, at = index->integer < 0 ? size + index->integer : index->integer - 1;
    return at >= 0 && at < size ? elements_[static_cast<size_t>(at)] : Value();
  }

 private:
  Value member(Operands& in) {
    const std::string_view key = to_text(in[1], in.arena());
    if (!members_ || key != key_) {
      key_ = key;
      members_.emplace(JsonPath{{key_}});
    }
    Value found;
    return members_->member(in[0], in.arena(), &found) ? found : in.refuse(0, why_not(Type::kJson, in[0]));
  }

  std::string key_;
  std::optional<JsonReader> members_;  // Finds key_.
};

struct IntegerSeries {
  Value operator()(Operands& in) const {
    const int64_t last = in.integer(1), step = in.size() > 2 ? in.integer(2) : 1;
    if (step == 0) return in.refuse(2, {"is not a step", "use a number other than zero"});
    std::string& out = in.empty_buffer().append("[");
    for (int64_t next = in.integer(0); (step > 0 ? next <= last : next >= last) && !in.is_too_long(out.size());) {
      out.append(out.size() > 1 ? "," : "").append(std::to_string(next));
      if (__builtin_add_overflow(next, step, &next)) break;
    }
    out += ']';
    return in.buffered(Type::kJson);
  }
};

template <bool kRefuses>
class CastToJson {
 public:
  Value operator()(Operands& in) {
    if (in[0].type != Type::kText && in[0].type != Type::kCell) return in[0];
    Value ignored;
    if (!reader_.member(in[0], in.arena(), &ignored))
      return kRefuses && !is_missing(in[0]) ? in.refuse(0, why_not(Type::kJson, in[0])) : Value();
    // In valid JSON these bytes occur only between tokens, and the value must fit on one line.
    std::string& out = in.empty_buffer().append(in.text(0));
    std::erase_if(out, [](char c) { return c == '\n' || c == '\r' || c == '\t'; });
    out.erase(0, out.find_first_of("{["));
    return in.buffered(Type::kJson);
  }

 private:
  JsonReader reader_{JsonPath{{"any"}}};
};

// Merges the records of a join. The arguments are two objects, a prefix, and any number of keys. A member of the second
// object whose name the first has too is left out if it is one of the keys, and otherwise gets the prefix.
class JoinObjects {
 public:
  Value operator()(Operands& in) {
    std::string& out = in.empty_buffer().append("{");
    names_.clear();
    for (size_t side = 0; side < 2; ++side) {
      const std::string_view object = in[side].is_null() ? "{}" : in.text(side);
      if (!scanner_.scan_children(object, &children_) || scanner_.whole().kind != JsonSpan::Kind::kObject) continue;
      RS_CHECK(children_.size() % 2 == 0, "each key has a value");
      for (size_t i = 0; i < children_.size(); i += 2) {
        const std::string_view quoted = children_[i].in(object), name = name_of(quoted, in.arena());
        if (side == 0) names_.push_back(name);
        const bool repeats = side == 1 && std::ranges::binary_search(names_, name);
        if (repeats && is_key(name, in)) continue;
        out.append(out.size() > 1 ? ",\"" : "\"").append(repeats ? in.text(2) : "").append(quoted.substr(1));
        out.append(":").append(children_[i + 1].in(object));
      }
      if (side == 0) std::ranges::sort(names_);
    }
    out += '}';
    return in.buffered(Type::kJson);
  }

 private:
  static std::string_view name_of(std::string_view quoted, Arena* arena) {
    const std::string_view name = quoted.substr(1, quoted.size() - 2);
    return name.find('\\') == name.npos ? name : arena->commit(unescape_json(name, arena->reserve(name.size())));
  }
  static bool is_key(std::string_view name, const Operands& in) {
    for (size_t i = 3; i < in.size(); ++i)
      if (in.text(i) == name) return true;
    return false;
  }

  JsonScanner scanner_{std::vector<JsonPath>()};
  std::vector<JsonSpan> children_;
  std::vector<std::string_view> names_;  // Of the first object.
};

// fits_columns(record, path, ...) is true, or refuses a record of which these columns would lose a value.
class FitsColumns {
 public:
  bool compile(Operands& in) {
    paths_.clear();
    for (size_t i = 1; i < in.size(); ++i) paths_.emplace(in.text(i), 0);
    return true;
  }
  Value operator()(Operands& in) {
    std::string lost;
    ++record_;
    const bool is_listed = visit_json_leaves(in.text(0), [&](std::string_view path, std::string_view value) {
      if (lost.empty() && value != "null" && !takes_column(path)) put_json_string(path, &lost);
    });
    if (is_listed && lost.empty()) return Value::of_boolean(true);
    return in.refuse(
        0, {"has " + (lost.empty() ? "a key" : "the key " + lost) + ", for which the CSV header has no column",
            "the header comes from the first records; `select` the columns, or on finite input add keys=all after the "
            "sink"});
  }

 private:
  // A column holds one value, so the keys "a.b" and "a": {"b": ...} compete for it.
  bool takes_column(std::string_view path) {
    RS_CHECK(record_ > 0, "zero marks a column that no record has used");
    const auto column = paths_.find(path);
    return column != paths_.end() && std::exchange(column->second, record_) != record_;
  }

  std::map<std::string, uint64_t, std::less<>> paths_;  // With the last record that had a value for each.
  uint64_t record_ = 0;
};

// fits_members(record, name, ...) is the same for columns that each hold a whole member of the record.
class FitsMembers {
 public:
  bool compile(Operands& in) {
    names_.clear();
    for (size_t i = 1; i < in.size(); ++i) names_.emplace(in.text(i));
    return true;
  }
  Value operator()(Operands& in) {
    members_.clear();
    if (!in.text(0).starts_with('{') || !scanner_.scan_children(in.text(0), &members_)) return Value::of_boolean(true);
    RS_CHECK(members_.size() % 2 == 0, "each key has a value");
    for (size_t i = 0; i < members_.size(); i += 2) {
      const std::string_view key = members_[i].in(in.text(0));
      name_.resize(key.size());
      const std::string_view name(name_.data(), unescape_json(key.substr(1, key.size() - 2), name_.data()));
      if (members_[i + 1].kind != JsonSpan::Kind::kNull && !names_.contains(name))
        return in.refuse(0,
                         {"has the key " + std::string(key) + ", for which the CSV header has no column",
                          "the header comes from the first schemas; select the columns: ... | select A,B > csv:FILE"});
    }
    return Value::of_boolean(true);
  }

 private:
  std::set<std::string, std::less<>> names_;
  JsonScanner scanner_{std::vector<JsonPath>()};
  std::vector<JsonSpan> members_;
  std::string name_;
};

constexpr Function kJsonFunctions[] = {
    {"fits_columns",
     2,
     kAnyCount,
     {},
     Type::kBoolean,
     with_state<FitsColumns, Need::kText, Need::kSetting>,
     &Rules::flattens_records},
    {"fits_members",
     2,
     kAnyCount,
     {},
     Type::kBoolean,
     with_state<FitsMembers, Need::kText, Need::kSetting>,
     &Rules::flattens_records},
    original({Topic::kText, "length(x)", "text -> bigint", "the characters of a text, or elements of an array",
              "length('K\u00f6ln')", "character_length"},
             with_state<LengthOf, Need::kAny>),
    {"len", 1, 1, {}, Type::kInteger, with_state<LengthOf, Need::kAny>},
    {"char_length", 1, 1, {}, Type::kInteger, with_state<LengthOf, Need::kAny>},
    {"array_length", 1, 1, {}, Type::kInteger, with_state<ArrayLength, Need::kAny>},
    {"json_array_length", 1, 1, {}, Type::kInteger, with_state<ArrayLength, Need::kAny>},
    original({Topic::kText, "contains(text, part)", "text, text -> boolean", "true if the part occurs in the text",
              "contains('raincoat', 'coat')"},
             with_state<ContainsPart, Need::kAny>),
    original({Topic::kLists, "list_contains(array, x)", "list(T), T -> boolean", "true if an element equals x",
              "list_contains([1, 2], 2)", "array_has"},
             with_state<ArrayContains, Need::kAny>),
    {"array_contains", 2, 2, {}, Type::kBoolean, with_state<ArrayContains, Need::kAny>},
    {"list_has", 2, 2, {}, Type::kBoolean, with_state<ArrayContains, Need::kAny>},
    original(
        {Topic::kLists, "list_extract(array, n)", "list(T), integer -> T", "the nth element, from 1; -1 is the last",
         "list_extract([5, 6, 7], -1)", "array_extract list_element struct_extract"},
        with_state<ElementAt, Need::kAny>),
    original({Topic::kLists, "array_to_string(array, separator)", "list(T), text -> text", "joins the elements",
              "array_to_string([1, 2], '+')"},
             with_state<JoinElements, Need::kAny, Need::kText>),
    {"generate_series",
     2,
     3,
     {Topic::kLists, "generate_series(a, b[, step])", "integer, integer[, integer] -> list(bigint)",
      "an array of the whole numbers from a to b", "generate_series(1, 5, 2)"},
     Type::kJson,
     with_state<IntegerSeries, Need::kInteger>,
     &Rules::has_series},
    original({Topic::kJson, "json_extract(json, '$.a[0]')", "json, path -> any", "the value at the path, or null",
              "json_extract('{\"a\": [4, 5]}', '$.a[0]')", "json_extract_path json_query"},
             with_state<ExtractMember<false>, Need::kAny, Need::kSetting>),
    original({Topic::kJson, "json_extract_string(json, path)", "json, path -> text", "the same, as text",
              "json_extract_string('{\"a\": \"x\"}', '$.a')", "json_extract_path_text json_value"},
             with_state<ExtractMember<true>, Need::kAny, Need::kSetting>),
    {"join_objects", 3, kAnyCount, {}, {}, with_state<JoinObjects, Need::kNullable, Need::kNullable, Need::kText>},
    {"cast_json", 1, 1, {}, {}, with_state<CastToJson<true>, Need::kAny>},
    {"try_cast_json", 1, 1, {}, {}, with_state<CastToJson<false>, Need::kAny>},
};
}  // namespace

std::optional<JsonPath> member_path(std::string_view text) {
  if (text.starts_with('/')) return std::nullopt;
  if (text == "$") return JsonPath();
  if (text.starts_with("$.") || text.starts_with("$["))
    return parse_json_path("." + std::string(text.substr(text[1] == '.' ? 2 : 1)));
  if (text.starts_with('.')) return parse_json_path(text);
  const bool is_index = !text.empty() && text.size() < 10 && text.find_first_not_of("0123456789") == text.npos;
  if (is_index) return parse_json_path(".[" + std::string(text) + "]");
  return JsonPath{{std::string(text)}};
}

std::span<const Function> json_functions() { return kJsonFunctions; }
}  // namespace rs::rows
