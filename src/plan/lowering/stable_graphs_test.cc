// A local state without a stored plan is planned again at each start, and its replays are compared by digest. The task
// graph of its job must therefore never change. This test compares those of seeded random jobs with recorded digests.
#include <gtest/gtest.h>

#include <fstream>

#include "absl/strings/str_format.h"
#include "base/error.h"
#include "base/hash.h"
#include "io/sim/world.h"
#include "operators/stored_form.h"
#include "plan/bind/lookup_tables.h"
#include "plan/lowering/test_random_jobs.h"
#include "plan/plan.h"
#include "plan/released/graph_fields.h"

namespace rs {
namespace {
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
    RS_ASSIGN_OR_RETURN(job, parse_job(random.text()));
    const bool is_former = random.former && job.joined.empty();
    job.revision = {.number = kRevision030, .former_tables = is_former, .former_ends = is_former};
    for (size_t input = 0; input < job.inputs(); ++input) {
      SourceSpec& source = job.source_of(input);
      if (random.cluster) move_to_cluster(&source);
      set_random_table(&source);
    }
    world_.disk.put("/t", kRandomLookupTable);
    RS_RETURN_IF_ERROR(read_lookup_tables(process_.directory.get(), &job));
    return job;
  }

  StatusOr<std::string> graphs_of(const RandomJob& random) {
    RS_ASSIGN_OR_RETURN(job, prepared(random));
    const std::string quarantine = random.quarantine ? "refused" : "";
    PlanOptions options{
        .state = random.state, .emit_changes = random.emit_changes, .quarantine = quarantine, .late_rows = "late"};
    if (random.cluster) {
      options.cores = 3;
      options.cluster = OnCluster{"out", random.classic};
    }
    RS_ASSIGN_OR_RETURN(plan, plan_job(job, {}, options));
    if (random.cluster) return bytes_of_graph(plan.segments[0]) + write_fields(std::move(plan.processes));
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
    ASSERT_TRUE(bytes.ok()) << "seed " << seed << ": " << job.text() << ": " << bytes.status();
    ASSERT_EQ(absl::StrFormat("%06x", hash64(*bytes) >> 40), digest) << "seed " << seed << ": " << job.text();
  }
  EXPECT_GT(jobs, 2000U);
}
}  // namespace
}  // namespace rs
