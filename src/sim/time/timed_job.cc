#include "sim/time/timed_job.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/time.h"
#include "connectors/tail/tail.h"
#include "engine/circuit/members.h"
#include "lifecycle/rebuild.h"
#include "plan/plan.h"
#include "plan/stored/stored_plan.h"
#include "sim/time/table_epochs.h"
#include "sim/time/timed_query.h"

namespace rs::sim {
namespace {
constexpr const char* kResultPath = "out/result";
constexpr const char* kLateRowsPath = "out/late";

LogFinder logs_in(const std::string& folder) {
  return [folder](io::Directory& directory) {
    std::vector<std::string> paths = directory.list(folder).value_or(std::vector<std::string>());
    for (std::string& path : paths) path.insert(0, folder + "/");
    std::erase_if(paths, [](const std::string& path) { return !path.ends_with(".log"); });
    return paths;
  };
}

std::string folder_of_input(size_t input) { return absl::StrCat("/in/", input); }

// Plans one query with any number of tasks.
struct TimedPlanner {
  StatusOr<NextLayout> plan(uint64_t tasks) const {
    const std::string text = query.text(sources, tasks) + " > file:" + kResultPath;
    world->trace.add("job", 0, text);
    RS_ASSIGN_OR_RETURN(job, parse_job(text));
    if (rescales) fix_parallelism(nullptr, options.cores, &job);
    RS_ASSIGN_OR_RETURN(planned, plan_job(job, inputs, options));
    RS_CHECK(planned.segments.size() == 1, "the job runs in one process");
    NextLayout next{std::move(planned.segments[0])};
    use_stored_tasks(decode_plan(encode_plan({next.graph})).value().graph, &next.graph);
    if (rescales) next.identity = identity_of(job, "/");
    if (tick_ns > 0) follow_logs(&next.graph);
    return next;
  }

  StatusOr<NextLayout> plan_again(const ComparedJob& before) {
    io::SimRandom random(world->seed, absl::StrCat("timed layout ", layouts));
    RS_ASSIGN_OR_RETURN(next, plan(random.between(1, 3)));
    RS_ASSIGN_OR_RETURN(change, continue_job(before, next.identity, {.layout = layouts++}, &next.graph));
    next.origins = std::move(change.groups);
    next.filled = std::move(change.filled);
    return next;
  }

  void follow_logs(Graph* graph) const {
    graph->find_logs = logs_in(folder_of_input(0));
    for (JoinedInput& input : graph->joined) input.find_logs = logs_in(folder_of_input(1));
    graph->policy.tick_ns = tick_ns;
    for (TaskSpec& task : graph->tasks)
      for (OutputSpec& output : task.outputs)
        if (output.clock) output.clock->idle_micros = idle_micros;
  }

  io::SimWorld* world = nullptr;
  TimedQuery query;
  std::vector<std::string> sources;
  std::vector<ResolvedInput> inputs;
  bool rescales = false;
  PlanOptions options = {};
  int64_t tick_ns = 0, idle_micros = 0;  // They are zero unless the input is live.
  uint32_t layouts = 0;
};

class TimedJobBuilder {
 public:
  TimedJobBuilder(const Workload& workload, io::SimWorld* world)
      : workload_(workload),
        world_(*world),
        random_(world->seed, "timed job"),
        live_(workload.input == "logs" || workload.input == "live_topic"),
        ordered_(workload.knob("ordered").high > 0) {}

  Job build() {
    const std::string name = random_.pick(workload_.queries);
    const uint64_t partitions = workload_.knob("files").high;
    TimedQuery query = draw_timed_query(name, partitions, knob("rows"), live_, &random_);
    if (ordered_) put_in_order(&query, !live_, &random_);
    if (query.inputs.size() == 1) query.first_stages = first_stages();
    std::vector<std::string> sources;
    std::vector<ResolvedInput> inputs;
    for (size_t input = 0; input < query.inputs.size(); ++input) {
      if (workload_.reads_kafka()) {
        sources.push_back(absl::StrCat("kafka://fake/in", input, live_ ? "" : " until=end"));
        std::ranges::transform(query.inputs[input], std::back_inserter(job_.topics.emplace_back()), text_of_partition);
        inputs.push_back({put_partitions(folder_of_input(input), {})});
        continue;
      }
      sources.push_back(absl::StrCat(live_ ? "tail:" : "file:", folder_of_input(input), "/*.log"));
      inputs.push_back({put_partitions(folder_of_input(input), query.inputs[input])});
    }
    plan(query, sources, std::move(inputs));
    add_outputs(query);
    job_.topic_partitions = workload_.knob("topic_partitions");
    job_.has_key_filters = workload_.knob("key_filters").high > 0;
    job_.total = query.rows();
    if (random_.coin()) job_.state_bytes = knob("state_bytes");
    // A state that has spilled reports only an upper bound of its keys.
    if (live_ && query.forgets() && job_.state_bytes == 0) job_.keys_at_rest = query.keys_at_rest();
    return std::move(job_);
  }

 private:
  uint64_t knob(const std::string& name) { return workload_.knob(name).draw(&random_); }

  // With several tasks `dedup` loses the order within an epoch, so fewer rows are late than the reference expects.
  std::string first_stages() const {
    io::SimRandom random(world_.seed, "first stages");
    std::string stages;
    for (uint64_t left = workload_.knob("first_stages").draw(&random); left > 0; --left) {
      const uint64_t tasks = random.between(1, 3);
      stages += random.coin() ? absl::StrCat(tasks, "x cat | ") : absl::StrCat(ordered_ ? tasks : 1, "x dedup | ");
    }
    return stages;
  }

