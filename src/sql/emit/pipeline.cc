#include "sql/emit/pipeline.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "rows/expr/lexer.h"

namespace rs::sql {
namespace {
// Some stage or expression gives each of these a meaning.
bool is_word_of_verbs(const std::string& name) {
  constexpr std::string_view kWords[] = {
      "all",       "and",    "as",      "asc",    "at",           "between",   "case", "current", "delay", "desc",
      "distinct",  "else",   "end",     "escape", "every",        "false",     "fill", "filter",  "for",   "groups",
      "idle",      "ignore", "ilike",   "in",     "inner",        "interval",  "is",   "keep",    "left",  "like",
      "not",       "null",   "nulls",   "of",     "offset",       "on",        "or",   "order",   "other", "over",
      "partition", "range",  "respect", "right",  "rows",         "session",   "then", "ties",    "true",  "when",
      "where",     "with",   "within",  "zone",   "window_start", "window_end"};
  return std::ranges::count(kWords, std::string_view(absl::AsciiStrToLower(name))) > 0;
}

bool is_name_letter(char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_'; }

// The name by which a program knows the column with this spelling, which may also convert it.
std::string name_in(const std::string& spelling) {
  rows::Lexeme word = rows::next_lexeme(spelling, 0);
  for (rows::Lexeme next = rows::next_lexeme(spelling, word.end); next.keyword == "(";
       next = rows::next_lexeme(spelling, word.end))
    word = rows::next_lexeme(spelling, next.end);
  return word.text;
}

// Returns the stage `select` with these items, of which each is a column's name or an assignment to it.
std::string selection_of(const std::vector<Selected>& columns, std::vector<std::string> items) {
  const bool renames =
      !std::ranges::equal(items, columns, {}, {}, [](const Selected& column) { return quoted_name(column.name); });
  // Without any assignment, the verb would read the list as plain words.
  const bool needs_expressions = !renames && std::ranges::any_of(items, [](auto& item) { return item[0] == '`'; });
  if (needs_expressions) items[0] += " = " + items[0];
  return "select " + absl::StrJoin(items, renames || needs_expressions ? ", " : ",");
}

// Converting every column of a wide table is more than one stage can hold. This returns `set` stages that convert
// columns in place, and leaves only their names in `items`. It takes only the columns that no other item reads.
std::vector<std::string> take_conversions(const std::vector<Selected>& columns,
                                          const std::map<ColumnId, std::string>& spellings,
                                          std::vector<std::string>* items) {
  std::map<std::string, std::set<size_t>> readers;  // The items, by the top-level name that they read.
  for (size_t i = 0; i < columns.size(); ++i) {
    for (const ColumnId id : columns_of(columns[i].value)) {
      const std::string path = spellings.contains(id) ? name_in(spellings.at(id)) : "";
      readers[path.substr(0, path.find_first_of(".["))].insert(i);
    }
  }
  std::vector<std::string> stages;
  for (size_t i = 0; i < columns.size(); ++i) {
    const std::string& name = columns[i].name;
    std::string& item = (*items)[i];
    if (item == name || quoted_name(name) != name || readers[name] != std::set{i}) continue;
    if (stages.empty() || stages.back().size() + item.size() + 2 > rows::kMaxExpressionBytes)
      stages.push_back("set " + item);
    else
      absl::StrAppend(&stages.back(), ", ", item);
    item = name;
  }
  return stages;
}

ColumnSet copies_of(const ColumnSet& originals, const std::vector<Selected>& columns) {
  ColumnSet copies;
  for (const Selected& column : columns)
    if (column.id && column.value.is_column() && originals.contains(column.value.column)) copies.insert(*column.id);
  return copies;
}
}  // namespace

std::string quoted_name(const std::string& name, bool always) {
  const bool is_plain = !name.empty() && absl::ascii_isalpha(static_cast<unsigned char>(name[0])) &&
                        std::ranges::all_of(name, is_name_letter) && !is_word_of_verbs(name);
  return is_plain && !always ? name : "`" + absl::StrReplaceAll(name, {{"`", "``"}}) + "`";
}

void Pipeline::restart(std::string text) {
  text_ = std::move(text);
  origins_.clear();
}

void Pipeline::add_sink(const std::string& sink) {
  if (!sink.empty()) absl::StrAppend(&text_, " > ", sink);
}

// A column that the stage computes with in several places gets the place of the stage.
StageOrigin Pipeline::origin_of(const std::string& stage, uint32_t at, const std::string& words) const {
  std::map<std::string, Label> used;
  const std::string text = window_ + " " + stage;
  for (rows::Lexeme word = rows::next_lexeme(text, 0); word.kind != rows::Lexeme::Kind::kEnd;
       word = rows::next_lexeme(text, word.end))
    if (const auto found = labels_.find(word.text); word.kind == rows::Lexeme::Kind::kName && found != labels_.end())
      used.insert(*found);
  std::set<size_t> offsets = {at};
  for (auto& [name, label] : used) {
    if (const auto found = operands_.find(name); found != operands_.end())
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

void Pipeline::add(const std::string& stage, uint32_t at, const std::string& words, const Pipeline* nested) {
  if (stage.size() > rows::kMaxExpressionBytes && nested == nullptr)
    builder_->fail(at, absl::StrCat("this clause compiles to more than ", rows::kMaxExpressionBytes, " bytes"),
                   stage.starts_with("select")
                       ? "select fewer columns, or put the verbs `drop`, `rename` and `set` after the source"
                       : "put a long list of values into a file, and write IN (SELECT x FROM 'values.csv')");
  if (!builder_->spend(stage.size() / 16, at)) return;
  text_ += " | ";
  std::string own = stage;
  if (nested != nullptr) {
    const size_t begin = stage.find('(') + 1;
    for (const auto& [offset, origin] : nested->origins_) origins_[text_.size() + begin + offset] = origin;
    own.erase(begin, nested->text_.size());
    if (stage.starts_with("join"))
      for (const auto& [name, label] : nested->labels_) labels_[name] = label;
  }
  origins_[text_.size()] = std::make_shared<const StageOrigin>(origin_of(own, at, words));
  text_ += stage;
  operands_.clear();
  if (!stage.starts_with("by ")) window_ = stage.starts_with("window ") ? stage : "";
  for (auto& [name, label] : std::exchange(added_labels_, {})) labels_[name] = std::move(label);
}

void Pipeline::filter(const Expr& condition, uint32_t at) {
  const std::string text = spell(condition);
  if (uses_now(condition) && (builder_->has_live_source || builder_->emits_changes)) {
    changes = true;
    times = {};
  }
  add(text.starts_with('(') ? "where " + text : "where (" + text + ")", first_place(conjuncts_of(condition), at),
      "WHERE " + wording_->of(condition));
}

std::string Pipeline::spell(const Expr& value) const {
  if (value.is_call("proctime"))
    builder_->fail(value.at, "proctime() can only be the time of a window",
                   "write tumble(t, proctime(), INTERVAL '1 minute')");
  const std::function<void(const Expr&, uint32_t)> note_operands = [&](const Expr& part, uint32_t outer) {
    const uint32_t at = part.at > 0 ? part.at : outer;  // The result of an aggregate has the place of its operator.
    if (const auto found = spellings_.find(part.column); part.is_column() && found != spellings_.end())
      operands_[name_in(found->second)].insert(at);
    for (const Expr& argument : part.arguments) note_operands(argument, at);
  };
  if (!as_written(value).is_column()) note_operands(value, 0);
  return expr_text(value, [this](const Expr& column) {
    const auto found = spellings_.find(column.column);
    RS_CHECK(found != spellings_.end() || builder_->failed(), "the pipeline has every column that a stage uses");
    return found != spellings_.end() ? found->second : "";
  });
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
  if (is_word_of_verbs(stem)) stem += '_';
  std::string name = stem;
  int& copy = next_copies_.try_emplace(absl::AsciiStrToLower(stem), 2).first->second;
  while (!names_.insert(absl::AsciiStrToLower(name)).second) name = absl::StrCat(stem, "_", copy++);
  return name;
}

void Pipeline::select(std::vector<Selected>* columns, uint32_t at, const std::vector<std::string>& taken) {
  if (columns->empty()) columns->push_back({integer_expr(1)});
  TakenNames used(taken);
  std::vector<std::string> items;
  std::vector<Expr> values;
  for (Selected& column : *columns) {
    const ColumnSet inputs = columns_of(column.value);
    const std::optional<ColumnId> like = column.id || inputs.size() != 1 ? column.id : *inputs.begin();
    if (column.name.empty()) column.name = used.add_like(like ? builder_->facts(*like).name : "value");
    used.add(column.name);
    const std::string name = quoted_name(column.name), value = spell(column.value);
    items.push_back(name == value ? name : name + " = " + value);
    values.push_back(column.value);
  }
  if (selection_of(*columns, items).size() > rows::kMaxExpressionBytes)
    for (const std::string& stage : take_conversions(*columns, spellings_, &items))
      add(stage, first_place(values, at), "SELECT " + wording_->of(values));
  if (items != names_) add(selection_of(*columns, items), first_place(values, at), "SELECT " + wording_->of(values));
  labels_.clear();
  for (const Selected& column : *columns)
    labels_[column.name] = {wording_->of(column.id ? builder_->column(*column.id) : column.value), column.value.at};
  reset(*columns);
}

void Pipeline::reset(const std::vector<Selected>& columns) {
  times = copies_of(times, columns);
  bounds = copies_of(bounds, columns);
  spellings_.clear();
  names_.clear();
  for (const Selected& column : columns) {
    names_.push_back(column.name);
    if (column.id) spellings_[*column.id] = column.name;
  }
  taken_ = TakenNames(names_);
}

void Pipeline::read_as(ColumnId id, std::string spelling) {
  labels_[name_in(spelling)] = {wording_->of(builder_->column(id))};
  spellings_[id] = std::move(spelling);
}

void Pipeline::forget_names() {
  names_.clear();
  taken_ = TakenNames();
}

void Pipeline::alias(const std::vector<Output>& copies) {
  std::vector<Selected> columns;
  std::map<ColumnId, std::string> spellings;
  for (const Output& copy : copies) {
    columns.push_back({copy.value, copy.id});
    spellings[copy.id] = spell(copy.value);
  }
  times = copies_of(times, columns);
  bounds = copies_of(bounds, columns);
  spellings_ = std::move(spellings);
}

std::string Pipeline::add_column(ColumnId id) {
  names_.push_back(taken_.add_like(builder_->facts(id).name));
  spellings_[id] = names_.back();
  added_labels_[names_.back()] = {wording_->of(builder_->column(id))};
  return names_.back();
}

void Pipeline::append_columns(const Pipeline& right) {
  RS_CHECK(!names_.empty() && !right.names_.empty(), "both inputs of a join have fixed columns");
  names_.insert(names_.end(), right.names_.begin(), right.names_.end());
  taken_ = TakenNames(names_);
  spellings_.insert(right.spellings_.begin(), right.spellings_.end());
  times.clear();
  bounds.clear();
}
}  // namespace rs::sql
