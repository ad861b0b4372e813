#include "plan/lowering/circuits.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/circuit/members.h"
#include "engine/graph_check.h"
#include "plan/sample/recognize.h"
#include "plan/stored/stored_plan.h"

namespace rs {
namespace {
constexpr const char* kChangingTable = "json:tail:in changes=upserts key=id | ";

JobPlan plan_with_circuit(const std::string& line, PlanOptions options = {}, uint32_t revision = kCurrentRevision) {
  JobSpec job = parse_job(line).value();
  job.revision.number = revision;
  const auto sample = [](size_t) {
    return TableSample{"/in", "{\"id\": 1, \"k\": 2, \"t\": \"2026-01-01T00:00:00\"}\n"};
  };
  for (size_t input = 0; input < job.inputs(); ++input)
    job.source_of(input).table = recognize_table({.source = job.source_of(input)}, 1, sample).value();
  options.cores = 3;
  options.state = true;
  return plan_job(job, std::vector<ResolvedInput>(job.inputs(), {.files = {{.path = "/in"}}}), options).value();
}

// Names the groups after the sources. A member of a circuit has a star, and a group of several tasks their number.
std::string circuit_text(const JobPlan& plan) {
  const Graph& graph = plan.segments[0];
  EXPECT_TRUE(is_sound(graph));
  std::string text;
  for (size_t id = graph.sources.size(); id < graph.tasks.size(); ++id) {
    const TaskSpec& task = graph.tasks[id];
    if (id + 1 < graph.tasks.size() && !begins_group(graph.tasks[id + 1])) continue;
    absl::StrAppend(&text, text.empty() ? "" : " ", task.number > 0 ? absl::StrCat(task.number + 1, "x") : "",
                    task.name.substr(0, task.name.rfind('.')), task.circuit ? "*" : "");
  }
  return text;
}

TEST(Circuits, ChangingRowsAndViewsFormOneCircuit) {
  const std::string table = kChangingTable;
  EXPECT_EQ(circuit_text(plan_with_circuit(table + "by k | count > view:v")), "changes* count* views* sink*");
  EXPECT_EQ(circuit_text(plan_with_circuit(table + "by k | count > json:out changes=weights")), "changes* count* sink");
  EXPECT_EQ(circuit_text(plan_with_circuit(table + "by k | count > json:stream:out changes=weights")),
            "changes* count* sink");
  EXPECT_EQ(circuit_text(plan_with_circuit("json:tail:in | by k | count > view:v")), "3xcount changes* views* sink*");
}

TEST(Circuits, ANumberOfTasksOrAnEarlierRevisionKeepsSeparateTasks) {
  const std::string table = kChangingTable;
  EXPECT_EQ(circuit_text(plan_with_circuit(table + "by k | 2x count > view:v")), "3xchanges 2xcount views sink");
  EXPECT_EQ(circuit_text(plan_with_circuit(table + "by k | count > view:v", {}, kRevision050)),
            "3xchanges 3xcount views sink");
  EXPECT_EQ(circuit_text(plan_with_circuit(table + "by k | count > view:v", {.has_circuit = true}, kRevision050)),
            "changes* count* views* sink*");
}

TEST(Circuits, OnAClusterOnlyAJobWithViewsHasOne) {
  const std::string line = "json:stream:in changes=upserts key=id | by k | count > ";
  EXPECT_FALSE(has_circuit(
      plan_with_circuit(line + "json:hydfs:out changes=weights", {.cluster = OnCluster{.output = "out"}}).segments[0]));
  const JobPlan plan = plan_with_circuit(line + "view:v", {.cluster = OnCluster{.output = "v", .nodes = 3}});
  EXPECT_EQ(circuit_text(plan), "changes* count* views* sink*");
  ASSERT_EQ(plan.processes.size(), 2U);
  EXPECT_EQ(plan.processes[1].size(), 4U);
}

TEST(Circuits, EveryCutIsSoundAndIsStored) {
  std::set<size_t> counts;
  for (uint64_t seed = 1; seed < 40; ++seed) {
    const std::string line =
        absl::StrCat(kChangingTable, "by k | count | by count | stats n=count() | top 3 n > view:v");
    const Graph graph = plan_with_circuit(line, {.cut_seed = seed}).segments[0];
    counts.insert(running_tasks(graph).size());
    EXPECT_EQ(running_tasks(decode_plan(encode_plan({graph})).value().graph), running_tasks(graph));
  }
  EXPECT_GE(counts.size(), 3U);
}

TEST(Circuits, APathThatReturnsToACircuitIsRefused) {
  Graph graph = plan_with_circuit(absl::StrCat(kChangingTable, "by k | count > view:v")).segments[0];
  graph.tasks[graph.sources.size() + 1].circuit.reset();
  EXPECT_FALSE(is_sound(graph));
}
}  // namespace
}  // namespace rs
