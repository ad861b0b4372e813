#include "sql/emit/pipeline.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "plan/syntax/compiled_stage.h"
#include "rows/expr/printer.h"

namespace rs::sql {
namespace {
// A wider selection is split. The identities of states contain the resulting words, so this size never changes.
constexpr size_t kMostStageBytes = rows::kMaxExpressionBytes - 16;

bool is_name_letter(char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_'; }

// The column that this value reads, and may also convert.
const rows::Syntax& column_in(const rows::Syntax& value) {
  return value.arguments.empty() ? value : column_in(value.arguments[0]);
}

// A column that keeps its name needs no assignment.
rows::ListItem selection_item(rows::Syntax value, const std::string& name) {
  const bool keeps_name = value.kind == rows::Syntax::Kind::kColumn && value.path.size() == 1 && value.text == name &&
                          value.quoted != rows::is_bare_name(name);
  return {.value = std::move(value), .name = keeps_name ? std::nullopt : std::optional(name)};
}

StageSpec selection_of(std::vector<rows::ListItem> items) {
  // Without any assignment, the printed list would be read as plain words.
  if (std::ranges::none_of(items, [](const rows::ListItem& item) { return item.name.has_value(); }) &&
      std::ranges::any_of(items, &rows::Syntax::quoted, &rows::ListItem::value))
    items[0].name = items[0].value.text;
  return compiled_stage("select", ColumnArguments{std::move(items)});
}

// Converting every column of a wide table can exceed kMostStageBytes. This returns lists for `set` stages that
// convert columns in place, and leaves only their names in `items`. It takes only the columns that no other item reads.
std::vector<ListArguments> take_conversions(std::vector<rows::ListItem>* items) {
  std::map<std::string, std::set<size_t>> readers;  // The items, by the top-level name that they read.
  for (size_t i = 0; i < items->size(); ++i)
    for (const rows::Syntax* column : rows::columns_in((*items)[i].value)) readers[column->path[0].name].insert(i);
  std::vector<ListArguments> stages;
  size_t bytes = 0;
  for (size_t i = 0; i < items->size(); ++i) {
    rows::ListItem& item = (*items)[i];
    const std::string name = item.name.value_or("");
    if (!rows::is_bare_name(name) || readers[name] != std::set{i}) continue;
    std::string printed;
    rows::print_item(&item, &printed);
    bytes += printed.size() + 2;
    if (stages.empty() || bytes > kMostStageBytes) {
      stages.emplace_back();
      bytes = printed.size();
    }
    stages.back().items.push_back(std::exchange(item, {.value = rows::column_syntax({name})}));
  }
  return stages;
}

size_t printed_bytes(const StageSpec& stage) { return stage.argv.back().size(); }

bool is_too_deep(const StageSpec& stage) {
  const auto is_high = [](const rows::ListItem& item) { return item.value.height > rows::kMaxExpressionDepth; };
  return stage.operands && std::ranges::any_of(items_of(*stage.operands), is_high);
}
}  // namespace

rows::Syntax Selected::column() const { return rows::column_syntax({name}); }

void Pipeline::read_result(std::string name) { tree_ = {.read_result = std::move(name)}; }

// A column that the stage computes with in several places gets the place of the stage.
StageOrigin Pipeline::origin_of(uint32_t at, const std::string& words) const {
  std::map<std::string, Label> used;
  for (const std::string& name : used_)
    if (const auto found = labels_.find(name); found != labels_.end()) used.insert(*found);
  std::set<size_t> offsets = {at};
  for (auto& [name, label] : used) {
    if (const auto found = places_.find(name); found != places_.end())
      label.at = found->second.size() == 1 ? *found->second.begin() : 0;
    if (label.at == 0) label.at = at;
    offsets.insert(label.at);
  }
  const std::map<size_t, std::string> places = wording_->script()->places_of(offsets);
  StageOrigin origin{wording_->script(), at, absl::StrCat(words, " (", places.at(at), ")")};
  for (const auto& [name, label] : used)
    origin.labels[name] = absl::StrCat(label.words, " (", places.at(label.at), ")");
  return origin;
}

// The last stage of a pipeline keeps its names, because they are those of the user's result.
void Pipeline::label_results() {
  if (tree_.steps.empty()) return;
  std::shared_ptr<const StageOrigin>& last = tree_.steps.back().stage.origin;
  if (last == nullptr || last->script != wording_->script()) return;
  StageOrigin origin = *last;
  for (const auto& [name, label] : labels_)
    if (label.words != name) origin.results[name] = label.words;
  last = std::make_shared<const StageOrigin>(std::move(origin));
}

void Pipeline::add(std::string verb, Operands operands, uint32_t at, const std::string& words) {
  if (!builder_->failed()) add(compiled_stage(std::move(verb), std::move(operands)), at, words);
}

void Pipeline::add(StageSpec stage, uint32_t at, const std::string& words) {
  if (is_too_deep(stage)) builder_->fail(at, too_deep_error(at));
  if (!builder_->spend(printed_bytes(stage) / 16, at)) return;
  label_results();
  for (const rows::ListItem& item : stage.operands ? items_of(*stage.operands) : std::vector<rows::ListItem>())
    for (const rows::Syntax* column : rows::columns_in(item.value)) used_.insert(column->text);
  stage.origin = std::make_shared<const StageOrigin>(origin_of(at, words));
  stage.text = stage.origin->text;
  places_.clear();
  // The stage that takes a window or a key may refuse their values.
  if (stage.type() != VerbType::kWindow && stage.type() != VerbType::kKey) used_.clear();
  tree_.steps.push_back({std::move(stage)});
  for (auto& [name, label] : std::exchange(added_labels_, {})) labels_[name] = std::move(label);
}

void Pipeline::link(StageSpec stage, Pipeline other, uint32_t at, const std::string& words) {
  if (stage.has_second_input()) other.label_results();
  if (stage.is_join())
    for (const auto& [name, label] : other.labels_) labels_[name] = label;
  add(std::move(stage), at, words);
  if (!builder_->failed()) tree_.steps.back().other = std::make_shared<const PipelineTree>(std::move(other.tree_));
}

void Pipeline::write_result(std::string name, uint32_t at) {
  link(linking_stage("tee"), {{.written_result = std::move(name)}, builder_, wording_}, at, "share these rows");
}

void Pipeline::filter(const Expr& condition, uint32_t at) {
  add("where", FilterArguments{syntax(condition)}, first_place(conjuncts_of(condition), at),
      "WHERE " + wording_->of(condition));
}

rows::Syntax Pipeline::syntax(const Expr& value) const {
  if (value.is_call("proctime"))
    builder_->fail(value.at, "proctime() can only be the time of a window",
                   "write tumble(t, proctime(), INTERVAL '1 minute')");
  const std::function<void(const Expr&, uint32_t)> note_places = [&](const Expr& part, uint32_t outer) {
    const uint32_t at = part.at > 0 ? part.at : outer;  // The result of an aggregate has the place of its operator.
    if (const auto found = values_.find(part.column); part.is_column() && found != values_.end())
      places_[column_in(found->second).text].insert(at);
    for (const Expr& argument : part.arguments) note_places(argument, at);
  };
  if (!as_written(value).is_column()) note_places(value, 0);
  return syntax_of(value, [this](const Expr& column) {
    const auto found = values_.find(column.column);
    RS_CHECK(found != values_.end() || builder_->failed(), "the pipeline has every column that a stage uses");
    return found != values_.end() ? found->second : rows::Syntax();
  });
}

rows::Syntax Pipeline::syntax_of_pair(const Expr& value, const Pipeline& right) const {
  Pipeline pairs({}, builder_, wording_);
  pairs.values_ = values_;
  pairs.values_.insert(right.values_.begin(), right.values_.end());
  return pairs.syntax(value);
}

std::vector<Selected> Pipeline::keep(const ColumnSet& columns) const {
  std::vector<Selected> kept;
  for (const ColumnId id : columns) kept.push_back({builder_->column(id), id});
  return kept;
}

size_t Pipeline::include(const Expr& value, std::vector<Selected>* columns) {
  const auto index = static_cast<size_t>(std::ranges::find(*columns, value, &Selected::value) - columns->begin());
  if (index == columns->size()) columns->push_back({value});
  return index;
}

TakenNames::TakenNames(const std::vector<std::string>& names) {
  for (const std::string& name : names) add(name);
}

void TakenNames::add(const std::string& name) { names_.insert(absl::AsciiStrToLower(name)); }

std::string TakenNames::add_like(const std::string& wanted) {
  constexpr size_t kLongestName = 40;
  std::string stem = wanted.substr(0, kLongestName);
  std::ranges::replace_if(
      stem, [](char c) { return !is_name_letter(c); }, '_');
  if (stem.empty() || !absl::ascii_isalpha(static_cast<unsigned char>(stem[0]))) stem.insert(0, "c");
  if (!rows::is_bare_name(stem)) stem += '_';
  std::string name = stem;
  int& copy = next_copies_.try_emplace(absl::AsciiStrToLower(stem), 2).first->second;
  while (!names_.insert(absl::AsciiStrToLower(name)).second) name = absl::StrCat(stem, "_", copy++);
  return name;
}

void Pipeline::select(std::vector<Selected>* columns, uint32_t at, const std::vector<std::string>& taken) {
  if (columns->empty()) columns->push_back({integer_expr(1)});
  TakenNames used(taken);
  std::vector<rows::ListItem> items;
  std::vector<Expr> values;
  for (Selected& column : *columns) {
    const ColumnSet inputs = columns_of(column.value);
    const std::optional<ColumnId> like = column.id || inputs.size() != 1 ? column.id : *inputs.begin();
    if (column.name.empty()) column.name = used.add_like(like ? builder_->facts(*like).name : "value");
    used.add(column.name);
    items.push_back(selection_item(syntax(column.value), column.name));
    values.push_back(column.value);
  }
  const auto is_unchanged = [](const rows::ListItem& item, const std::string& name) {
    return !item.name && !item.value.quoted && item.value.text == name;
  };
  const std::string words = "SELECT " + wording_->of(values);
  at = first_place(values, at);
  StageSpec stage = selection_of(items);
  if (printed_bytes(stage) > kMostStageBytes && !is_too_deep(stage)) {
    for (ListArguments& conversions : take_conversions(&items)) add("set", std::move(conversions), at, words);
    stage = selection_of(items);
  }
  if (!std::ranges::equal(items, names_, is_unchanged)) add(std::move(stage), at, words);
  labels_.clear();
  for (const Selected& column : *columns)
    labels_[column.name] = {wording_->of(column.id ? builder_->column(*column.id) : column.value), column.value.at};
  reset(*columns);
}

void Pipeline::reset(const std::vector<Selected>& columns) {
  values_.clear();
  names_.clear();
  for (const Selected& column : columns) {
    names_.push_back(column.name);
    if (column.id) values_[*column.id] = column.column();
  }
  taken_ = TakenNames(names_);
}

ColumnSet Pipeline::columns_named(const std::vector<std::string>& names) const {
  ColumnSet ids;
  for (const auto& [id, value] : values_)
    if (value.kind == rows::Syntax::Kind::kColumn && std::ranges::count(names, value.text) > 0) ids.insert(id);
  return ids;
}

void Pipeline::read_as(ColumnId id, rows::Syntax value) {
  labels_[column_in(value).text] = {wording_->of(builder_->column(id))};
  values_[id] = std::move(value);
}

void Pipeline::forget_names() {
  names_.clear();
  taken_ = TakenNames();
}

void Pipeline::alias(const std::vector<Output>& copies) {
  std::map<ColumnId, rows::Syntax> values;
  for (const Output& copy : copies) values[copy.id] = syntax(copy.value);
  values_ = std::move(values);
}

std::string Pipeline::add_column(ColumnId id) {
  names_.push_back(taken_.add_like(builder_->facts(id).name));
  values_[id] = rows::column_syntax({names_.back()});
  added_labels_[names_.back()] = {wording_->of(builder_->column(id))};
  return names_.back();
}

void Pipeline::append_columns(const Pipeline& right) {
  RS_CHECK(!names_.empty() && !right.names_.empty(), "both inputs of a join have fixed columns");
  names_.insert(names_.end(), right.names_.begin(), right.names_.end());
  taken_ = TakenNames(names_);
  values_.insert(right.values_.begin(), right.values_.end());
}
}  // namespace rs::sql
