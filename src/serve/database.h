// The views of one job, as one connection sees them. It belongs to one thread.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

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
};

class Database {
 public:
  static StatusOr<std::unique_ptr<Database>> open(const std::string& name, DatabaseDeps deps);  // Errors: kViewsAway.

  // Its epoch is not before that of an earlier one (V2). Errors: kViewsAway, after which the connection must end.
  StatusOr<views::Snapshot> snapshot();

  // Starts the time of a statement, which may be kNever. check_time() fails with kQueryLimit once that has passed, or
  // the client has cancelled the statement. Any thread may call it.
  void begin_statement(int64_t most_ns);
  Status check_time() const;

  Status refresh();  // Takes the definitions that an update has left. References into the catalog end with it.
  const Catalog& catalog() const { return catalog_; }
  const DatabaseDeps& deps() const { return deps_; }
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
};
}  // namespace rs::serve
