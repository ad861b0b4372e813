// RowScope names the columns of a join here, and RowBuilder finds out which of them the job uses.
//
// At first the program after the join reads every column and every record of both inputs from a typed line. Once that
// program is pruned, the members that it parses are moved into the inputs' programs, and the line is cut down to the
// values that are left.
#include "operators/planning/row_join.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace rs {
struct RowBuilder::PendingJoin {
  // A value that can pass from an input's program to the program after the join.
  struct Carried {
    rows::Slot before = 0, after = 0;
    std::string label;
  };
  RowJoin join;
  std::array<std::vector<Carried>, 2> carried = {};
  std::vector<rows::Slot> window_bounds = {};
  std::vector<rows::Slot> last = {};  // Of the flag and the weight, as far as the lines have them.
  JoinedInput left = {};
  // The labels of the values that the join emits for each input. All copies of the builder share them.
  using Labels = std::array<std::vector<std::string>, 2>;
  std::shared_ptr<Labels> emitted = std::make_shared<Labels>();
};

namespace {
constexpr const char* kWindowColumns[] = {"window_start", "window_end"};

std::string name_of_path(const JsonPath& path) {
  std::string name;
  for (const JsonStep& step : path)
    name += step.index >= 0 ? absl::StrCat("[", step.index, "]") : (name.empty() ? "" : ".") + step.name;
  return name;
}

// Returns the rest of the path if it begins with the name of the input, as a step or as part of a name in backticks.
std::optional<JsonPath> without_qualifier(JsonPath path, const std::string& input) {
  RS_CHECK(!path.empty(), "a member has a name");
  if (path[0].name.starts_with(input + ".")) {
    path[0].name.erase(0, input.size() + 1);
    return path;
  }
  if (path.size() < 2 || path[0].name != input || path[1].index >= 0) return std::nullopt;
  path.erase(path.begin());
  return path;
}

bool contains_name(const std::vector<std::string>& names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}
}  // namespace

void RowBuilder::for_each_object(std::vector<Object>* objects, const std::function<void(Object&)>& visit) {
  for (Object& object : *objects) {
    if (object.inputs.empty()) visit(object);
    for (JoinedInput& input : object.inputs) for_each_object(&input.objects, visit);
  }
}

// Lists every slot from which a column or a member can be read.
void RowBuilder::add_slots(std::vector<Object>* objects, NamedColumns* columns, QualifiedNames* qualified,
                           std::vector<rows::Slot*>* slots) {
  for (Object& object : *objects) {
    if (object.inputs.empty()) slots->push_back(&object.text);
    for (JoinedInput& input : object.inputs) add_slots(&input.objects, &input.columns, &input.qualified, slots);
  }
  columns->add_slots(slots);
  for (RowColumn& column : qualified->hidden) slots->push_back(&column.slot);
}

bool RowScope::input_has(const JoinedInput& input, std::string_view name) {
  const auto begins_name = [&](const std::string& each) { return each == name || is_within(name, each); };
  for (size_t size = 0; size <= name.size(); ++size) {
    const std::string_view start = name.substr(0, size);
    if (size < name.size() && !is_within(name, start)) continue;
    if (input.columns.find(start) != nullptr || input.qualified.aliases.contains(start)) return true;
  }
  return std::ranges::any_of(input.used, begins_name) ||
         std::ranges::any_of(input.qualified.hidden, begins_name, &RowColumn::name) ||
         std::ranges::any_of(input.objects, [&](const Object& object) {
           return is_sampled(object.sample, name) || has_qualified_name(object, name);
         });
}

bool RowScope::has_qualified_name(const Object& object, std::string_view name) {
  return std::ranges::any_of(object.inputs, [&](const JoinedInput& input) {
    return input_has(input, name) ||
           (is_within(name, input.name) && input_has(input, name.substr(input.name.size() + 1)));
  });
}

