// `run --ui`: serves the web page and the API for one job on a loopback port. Its link is read-only. Requests are
// answered on the job's control thread, so the page adds no work to its tasks.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "cli/client/backend.h"
#include "cli/console.h"
#include "embedded/run.h"
#include "serve/local_server.h"

namespace rs {
class RunPage {
 public:
  // `port` may be zero for the one that the state has had, or any free one. `announce` shows the link, also with
  // --quiet. The references must outlive the page.
  RunPage(const RunOptions& options, uint16_t port, const Console& console, const ClientBackend& backend,
          std::function<void(const std::string&)> announce);
  ~RunPage();

  // Makes the watch serve the page. The port is opened when the job starts, because the guardian must be forked before
  // the server's thread exists. If that fails, the watch gets a warning and the job runs without a page.
  void attach(RunWatch* watch);
  // The page then queries these views, keeps dashboards beside them, and accepts their passwords. Call it before the
  // job starts.
  void show_views(serve::LocalServer* views) { views_ = views; }
  // Call it after the outcome has been printed. In an interactive session the page stays until Ctrl-C. Otherwise it
  // stays for a moment, and only if a browser is watching.
  void linger(const StatusOr<RunReport>& result);

 private:
  struct Server;
  using Warn = std::function<void(const std::string&)>;
  StatusOr<std::string> open(const RunView& view, const Warn& warn);  // Returns the link.
  StatusOr<io::Endpoint> listen(Server* server, const Warn& warn) const;

  const RunOptions& options_;
  const uint16_t port_;
  const Console& console_;
  const ClientBackend& backend_;
  const std::function<void(const std::string&)> announce_;
  serve::LocalServer* views_ = nullptr;
  bool tried_ = false;
  std::unique_ptr<Server> server_;  // Null until the port is open.
};
}  // namespace rs
