// A job from its submission to its end: its output as it is committed, how far it is, and what it waits for.
#pragma once
#include "cli/client/api_client.h"
#include "cli/client/fields.h"
#include "cli/result/display.h"

namespace rs {
struct FollowJob {
  Json job;                   // as the API tells it
  bool shows_output = false;  // to standard output, from where the job began to write
  bool shows_progress = false;
  bool shows_notes = false;
  bool warns_of_time = false;        // Warn of late rows, and of rows that are dated ahead, as they occur.
  bool until_changed = false;        // Also return once no update or rescale is pending.
  ResultDisplay* display = nullptr;  // If set, it is open and gets the output.
};

// Returns the job once it has ended, or earlier if nobody reads our output any more. `client` has chosen its node, and
// changes to another one if that node is lost.
StatusOr<Json> follow_job(const FollowJob& what, const Console& console, const ClientBackend& backend,
                          ApiClient* client, const std::function<bool()>& cancelled);
}  // namespace rs
