#include <gtest/gtest.h>

#include <set>

#include "base/broken.h"
#include "connectors/external/test_external.h"
#include "connectors/job_connectors.h"
#include "connectors/postgres/fake_postgres.h"
#include "engine/graph_check.h"
#include "engine/task/chunk_router.h"
#include "io/sim/call_threads.h"
#include "operators/verb.h"
#include "plan/bind/external_plan.h"
#include "plan/plan.h"

namespace rs {
namespace {
constexpr char kChangingRows[] = "tail:in | parse csv k,v | by k | stats m=max(v) | by m | stats n=count()";

class SharedTransactionsTest : public testing::Test, Emitter {
 protected:
  // Gives each sink one epoch with one row, and returns the tables that have rows at each moment.
  std::set<std::string> states_of(const std::string& line) {
    const JobSpec job = parse_job(line).value();
    PlanOptions options{.state = true};
    options.gates = Gates::kNone;  // A gate would write the places itself.
    for (const uint32_t branch : job.sinks())
      options.sinks[branch].config =
          resolve_external(job.sink_of(branch), sink_content(job, branch).value(), {{1, branch}, "", access_}).value();
    const Graph graph = plan_job(job, {{.files = {{.path = "in"}}}}, options).value().segments.at(0);
    EXPECT_TRUE(is_sound(graph));
    std::set<std::string> states;
    server_.on_change = [&](const std::string&, const std::string&) {
      std::string filled;
      for (const char* table : {"a", "b", "c"}) filled += server_.table(table).empty() ? "" : table;
      states.insert(filled);
    };
    JobConnectors connectors(&graph, {.external = access_, .clock = &world_.clock});
    for (uint32_t id = 0; id < graph.tasks.size(); ++id)
      if (graph.tasks[id].sink) write_epoch(graph, TaskId(id), &connectors);
    return states;
  }

  postgres::FakePostgres server_;

 private:
  Status emit(const Batch& batch) override {
    arrived_ += batch.text;
    return Ok();
  }

  // The row passes only the steps that share_transactions() has added.
  void send_row(const TaskSpec& sender, ChannelId channel, const std::string& line) {
    const auto output = std::ranges::find_if(
        sender.outputs, [&](const OutputSpec& each) { return std::ranges::count(each.channels, channel) > 0; });
    std::vector<OperatorSpecPtr> steps = chain_of(sender, chain_number(output->input, output->fork));
    std::erase_if(steps, [](const OperatorSpecPtr& step) {
      const std::string_view name = dynamic_cast<const Verb&>(*step).form().name;
      return name != "table-place" && name != "no-lines";
    });
    const rs::Run all{0, static_cast<uint32_t>(line.size())};
    ASSERT_EQ(Chain(steps, this).process({line, {&all, 1}}), Ok());
  }

  void write_epoch(const Graph& graph, TaskId id, JobConnectors* connectors) {
    for (const ChannelId in : graph.tasks[id.value].in)
      send_row(graph.tasks[graph.channels[in.value].from.value], in, "+{}\n");
    std::string token;
    const std::unique_ptr<Sink> sink = connectors->open(id, Incarnation(1), "", &token, [] {});
    const auto settle = [&] {
      do {
        sink->step();
      } while (world_.scheduler.step());
    };
    settle();
    if (!arrived_.empty()) sink->append("token", {std::make_shared<const std::string>(std::exchange(arrived_, {}))});
    settle();
    EXPECT_EQ(sink->status(), Ok());
  }

  io::SimWorld world_{1};
  const std::unique_ptr<io::CallThreads> threads_ = io::sim_call_threads(&world_, world_.boot().id);
  const ExternalAccess access_{threads_.get(), std::make_shared<FixedConnections>(), {.postgres = &server_}};
  std::string arrived_;
};

std::string with_three_tables(const std::string& rows, const std::string& second_database = "db") {
  return rows + " | tee (> postgres://h/db/a) | tee (> postgres://h/" + second_database + "/b) > postgres://h/db/c";
}

TEST_F(SharedTransactionsTest, AReaderSeesAllTablesOfADatabaseOrNone) {
  EXPECT_EQ(states_of(with_three_tables(kChangingRows)), (std::set<std::string>{"", "abc"}));
}

TEST_F(SharedTransactionsTest, TheBrokenVariantShowsOneTableAlone) {
  const ScopedVariant variant(Variant::kTablesCommitApart);
  EXPECT_TRUE(states_of(with_three_tables(kChangingRows)).contains("a"));
}

TEST_F(SharedTransactionsTest, AnotherDatabaseCommitsByItself) {
  EXPECT_EQ(states_of(with_three_tables(kChangingRows, "other")), (std::set<std::string>{"", "b", "abc"}));
}

TEST_F(SharedTransactionsTest, AJobThatOnlyAppendsKeepsItsSeparateSinks) {
  EXPECT_EQ(states_of(with_three_tables("tail:in | parse csv k,v")), (std::set<std::string>{"", "a", "ab", "abc"}));
}
}  // namespace
}  // namespace rs