// Copies the names of one input, and gives each of its values a slot in the new program.
RowBuilder::JoinedInput RowBuilder::carry_input(size_t side, PendingJoin* pending) {
  const RowJoin& join = pending->join;
  const RowBuilder& from = join.inputs[side].rows;
  JoinedInput input{.name = side == 0 ? kLeftInputName : join.right_name,
                    .objects = from.objects_,
                    .columns = from.columns_,
                    .qualified = from.qualified_,
                    .used = join.inputs[side].used,
                    .shared_keys = join.shared_keys,
                    .is_named = join.is_named,
                    .follows_window = side == 0 && join.windowed,
                    .types = from.declared_columns()};
  for_each_object(&input.objects, [](Object& object) { object.step.reset(); });
  std::vector<rows::Slot*> slots;
  add_slots(&input.objects, &input.columns, &input.qualified, &slots);
  std::vector<PendingJoin::Carried>& carried = pending->carried[side];
  std::map<rows::Slot, std::string> names;
  for (const RowColumn& column : from.columns_) names.emplace(column.slot, column.name);
  for (rows::Slot* slot : slots) {
    const std::string label = names.contains(*slot) ? names.at(*slot) : absl::StrCat("#", carried.size());
    carried.push_back({.before = *slot, .after = new_slot(), .label = label});
    *slot = carried.back().after;
  }
  return input;
}

std::optional<rows::Slot> RowBuilder::read_join(RowJoin row_join) {
  RS_CHECK(row_join.complete != nullptr && !row_join.right_name.empty(), "the join is described");
  const auto pending = std::make_shared<PendingJoin>(PendingJoin{.join = std::move(row_join)});
  const RowJoin& join = pending->join;
  const RowBuilder &left = join.inputs[0].rows, &right = join.inputs[1].rows;
  take_program(join.inputs[0].results);  // It resets the builder, and sets parsed_input().
  record_.reset();
  objects_.clear();
  columns_ = {};
  qualified_ = {};
  facts = {};
  dialect_ = left.from_lines_ ? right.dialect_ : left.dialect_;
  from_lines_ = left.from_lines_ && right.from_lines_;
  joins_ = left.joins_ + right.joins_ + 1;

  for (const char* name : std::span(kWindowColumns).first(join.windowed ? 2 : 0)) {
    columns_.push_back({.name = name, .slot = new_slot(), .type = rows::Type::kTime});
    pending->window_bounds.push_back(columns().back().slot);
  }
  std::vector<JoinedInput> inputs;
  for (const size_t side : {0, 1}) inputs.push_back(carry_input(side, pending.get()));
  if (join.has_flag) pending->last.push_back(new_slot());
  if (join.has_weights) pending->last.push_back(new_slot());
  weight_ = join.has_weights ? std::optional(pending->last.back()) : std::nullopt;
  pending->left = inputs[0];
  // complete_join() fills in the columns of this step.
  program_.steps.emplace_back(rows::Parse{.format = {.kind = rows::InputFormat::Kind::kTyped}});
  reads_checked_ = true;
  if (left.is_open() || right.is_open())
    join_records(std::move(inputs), join);
  else
    join_columns(std::move(inputs[0]), std::move(inputs[1]));
  join_ = pending;
  return pending->last.empty() ? std::nullopt : std::optional(pending->last.front());
}

void RowBuilder::forget_right_input() {
  RS_CHECK(join_ != nullptr && join_->window_bounds.empty(), "the rows come straight from a join without windows");
  JoinedInput left = is_open() ? objects_.at(0).inputs.at(0) : join_->left;
  swap_names(left);
  const RowBuilder& before = join_->join.inputs[0].rows;
  ambiguous_ = before.ambiguous_;
  dialect_ = before.dialect_;
  from_lines_ = before.from_lines_;
  joins_ = before.joins_;
}

void RowBuilder::join_columns(JoinedInput left, JoinedInput right) {
  qualified_ = std::move(left.qualified);
  for (const JoinedInput* input : {&left, &right}) {
    const NamedColumns earlier = columns_;
    for (RowColumn column : input->columns) {
      const std::string name = column.name, qualified = input->name + "." + name;
      if (earlier.find(name) == nullptr) {
        qualified_.aliases.emplace(qualified, name);
        columns_.push_back(std::move(column));
        continue;
      }
      column.name = qualified;
      const bool is_shared_key = input == &right && contains_name(right.shared_keys, name);
      is_shared_key ? qualified_.hidden.push_back(std::move(column)) : columns_.push_back(std::move(column));
      if (input == &right && !is_shared_key && !right.is_named) ambiguous_.emplace(name, right.name);
    }
  }
}

