#include "api/handlers_dashboards.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "api/dashboard_service.h"
#include "api/json.h"
#include "base/error.h"

namespace rs {
namespace {
Status no_dashboard(const std::string& name) {
  return make_error(ErrorId::kNoDashboard, "the job has no dashboard " + name,
                    {{"next", "open the job's page to see its dashboards"}});
}

Json dashboard_json(const std::string& name, const std::string& document) {
  Json parsed = Json::parse(document, nullptr, false);
  return {{"name", name}, {"document", parsed.is_object() ? std::move(parsed) : Json::object()}};
}

class DashboardReply final : public LateReply {
 public:
  DashboardReply(DashboardOrder order, DashboardService* service) : order_(std::move(order)) {
    service->carry_out(order_, [result = result_](StatusOr<Dashboards> given) { result->emplace(std::move(given)); });
  }

  std::optional<StatusOr<ApiReply>> poll(int64_t) override {
    if (!result_->has_value()) return std::nullopt;
    const StatusOr<Dashboards>& result = result_->value();
    return result.ok() ? reply(*result) : result.status();
  }

 private:
  StatusOr<ApiReply> reply(const Dashboards& dashboards) const {
    if (order_.kind == DashboardOrder::Kind::kRemove) return json_reply({{"name", order_.name}});
    if (!order_.name.empty()) {
      if (!dashboards.contains(order_.name)) return no_dashboard(order_.name);
      return json_reply(dashboard_json(order_.name, dashboards.at(order_.name)));
    }
    Json list = Json::array();
    for (const auto& [name, document] : dashboards) list.push_back(dashboard_json(name, document));
    return json_reply({{"dashboards", std::move(list)}});
  }

  const DashboardOrder order_;
  // The service shares it, because the client may leave first.
  const std::shared_ptr<std::optional<StatusOr<Dashboards>>> result_ =
      std::make_shared<std::optional<StatusOr<Dashboards>>>();
};

// A name must survive JSON, and a browser would take one or two dots for a step in the path.
bool is_dashboard_name(const std::string& name) {
  const auto is_control = [](char c) { return absl::ascii_iscntrl(static_cast<unsigned char>(c)); };
  return name.size() <= kMaxDashboardNameBytes && name != "." && name != ".." &&
         std::ranges::none_of(name, is_control) && Json::parse(json_line(name), nullptr, false) == name;
}

StatusOr<ApiReply> order_dashboards(DashboardOrder order, const ApiRequest& request, const NodeService& node) {
  if (node.dashboards == nullptr)
    return make_error(ErrorId::kNoView, "this job serves no views, so it has no dashboards",
                      {{"next", "start it with --listen PORT"}});
  order.job = request.words.at(0);
  if (request.words.size() > 1) order.name = request.words[1];
  if (!is_dashboard_name(order.name))
    return bad_field("name", absl::StrCat("a text of at most ", kMaxDashboardNameBytes,
                                          " bytes without control characters, other than . and .."));
  return ApiReply{.late = std::make_unique<DashboardReply>(std::move(order), node.dashboards)};
}

StatusOr<ApiReply> get_dashboards(const ApiRequest& request, const NodeService& node) {
  return order_dashboards({.kind = DashboardOrder::Kind::kList}, request, node);
}

StatusOr<ApiReply> put_dashboard(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(body, read_object(request.http, {"document"}));
  const std::string document = body["document"].dump(-1, ' ', false, Json::error_handler_t::replace);
  if (!body["document"].is_object() || document.size() > kMaxDashboardBytes)
    return bad_field("document", absl::StrCat("an object of at most ", kMaxDashboardBytes >> 10, " KiB"));
  return order_dashboards({.kind = DashboardOrder::Kind::kPut, .document = document}, request, node);
}

StatusOr<ApiReply> delete_dashboard(const ApiRequest& request, const NodeService& node) {
  return order_dashboards({.kind = DashboardOrder::Kind::kRemove}, request, node);
}
}  // namespace

Status change_dashboards(const DashboardOrder& order, Dashboards* dashboards) {
  if (order.kind == DashboardOrder::Kind::kRemove && dashboards->erase(order.name) == 0)
    return no_dashboard(order.name);
  if (order.kind != DashboardOrder::Kind::kPut) return Ok();
  if (!dashboards->contains(order.name) && dashboards->size() >= kMostDashboards)
    return make_error(ErrorId::kApiRequest, absl::StrCat("a job can have ", kMostDashboards, " dashboards"),
                      {{"next", "delete one of them first"}});
  (*dashboards)[order.name] = order.document;
  return Ok();
}

std::vector<Route> with_dashboard_routes(std::vector<Route> routes) {
  routes.insert(routes.end(),
                {{"GET", "/api/v1/jobs/{job}/dashboards", Access::kUser, 0, {}, get_dashboards},
                 {"GET", "/api/v1/jobs/{job}/dashboards/{name}", Access::kUser, 0, {}, get_dashboards},
                 {"PUT", "/api/v1/jobs/{job}/dashboards/{name}", Access::kUser, kMostRequestBytes, {}, put_dashboard},
                 {"DELETE", "/api/v1/jobs/{job}/dashboards/{name}", Access::kUser, 0, {}, delete_dashboard}});
  return routes;
}
}  // namespace rs
