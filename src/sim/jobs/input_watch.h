// Learns how far each job has read its input files, from the epochs that its pacer appends to its log (E1). A job that
// is drained must produce exactly the result of that part of its input.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "engine/source/split.h"
#include "sim/jobs/random_job.h"
#include "sim/nodes/task_children.h"

namespace rs::sim {
class InputWatch final : public TaskObserver {
 public:
  void boots(const TaskLife& life, const SubmittedJob& job) override;
  void says(const TaskLife& life, io::ConnectionId connection, const io::Frame& frame) override;

  // Returns the lines of `inputs` that belong to the job's epochs. This is exact once the job has finished. Until then
  // it can include an epoch that never becomes durable.
  std::vector<InputText> read_by(const std::string& job, std::vector<InputText> inputs) const;

  using Epochs = std::map<Epoch, std::vector<Split>>;
  Epochs epochs_of(const std::string& job) const { return jobs_.contains(job) ? jobs_.at(job).epochs : Epochs(); }

 private:
  struct Job {
    Graph graph;
    Incarnation pacer;  // The newest one that has appended an epoch. It has fenced the older ones.
    Epochs epochs;
  };
  std::map<std::string, Job> jobs_;
};
}  // namespace rs::sim
