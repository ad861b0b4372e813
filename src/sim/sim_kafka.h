// Runs the Kafka sources and sinks of a simulated job against a fake cluster on other machines. The committed messages
// of each sink are shown as one file of the simulated disk.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "connectors/job_connectors.h"
#include "connectors/kafka/fake_kafka.h"
#include "io/sim/world.h"
#include "sim/shape.h"

namespace rs::sim {
class SimKafka final : public SinkStore {
 public:
  SimKafka(io::SimWorld* world, Job* job);  // Fills the job's topics, and resolves its ends in Kafka.
  void run_in(io::ProcessId process);       // The tasks that start from now on belong to this process.
  JobConnectors* connectors() { return connectors_ ? &*connectors_ : nullptr; }  // Null unless the job uses Kafka.

  // The sink may outlive its task for a while, as that of a zombie does until it learns that its log was fenced.
  std::unique_ptr<Sink> open(TaskId task, Incarnation writer, const std::string& output, std::string* last_token,
                             std::function<void()> woken) override;
  bool may_rewind(TaskId) const override { return true; }

  void crash(int64_t down_ns);
  bool break_request();  // Returns true if the fault may fail the job until somebody runs it again.
  void lose_input();     // Retention overtakes a partition, or the topic is created again.
  void lose_commits();   // The outputs go on showing their results, but only once, even if the job repeats them.

 private:
  struct OpenSink;
  class TaskSink;
  void bind_source(const std::string& input, const std::vector<std::string>& texts, SourceBinding* source);
  void bind_sink(SinkSpecPhysical* sink);
  KafkaPartition address_of(const std::string& input, uint32_t number) const;
  void create_partition(const KafkaPartition& partition);
  void produce(const KafkaPartition& partition, const std::string& line);
  void show_outputs();
  void compact_input(const std::string& committed);

  io::SimWorld& world_;
  Job& job_;
  io::SimRandom random_;
  uint32_t topic_partitions_ = 0;  // Zero if each input is one topic.
  bool is_used_ = false, input_replaced_ = false, has_lost_commits_ = false;
  FakeKafka server_;
  std::unique_ptr<io::CallThreads> threads_;
  std::optional<JobConnectors> connectors_;
  std::vector<std::shared_ptr<OpenSink>>
      sinks_;  // Those that outlived their tasks. Scheduled steps hold weak references.
};
}  // namespace rs::sim
