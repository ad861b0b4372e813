#include "cli/client/jobs/why.h"

#include "absl/strings/str_cat.h"
#include "api/part_status_json.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/jobs/job_render.h"
#include "cli/client/jobs/jobs.h"
#include "cli/client/screen.h"
#include "cli/values.h"
#include "serve/local_server.h"

namespace rs {
namespace {
std::string part_line(const PartStatus& part) {
  std::string line = absl::StrCat(std::string(part_kind_name(part.kind)), " ", part.name, ": ",
                                  std::string(part_state_name(part.status)));
  if (part.lag_ms >= 1000u) absl::StrAppend(&line, ", lag ", *part.lag_ms / 1000, " s");
  if (!part.cause.empty()) absl::StrAppend(&line, "; ", part.cause);
  return printable(line) + "\n";
}

Status print_diagnosis(const Json& job, const ClientCommand& command, const Console& console) {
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
    if (has(job, "parts")) json["parts"] = job["parts"];
    console.out(dumped(json) + "\n");
    return Ok();
  }
  console.out(printable(text_in(why, "text")) + "\n");
  if (has(why, "next") && !command.quiet) console.out("next: " + printable(text_in(why, "next")) + "\n");
  if (has(job, "wal_bytes")) console.out("WAL: " + wal_text(job) + "\n");
  for (const PartStatus& part : parts_in(job))
    if (!is_healthy(part)) console.out(part_line(part));
  return Ok();
}
}  // namespace

Status explain_job(const ClientCommand& command, const Console& console, ApiClient* client) {
  RS_CHECK(command.words.size() == 1, "the parser asks for a job");
  RS_ASSIGN_OR_RETURN(job, ask_job(command.words[0], client));
  return print_diagnosis(job, command, console);
}

bool explains_state(const ClientCommand& command) {
  return command.kind == ClientCommand::Kind::kWhy && command.words.at(0).find('/') != std::string::npos;
}

Status explain_state(const ClientCommand& command, const Console& console) {
  RS_ASSIGN_OR_RETURN(state, state_folder(console, command.words.at(0)));
  RS_ASSIGN_OR_RETURN(status, serve::status_of_state(state));
  Json job = read_json(status.job);
  job["job"] = command.words[0];
  return print_diagnosis(job, command, console);
}
}  // namespace rs
