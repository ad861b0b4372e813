#include "sim/jobs/change_steps.h"

#include "node/jobs/task_stores.h"
#include "sim/nodes/node_cluster.h"
#include "worker/node_message.h"

namespace rs::sim {
void ChangeSteps::look(const io::MetaTable& table) {
  if (std::exchange(looked_, table.revision()) == table.revision()) return;
  for (const io::MetaEntry& entry : table.below(kRecordKeys)) see(decode_record(entry.value).value());
}

void ChangeSteps::see(const JobRecord& record) {
  Job& job = jobs_[record.id];
  const JobRecord before = std::exchange(job.record, record);
  if (record.minted > before.minted) passed_(before.minted == 0 ? JobStep::kSubmit : JobStep::kReplace);
  if (record.state != before.state)
    passed_(record.state == JobState::kDraining   ? JobStep::kStop
            : record.state == JobState::kCanceled ? JobStep::kCancel
                                                  : JobStep::kEnd);
  if (pauses(record) && !pauses(before)) reached_(record.id, ChangeStep::kDrain, {});
  if (record.layout > before.layout) {
    job.loaded.clear();
    ++counts_[job.spec.graph.sources.size() > 1 ? "changes with several sources" : "changes with one source"];
    reached_(record.id, ChangeStep::kStart, {});
  }
  if (record.next && record.next != before.next && is_changing(before)) ++counts_["changes asked for during a change"];
  if (before.state == JobState::kRunning && record.state == JobState::kFinished && is_changing(record))
    ++counts_["inputs that ended during a change"];
}

void ChangeSteps::says(const TaskLife& life, io::ConnectionId, const io::Frame& frame) {
  Job& job = jobs_.at(life.job());
  if (!is_changing(job.record) || life.begun_with().layout != job.record.layout) return;
  if (!node_message_bounds().contains(frame.type)) return;
  const NodeMessage message = decode_message(frame).value();
  const auto reach = [&](ChangeStep step) { reached_(life.job(), step, life.number()); };
  const auto* said = std::get_if<TaskReport>(&message);
  if (said != nullptr && said->report.stopped_behind) reach(ChangeStep::kStop);
  if (job.record.loads_from == Uuid() || job.loaded.contains(life.number())) return;
  const auto* open = std::get_if<OpenLog>(&message);
  if (open != nullptr && is_former(job.spec, open->task)) reach(ChangeStep::kRead);
  const auto* append = std::get_if<AppendLog>(&message);
  if (append != nullptr && append->task.value >= job.spec.graph.sources.size()) reach(ChangeStep::kSnapshot);
  if (said == nullptr || said->report.epoch < job.record.begins_behind) return;
  job.loaded.insert(life.number());
  if (job.loaded.size() == job.record.processes.size()) reach(ChangeStep::kDelete);
}
}  // namespace rs::sim
