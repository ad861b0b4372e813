#include "sim/jobs/job_watch.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "control/layout.h"
#include "meta/client.h"
#include "sim/jobs/random_job.h"
#include "sim/nodes/node_life.h"
#include "worker/node_message.h"

namespace rs::sim {
JobWatch::Job::Job(const SubmittedJob& submitted, Epoch begins_behind, const JobWatch& watch, Verdict* verdict)
    : job(submitted),
      channels(
          job.graph,
          [this, &watch](TaskId task, Incarnation incarnation) {
            uint32_t process = 0;
            while (std::find(job.processes[process].begin(), job.processes[process].end(), task) ==
                   job.processes[process].end())
              ++process;
            return watch.is_current(job.id, ProcessId(process), incarnation);
          },
          verdict) {
  channels.begin_behind(begins_behind);
  for (const std::vector<TaskId>& tasks : job.processes)  // A task reaches its own sink without a network.
    for (const TaskId task : tasks)
      for (const ChannelId in : job.graph.tasks[task.value].in)
        if (std::ranges::contains(tasks, job.graph.channels[in.value].from)) channels.ignore(in);
  std::set<ChannelId> all;
  for (uint32_t channel = 0; channel < job.graph.channels.size(); ++channel) all.insert(ChannelId(channel));
  if (is_lying(job.text)) channels.lying(all);
}

// A resume keeps all channels and their history, and may add those to a quarantine.
void JobWatch::Job::amend(const SubmittedJob& amended, uint64_t amended_minted) {
  RS_CHECK(amended.graph.channels.size() >= job.graph.channels.size(), "an amendment removes no channel");
  for (size_t channel = job.graph.channels.size(); channel < amended.graph.channels.size(); ++channel)
    channels.ignore(ChannelId(static_cast<uint32_t>(channel)));
  job = amended;
  minted = amended_minted;
  if (job.graph.source.skip_missing) channels.state_was_damaged();  // A replay lacks the lines that it skips.
}

// Each transaction also writes the session key of its client, which tells who made it.
void JobWatch::check_writers() {
  const io::MetaTable& table = meta_.table();
  if (std::exchange(checked_, table.revision()) == table.revision()) return;
  const auto just_written = [&](std::string_view key) {
    return table.find(std::string(key)).value_or(io::MetaEntry()).modified == checked_;
  };
  for (const io::MetaEntry& entry : table.below(kRecordKeys)) {
    if (entry.modified != checked_) continue;
    const JobRecord record = decode_record(entry.value).value();
    const JobRecord before = std::exchange(records_[record.id], record);
    const bool decided = (before.minted > 0 && record.minted > before.minted) || record.state == JobState::kFinished;
    const bool resumed = record.layout == before.layout && record.former_processes > before.former_processes;
    const bool cancelled =
        record.layout == before.layout && before.next && !record.next && !record.failed_update.empty();
    if (!decided || resumed || cancelled || has_ended(before.state) || just_written(kFaultKey))
      continue;  // Any node may do these.
    const std::optional<io::MetaEntry> key = table.find(std::string(kLeaderKey));
    if (!key || !just_written(io::meta_session_key(jobs_client_of(uuid_of(key->value)))))
      verdict_.breach(Invariant::kLeaderDecides, absl::StrCat(record.id, " at revision ", checked_.value));
  }
}

bool JobWatch::is_current(const std::string& job, ProcessId process, Incarnation incarnation) const {
  const std::optional<io::MetaEntry> entry = meta_.table().find(job_key(job));
  if (!entry) return false;
  const StatusOr<JobRecord> record = decode_record(entry->value);
  return record.ok() && !has_ended(record->state) && process.value < record->processes.size() &&
         record->processes[process.value].incarnation == incarnation;
}

bool JobWatch::is_current(const TaskLife& life) const {
  return is_current(life.job(), life.number(), life.incarnation());
}

void JobWatch::boots(const TaskLife& life, const SubmittedJob& job) {
  const JobRecord& record = life.begun_with();
  Job& known =
      jobs_.try_emplace({life.job(), record.layout}, job, record.begins_behind, *this, &verdict_).first->second;
  if (record.minted > known.minted) known.amend(job, record.minted);
  if (!processes_.try_emplace({life.job(), life.incarnation()}, Process{.job = &known}).second)
    verdict_.breach(Invariant::kStartedOnce, absl::StrCat(life.job(), ".", life.incarnation().value));
  ++counts_["task processes"];
  counts_["layouts"] = jobs_.size();
}

void JobWatch::says(const TaskLife& life, io::ConnectionId connection, const io::Frame& frame) {
  Process& process = processes_.at({life.job(), life.incarnation()});
  if (channel_frame_bounds().contains(frame.type)) return says(&process, life, &process.dials[connection], frame);
  StatusOr<NodeMessage> message = decode_message(frame);
  if (!message.ok()) return verdict_.breach(Invariant::kAssertion, "a task sends what nobody can read");
  const auto* append = std::get_if<AppendLog>(&*message);
  // The log of a fill in place has only a snapshot, which continues another log.
  if (append != nullptr && append->task < kFirstFillLog) process.logs.at(append->task).commits.appended(append->record);
}

void JobWatch::says(Process* process, const TaskLife& life, Dial* dial, const io::Frame& frame) {
  if (!dial->opening) {
    dial->opening = decode_opening(frame).value();
    dial->dialled = true;
    return;
  }
  const ChannelOpening& opening = *dial->opening;
  if (opening.channel == kPacerLink) return;
  const TaskId speaker = dial->dialled ? opening.from : opening.to;
  process->job->channels.sent({opening.channel, opening.dial, speaker, life.incarnation(), decode_body(frame).value()},
                              &dial->flow);
}

void JobWatch::hears(const TaskLife& life, const io::NetEvent& event) {
  Process& process = processes_.at({life.job(), life.incarnation()});
  if (const auto* closed = std::get_if<io::Closed>(&event)) process.dials.erase(closed->connection);
  const auto* received = std::get_if<io::Received>(&event);
  if (received == nullptr) return;
  if (channel_frame_bounds().contains(received->frame.type)) {
    Dial& dial = process.dials[received->connection];
    if (!dial.opening) {
      dial.opening = decode_opening(received->frame).value();
      return;
    }
    const StatusOr<Body> body = decode_body(received->frame);
    const auto* credit = body.ok() ? std::get_if<Credit>(&*body) : nullptr;
    if (credit != nullptr) ChannelWatch::returned(*credit, &dial.flow);
    return;
  }
  StatusOr<NodeMessage> message = decode_message(received->frame);
  const auto* refused = message.ok() ? std::get_if<StoreFailed>(&*message) : nullptr;
  if (refused != nullptr && refused->code == absl::StatusCode::kFailedPrecondition && is_current(life))
    verdict_.breach(Invariant::kReason,
                    absl::StrCat("incarnation ", life.incarnation().value, " of layout ", life.begun_with().layout,
                                 " is fenced, although nobody has replaced it: ", refused->why));
  auto* records = message.ok() ? std::get_if<LogRecords>(&*message) : nullptr;
  if (records == nullptr) return;
  Log& log = process.logs.try_emplace(records->task, Log{{}, CommitWatch(records->task, &verdict_)}).first->second;
  for (std::string& record : records->records) log.found.records.push_back({records->first++, std::move(record)});
  if (!records->last) return;
  log.commits.opened(log.found);
  // A source task that a rescale has added has no records of the earlier layouts, and an heir does not read them.
  if (std::ranges::count(process.job->job.graph.sources, records->task) > 0 ||
      (records->inherited_files > 0 && log.found.records.empty()))
    log.commits.begin_after(life.begun_with().begins_behind);
}

// A process that was replaced may meet anything.
void JobWatch::leaves(const TaskLife& life, const Status& why) {
  if (why.ok()) return;
  ++counts_["tasks that failed"];
  if (is_lying(life.begun_with().text) && error_id(why) == ErrorId::kNondeterminism) return;
  if (may_be_overtaken(life.begun_with().text) && error_id(why) == ErrorId::kStreamExpired) return;
  if (is_current(life) && !may_fail(life.begun_with(), why))
    verdict_.breach(absl::IsDataLoss(why) ? Invariant::kNoLoss : Invariant::kReason,
                    absl::StrCat("process ", life.number().value, " of ", life.job(), ": ", why.ToString()));
}
}  // namespace rs::sim