void RowBuilder::join_records(std::vector<JoinedInput> inputs, const RowJoin& join) {
  RS_CHECK(inputs.size() == 2, "a join has two inputs");
  const RowBuilder &left = join.inputs[0].rows, &right = join.inputs[1].rows;
  SampledNames sample;
  if (!left.accepts_any_name() && !right.accepts_any_name()) {
    sample = {.names = left.known_names(), .complete = left.knows_all_names() && right.knows_all_names()};
    for (const std::string& name : right.known_names()) {
      if (contains_name(join.shared_keys, name)) continue;
      sample.names.push_back(left.has_column(name.substr(0, name.find('.'))) ? join.right_name + "." + name : name);
    }
  }
  sample.types = left.declared_with(right, [&](const DataType& column, DataType* all) {
    const std::string name = join.right_name + "." + column.name;
    if (!contains_name(join.shared_keys, column.name) && all->member(name) == nullptr)
      all->children.emplace_back(column).name = name;
  });
  ambiguous_.clear();
  objects_.push_back({.format = {}, .sample = std::move(sample), .inputs = std::move(inputs)});
}

// While the names are swapped, the scope resolves them as the input's own would have.
void RowScope::swap_names(JoinedInput& input) {
  objects_.swap(input.objects);
  std::swap(columns_, input.columns);
  std::swap(qualified_, input.qualified);
}

std::optional<rows::Slot> RowScope::input_member(JoinedInput& input, const JsonPath& path) {
  const std::string name = name_of_path(path);
  swap_names(input);
  const StatusOr<RowColumn> column =
      compile({.kind = rows::Syntax::Kind::kColumn, .text = name, .path = path, .quoted = true}, name);
  swap_names(input);
  return column.ok() ? std::optional(column->slot) : std::nullopt;
}

rows::Slot RowScope::input_json(JoinedInput& input) {
  swap_names(input);
  const rows::Slot slot =
      objects_.size() == 1 && columns_.empty() ? member_of(objects_[0], {}) : json(input.types != nullptr);
  swap_names(input);
  return slot;
}

rows::Slot RowScope::joined_member(Object& object, const JsonPath& path) {
  RS_CHECK(object.inputs.size() == 2 && !path.empty(), "a member of a joined record is wanted");
  JoinedInput &left = object.inputs[0], &right = object.inputs[1];
  const std::string full_name = name_of_path(path), name = full_name.substr(0, full_name.find('['));
  const auto or_null = [&](std::optional<rows::Slot> slot) {
    return slot ? *slot : compute(rows::constant_expression({}));
  };
  const auto is_member = [&](const Object& each) { return is_sampled(each.sample, name); };
  const bool is_real_path =
      std::ranges::any_of(left.objects, is_member) || std::ranges::any_of(right.objects, is_member);
  for (JoinedInput& input : object.inputs)
    if (const auto rest = without_qualifier(path, input.name); rest && !is_real_path)
      return or_null(input_member(input, *rest));

  const auto is_unknown = [](const JoinedInput& input) {
    return std::ranges::any_of(input.objects, [](const Object& each) { return each.sample.names.empty(); });
  };
  const bool left_has = input_has(left, name), right_has = input_has(right, name);
  const bool may_be_both = (left_has || is_unknown(left)) && (right_has || is_unknown(right));
  if (may_be_both && !right.is_named && !contains_name(right.shared_keys, name))
    note_ambiguous(left_has && right_has ? name : "", right.name);
  if (left_has) return or_null(input_member(left, path));
  if (right_has && !is_unknown(left)) return or_null(input_member(right, path));
  const std::optional<rows::Slot> first = input_member(left, path), second = input_member(right, path);
  return first && second ? first_present(*first, *second, name) : or_null(first ? first : second);
}

rows::Slot RowScope::joined_json(Object& object) {
  RS_CHECK(object.inputs.size() == 2, "the record is the result of a join");
  JoinedInput &left = object.inputs[0], &right = object.inputs[1];
  std::vector<rows::Expression> arguments = {rows::column_expression(input_json(left), left.name),
                                             rows::column_expression(input_json(right), right.name),
                                             text_constant(right.name + ".")};
  // The writer replaces these two members in place, so the columns of the window come first.
  if (left.follows_window)
    arguments[0] = rows::call_expression("join_objects", {text_constant(R"({"window_start":null,"window_end":null})"),
                                                          arguments[0], text_constant(left.name + ".")});
  for (const std::string& key : right.shared_keys) arguments.push_back(text_constant(key));
  return compute(rows::call_expression("join_objects", arguments));
}

