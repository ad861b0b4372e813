// How a backend has the script of its job changed (docs/internals/design/updates.md#jobs-with-weights-or-views). On a
// cluster, it runs `rainstorm update --edit`. Under `run`, it leaves a request in the directory of the views, and waits
// for the answer.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/status.h"
#include "embedded/run.h"
#include "io/file.h"
#include "serve/database.h"

namespace rs::serve {

struct ScriptChange {
  uint64_t id = 0;
  std::string statements = {};
  bool only_plans = false;
  bool is_cancelled = false;  // The client has cancelled the statement, and waits to hear whether that was in time.
  bool counts_rows = false;   // A plan says how many kept rows it would read, which takes as long as a recovery.
};

// Returns when queries see the change. One connection at a time makes changes. Errors: those of an update,
// kQueryDenied.
StatusOr<UpdateReport> change_script(Database* database, const std::string& statements, bool only_plans);

// The side of `run`. `views` is RunOptions::view_directory. A request that is removed counts as cancelled too.
std::optional<ScriptChange> requested_change(const std::string& views, io::Directory* directory);
void answer_change(const std::string& views, uint64_t id, const StatusOr<UpdateReport>& outcome,
                   io::Directory* directory);
void forget_requested_change(const std::string& views, io::Directory* directory);

}  // namespace rs::serve
