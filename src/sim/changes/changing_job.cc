#include "sim/changes/changing_job.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/time.h"
#include "engine/circuit/members.h"
#include "lifecycle/job_change.h"
#include "lifecycle/rebuild.h"
#include "plan/bind/lookup_tables.h"
#include "plan/plan.h"
#include "plan/sample/recognize.h"
#include "plan/stored/stored_plan.h"
#include "sim/changes/changing_ends.h"
#include "sim/changes/failing_tables.h"
#include "sim/changes/written_tables.h"

namespace rs::sim {
namespace {
// Plans one query with changing numbers of tasks.
class ChangingPlanner {
 public:
  ChangingPlanner(ChangingQuery query, const ChangeLogOptions& input, const Workload& workload, io::SimWorld* world)
      : query_(std::move(query)), spellings_(input.spellings), world_(*world), random_(world->seed, "changing plan") {
    // A left join with a finite file of plain rows would wait for its end.
    const bool joins_plain_rows = spellings_.size() == 2 && spellings_[1] == ChangeSpelling::kAppends;
    is_sequential_ = random_.coin() || input.has_batches || query_.closes_windows() || joins_plain_rows;
    options_ = {.cores = static_cast<uint32_t>(random_.between(1, 3)), .state = true, .emit_changes = !is_sequential_};
    options_.no_chain = random_.below(8) == 0;
    // A gate would hide an error that an operator causes and takes back within one epoch (R2).
    if (workload.knob("updates").low == 0) options_.gates = Gates::kNone;
    has_circuits_ = workload.knob("circuits").low > 0;
    keeps_circuit_ = workload.knob("live_updates").low > 0;
    options_.sources = is_sequential_ ? 1 : options_.cores;
    credit_bytes_ = workload.knob("credit_bytes").draw(&random_);
    window_epochs_ = static_cast<uint32_t>(workload.knob("window_epochs").draw(&random_));
    policy_.epoch_bytes = policy_.live_epoch_bytes = workload.knob("epoch_bytes").draw(&random_);
    policy_.first_epoch_bytes = random_.between(1, policy_.epoch_bytes);
    policy_.combine_splits = static_cast<uint32_t>(workload.knob("combine_splits").draw(&random_));
    policy_.epoch_ns = static_cast<int64_t>(random_.between(200'000, 5'000'000));
    policy_.live_min_ns = static_cast<int64_t>(random_.between(10'000, 2'000'000));
    policy_.live_max_ns = policy_.live_min_ns * 4;
    if (workload.knobs.contains("backlog_bytes")) backlog_bytes_ = workload.knob("backlog_bytes").draw(&random_);
  }
  bool is_sequential() const { return is_sequential_; }

  // Only a job that keeps the rows that the new query needs is updated. Otherwise it is rescaled.
  StatusOr<NextLayout> update(const ComparedJob& before, const ChangeLogOptions& input, ChangingEnds* ends) {
    constexpr int kAttempts = 10;
    options_.gates = Gates::kAll;
    for (int attempt = 0; attempt < kAttempts && !query_.closes_windows(); ++attempt) {
      const ChangingQuery query = draw_updated_query(query_, input, &random_);
      if (ends->fails_in_the_end(query)) continue;
      StatusOr<NextLayout> next = plan(query, &before);
      if (error_id(next.status()) == ErrorId::kUpdateRefused) continue;
      if (next.ok()) next->begins = [this, ends, query](Epoch last) { ends->change_query(last, query_ = query); };
      return next;
    }
    return plan(&before);
  }

  StatusOr<NextLayout> plan(const ComparedJob* before) { return plan(query_, before); }

 private:
  StatusOr<NextLayout> plan(const ChangingQuery& query, const ComparedJob* before) {
    options_.has_circuit = has_circuits_ && random_.below(5) > 0;
    options_.cut_seed = has_circuits_ && random_.coin() ? random_.next() : 0;
    if (keeps_circuit_ && random_.below(8) > 0) {
      options_.has_circuit = true;
      options_.cut_seed = 0;
    }
    RS_ASSIGN_OR_RETURN(job, parsed_job(query));
    std::vector<ResolvedInput> inputs(job.inputs(), {.files = {input_file(1)}});
    inputs[0].files = {input_file(0)};
    RS_ASSIGN_OR_RETURN(planned, plan_job(job, inputs, options_));
    RS_CHECK(planned.segments.size() == 1, "the job has no programs");
    NextLayout next{std::move(planned.segments[0])};
    RS_ASSIGN_OR_RETURN(stored, decode_plan(encode_plan({next.graph})));
    use_stored_tasks(std::move(stored.graph), &next.graph);
    connect_ends(&next.graph);
    next.identity = identity_of(job, "/");
    if (before == nullptr) return next;
    RS_ASSIGN_OR_RETURN(change, continue_job(*before, next.identity, {.layout = layouts_++}, &next.graph));
    keep_backlogs(backlog_bytes_, &next.graph);
    next.origins = std::move(change.groups);
    next.filled = std::move(change.filled);
    const auto is_partial = [](const std::string& line) { return line.ends_with("from now on"); };
    const bool keeps_past = change.rebuilds && std::ranges::none_of(change.lines, is_partial);
    if (!change.warnings.empty() || (&query != &query_ && !keeps_past))
      return update_refused("a result would lack rows");
    return next;
  }

  static InputFile input_file(size_t input) {
    return {absl::StrCat("/in/", input), {.type = io::FileStat::Type::kRegular, .size = 1 << 20}};
  }

  // Several tasks can read only finite files, which --emit changes then plans like live input.
  std::string source_text(size_t input) const {
    const std::string file = absl::StrCat(is_sequential_ ? "json:tail:" : "json:file:", input_file(input).path);
    switch (spellings_[input]) {
      case ChangeSpelling::kWeights:
        return file + " changes=weights";
      case ChangeSpelling::kUpserts:
        return file + " changes=upserts key=id";
      case ChangeSpelling::kDebezium:
        return file + " changes=debezium key=id";
      case ChangeSpelling::kMessages:
        return absl::StrCat("json:kafka://fake/in", input, " changes=upserts");
      default:
        return file;
    }
  }

  StatusOr<JobSpec> parsed_job(const ChangingQuery& query) {
    std::vector<std::string> sources;
    for (size_t input = 0; input < spellings_.size(); ++input) sources.push_back(source_text(input));
    const std::string text = query.text(sources, &random_);
    world_.trace.add("job", 0, text);
    RS_ASSIGN_OR_RETURN(job, parse_job(text));
    for (size_t input = 0; input < job.inputs(); ++input) {
      const ChangeLog example = draw_change_log({{spellings_[input]}, 3}, &random_);
      const auto sample = [&](size_t) { return TableSample{input_file(input).path, example.texts[0]}; };
      RS_ASSIGN_OR_RETURN(table, recognize_table({.source = job.source_of(input)}, 1, sample));
      job.source_of(input).table = std::move(table);
    }
    const io::SimProcess reader = world_.boot();
    const Status has_tables = read_lookup_tables(reader.directory.get(), &job);
    world_.crash(reader.id);
    RS_RETURN_IF_ERROR(has_tables);
    for (auto& stage : job.stages)
      if (options_.has_circuit == true) stage.parallel = 0;  // A number of tasks would prevent the circuit.
    fix_parallelism(nullptr, options_.cores, &job);
    return job;
  }

  // The host must not take the ends for those of its fake servers. No input ends before the others do.
  void connect_ends(Graph* graph) const {
    graph->source = {.endless = true};
    for (JoinedInput& input : graph->joined) input.source = graph->source;
    for (TaskSpec& task : graph->tasks) {
      if (!task.sink || is_view_sink(task)) continue;
      RS_CHECK(task.sink->mode == SinkMode::kToken, "each sink commits whole epochs");
      task.sink->connector = "hydfs";
      task.sink->path = absl::StrCat("out/", task.sink->path.substr(task.sink->path.size() - 1));
      task.sink->rejects_rows = false;
    }
    graph->policy = policy_;
    graph->credit_bytes = credit_bytes_;
    graph->window_epochs = window_epochs_;
    keep_backlogs(backlog_bytes_, graph);
  }

  ChangingQuery query_;
  uint32_t layouts_ = 0;
  const std::vector<ChangeSpelling> spellings_;
  io::SimWorld& world_;
  io::SimRandom random_;
  bool is_sequential_ = false, has_circuits_ = false, keeps_circuit_ = false;
  PlanOptions options_;
  SourcePolicy policy_;
  uint64_t credit_bytes_ = 0, backlog_bytes_ = 0;
  uint32_t window_epochs_ = 0;
};

ChangeLogOptions draw_changing_input(const Workload& workload, io::SimRandom* random) {
  using enum ChangeSpelling;
  ChangeLogOptions input{.transactions = workload.knob("transactions").draw(random),
                         .group_rows = workload.knob("group_rows").draw(random)};
  input.has_batches = input.group_rows == 0 && random->below(5) < 2;
  input.deletes_missing_row = random->below(20) == 0;
  std::vector<ChangeSpelling> choices = {kWeights, kWeights, kDebezium, kMessages};
  if (!input.has_batches) choices.insert(choices.end(), {kAppends, kAppends, kUpserts});
  if (input.has_batches && random->below(3) == 0) choices = {kMessages};
  input.chains_joins = workload.knob("chained_joins").low > 0;
  if (input.chains_joins) {
    input.deletes_missing_row = false;
    std::erase(choices, kAppends);
  }
  input.spellings = {input.deletes_missing_row ? kWeights : random->pick(choices), random->pick(choices)};
  return input;
}
}  // namespace

Job make_changing_job(const Workload& workload, io::SimWorld* world, Verdict* verdict) {
  for (const char* anchor : {"out/anchor", "state/anchor", "scratch/anchor"}) world->disk.put(anchor, "");
  if (workload.knob("failing_tables").low > 0) return make_job_with_failing_tables(workload, world, verdict);
  if (workload.knob("written_tables").low > 0) return make_job_with_written_tables(workload, world, verdict);
  world->disk.put(std::string(kLookupPath), std::string(kLookupText));
  io::SimRandom random(world->seed, "changing job");
  ChangeLogOptions input = draw_changing_input(workload, &random);
  const bool updates = workload.knob("updates").low > 0;
  if (updates) input.deletes_missing_row = false;
  ChangingQuery query = draw_changing_query(input, &random);
  for (ChangingQuery::Sink& sink : query.sinks) sink.is_view = workload.knob("views").low > 0;
  if (!query.reads_other()) input.spellings.pop_back();

  const auto planner = std::make_shared<ChangingPlanner>(query, input, workload, world);
  StatusOr<NextLayout> first = planner->plan(nullptr);
  if (!first.ok()) verdict->breach(Invariant::kReason, first.status().ToString());
  RS_CHECK(first.ok(), "the planner accepts the job");
  Job job;
  job.graph = std::move(first->graph);
  job.identity = std::move(first->identity);
  job.mortal = running_tasks(job.graph);
  if (random.coin()) job.state_bytes = workload.knob("state_bytes").draw(&random);
  const auto all_ends =
      std::make_shared<ChangingEnds>(query, draw_change_log(input, &random), planner->is_sequential(), world, verdict);
  job.changes = all_ends;
  job.updates_live = workload.knob("live_updates").low > 0;
  job.plan_again = [planner, input, ends = all_ends.get(), updates](const ComparedJob& before) {
    return updates ? planner->update(before, input, ends) : planner->plan(&before);
  };
  return job;
}
}  // namespace rs::sim