// `name` is empty if the columns of an input are not known.
void RowScope::note_ambiguous(const std::string& name, const std::string& right_name) {
  warn(name.empty()
           ? absl::StrCat("if both inputs of the join have a column, its name refers to the left one; write ",
                          right_name, ".COLUMN for the right one, or name that input with `as`")
           : absl::StrCat("both inputs of the join have `", name, "`, so it refers to the left one; write left.", name,
                          " or ", right_name, ".", name, " to choose"));
}

void RowScope::note_if_ambiguous(const std::string& name) {
  for (auto [entry, end] = ambiguous_.equal_range(name); entry != end; ++entry) note_ambiguous(name, entry->second);
}

void RowBuilder::complete_join(rows::Program* program, std::span<const rows::Slot> results, bool is_fork) {
  PendingJoin pending = *std::exchange(join_, nullptr);
  RS_CHECK(!program->steps.empty(), "the program begins by reading the joined rows");
  // Returns true if the step reads members of an input's record, which that input then parses instead.
  const auto moves_into = [&](size_t side, const rows::Parse& parse) {
    std::vector<PendingJoin::Carried>& carried = pending.carried[side];
    const auto found = std::ranges::find(carried, parse.from, &PendingJoin::Carried::after);
    if (found == carried.end()) return false;
    const PendingJoin::Carried text = *found;  // NOLINT(performance-unnecessary-copy-initialization): the list changes.
    RowBuilder& input = pending.join.inputs[side].rows;
    Object* record = nullptr;
    for_each_object(&input.objects_, [&](Object& object) {
      if (object.text == text.before && object.format.kind == parse.format.kind) record = &object;
    });
    if (record == nullptr) return false;
    for (const rows::ParsedColumn& column : parse.columns)
      carried.push_back(
          {input.member_of(*record, column.path), column.slot, text.label + "." + name_of_path(column.path)});
    return true;
  };
  std::erase_if(program->steps, [&](const rows::Step& step) {
    const auto* parse = std::get_if<rows::Parse>(&step);
    return parse != nullptr && (moves_into(0, *parse) || moves_into(1, *parse));
  });

  std::vector<bool> is_used(program->slots);
  for (const rows::Slot slot : results) is_used[slot] = true;
  for (const rows::Step& step : program->steps)
    for (const rows::Slot slot : rows::slots_read(step)) is_used[slot] = true;
  rows::Parse& line = std::get<rows::Parse>(program->steps.front());
  uint32_t position = 0;
  for (const rows::Slot slot : pending.window_bounds) {
    if (is_used[slot]) line.columns.push_back({.position = position, .slot = slot});
    ++position;
  }
  std::array<JoinInputProgram, 2> inputs;
  for (const size_t side : {0, 1}) {
    std::vector<PendingJoin::Carried>& carried = pending.carried[side];
    std::erase_if(carried, [&](const PendingJoin::Carried& value) { return !is_used[value.after]; });
    // The stored rows do not depend on the order in which later stages name the columns.
    std::ranges::stable_sort(carried, {}, &PendingJoin::Carried::label);
    std::vector<rows::Slot> needed = pending.join.inputs[side].results;
    for (const PendingJoin::Carried& value : carried) {
      line.columns.push_back({.position = position++, .slot = value.after});
      inputs[side].carried.push_back(value.before);
      inputs[side].labels.push_back(value.label);
      needed.push_back(value.before);
    }
    if (carried.empty()) ++position;
    (*pending.emitted)[side] = inputs[side].labels;
    inputs[side].program = pending.join.inputs[side].rows.take_program(needed);
  }
  for (const rows::Slot slot : pending.last) line.columns.push_back({.position = position++, .slot = slot});
  line.format.width = position;
  if (!is_fork || pending.last.empty()) return pending.join.complete(std::move(inputs), *program, results);
  // The program of a fork only reads the lines, but the join also needs its filters, and what the branches can use.
  program->steps.insert(program->steps.end(), program_.steps.begin() + 1, program_.steps.end());
  std::vector<rows::Slot*> named = packed_slots();
  if (window_ && window_->time) named.push_back(&*window_->time);
  std::vector<rows::Slot> visible;
  for (const rows::Slot* slot : named) visible.push_back(*slot);
  pending.join.complete(std::move(inputs), *program, visible);
}

