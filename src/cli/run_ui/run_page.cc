#include "cli/run_ui/run_page.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "api/api.h"
#include "base/check.h"
#include "cli/client/nodes/browser.h"
#include "cli/run_ui/local_dashboards.h"
#include "cli/run_ui/local_job.h"
#include "cli/run_ui/local_results.h"
#include "cli/run_ui/no_cluster.h"
#include "embedded/page_login.h"
#include "io/durable_file.h"
#include "io/real/http_server.h"  // tidy-allow(halves): it assembles the server of `run --ui`, which is never simulated.
#include "io/real/real.h"

namespace rs {
namespace {
constexpr int64_t kLingerStepMs = 20;
constexpr int64_t kWatchingMs = 2'500;  // The page asks once a second, so it is watching if it has asked this recently.

std::unique_ptr<io::HttpServer> make_page_server() {
  io::HttpServerOptions options;
  options.body_bound = Api::body_bound;
  options.wake = [] {};  // The control thread polls.
  return io::real_http_server(std::move(options));
}

std::optional<Caller> caller_with_password(const serve::LocalServer& views, const std::string& password) {
  const pgwire::Rights rights = views.rights_of(password);
  if (rights == pgwire::Rights::kNone) return std::nullopt;
  const bool is_owner = rights == pgwire::Rights::kChange;
  return Caller{.name = is_owner ? "owner" : "reader", .token = password, .read_only = !is_owner};
}

LocalResults::QueryViews queries_on(serve::LocalServer* views) {
  if (views == nullptr) return nullptr;
  return [views](const InspectionOrder& order) { return views->query(order); };
}
}  // namespace

struct RunPage::Server {
  Server(const RunOptions& options, const RunView& view, std::string token, serve::LocalServer* views,
         io::Directory* files)
      : job(options, view, clock.get()),
        results(job, view, queries_on(views)),
        dashboards(views != nullptr ? std::make_unique<LocalDashboards>(job, views->directory(), files) : nullptr),
        api(*http, services(), std::move(token), *clock) {
    api.serve_single_job({"/api/v1/jobs", "/api/v1/jobs/{job}", "/api/v1/jobs/{job}/metrics",
                          "/api/v1/jobs/{job}/results", "/api/v1/jobs/{job}/query", "/api/v1/jobs/{job}/graph",
                          "/api/v1/jobs/{job}/dashboards", "/api/v1/jobs/{job}/dashboards/{name}", "/api/v1/tasks"});
    if (views != nullptr)
      api.admit_callers([views](const std::string& password) { return caller_with_password(*views, password); });
  }
  NodeService services() {
    NodeService all = no_cluster.services();
    all.jobs = &job;
    all.inspections = &results;
    all.dashboards = dashboards.get();
    return all;
  }
  void serve() {
    while (api.step()) {
    }
  }

  const std::unique_ptr<io::Clock> clock = io::real_clock();
  NoCluster no_cluster;
  LocalJob job;
  LocalResults results;
  const std::unique_ptr<LocalDashboards> dashboards;
  const std::unique_ptr<io::HttpServer> http = make_page_server();
  Api api;
};

RunPage::RunPage(const RunOptions& options, uint16_t port, const Console& console, const ClientBackend& backend,
                 std::function<void(const std::string&)> announce)
    : options_(options), port_(port), console_(console), backend_(backend), announce_(std::move(announce)) {}

RunPage::~RunPage() = default;

void RunPage::attach(RunWatch* watch) {
  RS_CHECK(watch->warn && !watch->inspect, "the watch can warn, and has no other observer");
  watch->inspect = [this, warn = watch->warn](const RunView& view) {
    if (!std::exchange(tried_, true)) {
      const StatusOr<std::string> link = open(view, warn);
      if (!link.ok()) return warn(absl::StrCat("the job runs without its page: ", link.status().message()));
      announce_("watch this job at " + *link);
      if (console_.stderr_is_terminal) open_browser(*link, console_);
    }
    if (!server_) return;
    server_->job.observe(view);
    server_->serve();
  };
}

StatusOr<io::Endpoint> RunPage::listen(Server* server, const Warn& warn) const {
  constexpr size_t kMaxPortFileBytes = 16;
  const auto at = [server](uint16_t port) {
    return server->http->listen({io::Endpoint::Kind::kIp4, "127.0.0.1", port});
  };
  if (port_ != 0 || !options_.state) return at(port_);
  const std::string text =
      io::read_whole(*options_.state + kPagePortFile, kMaxPortFileBytes, backend_.directory).value_or("");
  if (uint32_t kept = 0; absl::SimpleAtoi(text, &kept) && kept > 0 && kept <= UINT16_MAX) {
    if (StatusOr<io::Endpoint> again = at(static_cast<uint16_t>(kept)); again.ok()) return again;
    warn(absl::StrCat("the page has a new address, because its port ", kept, " is taken"));
  }
  RS_ASSIGN_OR_RETURN(endpoint, at(0));
  RS_RETURN_IF_ERROR(
      replace_durably(*options_.state, kPagePortFile, absl::StrCat(endpoint.port, "\n"), backend_.directory));
  return endpoint;
}

StatusOr<std::string> RunPage::open(const RunView& view, const Warn& warn) {
  RS_ASSIGN_OR_RETURN(token, token_of_page(options_.state));
  auto server = std::make_unique<Server>(options_, view, std::move(token), views_, backend_.directory);
  RS_ASSIGN_OR_RETURN(endpoint, listen(server.get(), warn));
  server_ = std::move(server);
  return absl::StrCat("http://", endpoint.text(), "/#login=", server_->api.login_code());
}

// A reader of standard output sees its end only when this process exits, so it must not be kept waiting.
void RunPage::linger(const StatusOr<RunReport>& result) {
  if (!server_) return;
  LocalJob& job = server_->job;
  job.end(result);
  const int interrupts = backend_.interrupts();
  const bool stays = interrupts == 0 && console_.stderr_is_terminal && console_.stdout_is_terminal;
  if (stays) announce_("the job has ended; its page stays until you press Ctrl-C");
  const int64_t until_ms = backend_.now_ms() + (job.was_asked_within(kWatchingMs) ? kWatchingMs : 0);
  while (backend_.interrupts() == interrupts && (stays || (!job.has_shown_end() && backend_.now_ms() < until_ms))) {
    server_->serve();
    backend_.nap(kLingerStepMs);
  }
}
}  // namespace rs
