#include "connectors/job_connectors.h"

#include <algorithm>

#include "base/check.h"
#include "base/rules.h"
#include "connectors/backfill_source.h"
#include "connectors/capture/planned_settings.h"
#include "connectors/changes.h"
#include "connectors/empty_source.h"
#include "connectors/external/guards.h"
#include "connectors/external/resolve.h"
#include "connectors/external/source_ends.h"
#include "connectors/file/sink_task.h"
#include "connectors/joined_source.h"
#include "connectors/kafka/schemas/settings.h"
#include "connectors/registry.h"
#include "connectors/stream/keyed_sink.h"
#include "connectors/table/table.h"
#include "connectors/table/table_source.h"
#include "connectors/table_shape.h"
#include "engine/time/time_paths.h"

namespace rs {
namespace {
uint32_t transaction_of(const TaskSpec& task) {
  return task.sink ? decode_table_shape(task.sink->table_shape).value_or(TableShape()).transaction : 0;
}

// Returns nothing unless the task is the last of those that share its transaction.
std::vector<std::pair<ExternalEnd, SinkContent>> tables_committed_by(const Graph& graph, TaskId id) {
  std::vector<std::pair<ExternalEnd, SinkContent>> tables;
  const uint32_t transaction = transaction_of(graph.tasks[id.value]);
  for (uint32_t other = 0; transaction != 0 && other < graph.tasks.size(); ++other) {
    if (other == id.value || transaction_of(graph.tasks[other]) != transaction) continue;
    if (other > id.value) return {};
    RS_CHECK(begins_group(graph.tasks[other]), "a table that shares a transaction has one task");
    const SinkSpecPhysical& spec = graph.tasks[other].sink.value();
    const ExternalEnd end = decode_end(spec.config).value();
    tables.emplace_back(end, content_of(spec, end));
  }
  return tables;
}
}  // namespace

JobConnectors::JobConnectors(const Graph* graph, ClusterAccess cluster) : graph_(*graph), cluster_(std::move(cluster)) {
  for (uint32_t id = 0; id < graph_.tasks.size(); ++id)
    if (const TaskSpec& task = graph_.tasks[id]; keeps_backlog(task) && task.sink->connector == kStreamSink.scheme)
      shipped_backlogs_.try_emplace(TaskId(id));
}

std::unique_ptr<Source> JobConnectors::open_source(const SourceContext& context) {
  const auto open = [this](const SourceContext& input) -> std::unique_ptr<Source> {
    if (backfill_of_input(input) == nullptr) return open_input(input);
    return std::make_unique<BackfillSource>(input, std::bind_front(&JobConnectors::open_input, this));
  };
  std::unique_ptr<Source> source = graph_.inputs() > 1 ? std::make_unique<JoinedSource>(context, open) : open(context);
  if (context.task != TaskId(0)) return source;
  const bool reports = reports_to_streams(graph_, source->traits());
  for (auto& [id, backlog] : shipped_backlogs_) backlog.is_announced.set(reports ? 0 : 1);
  for (uint32_t id = 0; reports && id < graph_.tasks.size(); ++id) {
    const TaskSpec& task = graph_.tasks[id];
    if (!task.sink || task.sink->mode != SinkMode::kToken || task.sink->connector != kStreamSink.scheme) continue;
    if (!begins_group(task)) continue;
    const storage::ReportShipper report{.target = output_stream(*task.sink),
                                        .label = cluster_.label.substr(0, storage::kMaxLabelBytes),
                                        .temporary = cluster_.temporary};
    const auto backlog = shipped_backlogs_.find(TaskId(id));
    source = shipper_source(std::move(source), report, context, cluster_.storage, partition_paths(graph_, task),
                            backlog != shipped_backlogs_.end() ? &backlog->second : nullptr);
  }
  return source;
}

std::unique_ptr<Source> JobConnectors::open_input(const SourceContext& context) const {
  const SourceBinding& source = context.graph.source;
  const SourceConnector* connector = find_source(source.connector);
  RS_CHECK(connector != nullptr, "a graph names registered connectors");
  // A table that was followed may still hold the position of the others that share its replication slot.
  if (source.is_dropped && !(connector->gives_rows && source.endless)) return std::make_unique<EmptySource>(false);
  if (cluster_.open_endless && source.endless) return cluster_.open_endless(context);
  if (table::is_written(source)) return table::open_table_source(context, cluster_.open_commit_port);
  if (connector->external != nullptr) {
    RS_CHECK(cluster_.external.threads != nullptr, "the job can reach other systems");
    ExternalEnd end = decode_end(context.graph.source.config).value();
    if (cluster_.temporary) end.settings[kWithoutState] = "";
    return connector->external->open(context, end, cluster_.external);
  }
  RS_CHECK(connector->location != Location::kCluster || cluster_.storage != nullptr, "the job can reach its source");
  return connector->open(context, cluster_.storage);
}

std::unique_ptr<Task> JobConnectors::make_local_sink(TaskId id, Incarnation self, const TaskWorld& world,
                                                     std::function<void()> woken) {
  if (has_own_task(id))
    return external_sink(id)->make_task(graph_, id, world, external_context(id, self, std::move(woken)));
  return std::make_unique<SinkTask>(graph_, id, self, world, std::move(woken));
}

std::unique_ptr<Sink> JobConnectors::open(TaskId task, Incarnation writer, const std::string&, std::string* last_token,
                                          std::function<void()> woken) {
  if (const ExternalSink* external = external_sink(task)) {
    ExternalSinkContext context = external_context(task, writer, std::move(woken));
    context.last_token = last_token;
    return external->open(context);
  }
  const SinkSpecPhysical& spec = graph_.tasks[task.value].sink.value();
  const SinkConnector* connector = find_sink(spec.connector);
  RS_CHECK(connector != nullptr && connector->open != nullptr, "a sink with tokens names a connector that keeps them");
  if (connector->location == Location::kJob) return connector->open({.spec = spec});
  RS_CHECK(cluster_.storage != nullptr, "the job can reach its sink");
  return connector->open({.spec = spec,
                          .storage = cluster_.storage,
                          .writer = {cluster_.writer_of(task), writer.value},
                          .label = cluster_.label,
                          .temporary = cluster_.temporary,
                          .last_token = last_token,
                          .woken = std::move(woken),
                          .clock = cluster_.clock});
}

const ExternalSink* JobConnectors::external_sink(TaskId task) const {
  return external_sink_of(graph_.tasks[task.value]);
}
bool JobConnectors::has_own_task(TaskId task) const {
  return external_sink(task) != nullptr && delivers_later(graph_.tasks[task.value]);
}
bool JobConnectors::may_rewind(TaskId task) const { return external_sink(task) != nullptr; }

std::optional<Rolling> JobConnectors::rolling(TaskId task) const {
  const ExternalSink* const external = external_sink(task);
  if (external == nullptr || external->rolling == nullptr) return std::nullopt;
  return external->rolling(decode_end(graph_.tasks[task.value].sink.value().config).value().settings);
}

bool JobConnectors::awaits_announcement(TaskId task) const {
  const auto backlog = shipped_backlogs_.find(task);
  return backlog != shipped_backlogs_.end() && backlog->second.is_announced.get() == 0;
}

void JobConnectors::note_backlog(TaskId task, Epoch logged, Epoch delivered) {
  const auto backlog = shipped_backlogs_.find(task);
  if (backlog == shipped_backlogs_.end()) return;
  backlog->second.delivered.set(delivered.value);
  backlog->second.after_logged.set(logged.value + 1);
}

ExternalSinkContext JobConnectors::external_context(TaskId task, Incarnation self, std::function<void()> woken) const {
  RS_CHECK(cluster_.external.threads != nullptr && cluster_.clock != nullptr, "the job can reach other systems");
  const SinkSpecPhysical& spec = graph_.tasks[task.value].sink.value();
  ExternalSinkContext context{.end = decode_end(spec.config).value(), .access = cluster_.external};
  context.content = content_of(spec, context.end);
  if (graph_.rules().guards_external_data) context.end.settings[kGuardsData] = "";
  context.other_tables = tables_committed_by(graph_, task);
  context.layout = cluster_.layout;
  const bool has_one_writer = cluster_.one_writer || spec.keeps_backlog;  // A backlog outlasts its layout.
  context.task = has_one_writer ? 0 : task.value;
  context.writer = writer_name(context.end.job, has_one_writer ? 0 : context.layout, context.task);
  context.incarnation = self.value;
  context.temporary = cluster_.temporary;
  context.clock = cluster_.clock;
  context.woken = std::move(woken);
  context.waits = [events = cluster_.events, task](const std::string& cause) {
    if (events != nullptr) events->task_waits_for_server(task, cause);
  };
  context.note = [events = cluster_.events, task](const std::string& text) {
    if (events != nullptr) events->task_noted(task, text);
  };
  bool stays_in_postgres = spec.connector == "postgres";
  for (size_t input = 0; input < graph_.inputs(); ++input) {
    const SourceBinding& source = graph_.source_of(input);
    context.follows_tables |= reads_database(source.connector) && source.endless;
    stays_in_postgres &= source.connector == "postgres";
  }
  if (stays_in_postgres)
    context.end.settings[postgres::kOnlySources] = graph_.inputs() == 1 ? graph_.source.config : "";
  const StatusOr<ExternalEnd> source =
      decode_end(graph_.inputs() == 1 && reads_database(graph_.source.connector) ? graph_.source.config : "");
  if (source.ok() && change_format_of(source->settings) == ChangeFormat::kEvents)
    context.end.settings[postgres::kEventReplay] = setting_of(source->settings, "replay");
  return context;
}

bool has_external_ends(const Graph& graph) {
  for (size_t input = 0; input < graph.inputs(); ++input) {
    const SourceConnector* connector = find_source(graph.source_of(input).connector);
    if (connector != nullptr && connector->external != nullptr) return true;
  }
  return std::ranges::any_of(graph.tasks, external_sink_of);
}

bool has_ends_in_cluster(const Graph& graph) {
  const auto is_there = [](const auto* connector) { return connector && connector->location == Location::kCluster; };
  for (size_t input = 0; input < graph.inputs(); ++input)
    if (!graph.source_of(input).is_dropped && is_there(find_source(graph.source_of(input).connector))) return true;
  return std::ranges::any_of(graph.tasks, [&](const auto& task) {
    return task.sink && task.sink->mode == SinkMode::kToken && is_there(find_sink(task.sink->connector));
  });
}

bool delivers_later(const TaskSpec& task) {
  if (task.sink && (task.sink->mode == SinkMode::kAppend || task.sink->mode == SinkMode::kAppendLean))
    return !task.sink->parquet.empty() && !task.sink->partitioning.empty();
  const ExternalSink* external = external_sink_of(task);
  return external != nullptr && external->make_task != nullptr && !keeps_backlog(task);
}

Status check_external_ends(const Graph& graph, const Libraries& libraries) {
  for (size_t input = 0; input < graph.inputs(); ++input) {
    const SourceBinding& source = graph.source_of(input);
    const SourceConnector* connector = find_source(source.connector);
    if (connector == nullptr || connector->external == nullptr) continue;
    if (!connector->external->is_linked(libraries)) return not_linked(source.connector);
    RS_RETURN_IF_ERROR(decode_end(source.config).status());
  }
  for (const TaskSpec& task : graph.tasks) {
    if (external_sink_of(task) == nullptr) continue;
    if (!external_sink_of(task)->is_linked(libraries)) return not_linked(task.sink->connector);
    RS_RETURN_IF_ERROR(decode_end(task.sink->config).status());
  }
  return Ok();
}

bool has_cluster_connectors(const Graph& graph) {
  const auto fits = [](const auto* connector) {
    return connector != nullptr && connector->location != Location::kLocal &&
           connector->location != Location::kStandardStream;
  };
  for (size_t input = 0; input < graph.inputs(); ++input)
    if (!fits(find_source(graph.source_of(input).connector))) return false;
  return std::ranges::all_of(graph.tasks,
                             [&](const TaskSpec& task) { return !task.sink || fits(find_sink(task.sink->connector)); });
}
}  // namespace rs
