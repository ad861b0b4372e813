// Translates the Parse steps of a row program.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "spark/functions/line_formats.h"
#include "spark/stages/steps.h"

namespace rs::spark {
namespace {
using FormatKind = rows::InputFormat::Kind;

// Spark converts a VARIANT slowly, so a member that has one kind of value in the sample is read as a STRING. Only the
// reader of files (`is_exact`) keeps the digits of a fraction in that case.
Type sampled_type(const std::string& name, std::string_view sample, bool is_exact) {
  rows::JsonReader reader(JsonPath{{name}});
  rows::Arena arena;
  std::set<Type> types;
  for (const absl::string_view line : absl::StrSplit(absl::string_view(sample.data(), sample.size()), '\n')) {
    rows::Value member;
    if (!reader.member(rows::Value::of_json({line.data(), line.size()}), &arena, &member) || member.is_null()) continue;
    const bool is_number = member.type == rows::Type::kInteger || (is_exact && member.is_number());
    types.insert(is_number ? Type::kCell : member.type == rows::Type::kText ? Type::kText : Type::kJson);
  }
  return types.size() == 1 ? *types.begin() : Type::kJson;
}

// A path such as user.id also finds the member that is named so. Returns that name, or nothing if there is an index.
std::string dotted_name(const JsonPath& path) {
  if (path.size() < 2 || std::ranges::any_of(path, [](const JsonStep& step) { return step.index >= 0; })) return "";
  return absl::StrJoin(path, ".", [](std::string* out, const JsonStep& step) { *out += step.name; });
}

using MemberTypes = std::map<std::string, Type>;

void add_member_types(const rows::Parse& parse, std::string_view sample, bool is_exact, MemberTypes* types) {
  for (const rows::ParsedColumn& column : parse.columns) {
    if (column.path.empty() || column.path[0].index >= 0) continue;
    const std::string& name = column.path[0].name;
    if (column.path.size() > 1)
      (*types)[name] = Type::kJson;
    else if (!types->contains(name))
      (*types)[name] = sampled_type(name, sample, is_exact);
    if (const std::string dotted = dotted_name(column.path); !dotted.empty()) (*types)[dotted] = Type::kJson;
  }
}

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
Value value_at(const Value& json, const JsonPath& path, size_t first) {
  std::vector<std::string> arguments = {json.argument()};
  for (const JsonStep& step : std::span(path).subspan(first))
    arguments.push_back(step.index >= 0 ? absl::StrCat(step.index) : python_str(step.name));
  return call(Type::kJson, "json_or_null", arguments);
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

  // The source has split its own records. Other text may not be UTF-8, so its bytes are split.
  void read_csv() {
    const CsvDialect dialect = parse_.format.dialect;
    const bool is_source = frame_.cells && is_line();
    const std::string cells = python_str(is_source ? frame_.cells.value_or("") : frame_.new_column("cells"));
    if (!is_source) {
      const std::string text = as_text(value_of(from_)).argument();
      if (is_line() && !options_.keeps_blank_rows) frame_.apply("where", {"has_text(" + text + ")"});
      frame_.put(absl::StrCat(frame_.variable, " = with_cells(", frame_.variable, ", ", text, ", ", cells,
                              parse_.format.width > 0 ? absl::StrCat(", width=", parse_.format.width) : "",
                              dialect_arguments(dialect), ")"));
    }
    std::vector<Value> values;
    for (const rows::ParsedColumn& column : parse_.columns) {
      const std::string cell =
          absl::StrCat("csv_cell(", cells, ", ", column.position, dialect_arguments({.quote = dialect.quote}), ")");
      Value& value = values.emplace_back(computed(Type::kCell, is_source ? cell : "from_byte_view(" + cell + ")"));
      value.mark = column.mark;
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
  std::string put_members(const Value& text, const MemberTypes& types) {
    std::string prefix;
    const auto is_taken = [&](const auto& member) { return frame_.has_column(prefix + member.first); };
    for (size_t number = 2; std::ranges::any_of(types, is_taken); ++number) prefix = absl::StrCat("json", number, "_");
    std::vector<std::string> arguments = {frame_.variable, python_str(schema_text(types))};
    if (text.column != "line") arguments.push_back("text=" + text.argument());
    if (!prefix.empty()) arguments.push_back("prefix=" + python_str(prefix));
    frame_.assign("json_members", arguments);
    for (const auto& [name, type] : types) frame_.reserve(prefix + name);
    return prefix;
  }

  void read_json() {
    const bool is_read = !frame_.member_types.empty() && is_line();
    const Value text = as_text(value_of(from_));
    const bool is_record = frame_.has_records && text.column == "line";
    MemberTypes types;
    if (is_read)
      types = frame_.member_types;
    else
      add_member_types(parse_, is_record ? frame_.source.sample : std::string_view(), false, &types);
    if (is_line() && !is_read && !is_record) frame_.apply("where", {"has_text(" + text.argument() + ")"});
    const bool has_index = std::ranges::any_of(parse_.columns, [](const rows::ParsedColumn& column) {
      return !column.path.empty() && column.path[0].index >= 0;
    });
    const bool parses = !is_read && (!types.empty() || (!has_index && !is_record));
    const std::string prefix = parses ? put_members(text, types) : "";

    for (const rows::ParsedColumn& column : parse_.columns) {
      const JsonPath& path = column.path;
      if (path.empty()) {
        slots_[column.slot] = from_;
        continue;
      }
      const bool is_element = path[0].index >= 0;
      Value value = is_element ? call(Type::kJson, "F.parse_json", {text.argument()})
                               : column_value(prefix + path[0].name, types.at(path[0].name));
      if (value.type == Type::kJson) value = value_at(value, path, is_element ? 0 : 1);
      if (const std::string dotted = dotted_name(path); !dotted.empty())
        value = call(Type::kJson, "F.coalesce",
                     {value.code, value_at(column_value(prefix + dotted, Type::kJson), {}, 0).code});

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
  MemberTypes types;
  for (const rows::Step& step : program.steps) {
    if (std::ranges::count(rows::slots_read(step), rows::kLineSlot) == 0) continue;
    const auto* parse = std::get_if<rows::Parse>(&step);
    const auto is_member = [](const rows::ParsedColumn& column) {
      return !column.path.empty() && column.path[0].index < 0;
    };
    if (parse == nullptr || parse->format.kind != FormatKind::kJson || !std::ranges::all_of(parse->columns, is_member))
      return false;
    add_member_types(*parse, frame->source.sample, true, &types);
  }
  if (types.empty() || types.contains("line")) return false;
  frame->stages.json_schemas[frame->input] = schema_text(types);
  for (const auto& [name, type] : types) frame->reserve(name);
  frame->member_types = std::move(types);
  return true;
}
}  // namespace rs::spark
