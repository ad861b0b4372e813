// The views of one job, as one connection sees them. It belongs to one thread.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "api/status_file.h"
#include "base/time.h"
#include "io/clock.h"
#include "serve/catalog.h"
#include "serve/spool.h"
#include "views/reader.h"

namespace rs::serve {
constexpr int64_t kMaxStatementNs = 60 * kSecond;

struct DatabaseDeps {  // They outlive the database.
  io::SortedFileReader* file = nullptr;
  io::Clock* clock = nullptr;
  io::Random* random = nullptr;
  io::Directory* directory = nullptr;
  std::string temp_directory;
  std::function<int()> interrupts = nullptr;  // Counts the requests to cancel. Any thread may call it.
  std::string views = {};                     // These three are those of pgwire::BackendStart.
  bool may_change = false;
  std::vector<std::string> update_command = {};
  // Tells the gateway when a computation has begun and how long it may take, and with two zeros that it has ended.
  std::function<void(int64_t begun_ns, int64_t allowed_ns)> report_work = nullptr;
};

class PendingRows;

class Database {
 public:
  static StatusOr<std::unique_ptr<Database>> open(const std::string& name, DatabaseDeps deps);  // Errors: kViewsAway.

  // Its epoch is not before that of an earlier one (V2). Errors: kViewsAway, after which the connection must end.
  // Release it before the next call.
  StatusOr<std::shared_ptr<views::Snapshot>> snapshot();

  // Between these two, snapshot() keeps returning its first result. After `most_ns` of that, it fails with 40001.
  void hold_epoch(int64_t most_ns) { most_held_ns_ = most_ns; }
  void release_epoch();
  bool holds_epoch() const { return most_held_ns_ > 0; }
  // Releases a snapshot that is too old, and returns how long the held one may stay. It is -1 if there is none.
  int64_t held_for_ms();

  // Starts the time of a statement, which may be kNever. check_time() fails with kQueryLimit once that has passed, or
  // the client has cancelled the statement. Any thread may call it.
  void begin_statement(int64_t most_ns);
  Status check_time() const;
  // Calls `work` without that limit, and as if the statement had not been cancelled so far.
  Status without_limit(const std::function<Status()>& work);
  // Starts that time, and calls `work`. The gateway kills this process if that does not return soon after it should.
  template <class Work>
  auto compute(int64_t most_ns, const Work& work) {
    begin_statement(most_ns);
    deps_.report_work(begun_ns_, most_ns);
    auto result = work();
    deps_.report_work(0, 0);
    return result;
  }

  Status refresh();  // Takes the definitions that an update has left. References into the catalog end with it.
  const Catalog& catalog() const { return catalog_; }
  JobStatus read_status() const { return read_status_file(deps_.views, deps_.clock->wall_ns(), deps_.directory); }
  const DatabaseDeps& deps() const { return deps_; }
  // The caller of a query sets these two, which TableReader reads (serve/writes/).
  PendingRows* pending_rows = nullptr;
  std::string_view input_rows;  // Those of a table after the catalog's last one.

  Spool new_spool(uint64_t most_bytes = UINT64_MAX) const {
    return {deps_.directory, deps_.temp_directory, most_bytes};
  }

 private:
  Database(DatabaseDeps deps, Catalog catalog, const views::Header& header)
      : deps_(std::move(deps)), catalog_(std::move(catalog)), identity_(header.identity), epoch_(header.epoch) {}

  const DatabaseDeps deps_;
  Catalog catalog_;
  uint64_t identity_, epoch_;
  int64_t begun_ns_ = 0, most_ns_ = kNever;
  int interrupts_ = 0;  // Before the statement.
  std::shared_ptr<views::Snapshot> held_;
  int64_t most_held_ns_ = 0, held_until_ns_ = 0;  // The second is set from the first read until release_epoch().
};

const char* advice_on_rights(const Database& database);  // For a login that can only read.
}  // namespace rs::serve
