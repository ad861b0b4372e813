#include "connectors/job_connectors.h"

#include <algorithm>

#include "base/check.h"
#include "connectors/file/sink_task.h"
#include "connectors/joined_source.h"
#include "connectors/registry.h"
#include "connectors/stream/shipper.h"

namespace rs {
std::unique_ptr<Source> JobConnectors::open_source(const SourceContext& context) {
  if (graph_.inputs() > 1)
    return std::make_unique<JoinedSource>(context, [this](const SourceContext& input) { return open_input(input); });
  std::unique_ptr<Source> source = open_input(context);
  const auto writes_stream = [](const TaskSpec& task) {
    return task.sink && task.sink->mode == SinkMode::kToken && task.sink->connector == kStreamSink.scheme;
  };
  const auto writer = std::ranges::find_if(graph_.tasks, writes_stream);
  const bool follows_logs = graph_.source.endless && find_source(graph_.source.connector)->names_logs;
  if (!follows_logs || writer == graph_.tasks.end()) return source;
  const storage::ReportShipper report{.target = output_stream(*writer->sink),
                                      .label = cluster_.label.substr(0, storage::kMaxLabelBytes),
                                      .temporary = cluster_.temporary};
  return shipper_source(std::move(source), report, context, cluster_.storage);
}

std::unique_ptr<Source> JobConnectors::open_input(const SourceContext& context) const {
  const SourceConnector* connector = find_source(context.graph.source.connector);
  RS_CHECK(connector != nullptr, "a graph names registered connectors");
  RS_CHECK(connector->location != Location::kCluster || cluster_.storage != nullptr, "the job can reach its source");
  return connector->open(context, cluster_.storage);
}

std::unique_ptr<Task> JobConnectors::make_local_sink(TaskId id, Incarnation self, const TaskWorld& world,
                                                     std::function<void()> woken) {
  return std::make_unique<SinkTask>(graph_, id, self, world, std::move(woken));
}

std::unique_ptr<Sink> JobConnectors::open(TaskId task, Incarnation writer, const std::string&, std::string* last_token,
                                          std::function<void()> woken) {
  const SinkSpecPhysical& spec = graph_.tasks[task.value].sink.value();
  const SinkConnector* connector = find_sink(spec.connector);
  RS_CHECK(connector != nullptr && connector->open != nullptr, "a sink with tokens names a connector that keeps them");
  RS_CHECK(cluster_.storage != nullptr, "the job can reach its sink");
  return connector->open({.spec = spec,
                          .storage = cluster_.storage,
                          .writer = {cluster_.writer_of(task), writer.value},
                          .label = cluster_.label,
                          .temporary = cluster_.temporary,
                          .last_token = last_token,
                          .woken = std::move(woken)});
}

bool has_cluster_connectors(const Graph& graph) {
  const auto fits = [](const auto* connector) {
    return connector != nullptr && connector->location == Location::kCluster;
  };
  for (size_t input = 0; input < graph.inputs(); ++input)
    if (!fits(find_source(graph.source_of(input).connector))) return false;
  return std::ranges::all_of(graph.tasks,
                             [&](const TaskSpec& task) { return !task.sink || fits(find_sink(task.sink->connector)); });
}
}  // namespace rs
