#include "cli/client/jobs/why.h"

#include "base/check.h"
#include "base/error.h"
#include "cli/client/jobs/job_render.h"
#include "cli/client/jobs/jobs.h"
#include "cli/client/screen.h"

namespace rs {
Status explain_job(const ClientCommand& command, const Console& console, ApiClient* client) {
  RS_CHECK(command.words.size() == 1, "the parser asks for a job");
  RS_ASSIGN_OR_RETURN(job, ask_job(command.words[0], client));
  const std::string id = text_in(job, "job");
  if (!has(job, "why") || !job["why"].is_object())
    return make_error(ErrorId::kPeerVersion,
                      "cannot diagnose " + id + ": this node or the leader runs an older release",
                      {{"next", "upgrade all nodes; until then, rainstorm jobs " + id + " shows what it waits for"}});
  const Json& why = job["why"];
  if (command.json) {
    Json json = {{"job", id}, {"state", text_in(job, "state")}};
    json.update(why);
    if (has(job, "wal_bytes")) json["wal_bytes"] = job["wal_bytes"];
    console.out(dumped(json) + "\n");
    return Ok();
  }
  console.out(printable(text_in(why, "text")) + "\n");
  if (has(why, "next") && !command.quiet) console.out("next: " + printable(text_in(why, "next")) + "\n");
  if (has(job, "wal_bytes")) console.out("WAL: " + wal_text(job) + "\n");
  return Ok();
}
}  // namespace rs
