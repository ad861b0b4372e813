// A local state without a stored plan is planned again at each start, and its replays are compared by digest. The task
// graph of its job must therefore never change. This test compares those of seeded random jobs with recorded digests.
#include <gtest/gtest.h>

#include <fstream>
#include <random>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/error.h"
#include "base/hash.h"
#include "io/sim/world.h"
#include "operators/stored_form.h"
#include "plan/bind/lookup_tables.h"
#include "plan/plan.h"
#include "plan/released/graph_fields.h"

namespace rs {
namespace {
// The digests belong to these lists and to the order in which they are drawn from, so neither may change.
constexpr std::string_view kRandomSources[] = {"file:in",
                                               "file:in | parse json",
                                               "file:in | parse csv a,b,t",
                                               "csv:in",
                                               "csv:in",
                                               "json:in",
                                               "json:in",
                                               "tail:in",
                                               "json:tail:in",
                                               "csv:tail:in",
                                               "stdin:",
                                               "json:stream:in",
                                               "hydfs:in",
                                               "csv:hydfs:in",
                                               "json:kafka://k/in",
                                               "file:in multiline=indent"};
constexpr std::string_view kRandomStages[] = {"grep x",
                                              "grep -c x",
                                              "replace x y",
                                              "cut -d, -f1,2",
                                              "transform csv:1,2",
                                              "identity",
                                              "words",
                                              "by 1",
                                              "by a",
                                              "by a",
                                              "by a, b",
                                              "by k = lower(a)",
                                              "by window_start",
                                              "where a=1",
                                              "where 1=x",
                                              "where b > 1 and b < 5",
                                              "select a, b, t",
                                              "select a, c = b + 1",
                                              "set b = b + 1",
                                              "set a = lower(a)",
                                              "unnest u = string_split(a, \" \")",
                                              "parse json",
                                              "parse logfmt from a",
                                              "lookup csv:/t on a",
                                              "count",
                                              "count",
                                              "count a",
                                              "count 1",
                                              "distinct",
                                              "distinct a",
                                              "sum b",
                                              "max 2",
                                              "top 3",
                                              "top 3 b",
                                              "stats b = count(), t = max(t)",
                                              "dedup a",
                                              "dedup a keep=last",
                                              "dedup a within 1h of t",
                                              "sort",
                                              "sort -u",
                                              "sort b desc",
                                              "window 1m | count",
                                              "window 1m on t | dedup a",
                                              "window 1m on t | by a | stats b = count(), t = max(t)",
                                              "window 1m on t delay=5s | by a | count",
                                              "window session 1m on t | by a | count",
                                              "window 1m on t",
                                              "expire 1h | by a | count",
                                              "by a | count",
                                              "join json:other on a",
                                              "join left (csv:other | where b > 1) on a",
                                              "join (json:tail:other | by a | count) on a",
                                              "join json:stream:other on a within 1m of t",
                                              "join (json:hydfs:other | join csv:hydfs:third on b) on a",
                                              "tr a b",
                                              "sed s/a/b/",
                                              "head",
                                              "exec cut -f1",
                                              "operator ./op",
                                              "by a | operator ./op",
                                              "operator --rows ./op",
                                              "by a | operator --event-time t ./op",
                                              "2x grep x",
                                              "3x count",
                                              "2x where b > 1",
                                              "1-4x tr a b",
                                              "2x tr a b"};
constexpr std::string_view kRandomSinks[] = {"",
                                             "",
                                             " > file:out",
                                             " > csv:out",
                                             " > json:out",
                                             " > hydfs:out",
                                             " > json:stream:out",
                                             " > postgres://db/t",
                                             " > json:kafka://k/out",
                                             " > json:out/{a}/"};

struct RandomJob {
  std::string text;
  bool state = false, cluster = false, classic = false, emit_changes = false, quarantine = false, former = false;
};

RandomJob random_job(uint32_t seed) {
  std::mt19937 random(seed);
  const auto pick = [&](const auto& list) { return std::string(list[random() % std::size(list)]); };
  RandomJob job{.text = pick(kRandomSources)};
  for (auto stages = 1 + random() % 4; stages > 0; --stages) job.text += " | " + pick(kRandomStages);
  job.text += pick(kRandomSinks);
  job.state = random() % 2 == 0;
  job.cluster = random() % 3 == 0;
  job.classic = random() % 6 == 0;
  job.emit_changes = random() % 8 == 0;
  job.quarantine = random() % 4 == 0;
  job.former = random() % 8 == 0;
  return job;
}

void write_task_details(TaskSpec& task, StructWriter& out) {
  out(task.joined_chains, task.right_from);
  for (OutputSpec& output : task.outputs) {
    ClockSpec clock = output.clock.value_or(ClockSpec{-1, -1});
    out(clock.delay_micros, clock.idle_micros, output.hold_back_micros, output.ends_with_job, output.input);
  }
  if (task.program) out(task.program->framed, task.program->whole_input);
  if (task.sink)
    out(task.sink->connector, task.sink->header, task.sink->partitioning, task.sink->table_shape, task.sink->parquet);
}

std::string bytes_of_graph(Graph graph) {
  std::string bytes;
  StructWriter out(&bytes);
  out(graph, graph.source.connector, graph.source.multiline, graph.source.endless, graph.source_stages,
      graph.has_watermarks, graph.quarantines_only_late_rows, graph.sink_keeps_logs, graph.policy.tick_ns);
  for (TaskSpec& task : graph.tasks) write_task_details(task, out);
  return bytes;
}

class StableGraphsTest : public testing::Test {
 protected:
  StatusOr<JobSpec> prepared(const RandomJob& random) {
    RS_ASSIGN_OR_RETURN(job, parse_job(random.text));
    const bool is_former = random.former && job.joined.empty();
    job.revision = {.number = kRevision030, .former_tables = is_former, .former_ends = is_former};
    for (size_t input = 0; input < job.inputs(); ++input) {
      SourceSpec& source = job.source_of(input);
      if (random.cluster && !source.on_cluster()) source.scheme = source.unbounded() ? "stream" : "hydfs";
      if (source.format == TableFormat::kNone) continue;
      source.table = {.format = source.format, .names = {"a", "b", "t"}};
      if (source.format == TableFormat::kCsv) source.table->decimals.assign(3, DecimalMark::kPoint);
    }
    world_.disk.put("/t", "a,rate\nx,1\n");
    RS_RETURN_IF_ERROR(read_lookup_tables(process_.directory.get(), &job));
    return job;
  }