  // Each half of a log is written in a few pieces. Between the halves all logs pause until their windows have closed.
  void write_with_pause(const std::string& path, const TimedPartition& rows) {
    constexpr int64_t kResumeMs = 900, kMostGapMs = 30;
    const size_t half = rows.size() / 2;
    int64_t at_ms = 0;
    for (size_t begin = 0, end = 0; begin < rows.size(); begin = end) {
      end = std::min<size_t>(begin + random_.between(3, 10), begin < half ? half : rows.size());
      at_ms = (begin == half ? kResumeMs : at_ms) + static_cast<int64_t>(random_.between(1, kMostGapMs));
      const auto piece = std::span(rows).subspan(begin, end - begin);
      world_.scheduler.post(at_ms * kMillisecond,
                            [disk = &world_.disk, path, text = text_of_partition({piece.begin(), piece.end()})] {
                              disk->append(path, text);
                            });
    }
  }

  // A followed log has only some of its rows at first, and all but the first may appear later.
  std::vector<InputFile> put_partitions(const std::string& folder, const std::vector<TimedPartition>& partitions) {
    io::SimProcess setup = world_.boot();
    std::vector<InputFile> files;
    for (size_t number = 0; number < partitions.size(); ++number) {
      const std::string path = absl::StrCat(folder, "/", number, ".log"), text = text_of_partition(partitions[number]);
      const bool later = live_ && !ordered_ && number > 0 && random_.coin();
      const size_t there = !live_ ? text.size() : later || ordered_ ? 0 : random_.below(text.size() / 2);
      if (live_ && ordered_) write_with_pause(path, partitions[number]);
      if (live_ && !ordered_) job_.logs.push_back({path, text.substr(there)});
      if (later) continue;
      world_.disk.put(path, text.substr(0, there));
      files.push_back({path, *setup.directory->stat(path)});
      if (live_) RS_CHECK(note_head(&files.back(), setup.directory.get()).ok(), "it was put there");
    }
    for (const char* anchor : {"out/anchor", "state/anchor", "scratch/anchor"}) world_.disk.put(anchor, "");
    world_.crash(setup.id);
    return files;
  }

  void plan(const TimedQuery& query, const std::vector<std::string>& sources, std::vector<ResolvedInput> inputs) {
    TimedPlanner planner{&world_, query, sources, std::move(inputs), workload_.fault("rescale").high > 0};
    const uint64_t tasks = random_.between(1, 3);
    PlanOptions& options = planner.options = {.cores = static_cast<uint32_t>(random_.between(1, 3)), .state = true};
    options.no_chain = random_.below(4) == 0;
    options.rate = !live_ && random_.below(5) == 0 ? 5000 : 0;
    options.sources = live_ ? 0 : options.cores;
    options.late_rows = kLateRowsPath;
    if (live_) {
      planner.tick_ns = static_cast<int64_t>(random_.between(5, 20)) * kMillisecond;
      planner.idle_micros = static_cast<int64_t>(knob("idle_ms")) * 1000;
    }
    StatusOr<NextLayout> first = planner.plan(tasks);
    if (!first.ok()) world_.trace.add("refused", 0, first.status().ToString());
    RS_CHECK(first.ok(), "the planner accepts the job");
    job_.graph = std::move(first->graph);
    job_.identity = std::move(first->identity);
    if (planner.rescales)
      job_.plan_again = [planner](const ComparedJob& before) mutable { return planner.plan_again(before); };
    job_.mortal = running_tasks(job_.graph);
  }

  // Returns null unless the result depends on the epochs.
  std::shared_ptr<TableEpochs> watch_epochs(const TimedQuery& query) {
    if (!live_ || !query.has_table()) return nullptr;
    RS_CHECK(std::cmp_less(workload_.knob("horizon_ms").high, kTableIdleMs), "the table is complete before it is idle");
    auto epochs = std::make_shared<TableEpochs>(query, world_.disk.contents(folder_of_input(1) + "/0.log").size());
    job_.pacer_records = [epochs](const SourceRecord& record) { epochs->recorded(record); };
    job_.task_restarts = [epochs](const TaskSpec& task) { epochs->restarted(task); };
    return epochs;
  }

  void add_outputs(const TimedQuery& query) {
    const LateIds late = ordered_ ? LateIds() : query.late_ids();
    const std::shared_ptr<const TableEpochs> epochs = watch_epochs(query);
    for (uint32_t task = 0; task < job_.graph.tasks.size(); ++task) {
      const std::optional<SinkSpecPhysical>& sink = job_.graph.tasks[task].sink;
      if (!sink) continue;
      Output output{TaskId(task), sink->mode, sink->path, sink->refused ? query.late_rows(late) : query.result(late)};
      // Which further rows idleness makes late depends on the schedule. The quarantine says which they were.
      if (epochs || (live_ && query.has_delay && !ordered_)) {
        output.expected_now = [query, late, epochs, refused = sink->refused](const io::SimDisk& disk) {
          const auto text_of = [&disk](const char* path) { return disk.exists(path) ? disk.contents(path) : ""; };
          LateIds ids = ids_in_quarantine(text_of(kLateRowsPath));
          for (const auto& [id, missed] : late) ids[id] = std::max(ids[id], missed);
          if (refused) return query.late_rows(ids);
          return epochs ? epochs->result(ids, text_of(kResultPath)) : query.result(ids);
        };
      }
      job_.outputs.push_back(std::move(output));
    }
    RS_CHECK(job_.outputs.size() == (query.has_delay ? 2 : 1), "late rows have an output of their own");
  }

  const Workload& workload_;
  io::SimWorld& world_;
  io::SimRandom random_;
  const bool live_, ordered_;
  Job job_;
};
}  // namespace

Job make_timed_job(const Workload& workload, io::SimWorld* world) { return TimedJobBuilder(workload, world).build(); }
}  // namespace rs::sim
