#include "operators/planning/row_scope.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "base/suggest.h"
#include "format/table/cells.h"
#include "format/text/json_field.h"
#include "operators/parse_words.h"
#include "rows/expr/caret.h"

namespace rs {
namespace {
std::string similar_name(const std::string& name, const std::vector<std::string>& names) {
  std::vector<std::string> lower;
  lower.reserve(names.size());
  for (const std::string& each : names) lower.push_back(absl::AsciiStrToLower(each));
  const std::vector<std::string_view> views(lower.begin(), lower.end());
  const std::string_view near = nearest(absl::AsciiStrToLower(name), views);
  return near.empty() ? "" : names[std::ranges::find(views, near) - views.begin()];
}

rows::Slot untrimmed_cell(rows::Slot slot, rows::Program* program) {
  for (rows::Step& step : program->steps) {
    auto* const parse = std::get_if<rows::Parse>(&step);
    if (parse == nullptr || parse->format.kind != rows::InputFormat::Kind::kCsv) continue;
    const auto cell = std::ranges::find(parse->columns, slot, &rows::ParsedColumn::slot);
    if (cell == parse->columns.end()) continue;
    parse->columns.push_back({.position = cell->position, .mark = DecimalMark::kText, .slot = program->slots});
    return program->slots++;
  }
  return slot;
}

bool has_index(const JsonPath& path) {
  return std::ranges::any_of(path, [](const JsonStep& step) { return step.index >= 0; });
}

bool has_operator(const std::string& name) { return name.find_first_of("+/%") != std::string::npos; }

bool declares_times(const SampledNames& record, const JsonPath& path) {
  if (record.types == nullptr || path.empty()) return false;
  const auto member = record.index().types.find(path[0].name);
  if (member == record.index().types.end()) return false;
  const DeclaredType type = declared_within({record.types, member->second}, std::span(path).subspan(1));
  return type != nullptr && (type->is_timestamp() || type->kind == DataType::Kind::kDate);
}
}  // namespace

const SampledNames::Index& SampledNames::index() const {
  if (built_index != nullptr) return *built_index;
  Index all{{names.begin(), names.end()}, {}};
  if (types != nullptr)
    for (const DataType& member : types->children) all.types.emplace(member.name, &member);
  built_index = std::make_shared<const Index>(std::move(all));
  return *built_index;
}

bool is_sampled(const SampledNames& sample, std::string_view name) {
  const auto& names = sample.index().names;
  const std::string prefix = std::string(name) + ".";
  const auto member = names.lower_bound(prefix);
  return names.contains(name) || (member != names.end() && member->starts_with(prefix));
}

const RowColumn* RowScope::named(std::string_view name) const {
  if (const RowColumn* column = columns_.find(name)) return column;
  const auto hidden = std::ranges::find(qualified_.hidden, name, &RowColumn::name);
  if (hidden != qualified_.hidden.end()) return &*hidden;
  for (auto [first, alias] = qualified_.aliases.equal_range(name); alias != first;)
    if (const RowColumn* column = columns_.find((--alias)->second)) return column;
  return nullptr;
}

// Finds a fixed column by a name such as csv:3.
const RowColumn* RowScope::numbered(const std::string& name) const {
  uint32_t number = 0;
  if (is_open() || has_fields() || !name.starts_with("csv:") || !absl::SimpleAtoi(name.substr(4), &number))
    return nullptr;
  return number > 0 && number <= columns_.size() ? &columns_[number - 1] : nullptr;
}

bool RowScope::has_fields() const {
  return is_unquoted() && !is_open() && !facts.aggregated && named("line") != nullptr;
}

bool RowScope::accepts_any_name() const {
  return std::ranges::any_of(objects_, [](const Object& object) { return object.sample.names.empty(); });
}

std::vector<std::string> RowScope::known_names() const {
  std::vector<std::string> names;
  for (const Object& object : objects_)
    names.insert(names.end(), object.sample.names.begin(), object.sample.names.end());
  for (const RowColumn& column : columns_) {
    const auto has_name = [&](const Object& object) { return object.sample.index().names.contains(column.name); };
    if (std::ranges::none_of(objects_, has_name)) names.push_back(column.name);
  }
  return names;
}

bool RowScope::knows_all_names() const {
  return std::ranges::all_of(objects_, [](const Object& object) { return object.sample.complete; });
}

bool RowScope::has_column(std::string_view name) const {
  return !columns_.places_of(name, !is_open()).empty() || named(name) != nullptr ||
         std::ranges::any_of(objects_, [&](const Object& object) {
           return is_sampled(object.sample, name) || has_qualified_name(object, name);
         });
}

Status RowScope::no_column(const std::string& name, bool in_expression) const {
  const std::vector<std::string> names = known_names();
  const std::string near = similar_name(name, names);
  std::string next = "run the source alone with --plan to see how the table is read";
  if (!is_input()) next = "use one of the columns that the rows have at this stage";
  if (is_plain()) next = "plain lines have only `line` and field(N); to name columns, put `parse` before this stage";
  if (has_operator(name)) next = "for arithmetic, put spaces around the operator";
  if (!near.empty()) next = "did you mean " + names_text({near}) + "?";
  if (is_input() && is_csv() && names.size() == 1 && absl::StrContains(" " + names[0] + " ", " " + name + " "))
    next = "the columns seem to be separated by spaces; add separator=space after the source";
  if (is_open())
    next += "   (" + (in_expression ? "`" + name + "` in backticks" : "json:." + name) + " is used without checking)";
  return make_error(ErrorId::kNoColumn, "unknown column `" + name + "`",
                    {{kColumnDetail, name}, {"columns", names_text(names)}, {"next", next}});
}

// The keys of records are case-sensitive, so a name matches in any case only where all columns are known.
StatusOr<std::optional<RowColumn>> RowScope::find_named(const std::string& name) const {
  const bool exact = is_open() || named(name) != nullptr;
  const std::vector<size_t> found = columns_.places_of(name, !exact);
  if (found.empty()) {
    std::optional<RowColumn> qualified;
    if (const RowColumn* column = named(name)) qualified = *column;
    return qualified;
  }
  if (found.size() == 1) return std::optional(columns_[found[0]]);
  return make_error(ErrorId::kNoColumn,
                    absl::StrCat("columns ", found[0] + 1, " and ", found[1] + 1, " are both named `", name, "`"),
                    {{kColumnDetail, name},
                     {"next", absl::StrCat("refer to one by its number: csv:", found[0] + 1, ", or `csv:", found[0] + 1,
                                           "` in an expression")}});
}

// The column with the longest name that begins the path, as `item` begins item.price.
std::optional<rows::BoundColumn> RowScope::named_prefix(const JsonPath& path) const {
  std::optional<rows::BoundColumn> found;
  std::string name;
  for (auto step = path.begin(); step != path.end(); ++step) {
    if (step->index >= 0) {
      absl::StrAppend(&name, "[", step->index, "]");
    } else {
      absl::StrAppend(&name, step == path.begin() ? "" : ".", step->name);
    }
    if (const RowColumn* column = named(name)) found = {.slot = column->slot, .rest = {step + 1, path.end()}};
  }
  return found;
}

Status RowScope::check_member(const std::string& name, bool in_expression) {
  RS_CHECK(is_open(), "only records have members");
  if (has_column(name)) return Ok();
  if (accepts_any_name()) {
    if (guesses_columns && has_operator(name))
      notes.push_back("`" + name + "` is taken as the name of a key; for arithmetic, put spaces around the operator");
    return Ok();
  }
  const std::vector<std::string> names = known_names();
  if (knows_all_names() || !similar_name(name, names).empty()) return no_column(name, in_expression);
  warn("the first records have no `" + name + "`; they have " + names_text(names));
  return Ok();
}

rows::Parse& RowScope::parser_of(Object& object) {
  if (!object.step) {
    object.step = program_.steps.size();
    object.parsed.clear();
    program_.steps.emplace_back(rows::Parse{.format = object.format, .from = object.text});
  }
  return std::get<rows::Parse>(program_.steps[*object.step]);
}

rows::Slot RowScope::member_of(Object& object, const JsonPath& path) {
  if (!object.inputs.empty()) return path.empty() ? joined_json(object) : joined_member(object, path);
  std::vector<rows::ParsedColumn>& parsed = parser_of(object).columns;
  std::string key;
  for (const JsonStep& step : path) absl::StrAppend(&key, step.index, " ", step.name.size(), " ", step.name);
  const auto [known, is_new] = object.parsed.try_emplace(std::move(key));
  if (!is_new) return known->second;
  known->second = parsed.emplace_back(rows::ParsedColumn{.path = path, .slot = new_slot()}).slot;
  if (rules->has_infinite_times && declares_times(object.sample, path))
    parsed.back().position = rows::ParsedColumn::kOfTimes;
  return known->second;
}

rows::Slot RowScope::member(const JsonPath& path, const std::string& name) {
  RS_CHECK(is_open(), "only records have members");
  // A stage has changed a part of the member, so it is read from the row as that would be written.
  if (columns_.has_member_of(name)) {
    Object written{.format = {}, .text = json()};
    return member_of(written, path);
  }
  rows::Slot slot = member_of(objects_.front(), path);
  for (Object& later : std::span(objects_).subspan(1)) slot = first_present(member_of(later, path), slot, name);
  return slot;
}

StatusOr<RowColumn> RowScope::find_member(std::string name) {
  const bool forced = name.starts_with("json:");
  if (forced) name.erase(0, 5);
  if (name.starts_with('.')) name.erase(0, 1);
  std::optional<JsonPath> path = parse_json_path("." + name);
  if (!path || (has_index(*path) && has_column(name))) {
    path.emplace();
    for (const absl::string_view step : absl::StrSplit(name, '.')) path->push_back({std::string(step)});
  }
  if (named_prefix(*path)) return compile({.kind = rows::Syntax::Kind::kColumn, .text = name, .path = *path}, name);
  if (!is_open()) return no_column(name);
  if (!forced) RS_RETURN_IF_ERROR(check_member(has_index(*path) ? name.substr(0, name.find('[')) : name, false));
  return RowColumn{
      .name = name, .slot = member(*path, name), .mark = DecimalMark::kPoint, .declared = declared_at(*path, name)};
}

StatusOr<RowColumn> RowScope::find_field(const std::string& name) {
  RS_CHECK(has_fields(), "the rows have a line");
  const StatusOr<FieldSpec> field = parse_field("", name);
  if (!field.ok()) return no_column(name);
  const rows::Slot text = named("line")->slot;
  if (field->kind == FieldSpec::Kind::kAwk) {
    const rows::Expression number = integer_constant(field->column);
    return RowColumn{.name = "field(" + name + ")",
                     .slot = compute(rows::call_expression("field", {rows::column_expression(text, "line"), number}))};
  }
  rows::Parse parse{.from = text, .columns = {{.path = field->path, .slot = new_slot()}}};
  if (field->kind != FieldSpec::Kind::kJson) {
    parse.format.kind = rows::InputFormat::Kind::kCsv;
    if (field->kind == FieldSpec::Kind::kTsv) parse.format.dialect = kUnquotedTabs;
    parse.columns[0].position = field->column - 1;
  }
  const RowColumn column{.name = name, .slot = parse.columns[0].slot};
  add_step(std::move(parse));
  return column;
}

StatusOr<RowColumn> RowScope::find(const std::string& name) {
  note_if_ambiguous(name);
  RS_ASSIGN_OR_RETURN(column, find_named(name));
  if (column) return *column;
  if (has_fields()) return find_field(name);
  uint32_t number = 0;
  const size_t prefix = name.starts_with("csv:") || name.starts_with("tsv:") ? 4 : 0;
  if (is_open() || !absl::SimpleAtoi(name.substr(prefix), &number)) return find_member(name);
  if (number == 0 || number > columns_.size()) return no_column(name);
  return columns_[number - 1];
}

StatusOr<std::vector<RowColumn>> RowScope::find_all(std::span<const std::string> names) {
  std::vector<RowColumn> found;
  for (const std::string& name : names) {
    RS_ASSIGN_OR_RETURN(column, find(name));
    found.push_back(std::move(column));
  }
  return found;
}

StatusOr<std::vector<std::string>> RowScope::names_in(VerbWords argv) const {
  std::vector<std::string> names;
  for (const std::string& word : argv.subspan(1))
    for (const std::string& name : has_column(word) ? std::vector{word} : listed_names(word))
      names.emplace_back(without_spaces(name));
  if (names.empty()) return wrong_use(argv[0], "expected a column name", argv[0] + " amount");
  return names;
}

StatusOr<rows::BoundColumn> RowScope::bind(const rows::Syntax& column) {
  RS_CHECK(!column.path.empty(), "a column has a name");
  note_if_ambiguous(column.text);
  RS_ASSIGN_OR_RETURN(whole, find_named(column.text));
  if (whole) return rows::BoundColumn{.slot = whole->slot, .type = whole->type};
  if (std::optional<rows::BoundColumn> prefix = named_prefix(column.path)) return *std::move(prefix);
  if (const RowColumn* cell = numbered(column.text)) return rows::BoundColumn{.slot = cell->slot, .type = cell->type};
  if (!is_open()) return no_column(column.text);
  // Backticks say that the name is meant, so it may be a key that the sample lacks.
  if (!column.quoted) RS_RETURN_IF_ERROR(check_member(column.text.substr(0, column.text.find('[')), true));
  const bool unseen = !accepts_any_name() && !has_column(column.path.front().name) && !has_column(column.text);
  return rows::BoundColumn{.slot = member(column.path, column.text),
                           .unseen = unseen,
                           .unchecked = accepts_any_name() && !has_column(column.text)};
}

rows::Scope RowScope::scope() {
  return {.column = [this](const rows::Syntax& column) { return bind(column); },
          .line = [this]() -> StatusOr<rows::Slot> { return has_fields() ? named("line")->slot : line(); },
          .warn = [this](std::string note) { warn(std::move(note)); },
          .is_known = [this](const std::string& name) { return std::ranges::count(known_names(), name) > 0; },
          .untrimmed = [this](rows::Slot slot) { return untrimmed_cell(slot, &program_); },
          .is_blob = [this](const rows::Syntax& value) { return is_blob(declared_of(value)); },
          .rules = rules};
}

StatusOr<RowColumn> RowScope::compile(const rows::Syntax& tree, std::string_view text) {
  RS_ASSIGN_OR_RETURN(bound, rows::bind_expression(tree, text, scope()));
  const bool is_column = tree.kind == rows::Syntax::Kind::kColumn;
  const bool is_computed = !rows::plain_column(bound.expression);
  RowColumn column{.name = is_column ? tree.text : std::string(text.substr(tree.begin, tree.end - tree.begin)),
                   .slot = compute(std::move(bound.expression)),
                   .type = bound.type,
                   .declared = declared_of(tree)};
  if (is_computed) return column;
  const RowColumn* same = named(tree.text);
  if (same == nullptr) same = numbered(tree.text);
  if (same == nullptr || same->slot != column.slot) {
    const auto found = std::ranges::find(columns_, column.slot, &RowColumn::slot);
    if (found == columns_.end()) return column;
    same = &*found;
  }
  column.mark = same->mark;
  if (is_column && named(column.name) == nullptr) column.name = same->name;  // It was typed in another case.
  return column;
}

StatusOr<RowColumn> RowScope::compile_item(const rows::ListItem& item, std::string_view text) {
  const rows::Syntax& value = item.value;
  if (value.kind == rows::Syntax::Kind::kStar)
    return rows::expression_error(value.begin, "`*` is not allowed here", "list the columns by name");
  const bool names_column = value.kind == rows::Syntax::Kind::kLiteral && !item.name &&
                            (value.type == rows::Type::kText || value.type == rows::Type::kDecimal);
  StatusOr<RowColumn> column = names_column ? find(value.text) : compile(value, text);
  if (!column.ok()) return rows::with_offset(column.status(), value.begin);
  if (item.name) column->name = *item.name;
  return column;
}

bool RowScope::is_plain() const { return record_ && !record_->format; }

bool RowScope::is_csv() const {
  return record_ ? record_->format && record_->format->kind == rows::InputFormat::Kind::kCsv : !is_open();
}

rows::Slot RowScope::first_present(rows::Slot first, rows::Slot second, const std::string& name) {
  using Kind = rows::Node::Kind;
  return compute({{{.kind = Kind::kColumn, .text = name, .slot = first},
                   {.kind = Kind::kColumn, .text = name, .slot = second},
                   {.kind = Kind::kCoalesce, .arguments = {0, 1}}}});
}

void RowScope::set(const RowColumn& column) {
  RS_CHECK(column.slot < program_.slots, "the column belongs to the current program");
  record_.reset();
  if (is_open() && columns_.has_member_of(column.name)) {
    std::vector<RowColumn> kept = columns();
    std::erase_if(kept, [&](const RowColumn& old) { return is_within(old.name, column.name); });
    columns_ = NamedColumns(std::move(kept));
  }
  const std::vector<size_t> places = columns_.places_of(column.name, !is_open() && !columns_.find(column.name));
  if (places.empty()) {
    columns_.push_back(column);
  } else {
    columns_.replace(places[0], column);
  }
}

void RowScope::make_names_distinct() { columns_ = NamedColumns(with_distinct_names(columns())); }

void RowScope::set_leading_bounds(const RowColumn& start, const RowColumn& end) {
  RS_CHECK(start.name == "window_start" && end.name == "window_end", "these are the bounds of a window");
  if (!is_open()) {
    std::vector<RowColumn> all = {start, end};
    std::ranges::remove_copy_if(columns_, std::back_inserter(all), is_bound_column);
    return select(std::move(all));
  }
  set(start);
  set(end);
  objects_.front().follows_bounds = true;
}

void RowScope::set_names(std::vector<Object> objects, std::vector<RowColumn> columns) {
  record_.reset();
  objects_ = std::move(objects);
  qualified_ = {};
  ambiguous_.clear();
  columns_ = NamedColumns(std::move(columns));
}

void RowScope::select(std::vector<RowColumn> columns) {
  RS_CHECK(!columns.empty(), "a stage leaves a column");
  set_names({}, std::move(columns));
}

void RowScope::replace_record(rows::Slot text, SampledNames sample, std::vector<RowColumn> columns) {
  RS_CHECK(is_open() && text < program_.slots, "a step of the current program has rewritten the records");
  set_names({{.format = {}, .text = text, .sample = std::move(sample)}}, std::move(columns));
}

void RowScope::parse_line(const rows::InputFormat& format, std::vector<RowColumn> columns, SampledNames sample) {
  // JSON takes a line feed as white space, but not the kCellBreak that stands for it in a line.
  const bool joins_lines = multiline_ && is_plain() && format.kind == rows::InputFormat::Kind::kJson;
  const rows::Slot text = joins_lines ? columns_[0].slot : line();
  set_names({}, format.is_open() ? std::move(columns) : parse_fixed(format, text, std::move(columns)));
  if (format.is_open())
    parser_of(objects_.emplace_back(Object{.format = format, .text = text, .sample = std::move(sample)}));
  record_ = joins_lines ? std::nullopt : std::optional(Record{text, format});
  dialect_ = format.is_open() || format.kind == rows::InputFormat::Kind::kCsv ? format.dialect : kResultDialect;
  facts = {};
  from_lines_ = false;
  has_work_ = true;
}

void RowScope::parse_column(const RowColumn& from, const rows::InputFormat& format, std::vector<RowColumn> columns) {
  record_.reset();
  has_work_ = true;
  if (!format.is_open()) {
    for (const RowColumn& column : parse_fixed(format, from.slot, std::move(columns))) set(column);
    return;
  }
  objects_.push_back({.format = format, .text = from.slot});
  parser_of(objects_.back());
  for (size_t place = 0; place < columns_.size(); ++place) {
    RowColumn column = columns_[place];
    column.slot = first_present(member_of(objects_.back(), {{column.name}}), column.slot, column.name);
    column.type.reset();
    columns_.replace(place, std::move(column));
  }
}

rows::Slot RowScope::json(bool keeps_nan, std::string packed_schema) {
  std::vector<rows::Slot> objects;
  objects.reserve(objects_.size());
  for (Object& object : objects_) objects.push_back(member_of(object, {}));
  // The writer replaces these two members in place, so the bounds come first.
  if (is_open() && objects_.front().follows_bounds)
    objects.front() = compute(rows::call_expression(
        "join_objects",
        {text_constant(R"({"window_start":null,"window_end":null})"), rows::column_expression(objects.front(), "row"),
         text_constant(""), text_constant("window_start"), text_constant("window_end")}));
  const rows::Slot slot = write(keeps_nan ? rows::Write::Kind::kJsonWithNan : rows::Write::Kind::kJson,
                                rules->has_distinct_json_keys ? with_distinct_names(columns()) : columns());
  std::get<rows::Write>(program_.steps.back()).objects = std::move(objects);
  std::get<rows::Write>(program_.steps.back()).packed_schema = std::move(packed_schema);
  return slot;
}

rows::Slot RowScope::line() {
  if (record_) return record_->text;
  return is_open() ? json() : write(rows::Write::Kind::kCsv, columns(), dialect_);
}
}  // namespace rs