  StatusOr<std::string> graphs_of(const RandomJob& random) {
    RS_ASSIGN_OR_RETURN(job, prepared(random));
    const std::string quarantine = random.quarantine ? "refused" : "";
    if (random.cluster) {
      ClusterOptions options{.tasks = 3, .classic = random.classic, .emit_changes = random.emit_changes};
      options.output = "out";
      options.quarantine = quarantine;
      options.late_rows = "late";
      RS_ASSIGN_OR_RETURN(plan, plan_cluster_job(job, {}, options));
      return bytes_of_graph(plan.graph) + write_fields(std::move(plan.processes));
    }
    const PlanOptions options{
        .state = random.state, .emit_changes = random.emit_changes, .quarantine = quarantine, .late_rows = "late"};
    RS_ASSIGN_OR_RETURN(plan, plan_job(job, {}, options));
    std::string bytes = write_fields(std::move(plan.programs));
    for (const Graph& segment : plan.segments) bytes += bytes_of_graph(segment);
    return bytes;
  }

  io::SimWorld world_{1};
  io::SimProcess process_ = world_.boot();
};

// Each line of the file has a seed and the digest of its job. The jobs that were refused at the time have no line.
TEST_F(StableGraphsTest, RandomJobsKeepTheirRecordedGraphs) {
  std::ifstream recorded("src/plan/lowering/stable_graphs.txt");
  size_t jobs = 0;
  uint32_t seed = 0;
  for (std::string digest; recorded >> seed >> digest; ++jobs) {
    const RandomJob job = random_job(seed);
    const StatusOr<std::string> bytes = graphs_of(job);
    ASSERT_TRUE(bytes.ok()) << "seed " << seed << ": " << job.text << ": " << bytes.status();
    ASSERT_EQ(absl::StrFormat("%06x", hash64(*bytes) >> 40), digest) << "seed " << seed << ": " << job.text;
  }
  EXPECT_GT(jobs, 2000U);
}
}  // namespace
}  // namespace rs
