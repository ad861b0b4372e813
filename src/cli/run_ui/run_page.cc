#include "cli/run_ui/run_page.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "api/api.h"
#include "base/check.h"
#include "cli/client/nodes/browser.h"
#include "cli/run_ui/local_job.h"
#include "cli/run_ui/local_results.h"
#include "cli/run_ui/no_cluster.h"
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
}  // namespace

struct RunPage::Server {
  Server(const RunOptions& options, const RunView& view, const LocalResults::QueryViews& query_views)
      : job(options, view, clock.get()),
        results(job, view, query_views),
        api(*http, services(), io::new_secret(io::real_random().get()), *clock) {
    api.serve_single_job({"/api/v1/jobs", "/api/v1/jobs/{job}", "/api/v1/jobs/{job}/metrics",
                          "/api/v1/jobs/{job}/results", "/api/v1/jobs/{job}/query", "/api/v1/tasks"});
  }
  NodeService services() {
    NodeService all = no_cluster.services();
    all.jobs = &job;
    all.inspections = &results;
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
      const StatusOr<std::string> link = open(view);
      if (!link.ok()) return warn(absl::StrCat("the job runs without its page: ", link.status().message()));
      announce_("watch this job at " + *link);
      if (console_.stderr_is_terminal) open_browser(*link, console_);
    }
    if (!server_) return;
    server_->job.observe(view);
    server_->serve();
  };
}

StatusOr<std::string> RunPage::open(const RunView& view) {
  auto server = std::make_unique<Server>(options_, view, query_views_);
  RS_ASSIGN_OR_RETURN(endpoint, server->http->listen({io::Endpoint::Kind::kIp4, "127.0.0.1", port_}));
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
