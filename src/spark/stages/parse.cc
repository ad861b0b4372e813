// Translates the Parse steps of a row program.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "spark/functions/line_formats.h"
#include "spark/stages/steps.h"

namespace rs::spark {
namespace {
using FormatKind = rows::InputFormat::Kind;

// Returns the outermost objects that are complete, whether they span lines, share one, or form an array.
std::vector<std::string_view> records_of(std::string_view sample) {
  std::vector<std::string_view> records;
  for (size_t at = 0, begin = 0, depth = 0; at < sample.size(); ++at) {
    if (sample[at] == '"' && depth > 0) {
      for (++at; at < sample.size() && sample[at] != '"';) at += sample[at] == '\\' ? 2 : 1;
    } else if (sample[at] == '{' && depth++ == 0) {
      begin = at;
    } else if (sample[at] == '}' && depth > 0 && --depth == 0) {
      records.push_back(sample.substr(begin, at + 1 - begin));
    }
  }
  return records;
}

// The kinds of value that the records of a sample have at a path.
struct SampledKinds {
  bool text = false, integer = false, fraction = false, boolean = false, nested = false;

  SampledKinds(const JsonPath& path, std::string_view sample) {
    rows::JsonReader reader(path);
    rows::Arena arena;
    for (const std::string_view record : records_of(sample)) {
      rows::Value member;
      if (!reader.member(rows::Value::of_json(record), &arena, &member)) continue;
      text |= member.type == rows::Type::kText;
      integer |= member.type == rows::Type::kInteger;
      fraction |= member.is_number() && member.type != rows::Type::kInteger;
      boolean |= member.type == rows::Type::kBoolean;
      nested |= member.type == rows::Type::kJson;
    }
  }
  bool is_scalar() const { return !nested && (text || integer || fraction || boolean); }
  // Spark converts a VARIANT slowly, so a member that is always a number or always a string is read as a STRING.
  Type type() const {
    if (boolean || nested || text == (integer || fraction)) return Type::kJson;
    return text ? Type::kText : Type::kCell;
  }
};

// A path such as user.id also finds the member that is named so. Returns that name, or nothing if there is an index.
std::string dotted_name(std::span<const JsonStep> path) {
  if (path.size() < 2 || std::ranges::any_of(path, [](const JsonStep& step) { return step.index >= 0; })) return "";
  return absl::StrJoin(path, ".", [](std::string* out, const JsonStep& step) { *out += step.name; });
}

// For a.b.c[0], returns "a.b" and "a.b.c".
std::vector<std::string> dotted_beginnings(const JsonPath& path) {
  std::vector<std::string> names;
  for (size_t steps = 2; steps <= path.size() && path[steps - 1].index < 0; ++steps)
    names.push_back(dotted_name(std::span(path).first(steps)));
  return names;
}

using MemberTypes = std::map<std::string, Type>;

// What a job reads of the records of a JSON source.
struct Members {
  MemberTypes types = {};
  std::set<std::string> fractions = {};  // The members in which the sample has numbers that are not whole.
  bool are_scalars = true;

  void add(const rows::Parse& parse, std::string_view sample) {
    for (const rows::ParsedColumn& column : parse.columns) {
      if (column.path.empty() || column.path[0].index >= 0) continue;
      const SampledKinds kinds(column.path, sample);
      const std::string& name = column.path[0].name;
      const bool is_nested = column.path.size() > 1 || (types.contains(name) && types[name] == Type::kJson);
      types[name] = is_nested ? Type::kJson : kinds.type();
      for (const std::string& dotted : dotted_beginnings(column.path)) types[dotted] = Type::kJson;
      if (kinds.fraction) fractions.insert(name);
      are_scalars &= kinds.is_scalar();
    }
  }
  bool has_variant() const {
    return std::ranges::any_of(types, [](const auto& member) { return member.second == Type::kJson; });
  }
};

std::string schema_text(const MemberTypes& types) {
  return absl::StrJoin(types, ", ", [](std::string* out, const auto& member) {
    const bool is_word = !member.first.empty() && std::ranges::all_of(member.first, [](char c) {
      return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
    });
    absl::StrAppend(out, is_word ? member.first : "`" + absl::StrReplaceAll(member.first, {{"`", "``"}}) + "`",
                    member.second == Type::kJson ? " VARIANT" : " STRING");
  });
}

// The value at the steps of `path` from `first` on.
Value value_at(const Value& json, const JsonPath& path, size_t first, const char* function = "json_or_null") {
  std::vector<std::string> arguments = {json.argument()};
  for (const JsonStep& step : std::span(path).subspan(first))
    arguments.push_back(step.index >= 0 ? absl::StrCat(step.index) : python_str(step.name));
  return call(Type::kJson, function, arguments);
}

// The value at a path that starts with a name, in a record whose members are the columns with this prefix. A nested
// value takes precedence over a dotted key, even if it is a null of JSON.
Value value_in_members(const std::string& prefix, const JsonPath& path) {
  const Value first = column_value(prefix + path[0].name, Type::kJson);
  std::vector<std::string> choices = {value_at(first, path, 1, "json_within").code};
  for (const std::string& name : dotted_beginnings(path))
    choices.push_back(value_at(column_value(prefix + name, Type::kJson), path, choices.size() + 1, "json_within").code);
  return choices.size() == 1 ? value_at(first, path, 1) : value_at(call(Type::kJson, "F.coalesce", choices), {}, 0);
}

class ParseTranslator {
 public:
  ParseTranslator(const rows::Parse& parse, const StepOptions& options, Frame* frame, std::span<Datum> slots)
      : parse_(parse), options_(options), frame_(*frame), slots_(slots), from_(slots[parse.from]) {}

