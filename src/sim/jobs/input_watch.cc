#include "sim/jobs/input_watch.h"

#include <algorithm>

#include "base/check.h"
#include "engine/log/task_log.h"
#include "engine/source/source.h"
#include "worker/node_message.h"

namespace rs::sim {
// All layouts of a finite job have the same inputs and source tasks.
void InputWatch::boots(const TaskLife& life, const SubmittedJob& job) {
  if (!jobs_.contains(life.job())) jobs_[life.job()].graph = job.graph;
}

void InputWatch::says(const TaskLife& life, io::ConnectionId, const io::Frame& frame) {
  Job& job = jobs_.at(life.job());
  if (life.number() != ProcessId(0) || life.incarnation() < job.pacer || !node_message_bounds().contains(frame.type))
    return;
  const NodeMessage message = decode_message(frame).value();
  const auto* append = std::get_if<AppendLog>(&message);
  if (append == nullptr || append->task != job.graph.sources[0]) return;
  const TaskHistory history = read_history({.records = {{1, append->record}}}).value();
  for (const LoggedSource& source : history.sources) {
    job.pacer = life.incarnation();
    // A successor repeats an epoch only if its predecessor's appends from that epoch on were lost.
    job.epochs.erase(job.epochs.lower_bound(source.record.epoch), job.epochs.end());
    std::vector<Split>& splits = job.epochs[source.record.epoch];
    for (const SourceShare& share : source.record.shares)
      splits.insert(splits.end(), share.splits.begin(), share.splits.end());
  }
}

std::vector<InputText> InputWatch::read_by(const std::string& job, std::vector<InputText> inputs) const {
  std::map<std::string, uint64_t> ends;
  if (const auto known = jobs_.find(job); known != jobs_.end()) {
    for (const auto& [epoch, splits] : known->second.epochs) {
      for (const Split& split : splits) {
        const auto& files = known->second.graph.files_of(input_of_file(split.file));
        uint64_t& end = ends[files.at(file_in_input(split.file)).path];
        end = std::max(end, split.end);
      }
    }
  }
  for (InputText& input : inputs) {
    RS_CHECK(input.content.ends_with('\n'), "simulated inputs consist of whole lines");
    const uint64_t end = std::min<uint64_t>(ends[input.name], input.content.size());
    // A line belongs to the split in which it starts.
    input.content.resize(end == 0 ? 0 : input.content.find('\n', end - 1) + 1);
  }
  return inputs;
}
}  // namespace rs::sim
