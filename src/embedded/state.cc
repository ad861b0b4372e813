#include "embedded/state.h"

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "embedded/external_ends.h"
#include "embedded/own_output.h"
#include "embedded/sink_log.h"
#include "embedded/state_folder.h"
#include "io/real/lmdb.h"
#include "io/real/real.h"

namespace rs {
namespace {
StatusOr<StateInfo> look(const std::string& folder, const std::string& name, io::Directory* directory) {
  StatusOr<std::optional<StateJob>> job = read_job_record(folder, directory);
  if (!job.ok()) return state_refused(folder, job.status());
  if (!*job && is_unused_state(folder, directory)) return StateInfo{.name = name, .folder = folder, .status = "empty"};
  if (!*job)
    return make_error(ErrorId::kNoState, absl::StrCat("no state in ", folder),
                      {{"next", "list the states with rainstorm state ls"}});
  StateInfo info{.name = name, .folder = folder, .line = (*job)->line, .identity = (*job)->identity};
  info.query = (*job)->query;
  RS_ASSIGN_OR_RETURN(holder, holder_of(folder, directory));
  info.pid = holder;
  RS_ASSIGN_OR_RETURN(finished, read_finished_record(folder, directory));
  info.status = info.pid != 0 ? "running" : finished ? "finished" : "stopped";
  info.epoch = last_epoch(folder, directory);
  RS_ASSIGN_OR_RETURN(names, directory->list(folder));
  for (const std::string& file : names) {
    StatusOr<io::FileStat> stat = directory->stat(folder + "/" + file);
    if (stat.ok()) info.bytes += stat->size;
  }
  return info;
}
}  // namespace

StatusOr<std::vector<StateInfo>> list_states(const std::string& root) {
  std::unique_ptr<io::Directory> directory = io::real_directory();
  StatusOr<std::vector<std::string>> names = directory->list(root);
  std::vector<StateInfo> states;
  if (names.status().code() == absl::StatusCode::kNotFound) return states;
  if (!names.ok()) return state_refused(root, names.status());
  for (const std::string& name : *names) {
    StatusOr<StateInfo> info = look(root + "/" + name, name, directory.get());
    if (info.ok()) {
      states.push_back(*std::move(info));
    } else if (error_id(info.status()) != ErrorId::kNoState) {
      states.push_back({.name = name, .folder = root + "/" + name, .status = "damaged"});
    }
  }
  return states;
}

StatusOr<StateInfo> read_state(const std::string& folder) {
  return look(folder, folder.substr(folder.rfind('/') + 1), io::real_directory().get());
}

Status remove_state(const std::string& folder) {
  std::unique_ptr<io::Directory> directory = io::real_directory();
  const Status found = directory->stat(folder + "/job").status();
  if (!found.ok() && !is_unused_state(folder, directory.get())) {
    if (found.code() == absl::StatusCode::kPermissionDenied) return state_refused(folder, found);
    return make_error(ErrorId::kNoState, absl::StrCat("no state in ", folder),
                      {{"next", "list the states with rainstorm state ls"}});
  }
  RS_ASSIGN_OR_RETURN(state, StateFolder::lock(folder, io::real_random()->next(), directory.get()));
  const StatusOr<std::optional<StateJob>> record = state->job();
  if (record.ok() && *record) remove_kept_result(**record, directory.get());
  // The job that continues a snapshot of this state needs what the other systems keep for it.
  const bool is_handed_over = read_mark(folder, StateMark::kHandedOver, directory.get()).has_value();
  const bool has_writer = record.ok() && *record && !is_handed_over && !state->finished().value_or(std::nullopt);
  io::remove_lmdb_directory(folder + kViewsDirectory);
  RS_RETURN_IF_ERROR(state->clear());
  for (const StateSink& sink : has_writer ? (*record)->sinks() : std::vector<StateSink>())
    end_external_sink(sink.config, nullptr);
  std::string left;  // A replication slot that stays would fill the server's disk, so the user must hear of it.
  if (has_writer) end_external_sources(**record, [&left](const std::string& why) { left = why; });
  RS_RETURN_IF_ERROR(state->remove_lock());
  directory->remove(folder).IgnoreError();  // it may hold other things
  return left.empty() ? Ok() : make_error(ErrorId::kServerRefused, "removed the state, but " + left);
}
}  // namespace rs
