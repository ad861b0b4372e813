#include "cli/client/jobs/pending_edit.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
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

bool is_refusal(const Status& status) {
  return error_id(status) == ErrorId::kUpdateRefused || error_id(status) == ErrorId::kQuery;
}

std::string drop_advice() { return std::string("update the job with --edit '") + kDropPendingViews + "'"; }

Status drop_copies(const EditedJob& job) {
  Status dropped = job.edit(kDropPendingViews, EditMode::kUndo).status();
  if (is_refusal(dropped))  // An interrupted update has taken effect meanwhile.
    dropped = job.edit(kDropPendingViews, EditMode::kUndo).status();
  if (dropped.ok()) return Ok();
  return make_error(ErrorId::kUpdateRefused,
                    "the statement has not been made, but its pending views may remain: " + report_of(dropped).message,
                    {{"next", drop_advice()}});
}

// Returns false if the copies cannot serve the statements. Unless it returns true, it has dropped them.
StatusOr<bool> fill_copies(const std::string& statements, const std::vector<std::string>& names, const EditedJob& job) {
  const StatusOr<Json> prepared = job.edit(preparing_statements(names, statements), EditMode::kMake);
  if (is_refusal(prepared.status()) || (prepared.ok() && !flag_in(*prepared, "changes_views"))) return false;
  const auto views = prepared.ok() ? health_of_views(job) : prepared.status();
  const auto has_copy = [&](const std::string& name) {
    return views->contains(pending_name(absl::AsciiStrToLower(name)));
  };
  if (views.ok() && std::ranges::none_of(names, has_copy))
    return make_error(ErrorId::kUpdateRefused,
                      "another statement has dropped the pending views, so nothing has changed",
                      {{"next", "repeat the command"}});
  const auto health_of = [&](const std::string& name) {
    return views->contains(name) ? std::optional(views->at(name)) : std::nullopt;
  };
  const StatusOr<bool> are_healthy = views.ok() ? check_pending_views(names, health_of) : views.status();
  if (!are_healthy.value_or(false)) RS_RETURN_IF_ERROR(drop_copies(job));
  return are_healthy;
}
}  // namespace

StatusOr<std::optional<Json>> edit_through_pending_views(const std::string& statements, const EditedJob& job) {
  RS_ASSIGN_OR_RETURN(plan, job.edit(statements, EditMode::kPlan));
  std::vector<std::string> names;
  for (const Json& name : list_in(plan, "backfilled_views"))
    if (name.is_string()) names.push_back(name.get<std::string>());
  if (names.empty()) return std::nullopt;
  const auto views = health_of_views(job);
  if (absl::IsCancelled(views.status())) return views.status();
  if (!views.ok()) return std::nullopt;  // The statements may be what repairs the job.
  if (std::ranges::any_of(*views, [](const auto& view) { return is_pending_name(view.first); }))
    return make_error(ErrorId::kUpdateRefused, "another statement is filling its views",
                      {{"next", "repeat the command when it has ended; if its client was killed, " + drop_advice()}});
  RS_ASSIGN_OR_RETURN(are_filled, fill_copies(statements, names, job));
  if (!are_filled) return std::nullopt;
  StatusOr<Json> answer = job.edit(committing_statements(statements), EditMode::kMake);
  if (is_refusal(answer.status())) {
    RS_RETURN_IF_ERROR(drop_copies(job));
    return std::nullopt;
  }
  if (absl::IsCancelled(answer.status()))
    return make_error(ErrorId::kUpdateRefused, "the command has been interrupted, but its change may have been made",
                      {{"next", "if rainstorm_views still lists a pending view, " + drop_advice()}});
  RS_RETURN_IF_ERROR(answer.status());
  for (const char* const field : {"changes", "notices", "warnings"}) (*answer)[field] = list_in(plan, field);
  return std::optional<Json>(std::in_place, *std::move(answer));
}
}  // namespace rs