  Status translate() {
    if (parse_.format.kind == FormatKind::kTyped) {
      read_tuple();
    } else if (parse_.format.kind == FormatKind::kCsv) {
      read_csv();
    } else if (parse_.format.kind != FormatKind::kJson) {
      return read_line_format();
    } else if (from_.has_known_members()) {
      read_known_members();
    } else {
      read_json();
    }
    return Ok();
  }

 private:
  bool is_line() const { return parse_.from == rows::kLineSlot; }
  std::string name_of(const rows::ParsedColumn& column) const {
    const auto found = options_.names.find(column.slot);
    if (found != options_.names.end()) return found->second;
    return column.path.empty() ? absl::StrCat("column ", column.position + 1) : column.path.back().name;
  }
  void set(const rows::ParsedColumn& column, Value value) {
    value.name = name_of(column);
    slots_[column.slot] = Datum::of(std::move(value));
  }

  void read_tuple() {
    RS_CHECK(from_.kind == Datum::Kind::kTuple, "the previous verb emits typed lines");
    for (const rows::ParsedColumn& column : parse_.columns) {
      RS_CHECK(column.position < from_.parts.size(), "the planner knows the width of the line");
      slots_[column.slot] = from_.parts[column.position];
    }
  }

  // Unlike a cell of a table, a field of a plain line keeps its spaces.
  void read_field() {
    for (const rows::ParsedColumn& column : parse_.columns) {
      const std::string line = as_text(value_of(from_)).argument(), number = absl::StrCat(column.position + 1);
      const char* const function = parse_.format.dialect.quote == '\0' ? "tsv_field" : "csv_field";
      set(column, frame_.add_column(name_of(column), call(Type::kText, function, {line, number}), true));
    }
  }

  // The source has split its own records. Other text may not be UTF-8, so its bytes are split.
  void read_csv() {
    const CsvDialect dialect = parse_.format.dialect;
    if (options_.on_fields) return read_field();
    const bool is_source = frame_.cells && is_line() && dialect == frame_.cell_dialect &&
                           (parse_.format.width == 0 || parse_.format.width == frame_.cell_count);
    const std::string cells = python_str(is_source ? frame_.cells.value_or("") : frame_.new_column("cells"));
    if (!is_source) {
      const std::string text = as_text(value_of(from_)).argument();
      if (is_line()) frame_.apply("where", {"has_text(" + text + ")"});
      frame_.put(absl::StrCat(frame_.variable, " = with_cells(", frame_.variable, ", ", text, ", ", cells,
                              parse_.format.width > 0 ? absl::StrCat(", width=", parse_.format.width) : "",
                              dialect_arguments(dialect), ")"));
    }
    std::vector<Value> values;
    for (const rows::ParsedColumn& column : parse_.columns) {
      const bool keeps_spaces = column.mark == DecimalMark::kText;
      const std::string cell =
          absl::StrCat("csv_cell(", cells, ", ", column.position, dialect_arguments({.quote = dialect.quote}),
                       keeps_spaces ? ", keeps_spaces=True)" : ")");
      Value& value = values.emplace_back(computed(Type::kCell, is_source ? cell : "from_byte_view(" + cell + ")"));
      value.mark = keeps_spaces ? DecimalMark::kPlain : column.mark;
      value.name = name_of(column);
    }
    frame_.add_columns(&values, true);
    for (size_t i = 0; i < values.size(); ++i) set(parse_.columns[i], values[i]);
  }

  void read_known_members() {
    const auto member = [this](const std::string& name) -> const Datum* {
      const auto found = std::ranges::find(from_.names, name);
      return found == from_.names.end() ? nullptr : &from_.parts[static_cast<size_t>(found - from_.names.begin())];
    };
    for (const rows::ParsedColumn& column : parse_.columns) {
      const JsonPath& path = column.path;
      const Datum* const first = path.empty() ? &from_ : member(path[0].name);
      const Datum* const whole = path.size() < 2 ? first : member(dotted_name(path));
      if (path.size() > 1 && first != nullptr && value_of(*first).type == Type::kJson)
        set(column, frame_.add_column(name_of(column), value_at(value_of(*first), path, 1)));
      else
        slots_[column.slot] = whole != nullptr ? *whole : Datum();
    }
  }

