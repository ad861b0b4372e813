// The part of RowScope that follows the types of a binary source to the columns that hold its values unchanged.
#include <algorithm>

#include "base/check.h"
#include "base/rules.h"
#include "operators/planning/row_scope.h"

namespace rs {
DeclaredType declared_within(DeclaredType type, std::span<const JsonStep> path) {
  for (const JsonStep& step : path) {
    if (type == nullptr) break;
    const bool is_entry = type->kind == (step.index >= 0 ? DataType::Kind::kList : DataType::Kind::kMap);
    const bool is_member = step.index < 0 && type->kind == DataType::Kind::kStruct;
    RS_CHECK(!is_entry || !type->children.empty(), "a list or a map has the type of its values");
    type = DeclaredType(type, is_entry ? &type->children.back() : is_member ? type->member(step.name) : nullptr);
  }
  return type;
}

namespace {
DataType declared_as(const DataType* type, const std::string& name) {
  DataType column = type != nullptr ? *type : DataType();
  column.name = name;
  return column;
}
}  // namespace

DeclaredType declared_row(const std::string& schema) {
  StatusOr<DataType> row = parse_schema(schema);
  if (!row.ok() || row->children.empty()) return nullptr;
  return std::make_shared<const DataType>(*std::move(row));
}

DeclaredType declared_element(const DeclaredType& list) {
  return declared_within(list, JsonPath{{.name = "", .index = 0}});
}

DeclaredType common_declared(const DeclaredType& first, const DeclaredType& second) {
  return declared_as(first.get(), "") == declared_as(second.get(), "") ? first : nullptr;
}

bool RowScope::is_blob(const DeclaredType& type) const {
  return rules->has_binary_blobs && type != nullptr && type->kind == DataType::Kind::kBlob;
}

rows::Slot RowScope::ordered_slot(const RowColumn& column) {
  if (!is_blob(column.declared)) return column.slot;
  return compute(rows::call_expression("collate", {column_value(column), text_constant("base64")}));
}

DeclaredType RowScope::declared_columns() const {
  const DeclaredType record = is_open() ? objects_.front().sample.types : nullptr;
  if (record == nullptr &&
      std::ranges::none_of(columns_, [](const RowColumn& each) { return each.declared != nullptr; }))
    return nullptr;
  DataType all = record != nullptr ? *record : DataType{DataType::Kind::kStruct};
  RS_CHECK(all.kind == DataType::Kind::kStruct, "a record has members");
  std::map<std::string, size_t> places;
  for (size_t i = 0; i < all.children.size(); ++i) places.emplace(all.children[i].name, i);
  for (const RowColumn& column : columns_) {
    if (is_open() && !places.contains(column.name) && column.name.find_first_of(".[") != std::string::npos) continue;
    const auto [place, is_new] = places.try_emplace(column.name, all.children.size());
    (is_new ? all.children.emplace_back() : all.children[place->second]) =
        declared_as(column.declared.get(), column.name);
  }
  return std::make_shared<const DataType>(std::move(all));
}

DeclaredType RowScope::declared_at(const JsonPath& path, const std::string& name) const {
  RS_CHECK(!path.empty(), "a column has a name");
  if (const auto column = find_named(name); column.ok() && *column) return (*column)->declared;
  if (const std::optional<rows::BoundColumn> prefix = named_prefix(path)) {
    const auto column = std::ranges::find(columns_, prefix->slot, &RowColumn::slot);
    return column != columns_.end() ? declared_within(column->declared, prefix->rest) : nullptr;
  }
  if (!is_open()) return nullptr;
  const Object& record = objects_.front();
  const auto& members = record.sample.index().types;
  for (const JsonPath& each : {path, JsonPath{{name}}}) {
    const auto first = each[0].index < 0 ? members.find(each[0].name) : members.end();
    if (first == members.end()) continue;
    if (DeclaredType type = declared_within({record.sample.types, first->second}, std::span(each).subspan(1)))
      return type;
  }
  for (const JoinedInput& input : record.inputs)
    if (path.size() > 1 && path[0].name == input.name) return declared_within(input.types, std::span(path).subspan(1));
  return nullptr;
}

DeclaredType RowScope::declared_of(const rows::Syntax& tree) const {
  using Kind = rows::Syntax::Kind;
  if (tree.kind == Kind::kColumn) return declared_at(tree.path, tree.text);
  if (tree.kind == Kind::kCall && tree.text == "as_type" && tree.arguments.size() == 2)
    return std::make_shared<const DataType>(parse_data_type(tree.arguments[1].text).value_or(DataType()));
  if (tree.kind != Kind::kCoalesce && tree.kind != Kind::kCase) return nullptr;
  std::optional<DeclaredType> type;
  for (size_t i = 0; i < tree.arguments.size(); ++i) {
    const rows::Syntax& value = tree.arguments[i];
    const bool is_condition = tree.kind == Kind::kCase && i % 2 == 0 && i + 1 < tree.arguments.size();
    if (is_condition || (value.kind == Kind::kLiteral && value.type == rows::Type::kNull)) continue;
    type = type ? common_declared(*type, declared_of(value)) : declared_of(value);
  }
  return type.value_or(nullptr);
}

DeclaredType RowScope::declared_with(const RowScope& right, const SharedColumn& on_shared) const {
  const DeclaredType own = declared_columns(), other = right.declared_columns();
  if (other == nullptr) return own;
  DataType all = own != nullptr ? *own : DataType{DataType::Kind::kStruct};
  std::set<std::string> names;
  size_t listed = 0;  // `on_shared` may add members too.
  for (const DataType& column : other->children) {
    for (; listed < all.children.size(); ++listed) names.insert(all.children[listed].name);
    if (names.contains(column.name) || has_column(column.name))
      on_shared(column, &all);
    else
      all.children.push_back(column);
  }
  return std::make_shared<const DataType>(std::move(all));
}
}  // namespace rs
