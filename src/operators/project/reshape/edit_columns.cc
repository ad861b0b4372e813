// drop and rename. With fixed columns they only select. Records are rewritten, so that their other members stay.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/check.h"
#include "operators/parse_words.h"
#include "operators/project/reshape/clauses.h"
#include "operators/project/reshape/reshape.h"
#include "rows/expr/caret.h"

namespace rs::reshape {
namespace {
struct MemberEdit {
  RowColumn from;
  std::string to = {};  // It is empty if the member is removed.
};

std::string_view parent_of(std::string_view path) { return path.substr(0, path.rfind('.') + 1); }  // With its dot.
bool stays_in_place(const MemberEdit& edit) {
  return !edit.to.empty() && parent_of(edit.to) == parent_of(edit.from.name);
}

// True if `path` is `whole`, or a part of it.
bool lies_in(std::string_view path, std::string_view whole) { return path == whole || is_within(path, whole); }

std::vector<std::string> edited_names(const std::vector<std::string>& names, std::span<const MemberEdit> edits) {
  std::vector<std::string> edited;
  std::set<std::string> seen;
  const auto add = [&](const std::string& name) {
    if (seen.insert(name).second) edited.push_back(name);
  };
  std::map<std::string_view, size_t> places;
  for (const MemberEdit& edit : edits) places.emplace(edit.from.name, &edit - edits.data());
  for (const std::string& name : names) {
    auto edit = edits.end();  // The first one that covers the name.
    for (size_t size = 0; size <= name.size(); ++size)
      if (const std::string_view start(name.data(), size); lies_in(name, start) && places.contains(start))
        edit = std::min(edit, edits.begin() + static_cast<std::ptrdiff_t>(places.at(start)));
    if (edit == edits.end()) add(name);
    if (edit != edits.end() && !edit->to.empty()) add(edit->to + name.substr(edit->from.name.size()));
  }
  for (const MemberEdit& edit : edits)
    if (!edit.to.empty()) add(edit.to);
  return edited;
}

// Does to the type of an object what edit_members() does to its text.
void edit_types(DataType* object, const std::string& prefix, std::span<const MemberEdit> edits) {
  std::vector<DataType> members;
  std::map<std::string_view, const MemberEdit*> by_name;
  std::set<std::string_view> targets;
  for (const MemberEdit& edit : edits) {
    by_name.emplace(edit.from.name, &edit);
    targets.insert(edit.to);
  }
  for (DataType& member : object->children) {
    const std::string path = prefix + member.name;
    const MemberEdit* const edit = by_name.contains(path) ? by_name.at(path) : nullptr;
    if (edit != nullptr ? !stays_in_place(*edit) : targets.contains(path)) continue;
    if (edit != nullptr) {
      member.name = edit->to.substr(prefix.size());
    } else if (member.kind == DataType::Kind::kStruct) {
      edit_types(&member, path + ".", edits);
      if (member.children.empty()) member.kind = DataType::Kind::kJson;  // No format has a struct without members.
    }
    members.push_back(std::move(member));
  }
  object->children = std::move(members);
}

// A column that a stage has set keeps its value, and so its type, unless an edit changes a part of it or replaces it.
std::vector<RowColumn> edited_columns(std::span<const RowColumn> columns, std::span<const MemberEdit> edits) {
  std::vector<RowColumn> kept;
  for (const RowColumn& column : columns) {
    const auto own = std::ranges::find(edits, column.name, [](const MemberEdit& each) { return each.from.name; });
    const auto overlaps = [&](const std::string& path) {
      return !path.empty() && (lies_in(path, column.name) || lies_in(column.name, path));
    };
    const auto touches = [&](const MemberEdit& edit) { return overlaps(edit.from.name) || overlaps(edit.to); };
    if (own != edits.end() ? !stays_in_place(*own) : std::ranges::any_of(edits, touches)) continue;
    kept.push_back(column);
    if (own != edits.end()) kept.back().name = own->to;
  }
  return kept;
}

// A member that moves to another object is removed, and then set as `set` would do it.
void edit_records(std::span<const MemberEdit> edits, RowBuilder* rows) {
  RS_CHECK(rows->is_open() && !edits.empty(), "records are edited");
  std::vector<rows::Expression> arguments = {rows::column_expression(rows->json(true), "record")};
  for (const MemberEdit& edit : edits) {
    arguments.push_back(text_constant(edit.from.name));
    arguments.push_back(text_constant(stays_in_place(edit) ? edit.to : ""));
  }
  SampledNames sample{.complete = rows->knows_all_names()};
  if (!rows->accepts_any_name()) sample.names = edited_names(rows->known_names(), edits);
  if (const DeclaredType declared = rows->declared_columns()) {
    DataType types = *declared;
    edit_types(&types, "", edits);
    if (!types.children.empty()) sample.types = std::make_shared<const DataType>(std::move(types));
  }
  const rows::Slot record = rows->compute(rows::call_expression("edit_members", arguments));
  rows->replace_record(record, std::move(sample), edited_columns(rows->columns(), edits));
  for (const MemberEdit& edit : edits) {
    RowColumn moved = edit.from;
    moved.name = edit.to;
    if (!edit.to.empty() && !stays_in_place(edit)) rows->set(moved);
  }
}

Status rename_columns(std::span<const MemberEdit> edits, std::span<const rows::ListItem> items, RowBuilder* rows) {
  std::vector<RowColumn> columns = rows->columns();
  for (const MemberEdit& edit : edits)
    for (const size_t place : rows->named_columns().places_of(edit.from.name))
      if (columns[place].slot == edit.from.slot) columns[place].name = edit.to;
  const NamedColumns renamed(columns);
  for (size_t i = 0; i < edits.size(); ++i)
    if (renamed.places_of(edits[i].to).size() > 1)
      return rows::expression_error(items[i].begin, "the rows already have a column `" + edits[i].to + "`",
                                    "choose another name, or `drop` that column first");
  rows->select(std::move(columns));
  return Ok();
}

Status check_new_names(std::span<const MemberEdit> edits, std::span<const rows::ListItem> items, bool are_paths) {
  RS_CHECK(edits.size() == items.size(), "each item is one edit");
  std::set<std::string_view> names;
  for (size_t i = 0; i < edits.size(); ++i) {
    if (!names.insert(edits[i].to).second)
      return rows::expression_error(items[i].begin, "two columns cannot both be named `" + edits[i].to + "`",
                                    "choose another name");
    if (!are_paths || edits[i].from.name.find_first_of(".[") == std::string::npos) continue;
    for (const MemberEdit& other : edits)
      if (&other != &edits[i] && lies_in(edits[i].from.name, other.from.name))
        return rows::with_offset(
            wrong_use("rename", "this is a part of `" + other.from.name + "`, which is renamed too",
                      "a further `rename` stage for it"),
            items[i].begin);
  }
  return Ok();
}
}  // namespace

void remove_columns(std::span<const RowColumn> columns, RowBuilder* rows) {
  if (rows->is_open()) {
    std::vector<MemberEdit> edits;
    for (const RowColumn& column : columns) edits.push_back({column});
    return edit_records(edits, rows);
  }
  std::vector<RowColumn> kept = rows->columns();
  const NamedColumns removed({columns.begin(), columns.end()});
  std::erase_if(kept, [&](const RowColumn& column) { return removed.contains(column); });
  RS_CHECK(!kept.empty(), "the caller leaves a column");
  // `top N` ranks by the last column, which must still be a result.
  const std::span<const RowColumn> before = rows->columns();
  const auto keys = before.first(std::min(rows->facts.keys, before.size()));
  rows->facts.ranked &= kept.size() > 1 && !NamedColumns({keys.begin(), keys.end()}).contains(kept.back());
  rows->facts.keys = std::ranges::count_if(keys, [&](const RowColumn& key) { return !removed.contains(key); });
  rows->select(std::move(kept));
}

StatusOr<PlannedVerb> plan_drop(const VerbCall& call, RowBuilder* rows) {
  if (has_no_words(call.arguments)) return wrong_use("drop", "expected the columns to remove", "drop email, phone");
  RS_ASSIGN_OR_RETURN(items, parse_items(call.arguments, false));
  RS_ASSIGN_OR_RETURN(columns, find_listed(items, call.arguments, rows));
  const auto is_dropped = [list = NamedColumns(columns)](const RowColumn& column) { return list.contains(column); };
  if (!rows->is_open() && std::ranges::all_of(rows->columns(), is_dropped))
    return rows::expression_error(items.back().begin, "no column would remain", "keep at least one");
  remove_columns(columns, rows);
  return PlannedVerb();
}

StatusOr<PlannedVerb> plan_rename(const VerbCall& call, RowBuilder* rows) {
  constexpr const char* kForms = "rename NEW = OLD, or rename OLD as NEW";
  if (has_no_words(call.arguments)) return wrong_use("rename", "expected the columns and their new names", kForms);
  size_t end = 0;
  if (rows::parse_list(call.arguments, &end).ok() && end < call.arguments.size())
    return rows::expression_error(end, "expected `=`, `as` or a comma", std::string("write ") + kForms);
  RS_ASSIGN_OR_RETURN(items, parse_items(call.arguments, true));
  for (const rows::ListItem& item : items)
    if (item.name.value_or("").empty())
      return rows::expression_error(item.begin, "this column gets no new name", std::string("write ") + kForms);
  RS_ASSIGN_OR_RETURN(columns, find_listed(items, call.arguments, rows));
  std::vector<MemberEdit> edits;
  for (size_t i = 0; i < items.size(); ++i) edits.push_back({columns[i], items[i].name.value_or("")});
  RS_RETURN_IF_ERROR(check_new_names(edits, items, rows->is_open()));
  if (rows->is_open()) {
    edit_records(edits, rows);
  } else {
    RS_RETURN_IF_ERROR(rename_columns(edits, items, rows));
  }
  std::vector<RowColumn> keys = rows->take_keys();
  for (RowColumn& key : keys) {
    const auto edit = std::ranges::find(edits, key.name, [](const MemberEdit& each) { return each.from.name; });
    if (edit != edits.end()) key.name = edit->to;
  }
  rows->set_keys(std::move(keys));
  return PlannedVerb();
}
}  // namespace rs::reshape
