#include "cli/client/jobs/pending_edit.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/pending_name.h"

namespace rs {
namespace {
using EditMode = EditedJob::Mode;

StatusOr<std::map<std::string, ViewHealth>> health_of_views(const EditedJob& job) {
  RS_ASSIGN_OR_RETURN(rows, job.rows_of("SELECT name, is_filled, coalesce(error, '') FROM rainstorm_views"));
  std::map<std::string, ViewHealth> views;
  for (const Json& row : rows)
    if (row.is_array() && row.size() == 3 && row[0].is_string() && row[2].is_string())
      views[row[0].get<std::string>()] = {row[1] == true || row[1] == "true", row[2].get<std::string>()};
  return views;
}

StatusOr<std::optional<Json>> prepare_and_commit(const std::string& statements, const std::vector<std::string>& names,
                                                 const EditedJob& job) {
  // Copies remain if their command or connection was killed.
  RS_ASSIGN_OR_RETURN(before, health_of_views(job));
  if (std::ranges::any_of(before, [](const auto& view) { return is_pending_name(view.first); }))
    RS_RETURN_IF_ERROR(job.edit(kDropPendingViews, EditMode::kMake).status());
  RS_RETURN_IF_ERROR(job.edit(preparing_statements(names, statements), EditMode::kMake).status());
  RS_ASSIGN_OR_RETURN(views, health_of_views(job));
  RS_ASSIGN_OR_RETURN(are_healthy, check_pending_views(names, [&views](const std::string& name) {
                        return views.contains(name) ? std::optional(views.at(name)) : std::nullopt;
                      }));
  if (!are_healthy) return std::nullopt;
  RS_ASSIGN_OR_RETURN(answer, job.edit(committing_statements(statements), EditMode::kMake));
  return std::optional<Json>(std::in_place, std::move(answer));
}
}  // namespace

StatusOr<std::optional<Json>> edit_through_pending_views(const std::string& statements, const EditedJob& job) {
  const Json plan = job.edit(statements, EditMode::kPlan).value_or(Json::object());  // The caller meets an error again.
  std::vector<std::string> names;
  for (const Json& name : list_in(plan, "backfilled_views"))
    if (name.is_string()) names.push_back(name.get<std::string>());
  if (names.empty()) return std::nullopt;
  StatusOr<std::optional<Json>> answer = prepare_and_commit(statements, names, job);
  if (answer.ok() && answer->has_value()) {
    for (const char* const field : {"changes", "notices", "warnings"}) answer->value()[field] = list_in(plan, field);
    return answer;
  }
  Status undone = job.edit(kDropPendingViews, EditMode::kUndo).status();
  if (error_id(undone) == ErrorId::kUpdateRefused)  // The interrupted update has taken effect meanwhile.
    undone = job.edit(kDropPendingViews, EditMode::kUndo).status();
  const std::optional<ErrorId> error = error_id(answer.status());
  if (!answer.ok() && error != ErrorId::kUpdateRefused && error != ErrorId::kQuery) return answer;
  RS_RETURN_IF_ERROR(undone);
  return std::nullopt;
}
}  // namespace rs