  // Makes a column of each member, and returns the prefix of their names.
  std::string put_members(const Value& text, const MemberTypes& types, bool keeps_spelling) {
    std::string prefix;
    const auto is_taken = [&](const auto& member) { return frame_.has_column(prefix + member.first); };
    for (size_t number = 2; std::ranges::any_of(types, is_taken); ++number) prefix = absl::StrCat("json", number, "_");
    std::vector<std::string> arguments = {frame_.variable, python_str(schema_text(types))};
    if (text.column != "line") arguments.push_back("text=" + text.argument());
    if (!prefix.empty()) arguments.push_back("prefix=" + python_str(prefix));
    if (keeps_spelling) arguments.emplace_back("exact=True");
    frame_.assign("json_members", arguments);
    for (const auto& [name, type] : types) frame_.reserve(prefix + name);
    return prefix;
  }

  void read_json() {
    const bool is_read = !frame_.member_types.empty() && is_line();
    const Value text = as_text(value_of(from_));
    const bool is_record = frame_.has_records && text.column == "line";
    Members members{.types = is_read ? frame_.member_types : MemberTypes()};
    if (!is_read) members.add(parse_, is_record ? frame_.source.sample : std::string_view());
    // A number keeps its spelling only as a string. That is harmless unless it is written as JSON again.
    const bool keeps_spelling =
        !members.has_variant() || options_.on_fields || (members.are_scalars && !frame_.keeps_json_types);
    if (!keeps_spelling)
      for (const std::string& name : members.fractions) members.types[name] = Type::kJson;
    const MemberTypes& types = members.types;
    if (is_line() && !is_read && !is_record) frame_.apply("where", {"has_text(" + text.argument() + ")"});
    const bool has_index = std::ranges::any_of(parse_.columns, [](const rows::ParsedColumn& column) {
      return !column.path.empty() && column.path[0].index >= 0;
    });
    const bool parses = !is_read && (!types.empty() || (!has_index && !is_record && from_.kind == Datum::Kind::kValue));
    const std::string prefix =
        parses ? put_members(text, types, keeps_spelling && (options_.on_fields || !members.fractions.empty())) : "";

    for (const rows::ParsedColumn& column : parse_.columns) {
      const JsonPath& path = column.path;
      if (path.empty()) {
        slots_[column.slot] = from_;
        continue;
      }
      const bool is_element = path[0].index >= 0;
      Value value = is_element ? call(Type::kJson, "F.parse_json", {text.argument()})
                               : column_value(prefix + path[0].name, types.at(path[0].name));
      if (value.type == Type::kJson) value = is_element ? value_at(value, path, 0) : value_in_members(prefix, path);
      set(column, path.size() > 1 || is_element ? frame_.add_column(name_of(column), value) : value);
    }
  }

  Status read_line_format() {
    RS_ASSIGN_OR_RETURN(text, parse_text(parse_.format, as_text(value_of(from_)), is_line()));
    const Value parsed = frame_.add_column("parsed", computed(Type::kText, text.code), true);
    // Spark would drop a column that nothing uses, and with it the check of the line.
    frame_.apply("where",
                 {text.skips_blank ? parsed.code + ".isNotNull()" : "is_evaluated(" + parsed.argument() + ")"});
    std::vector<Value> values;
    for (const rows::ParsedColumn& column : parse_.columns) {
      RS_ASSIGN_OR_RETURN(value, parsed_column(parse_.format, parsed, column));
      value.name = name_of(column);
      values.push_back(std::move(value));
    }
    frame_.add_columns(&values, true);
    for (size_t i = 0; i < values.size(); ++i) set(parse_.columns[i], values[i]);
    return Ok();
  }

  const rows::Parse& parse_;
  const StepOptions& options_;
  Frame& frame_;
  const std::span<Datum> slots_;
  const Datum from_;
};
}  // namespace

Status translate_parse(const rows::Parse& parse, const StepOptions& options, Frame* frame, std::span<Datum> slots) {
  return ParseTranslator(parse, options, frame, slots).translate();
}

bool use_json_reader(const rows::Program& program, std::span<const rows::Slot> results, Frame* frame) {
  if (!frame->source.parses_json || std::ranges::count(results, rows::kLineSlot) > 0) return false;
  Members members;
  for (const rows::Step& step : program.steps) {
    if (std::ranges::count(rows::slots_read(step), rows::kLineSlot) == 0) continue;
    const auto* parse = std::get_if<rows::Parse>(&step);
    const auto is_member = [](const rows::ParsedColumn& column) {
      return !column.path.empty() && column.path[0].index < 0;
    };
    if (parse == nullptr || parse->format.kind != FormatKind::kJson || !std::ranges::all_of(parse->columns, is_member))
      return false;
    members.add(*parse, frame->source.sample);
  }
  MemberTypes& types = members.types;
  if (types.empty() || types.contains("line") || (members.has_variant() && !members.fractions.empty())) return false;
  frame->stages.json_members[frame->input] =
      python_str(schema_text(types)) + (members.fractions.empty() ? "" : ", exact=True");
  for (const auto& [name, type] : types) frame->reserve(name);
  frame->member_types = std::move(types);
  return true;
}
}  // namespace rs::spark
