// Opens the source and the sinks of one graph by their descriptors. Whoever runs tasks puts one into their TaskWorld.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "connectors/connector.h"
#include "connectors/external/external.h"
#include "connectors/stream/shipper.h"
#include "connectors/table/commit_port.h"
#include "engine/task/transport.h"

namespace rs {
// What a job needs to reach the cluster and other systems. A job with only local connectors leaves it empty.
struct ClusterAccess {
  StorageClient* storage = nullptr;
  std::function<Uuid(TaskId)> writer_of = nullptr;  // The id under which a sink writes, in all its incarnations.
  std::string label = {};                           // See SinkContext.
  bool temporary = false;
  // The members below serve external connectors.
  ExternalAccess external = {};
  io::Clock* clock = nullptr;
  JobEvents* events = nullptr;
  uint32_t layout = 0;
  bool one_writer = false;  // In one process, the sink keeps its writer and its token in all layouts.
  // For `rainstorm test`: opens each endless input in place of its connector.
  std::function<std::unique_ptr<Source>(const SourceContext&)> open_endless = nullptr;
  table::OpenCommitPort open_commit_port = nullptr;  // For the tables that clients write.
};

class JobConnectors final : public Connectors, public SinkStore {
 public:
  explicit JobConnectors(const Graph* graph, ClusterAccess cluster = {});

  std::unique_ptr<Source> open_source(const SourceContext& context) override;
  std::unique_ptr<Task> make_local_sink(TaskId id, Incarnation self, const TaskWorld& world,
                                        std::function<void()> woken) override;
  std::unique_ptr<Sink> open(TaskId task, Incarnation writer, const std::string& output, std::string* last_token,
                             std::function<void()> woken) override;
  bool has_own_task(TaskId task) const override;
  bool may_rewind(TaskId task) const override;
  std::optional<Rolling> rolling(TaskId task) const override;
  bool awaits_announcement(TaskId task) const override;
  void note_backlog(TaskId task, Epoch logged, Epoch delivered) override;

 private:
  const ExternalSink* external_sink(TaskId task) const;  // Null for other sinks.
  ExternalSinkContext external_context(TaskId task, Incarnation self, std::function<void()> woken) const;
  std::unique_ptr<Source> open_input(const SourceContext& context) const;

  const Graph& graph_;
  const ClusterAccess cluster_;
  std::map<TaskId, ShippedBacklog> shipped_backlogs_;  // Its keys never change, so all threads may read them.
};

// True if this version has the connectors that a stored graph names, and all of them can run on a cluster.
bool has_cluster_connectors(const Graph& graph);
bool has_external_ends(const Graph& graph);
bool has_ends_in_cluster(const Graph& graph);
// True for a sink that uses ExternalSink::make_task, and for a local directory of Parquet files in a job with a state.
bool delivers_later(const TaskSpec& task);
// Checks that this build can open the external ends of a stored graph. Errors: kNoConnector, kStateDamaged.
Status check_external_ends(const Graph& graph, const Libraries& libraries);
}  // namespace rs
