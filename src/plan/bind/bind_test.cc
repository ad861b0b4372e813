#include "plan/bind/bind.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace rs {
namespace {
// A csv: source has the columns a, b and t.
LogicalPlan bound_job(std::string_view text, const BindOptions& options = {}) {
  JobSpec job = parse_job(text).value();
  for (size_t input = 0; input < job.inputs(); ++input) {
    SourceSpec& source = job.source_of(input);
    if (source.format != TableFormat::kCsv) continue;
    source.table = {.names = {"a", "b", "t"}, .decimals = std::vector(3, DecimalMark::kPoint)};
  }
  return bind_job(job, options).value();
}

Edge last_edge(std::string_view text, const BindOptions& options = {}) {
  return bound_job(text, options).sink().output;
}

TEST(Bind, NodesFollowTheirInputsAndHaveDistinctIds) {
  const LogicalPlan plan = bound_job("csv:x | where b > 1 | join (csv:y | where b > 2) on a | ./bin/shout");
  std::vector<std::string> nodes;
  for (size_t index = 0; index < plan.nodes.size(); ++index) {
    const LogicalNode& node = plan.nodes[index];
    std::string& text = nodes.emplace_back(node.id);
    for (const size_t input : node.inputs) {
      EXPECT_LT(input, index);
      EXPECT_EQ(plan.nodes[input].consumers, std::vector{index});
      absl::StrAppend(&text, " < ", plan.nodes[input].id);
    }
  }
  EXPECT_EQ(absl::StrJoin(nodes, ", "),
            "source, source:2, where < source, where:2 < source:2, join < where < where:2, shout < join, sink < shout");
}

TEST(Bind, EdgesStateColumnsKeysAndTime) {
  const std::pair<const char*, const char*> cases[] = {
      {"file:x | grep a", "lines; no key"},
      {"csv:x | grep a", "columns a, b, t; no key"},
      {"csv:x | cut -c1", "lines; no key"},
      {"file:x | parse json", "records; no key"},
      {"csv:x | by a", "columns a, b, t; grouped by a"},
      {"csv:x | stats n = count()", "columns n (bigint); one row"},
      {"csv:x | by a | stats n = count() | select k = a, n", "columns k, n (bigint); one row for each k"},
      {"csv:x | by a | stats n = count() | select n", "columns n (bigint); no key"},
      {"file:x | parse json | dedup v | select v, k", "columns v, k; one row for each v"},
      {"file:x | parse json | dedup v | select v = k", "columns v; no key"},
      {"csv:tail:x | expire 1h | dedup a | where b > 1", "columns a, b, t; never ends"},
      {"csv:x | dedup b | head", "columns a, b, t; one row for each b"},
      {"csv:x | window 1m on t | stats n = count()",
       "columns window_start (timestamptz), window_end (timestamptz), n (bigint); one row for each window_start, "
       "window_end; event time window_start, window_end"}};
  for (const auto& [job, expected] : cases) {
    const Edge edge = last_edge(job);
    EXPECT_EQ(describe_columns(edge) + "; " + describe_properties(edge), expected) << job;
  }
}

TEST(Bind, AnEdgeEndsIfAllOfItsSourcesDo) {
  const LogicalPlan plan = bound_job("csv:x | where b > 1 | join csv:tail:y on a");
  EXPECT_TRUE(plan.stage(0).output.ends);
  EXPECT_FALSE(plan.sink().output.ends);
  EXPECT_TRUE(last_edge("csv:x | join csv:y on a").ends);
}

TEST(Bind, OnlyRunningAggregatesReplaceRows) {
  EXPECT_TRUE(last_edge("file:x | count").only_appends());
  EXPECT_EQ(last_edge("file:x | count | grep a", {.emit_changes = true}).updated_at, "count");
  EXPECT_EQ(last_edge("tail:x | count").updated_at, "count");
  EXPECT_TRUE(last_edge("tail:x | distinct").only_appends());
  EXPECT_TRUE(last_edge("csv:tail:x | window 1m on t | by a | count").only_appends());
}

TEST(Bind, RowsStayWindowedUntilAnAggregateMergesWindows) {
  const std::string counted = "csv:tail:x | window 1m on t | by a | count";
  EXPECT_TRUE(last_edge(counted + " | top 3 count | where a = x").windowed);
  EXPECT_TRUE(last_edge(counted + " | select start = window_start, count | by start | sum count").windowed);
  EXPECT_FALSE(last_edge(counted + " | by a | sum count").windowed);
}

TEST(Bind, AnUnreadLookupDoesNotHideWindows) {
  const std::string window = "csv:tail:x | window 1m on t | ", lookup = "lookup csv:l on a | ";
  EXPECT_TRUE(last_edge(window + lookup + "by name | stats n = count() | top 1 n").windowed);
  EXPECT_TRUE(last_edge(window + "by a | count | " + lookup + "by window_start | stats m = sum(count)").windowed);
  EXPECT_FALSE(last_edge(window + "by a | count | " + lookup + "by name | stats m = sum(count)").windowed);
}

TEST(Bind, OnlyStatelessVerbsKeepThePartitionsOfTheSource) {
  EXPECT_EQ(last_edge("file:x | grep a | words").partitions, Edge::Partitions::kOfSource);
  EXPECT_EQ(last_edge("file:x | count | grep a").partitions, Edge::Partitions::kByKey);
  EXPECT_EQ(last_edge("file:x | tr a b").partitions, Edge::Partitions::kNone);
}
}  // namespace
}  // namespace rs
