// `run --ui`: serves the web page and a read-only API for one job on a loopback port. Requests are answered on the
// job's control thread, so the page adds no work to its tasks.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "cli/client/backend.h"
#include "cli/console.h"
#include "cli/run_ui/local_results.h"
#include "embedded/run.h"

namespace rs {
class RunPage {
 public:
  // `port` may be zero for any free one. `announce` shows the link, also with --quiet. The references must outlive the
  // page.
  RunPage(const RunOptions& options, uint16_t port, const Console& console, const ClientBackend& backend,
          std::function<void(const std::string&)> announce);
  ~RunPage();

  // Makes the watch serve the page. The port is opened when the job starts, because the guardian must be forked before
  // the server's thread exists. If that fails, the watch gets a warning and the job runs without a page.
  void attach(RunWatch* watch);
  void answer_queries(LocalResults::QueryViews query_views) { query_views_ = std::move(query_views); }
  // Call it after the outcome has been printed. In an interactive session the page stays until Ctrl-C. Otherwise it
  // stays for a moment, and only if a browser is watching.
  void linger(const StatusOr<RunReport>& result);

 private:
  struct Server;
  StatusOr<std::string> open(const RunView& view);  // Returns the link.

  const RunOptions& options_;
  const uint16_t port_;
  const Console& console_;
  const ClientBackend& backend_;
  const std::function<void(const std::string&)> announce_;
  LocalResults::QueryViews query_views_;
  bool tried_ = false;
  std::unique_ptr<Server> server_;  // Null until the port is open.
};
}  // namespace rs
