#include "control/released/required_level.h"

#include <algorithm>
#include <array>

#include "connectors/capture/source_table.h"
#include "connectors/external/external.h"
#include "connectors/kafka/schemas/settings.h"
#include "connectors/sample/sample.h"
#include "connectors/table/table.h"
#include "control/release_level.h"
#include "control/released/job_formats.h"
#include "engine/circuit/members.h"
#include "engine/source/input_slots.h"
#include "lifecycle/kept_measures.h"
#include "operators/ends/gate/gate.h"
#include "operators/weighted/later_forms.h"
#include "operators/weighted/specs.h"
#include "operators/window/timed_spec.h"
#include "plan/bind/kafka_ends.h"
#include "plan/sample/ends.h"
#include "plan/syntax/spelling.h"

namespace rs {
namespace {
// True if a job of revision 0 cannot read or write one of its tables, or if it has `range:` or `also`.
bool has_revised_ends(const JobSpec& job) {
  const auto needs_it = [](const SourceSpec& source) {
    if (source.is_generated()) return true;
    if (source.codec != nullptr && (source.codec != &kParquetCodec || source.scheme == "hydfs")) return true;
    if (!source.table) return false;
    const RowSyntax& syntax = source.table->syntax;
    return source.table->multiline == true || syntax.lacks_columns() ||
           (!syntax.directories.empty() && syntax.directories != kAnyDirectories);
  };
  const auto is_new = [](const SinkSpec& sink) { return sink.codec != nullptr && sink.codec != &kParquetCodec; };
  if (std::ranges::any_of(job.branches, [](const Branch& branch) { return branch.host.has_value(); })) return true;
  return has_message_schemas(job) || job.any_sink(is_new) || needs_it(job.source) ||
         std::ranges::any_of(job.joined, needs_it);
}

bool is_revised_stage(const StageSpec& stage) { return is_revised_verb(stage) || stage.type() == VerbType::kOver; }

// A node of release 0.4.0 would ignore these settings.
bool has_schema_settings(const JobSpec& job) {
  const auto names_subject = [](const SourceSpec& source) { return source.settings.contains("subject"); };
  const auto has_new_setting = [](const auto& end) {
    return std::ranges::any_of(std::array{"key_format", "key_subject", "key_schema", "unions"},
                               [&end](const char* name) { return end.settings.contains(name); });
  };
  if (has_new_setting(job.source) || std::ranges::any_of(job.joined, has_new_setting) || job.any_sink(has_new_setting))
    return true;
  return names_subject(job.source) || std::ranges::any_of(job.joined, names_subject) ||
         job.any_sink([](const SinkSpec& sink) { return sink.settings.contains("expect"); });
}

bool needs_capture_level(const SourceBinding& source) {
  const StatusOr<ExternalEnd> end = decode_end(source.connector == "postgres" ? source.config : "");
  return end.ok() && postgres::decode_source_table(end->config).value_or(postgres::SourceTable()).needs_capture_level();
}

bool has_sink_setting_of_060(const Settings& settings) {
  return settings.contains("triggers") || settings.contains("topic");
}

// An update can add these settings to a job of an earlier revision.
bool has_capture_setting_of_060(const Graph& graph) {
  for (size_t input = 0; input < graph.inputs(); ++input) {
    const SourceBinding& source = graph.source_of(input);
    const StatusOr<ExternalEnd> end = decode_end(source.connector == "postgres" ? source.config : "");
    for (const char* name : {"recopy", "bad_values", "messages", "failover", "replay"})
      if (end.ok() && end->settings.contains(name)) return true;
    if (end.ok() && setting_of(end->settings, "copy") == "first") return true;
  }
  return std::ranges::any_of(graph.tasks, [](const TaskSpec& task) {
    const StatusOr<ExternalEnd> end = decode_end(
        task.sink && (task.sink->connector == "postgres" || task.sink->connector == "kafka") ? task.sink->config : "");
    return end.ok() && has_sink_setting_of_060(end->settings);
  });
}

bool has_alert_or_new_source(const Graph& graph) {
  for (size_t input = 0; input < graph.inputs(); ++input)
    if (graph.source_of(input).connector == sample::kScheme || graph.source_of(input).connector == "mysql" ||
        table::is_written(graph.source_of(input)))
      return true;
  return std::ranges::any_of(graph.tasks, weighted::alert_of);
}

// An update can bring these verbs into a job of an earlier revision.
bool needs_temporal_level(const TaskSpec& task) {
  if (!task.fold) return false;
  if (const auto* join = dynamic_cast<const JoinVerb*>(task.fold.get())) return join->spec.version() >= 6;
  const VerbFacts facts = facts_of(task.fold);
  if (facts.timing != nullptr) return facts.timing->windows.is_cumulative;
  if (facts.ranking != nullptr) return facts.expiry_micros > 0;
  const auto* converter = options_of<weighted::UpsertsToWeights>(*task.fold);
  return converter != nullptr && converter->emits_history;
}

// A job of an earlier revision can get such a verb by an update.
bool has_verb_of_060(const TaskSpec& task) { return task.fold && weighted::has_form_of_060(*task.fold); }

uint32_t revision_number(const JobSpec& job, uint32_t level) {
  const auto is_new = [](const SinkSpec& sink) {
    return has_sink_setting_of_060(sink.settings) || sink.scheme == "iceberg";
  };
  const auto is_mysql = [](const SourceSpec& source) { return source.scheme == "mysql"; };
  const bool reads_mysql = is_mysql(job.source) || std::ranges::any_of(job.joined, is_mysql);
  if (level >= kLevel060 || job.any_sink(is_new) || reads_mysql)
    return kCurrentRevision;  // Earlier nodes would ignore them.
  if (level >= kTemporalLevel) return kRevision050;
  if (level >= kLevel050 || has_schema_settings(job)) return kTypesRevision;
  if (level >= kLevel040 || uses_changes(job)) return kRevision040;
  return has_revised_ends(job) || std::ranges::any_of(job.stages, is_revised_stage) ? 1 : kRevision030;
}
}  // namespace

uint32_t required_level(const SubmittedJob& job) {
  if (job.graph.revision > kRevision050 || has_circuit(job.graph) || !job.former_circuits.empty() ||
      job.graph.isolates_failures || job.graph.backlog_bytes > 0 ||
      std::ranges::any_of(job.graph.tasks, keeps_backlog) || !job.graph.slot_uses.empty() ||
      std::ranges::any_of(job.graph.tasks, has_verb_of_060) || has_alert_or_new_source(job.graph) ||
      has_capture_setting_of_060(job.graph))
    return kLevel060;
  for (const std::vector<TaskId> starts = group_starts(job.graph); const uint32_t group : job.filled)
    if (fill_replaces_state(job.graph.tasks[starts.at(group).value])) return kLevel060;
  if (job.graph.revision > kTypesRevision || std::ranges::any_of(job.graph.tasks, needs_temporal_level))
    return kTemporalLevel;
  for (size_t input = 0; input < job.graph.inputs(); ++input)
    if (needs_capture_level(job.graph.source_of(input))) return kCaptureLevel;
  for (size_t input = 0; input < job.graph.inputs(); ++input)
    if (job.graph.source_of(input).connector == kViewScheme) return kViewsLevel;
  if (serves_views(job.graph) || weighted::has_gate(job.graph) || !job.graph.input_slots.empty() || !job.filled.empty())
    return kViewsLevel;
  if (job.graph.revision > kRevision040) return kLevel050;
  if (job.graph.revision > kRevision030 || job.is_numbered || !fits_released_format(job) ||
      (!job.former_ends && has_exact_ends(job.graph)))
    return kLevel040;
  return is_recent_plan(job) || has_external_formats(job) ? kLevel030 : 0;
}

JobRevision revision_for_level(const JobSpec& job, uint32_t level) {
  return {.number = revision_number(job, level), .former_ends = level < kLevel040};
}
}  // namespace rs
