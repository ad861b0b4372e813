#include "operators/planning/named_columns.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace rs {
namespace {
std::string folded_name(std::string_view name) { return absl::AsciiStrToLower({name.data(), name.size()}); }
}  // namespace

NamedColumns::NamedColumns(std::vector<RowColumn> columns) {
  for (RowColumn& column : columns) push_back(std::move(column));
}

std::vector<size_t> NamedColumns::places_of(std::string_view name, bool in_any_case) const {
  std::vector<size_t> places;
  for (auto [entry, end] = places_.equal_range(folded_name(name)); entry != end; ++entry)
    if (in_any_case || columns_[entry->second].name == name) places.push_back(entry->second);
  return places;
}

const RowColumn* NamedColumns::find(std::string_view name) const {
  for (auto [entry, end] = places_.equal_range(folded_name(name)); entry != end; ++entry)
    if (columns_[entry->second].name == name) return &columns_[entry->second];
  return nullptr;
}

bool NamedColumns::contains(const RowColumn& column) const {
  return std::ranges::any_of(places_of(column.name), [&](size_t place) { return columns_[place].slot == column.slot; });
}

bool NamedColumns::has_member_of(std::string_view parent) const {
  for (const char separator : {'.', '['}) {
    const std::string prefix = folded_name(parent) + separator;
    for (auto entry = places_.lower_bound(prefix); entry != places_.end() && entry->first.starts_with(prefix); ++entry)
      if (is_within(columns_[entry->second].name, parent)) return true;
  }
  return false;
}

void NamedColumns::push_back(RowColumn column) {
  RS_CHECK(places_.size() == columns_.size(), "each column is in the index");
  places_.emplace(folded_name(column.name), columns_.size());
  columns_.push_back(std::move(column));
}

void NamedColumns::replace(size_t place, RowColumn column) {
  RS_CHECK(absl::EqualsIgnoreCase(columns_.at(place).name, column.name), "the index stays valid");
  columns_[place] = std::move(column);
}

void NamedColumns::add_slots(std::vector<rows::Slot*>* slots) {
  for (RowColumn& column : columns_) slots->push_back(&column.slot);
}

bool is_within(std::string_view path, std::string_view parent) {
  return path.size() > parent.size() && path.starts_with(parent) &&
         (path[parent.size()] == '.' || path[parent.size()] == '[');
}

std::vector<std::string> distinct_names(std::vector<std::string> names) {
  std::map<std::string, size_t> counts, last_numbers;
  std::set<std::string> taken;
  for (const std::string& name : names) {
    ++counts[name];
    taken.insert(folded_name(name));
  }
  for (size_t place = 0; place < names.size(); ++place) {
    std::string& name = names[place];
    if (counts.at(name) == 1) continue;
    const std::string stem = name.empty() ? absl::StrCat("column", place) : name;
    const auto [last, is_first] = last_numbers.try_emplace(stem, 0);
    if (is_first && !name.empty()) continue;
    name = stem;
    while (!taken.insert(folded_name(name)).second) name = absl::StrCat(stem, "_", ++last->second);
  }
  return names;
}

std::vector<RowColumn> with_distinct_names(std::vector<RowColumn> columns) {
  std::vector<std::string> names;
  for (const RowColumn& column : columns) names.push_back(column.name);
  names = distinct_names(std::move(names));
  RS_CHECK(names.size() == columns.size(), "each column keeps its place");
  for (size_t i = 0; i < names.size(); ++i) columns[i].name = std::move(names[i]);
  return columns;
}
}  // namespace rs
