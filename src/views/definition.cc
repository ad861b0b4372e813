#include "views/definition.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace rs::views {
StatusOr<std::vector<DataType>> columns_of(const Definition& view) {
  std::vector<DataType> columns = parse_schema(view.schema).value_or(DataType()).children;
  const auto are_columns = [&columns](const std::vector<uint32_t>& places) {
    return !places.empty() && std::ranges::max(places) < columns.size();
  };
  if (are_columns(view.order()) && view.indexes.size() <= kMaxIndexes &&
      std::ranges::all_of(view.indexes, are_columns, &Index::columns))
    return columns;
  return make_error(ErrorId::kStateDamaged, "the definition of the view " + view.name + " is malformed");
}

rows::RowLayout layout_of(const std::vector<DataType>& columns) {
  std::vector<std::string> names;
  for (const DataType& column : columns) names.push_back(column.name);
  return rows::RowLayout(names);
}

Status check_view_name(std::string_view name) {
  const auto is_special = [](char c) { return c == '/' || static_cast<unsigned char>(c) < ' '; };
  if (name.empty() || name.size() > kMaxNameBytes || std::ranges::any_of(name, is_special))
    return make_error(ErrorId::kBadSink,
                      absl::StrCat("the name of a view has 1 to ", kMaxNameBytes, " bytes, and no /"),
                      {{"next", "choose another name"}});
  if (!name.starts_with("pg_") && name != "rainstorm_views" && name != "rainstorm_status") return Ok();
  return make_error(
      ErrorId::kBadSink, "the name " + std::string(name) + " is reserved for the catalog",
      {{"next", "choose a name that does not begin with pg_, and is not rainstorm_views or rainstorm_status"}});
}
}  // namespace rs::views