void RowBuilder::prepare_fork() {
  if (join_ == nullptr) return;
  std::vector<rows::Slot> all = join_->window_bounds;
  for (const std::vector<PendingJoin::Carried>& side : join_->carried)
    for (const PendingJoin::Carried& value : side) all.push_back(value.after);
  rows::Program reader;
  reader.slots = program_.slots;
  reader.steps = {program_.steps.front()};
  complete_join(&reader, all, true);
  program_.steps.front() = std::move(reader.steps.front());
}

// Returns a step that reads every value of the join's lines, and then the steps whose arguments follow from those.
// *members receives the values that are members of records, and *known marks the slots that the steps write.
std::vector<rows::Step> RowBuilder::computable_join_steps(std::vector<RowColumn>* members, std::vector<bool>* known) {
  rows::Parse line{.format = {.kind = rows::InputFormat::Kind::kTyped}};
  uint32_t& width = line.format.width;
  for (const rows::Slot slot : join_->window_bounds) line.columns.push_back({.position = width++, .slot = slot});
  for (const size_t side : {0, 1}) {
    std::vector<PendingJoin::Carried> values = join_->carried[side];
    for (const PendingJoin::Carried& record : join_->carried[side])
      for (const rows::Step& step : program_.steps)
        if (const auto* parse = std::get_if<rows::Parse>(&step); parse != nullptr && parse->from == record.after)
          for (const rows::ParsedColumn& column : parse->columns)
            values.push_back({.after = column.slot, .label = record.label + "." + name_of_path(column.path)});
    for (const std::string& label : (*join_->emitted)[side]) {
      const auto value = std::ranges::find(values, label, &PendingJoin::Carried::label);
      const rows::Slot slot = value != values.end() ? value->after : new_slot();
      if (value != values.end()) values.erase(value);
      line.columns.push_back({.position = width++, .slot = slot});
      const size_t dot = label.find('.');
      if (!label.starts_with('#') || dot == label.npos || dot + 1 == label.size()) continue;
      const std::string name = label.substr(dot + 1);
      const bool is_taken = std::ranges::count(*members, name, &RowColumn::name) > 0;
      members->push_back({.name = is_taken ? join_->join.right_name + "." + name : name, .slot = slot});
    }
    if ((*join_->emitted)[side].empty()) ++width;
  }
  for (const rows::Slot slot : join_->last) line.columns.push_back({.position = width++, .slot = slot});
  known->assign(program_.slots, false);
  const auto is_known = [known](rows::Slot slot) -> bool { return (*known)[slot]; };
  (*known)[rows::kLineSlot] = true;
  std::vector<rows::Step> steps = program_.steps, computable;
  steps.front() = std::move(line);
  for (rows::Step& step : steps) {
    if (auto* parse = std::get_if<rows::Parse>(&step))
      std::erase_if(parse->columns, [&](const rows::ParsedColumn& column) { return is_known(column.slot); });
    if (!std::ranges::all_of(rows::slots_read(step), is_known)) continue;
    for (const rows::Slot slot : rows::slots_written(step)) (*known)[slot] = true;
    computable.push_back(std::move(step));
  }
  return computable;
}

RowBuilder::JoinSample RowBuilder::take_join_sample() {
  RS_CHECK(join_ != nullptr && !program_.steps.empty(), "the program begins by reading the joined rows");
  JoinSample sample{.line = is_open() ? json() : rows::kLineSlot};
  std::vector<RowColumn> members;
  std::vector<bool> known;
  program_.steps = computable_join_steps(&members, &known);
  if (!is_open() || !known[sample.line]) {
    if (is_open()) dialect_ = kResultDialect;
    std::ranges::copy_if(columns_, std::back_inserter(sample.columns),
                         [&](const RowColumn& column) -> bool { return known[column.slot]; });
    sample.lacks_columns = is_open() || sample.columns.size() < columns_.size();
    for (const RowColumn& member : members)
      if (is_open() && std::ranges::count(sample.columns, member.name, &RowColumn::name) == 0)
        sample.columns.push_back(member);
    if (sample.columns.empty()) sample.columns = {{.name = "row", .slot = compute(rows::constant_expression({}))}};
    sample.line = write(rows::Write::Kind::kCsv, sample.columns, dialect_);
  }
  join_.reset();
  sample.program = std::exchange(program_, {});
  rows::prune(&sample.program, std::vector{sample.line});
  return sample;
}
}  // namespace rs
