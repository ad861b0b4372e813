#include "cli/run_ui/local_dashboards.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "cli/client/fields.h"
#include "io/durable_file.h"

namespace rs {
namespace {
constexpr char kDashboardsFile[] = "/dashboards";
constexpr size_t kMaxDashboardsFileBytes = 3 * kMostDashboards * kMaxDashboardBytes;  // With their escapes and names.
}  // namespace

StatusOr<Dashboards> LocalDashboards::read() const {
  const std::string path = folder_ + kDashboardsFile;
  const StatusOr<std::string> bytes = io::read_whole(path, kMaxDashboardsFileBytes, files_);
  if (absl::IsNotFound(bytes.status())) return Dashboards();
  const Json all = read_json(bytes.value_or(""));
  if (bytes.ok() && all.is_object() && std::ranges::all_of(all, [](const Json& each) { return each.is_string(); }))
    return all.get<Dashboards>();
  return make_error(ErrorId::kStateDamaged, path + " is damaged, or cannot be read",
                    {{"next", "restore that file, or remove it to begin without dashboards"}});
}

StatusOr<Dashboards> LocalDashboards::after_order(const DashboardOrder& order) {
  RS_RETURN_IF_ERROR(job_.check_name(order.job));
  RS_ASSIGN_OR_RETURN(dashboards, read());
  if (order.kind == DashboardOrder::Kind::kList) return std::move(dashboards);
  RS_RETURN_IF_ERROR(change_dashboards(order, &dashboards));
  Status saved = make_durably(folder_, files_);
  if (saved.ok()) saved = replace_durably(folder_, kDashboardsFile, dumped(Json(dashboards)) + "\n", files_);
  if (saved.ok()) return std::move(dashboards);
  return make_error(ErrorId::kViewFile, absl::StrCat("could not save the dashboards: ", saved.message()),
                    {{"next", "check the free space in " + folder_}});
}
}  // namespace rs
