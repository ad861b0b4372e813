#include "plan/stored/stored_plan.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/error.h"
#include "base/fields.h"
#include "base/released/revision.h"
#include "engine/graph_check.h"
#include "engine/task/repair.h"
#include "operators/stored_form.h"
#include "plan/stored/definition.h"
#include "plan/stored/message_copier.h"
#include "plan/stored/plan.pb.h"

namespace rs {
template <class Copier>
void copy_fields(Copier& copier, std::vector<OperatorSpecPtr>& chain, stored::Chain& message) {
  RS_COPY_VALUES(chain, operators);
}

template <class Copier>
void copy_fields(Copier& copier, Fork& fork, stored::Fork& message) {
  RS_COPY_VALUE(fork.input, input);
  RS_COPY_VALUE(fork.from, from);
  RS_COPY_VALUES(fork.chain, chain);
}

template <class Copier>
void copy_fields(Copier& copier, Repair& repair, stored::Repair& message) {
  RS_COPY_MESSAGES(repair.chains, chains);
  RS_COPY_VALUES(repair.combiners, combiners);
}

template <class Copier>
void copy_fields(Copier& copier, ClockSpec& clock, stored::Clock& message) {
  RS_COPY_VALUE(clock.delay_micros, delay_micros);
  RS_COPY_VALUE(clock.idle_micros, idle_micros);
  RS_COPY_VALUE(clock.is_revised, is_revised);
  RS_COPY_VALUE(clock.meets_other_clock, meets_other_clock);
}

template <class Copier>
void copy_fields(Copier& copier, OutputSpec& output, stored::Output& message) {
  RS_COPY_VALUE(choice(output.routing, Routing::kSpread), routing);
  RS_COPY_VALUES(output.channels, channels);
  RS_COPY_VALUE(output.combine, combine);
  RS_COPY_VALUE(output.refused, refused);
  RS_COPY_OPTIONAL(output.clock, clock);
  RS_COPY_VALUE(output.hold_back_micros, hold_back_micros);
  RS_COPY_VALUE(output.ends_with_job, ends_with_job);
  RS_COPY_VALUE(output.input, input);
  RS_COPY_VALUE(output.fork, fork);
  RS_COPY_VALUE(output.clock_set, clock_set);
  RS_COPY_VALUE(output.awaits_open_windows, awaits_open_windows);
  RS_COPY_VALUE(output.carries_partitions, carries_partitions);
  RS_COPY_OPTIONAL(output.later_clock, later_clock);
  RS_COPY_VALUE(output.error_owner, error_owner);
  RS_COPY_VALUE(choice(output.appended_errors, AppendedErrors::kKept), appended_errors);
  RS_COPY_VALUE(output.prefers_quarantine, prefers_quarantine);
  RS_COPY_VALUE(output.backfill, backfill);
  RS_COPY_VALUE(output.takes_any_order, takes_any_order);
}

template <class Copier>
void copy_fields(Copier& copier, Backfill& backfill, stored::Backfill& message) {
  RS_COPY_VALUE(backfill.slot, slot);
  RS_COPY_VALUE(backfill.id, id);
  RS_COPY_VALUE(backfill.config, config);
}

template <class Copier>
void copy_fields(Copier& copier, ProgramSpec& program, stored::Program& message) {
  RS_COPY_VALUES(program.argv, argv);
  RS_COPY_VALUES(program.env, env);
  RS_COPY_VALUES(program.ok_exits, ok_exits);
  RS_COPY_VALUE(program.stage, stage);
  RS_COPY_VALUE(program.meant, meant);
  RS_COPY_VALUE(program.spills, spills);
  RS_COPY_VALUE(program.framed, framed);
  RS_COPY_VALUE(program.whole_input, whole_input);
}

template <class Copier>
void copy_fields(Copier& copier, SinkSpecPhysical& sink, stored::Sink& message) {
  RS_COPY_VALUE(choice(sink.mode, SinkMode::kToken), mode);
  RS_COPY_VALUE(sink.path, path);
  RS_COPY_VALUE(sink.overwrite, overwrite);
  RS_COPY_VALUE(sink.refused, refused);
  RS_COPY_VALUE(sink.header, header);
  RS_COPY_VALUE(sink.connector, connector);
  RS_COPY_VALUE(sink.config, config);
  RS_COPY_VALUE(sink.partitioning, partitioning);
  RS_COPY_VALUE(sink.table_shape, table_shape);
  RS_COPY_VALUE(sink.parquet, parquet);
  RS_COPY_VALUE(sink.rejects_rows, rejects_rows);
  RS_COPY_VALUE(sink.branch_id, branch_id);
  RS_COPY_VALUE(sink.keeps_backlog, keeps_backlog);
}

template <class Copier>
void copy_fields(Copier& copier, TaskSpec& task, stored::Task& message) {
  RS_COPY_VALUE(task.name, name);
  RS_COPY_VALUE(task.number, number);
  RS_COPY_VALUE(choice(task.kind, TaskKind::kSink), kind);
  RS_COPY_VALUES(task.stages, stages);
  RS_COPY_VALUES(task.chain, chain);
  RS_COPY_MESSAGES(task.joined_chains, joined_chains);
  RS_COPY_MESSAGES(task.forks, forks);
  RS_COPY_VALUE(task.fold, fold);
  RS_COPY_VALUE(task.emit_changes, emit_changes);
  RS_COPY_OPTIONAL(task.program, program);
  RS_COPY_OPTIONAL(task.sink, sink);
  RS_COPY_VALUES(task.in, channels_in);
  RS_COPY_VALUE(task.right_from, right_from);
  RS_COPY_MESSAGES(task.outputs, outputs);
  RS_COPY_VALUE(task.stores_right, stores_right);
  RS_COPY_MESSAGES(task.repairs, repairs);
  RS_COPY_VALUES(task.input_repair, input_repair);
  RS_COPY_VALUE(task.ends_early, ends_early);
  RS_COPY_VALUES(task.missed_slots, missed_slots);
  uint32_t circuit = task.circuit.value_or(TaskId(0)).value;
  RS_COPY_VALUE(circuit, circuit);
  task.circuit = circuit == 0 ? std::nullopt : std::optional(TaskId(circuit));
  RS_COPY_VALUE(task.unstored_sides, unstored_sides);
  RS_COPY_MESSAGES(task.backfills, backfills);
  RS_COPY_VALUE(choice(task.error_handling, ErrorHandling::kLinesOnly), error_handling);
  RS_COPY_VALUES(task.in_views, in_views);
}

template <class Copier>
void copy_fields(Copier& copier, ChannelSpec& channel, stored::Channel& message) {
  RS_COPY_VALUE(channel.from, from);
  RS_COPY_VALUE(channel.to, to);
}

template <class Copier>
void copy_fields(Copier& copier, InputFile& file, stored::File& message) {
  RS_COPY_VALUE(file.path, path);
  RS_COPY_VALUE(file.id, id);
  RS_COPY_VALUE(choice(file.at_start.type, io::FileStat::Type::kOther), type);
  RS_COPY_VALUE(file.at_start.device, device);
  RS_COPY_VALUE(file.at_start.inode, inode);
  RS_COPY_VALUE(file.at_start.size, size);
  RS_COPY_VALUE(file.at_start.mtime_ns, mtime_ns);
  RS_COPY_VALUE(file.head_bytes, head_bytes);
  RS_COPY_VALUE(file.head_crc, head_crc);
}

template <class Copier>
void copy_fields(Copier& copier, JoinedInput& input, stored::Input& message) {
  RS_COPY_VALUE(input.source.connector, connector);
  RS_COPY_VALUES(input.source.names, names);
  RS_COPY_VALUE(input.source.config, config);
  RS_COPY_VALUE(input.source.packed, packed);
  RS_COPY_VALUE(input.source.columnar, columnar);
  RS_COPY_VALUE(input.source.endless, endless);
  RS_COPY_VALUE(input.source.skip_missing, skip_missing);
  RS_COPY_VALUE(input.source.multiline, multiline);
  RS_COPY_VALUE(input.source.resent, resent);
  RS_COPY_VALUE(input.source.keeps_appends_whole, keeps_appends_whole);
  RS_COPY_VALUE(input.source.quarantines, quarantines);
  RS_COPY_MESSAGES(input.files, files);
  RS_COPY_VALUES(input.source.dates.files, file_dates);
  RS_COPY_VALUE(input.source.dates.first_start, first_start);
}

template <class Copier>
void copy_fields(Copier& copier, SourcePolicy& policy, stored::Policy& message) {
  RS_COPY_VALUE(policy.rate, rate);
  RS_COPY_VALUE(policy.epoch_bytes, epoch_bytes);
  RS_COPY_VALUE(policy.epoch_made_bytes, epoch_made_bytes);
  RS_COPY_VALUE(policy.first_epoch_bytes, first_epoch_bytes);
  RS_COPY_VALUE(policy.epoch_ns, epoch_ns);
  RS_COPY_VALUE(policy.live_epoch_bytes, live_epoch_bytes);
  RS_COPY_VALUE(policy.live_min_ns, live_min_ns);
  RS_COPY_VALUE(policy.live_max_ns, live_max_ns);
  RS_COPY_VALUE(policy.split_bytes, split_bytes);
  RS_COPY_VALUE(policy.combine_splits, combine_splits);
  RS_COPY_VALUE(policy.tick_ns, tick_ns);
}

template <class Copier>
void copy_fields(Copier& copier, ChainPlace& place, stored::Place& message) {
  RS_COPY_VALUE(place.group, group);
  RS_COPY_VALUE(place.chain, chain);
  RS_COPY_VALUE(place.position, position);
}

template <class Copier>
void copy_fields(Copier& copier, TappableStage& stage, stored::Stage& message) {
  RowShape& shape = stage.output.shape;
  RS_COPY_VALUE(stage.name, name);
  RS_COPY_VALUE(stage.text, text);
  RS_COPY_MESSAGES(stage.output.places, places);
  RS_COPY_VALUES(stage.output.finish, finish);
  RS_COPY_VALUE(choice(shape.format, RowShape::Format::kTotals), format);
  RS_COPY_VALUES(shape.columns, columns);
  RS_COPY_VALUES(shape.keys, keys);
  RS_COPY_VALUE(shape.dialect.separator, separator);
  RS_COPY_VALUE(shape.dialect.quote, quote);
  RS_COPY_VALUE(shape.has_whole_key, has_whole_key);
  RS_COPY_VALUE(stage.output.is_written, is_written);
  RS_COPY_VALUE(stage.output.lacks_columns, lacks_columns);
}

// Here the first input is the first of `joined`.
template <class Copier>
void copy_fields(Copier& copier, StoredPlan& plan, stored::Plan& message) {
  Graph& graph = plan.graph;
  RS_COPY_MESSAGES(graph.tasks, tasks);
  RS_COPY_MESSAGES(graph.channels, channels);
  RS_COPY_VALUES(graph.sources, sources);
  RS_COPY_MESSAGES(graph.joined, inputs);
  std::optional policy = graph.policy;
  RS_COPY_OPTIONAL(policy, policy);
  graph.policy = policy.value();
  RS_COPY_VALUE(graph.job_id, job_id);
  RS_COPY_VALUE(graph.stream, stream);
  RS_COPY_VALUE(graph.credit_bytes, credit_bytes);
  RS_COPY_VALUE(graph.max_line_bytes, max_line_bytes);
  RS_COPY_VALUE(graph.read_line_bytes, read_line_bytes);
  RS_COPY_VALUE(graph.window_epochs, window_epochs);
  RS_COPY_VALUE(graph.program_limits.timeout_ms, program_timeout_ms);
  RS_COPY_VALUE(graph.program_limits.memory_bytes, program_memory_bytes);
  RS_COPY_VALUE(graph.program_limits.processes, program_processes);
  RS_COPY_VALUE(graph.former_text_rules, former_text_rules);
  RS_COPY_VALUE(graph.sink_keeps_logs, sink_keeps_logs);
  RS_COPY_VALUE(graph.has_watermarks, has_watermarks);
  RS_COPY_VALUE(graph.quarantines_only_late_rows, quarantines_only_late_rows);
  RS_COPY_VALUE(graph.memory_bytes, memory_bytes);
  RS_COPY_VALUE(graph.latency_ms, latency_ms);
  RS_COPY_VALUES(graph.source_stages, source_stages);
  RS_COPY_VALUES(graph.stage_groups, stage_groups);
  RS_COPY_MESSAGES(plan.stages, stages);
  RS_COPY_VALUE(graph.revision, revision);
  RS_COPY_VALUES(graph.input_slots, input_slots);
  RS_COPY_MESSAGES(graph.dropped_inputs, dropped_inputs);
  RS_COPY_VALUE(graph.isolates_failures, isolates_failures);
  RS_COPY_VALUES(graph.result_inputs, result_inputs);
  RS_COPY_VALUE(graph.backlog_bytes, backlog_bytes);
  RS_COPY_VALUE(graph.discards_backlogs, discards_backlogs);
}

namespace {
// An operator may hold a large table, and all tasks of a group share it, so it is stored once.
struct PlanSaver : MessageCopier<PlanSaver, true> {
  using MessageCopier::to_plain;
  uint32_t to_plain(const OperatorSpecPtr& spec) {
    if (spec == nullptr) return 0;
    const auto [known, is_new] = numbers.emplace(spec.get(), static_cast<uint32_t>(numbers.size() + 1));
    if (is_new) plan.add_operators(write_fields(spec));
    return known->second;
  }
  stored::Plan plan;
  std::map<const OperatorSpec*, uint32_t> numbers;
};

struct PlanLoader : MessageCopier<PlanLoader, false> {
  using MessageCopier::from_plain;
  void from_plain(uint32_t number, OperatorSpecPtr& spec) {
    is_valid &= number < operators.size();
    if (is_valid) spec = operators[number];
  }
  std::vector<OperatorSpecPtr> operators = {nullptr};
};

Status check_repairs(const TaskSpec& task) {
  const auto combines = [](const OutputSpec& output) { return output.combine != nullptr; };
  for (size_t i = 0; i < task.repairs.size(); ++i) {
    const Repair& repair = task.repairs[i];
    if (repair.chains.size() != chain_numbers(task).size() || std::ranges::count(repair.combiners, nullptr) > 0 ||
        std::ssize(repair.combiners) != std::ranges::count_if(task.outputs, combines))
      return make_error(ErrorId::kStateDamaged, "a repair in the plan of the job does not fit its task");
    RS_RETURN_IF_ERROR(check_operators({.tasks = {version_of(task, i + 1)}}));
  }
  return check_operators({.tasks = {{.chain = task.input_repair}}});
}

// Returns nothing if they are damaged.
std::optional<std::vector<SlotUse>> take_slot_uses(stored::Plan* message) {
  const int count = message->slot_generations_size();
  if (message->slot_places_size() != count) return std::nullopt;
  std::vector<SlotUse> uses;
  for (int slot = 0; slot < count; ++slot)
    uses.push_back({message->slot_generations(slot), message->slot_places(slot)});
  message->clear_slot_generations();
  message->clear_slot_places();
  return uses;
}

bool is_planned_from(const JobSpec& definition, const Graph& graph) {
  size_t stages = 0;
  for (const TaskId first : group_starts(graph)) stages += graph.tasks[first.value].stages.size();
  return stages == definition.stages.size() && graph.inputs() == definition.inputs();
}

bool has_places_in(const TappableStage& stage, size_t groups) {
  const std::vector<ChainPlace>& places = stage.output.places;
  return !places.empty() && std::ranges::all_of(places, [groups](ChainPlace place) { return place.group < groups; });
}
}  // namespace

std::string encode_plan(StoredPlan plan) {
  Graph& graph = plan.graph;
  graph.joined.insert(graph.joined.begin(), {graph.source, graph.files});
  PlanSaver saver;
  saver.message(plan, saver.plan);
  for (const SlotUse& use : graph.slot_uses) {
    saver.plan.add_slot_generations(use.generation);
    saver.plan.add_slot_places(use.place);
  }
  if (plan.definition) saver.plan.set_definition(encode_definition(*plan.definition));
  return saver.plan.SerializeAsString();
}

StatusOr<StoredPlan> decode_plan(std::string_view bytes) {
  const auto damaged = [] { return make_error(ErrorId::kStateDamaged, "could not decode the plan of the job"); };
  stored::Plan message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return damaged();
  PlanLoader loader;
  for (const std::string& spec : message.operators())
    if (!read_fields(spec, &loader.operators.emplace_back())) return damaged();
  message.clear_operators();
  StoredPlan plan;
  if (!message.definition().empty()) {
    RS_ASSIGN_OR_RETURN(definition, decode_definition(message.definition()));
    plan.definition = std::make_shared<const JobSpec>(std::move(definition));
    message.clear_definition();
  }
  const std::optional<std::vector<SlotUse>> uses = take_slot_uses(&message);
  loader.message(plan, message);
  if (loader.has_unknown_fields || !is_known_revision(plan.graph.revision))
    return make_error(ErrorId::kJournalFormat, "the job was planned by a newer version",
                      {{"next", "run that version, on all nodes of a cluster"}});
  Graph& graph = plan.graph;
  if (!loader.is_valid || graph.joined.empty() || !uses) return damaged();
  graph.slot_uses = *uses;
  graph.source = std::move(graph.joined[0].source);
  graph.files = std::move(graph.joined[0].files);
  graph.joined.erase(graph.joined.begin());
  RS_RETURN_IF_ERROR(check_operators(graph));
  if (!is_sound(graph) || (plan.definition && !is_planned_from(*plan.definition, graph))) return damaged();
  for (const TaskSpec& task : graph.tasks) RS_RETURN_IF_ERROR(check_repairs(task));
  const size_t groups = group_starts(graph).size();
  for (const TappableStage& stage : plan.stages) {
    RS_RETURN_IF_ERROR(check_operators({.tasks = {{.chain = stage.output.finish}}}));
    if (!has_places_in(stage, groups)) return damaged();
  }
  return plan;
}

void use_stored_tasks(Graph stored, Graph* graph) {
  const auto spills = [](const TaskSpec& task) { return task.program && task.program->spills; };
  auto sorter = graph->tasks.begin();
  for (TaskSpec& task : stored.tasks) {
    // The options of `sort` name its memory and a temporary directory of this start.
    if (spills(task)) sorter = std::find_if(sorter, graph->tasks.end(), spills);
    if (spills(task) && sorter != graph->tasks.end()) task.program->argv = (sorter++)->program->argv;
    for (const TaskSpec& fresh : graph->tasks) {
      if (!task.sink || !fresh.sink || task.sink->refused != fresh.sink->refused ||
          task.sink->branch_id != fresh.sink->branch_id)
        continue;
      task.sink->overwrite = fresh.sink->overwrite;
      task.sink->parquet = fresh.sink->parquet;
      if (task.sink->refused) task.sink->path = fresh.sink->path;  // It may lie in the state, which can be moved.
    }
  }
  graph->tasks = std::move(stored.tasks);
  graph->channels = std::move(stored.channels);
  graph->sources = std::move(stored.sources);
  graph->source_stages = std::move(stored.source_stages);
  graph->stage_groups = std::move(stored.stage_groups);
  graph->input_slots = std::move(stored.input_slots);
  graph->slot_uses = std::move(stored.slot_uses);
  graph->dropped_inputs = std::move(stored.dropped_inputs);
  graph->isolates_failures = stored.isolates_failures;
  graph->result_inputs = std::move(stored.result_inputs);
  graph->has_watermarks = stored.has_watermarks;
  graph->sink_keeps_logs = stored.sink_keeps_logs;
  graph->window_epochs = stored.window_epochs;
  graph->policy.combine_splits = stored.policy.combine_splits;
  graph->policy.tick_ns = stored.policy.tick_ns;
}
}  // namespace rs
