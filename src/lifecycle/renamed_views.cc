#include "lifecycle/renamed_views.h"

#include <algorithm>
#include <ranges>
#include <string>

#include "absl/strings/ascii.h"
#include "base/pending_name.h"
#include "operators/ends/views/views.h"
#include "operators/verb.h"

namespace rs {
namespace {

// A binary row that is written from columns has their values by position, and none of their names.
bool stores_no_names(const GroupEdge* edge) {
  const rows::Program* const program = edge->operators.empty() ? nullptr : edge->operators.back()->row_input().program;
  return program != nullptr && std::ranges::any_of(program->steps, [](const rows::Step& step) {
           const auto* const write = std::get_if<rows::Write>(&step);
           return write != nullptr && write->kind == rows::Write::Kind::kBinaryRow && write->objects.empty();
         });
}

std::vector<std::string> types_of(const views::Definition& view) {
  std::vector<std::string> types;
  for (const std::vector<DataType> columns = views::columns_of(view).value(); const DataType& column : columns)
    types.push_back(schema_text({.kind = DataType::Kind::kStruct, .children = {column.named("column")}}));
  return types;
}

}  // namespace

ViewOrigins match_views(const Graph& before, const Graph& after, const FormerNames& former_names) {
  const std::vector<views::Definition> old_views = views_of(before);
  ViewOrigins origins;
  for (const views::Definition& view : views_of(after)) {
    const auto renamed = former_names.find(absl::AsciiStrToLower(view.name));
    const auto is_origin = [&](const views::Definition& old) {
      const std::string name = absl::AsciiStrToLower(old.name);
      if (renamed != former_names.end()) return name == renamed->second;
      return old.name == view.name && std::ranges::count(former_names | std::views::values, name) == 0;
    };
    const auto place = static_cast<size_t>(std::ranges::find_if(old_views, is_origin) - old_views.begin());
    const bool is_free = place < old_views.size() && std::ranges::count(origins, std::optional(place)) == 0;
    origins.push_back(is_free ? std::optional(place) : std::nullopt);
  }
  return origins;
}

std::vector<views::Definition> with_next_names(std::vector<views::Definition> old_views, const Graph& after,
                                               const ViewOrigins& origins) {
  const std::vector<views::Definition> views = views_of(after);
  for (size_t old = 0; old < old_views.size(); ++old) {
    const auto next = std::ranges::find(origins, std::optional(old));
    old_views[old].name = next != origins.end() ? views[static_cast<size_t>(next - origins.begin())].name : "";
  }
  return old_views;
}

std::optional<size_t> view_before_pending(const std::vector<views::Definition>& old_views, std::optional<size_t> origin,
                                          const views::Definition& view) {
  if (!origin || old_views[*origin].name != pending_name(absl::AsciiStrToLower(view.name))) return std::nullopt;
  const auto old = std::ranges::find(old_views, view.name, &views::Definition::name);
  return old != old_views.end() ? std::optional<size_t>(old - old_views.begin()) : std::nullopt;
}

bool can_read_rows(const views::Definition& view, const GroupEdges& edges, const views::Definition& old) {
  return old.schema == view.schema || (types_of(old) == types_of(view) && std::ranges::all_of(edges, stores_no_names));
}

}  // namespace rs
