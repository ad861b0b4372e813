// An operator in its task: what survives a crash and a rescale (E4, E9, E14).
#include "base/broken.h"
#include "base/hash.h"
#include "engine/framed/test_operator.h"
#include "engine/task/task_rig.h"

namespace rs::framed {
namespace {
// channel 0 -> the operator -> channel 1
class OperatorTaskTest : public TaskRig {
 protected:
  OperatorTaskTest() {
    programs_.add("op", TestOperator::factory(&script_));
    children_ = view_.get();
    TaskSpec task{.name = "op", .kind = TaskKind::kDurable, .program = ProgramSpec{.argv = {"op"}, .framed = true}};
    task.in = {ChannelId(0)};
    task.outputs = {{.channels = {ChannelId(1)}}};
    graph_.channels = {{TaskId(0), TaskId(1)}, {TaskId(1), TaskId(2)}};
    graph_.tasks = {
        {.name = "a", .outputs = {{.routing = Routing::kHash, .channels = {ChannelId(0)}}}}, task, {.name = "b"}};
  }
  ~OperatorTaskTest() override { task_.reset(); }

  // A new incarnation, whose receiver has the epochs up to `last`.
  void restart(uint64_t last) {
    start(TaskId(1));
    sync();
    dial(1, last);
    welcome(0);
  }
  void give(uint64_t number, const Tuples& tuples, bool final = false) {
    epoch(0, number, tuples.empty() ? std::vector<Chunk>() : std::vector{keyed_chunk(number, number, tuples)}, final);
    for (int i = 0; i < 50; ++i) {
      world_.clock.spend(1'000'000);
      run();
    }
    RS_CHECK(failure_.ok(), "the operator does not fail in these tests");
  }
  void commit(uint64_t number, const Tuples& tuples, bool final = false) {
    give(number, tuples, final);
    sync();
  }

  std::string count_after_a_crash() {
    restart(0);
    commit(1, {{"a", "x"}});
    give(2, {{"a", "x"}});  // This commit is lost.
    restart(1);
    commit(2, {{"a", "x"}});
    return text_sent(1);
  }
  std::string end_after_a_snapshot() {
    wants_snapshot_ = true;
    restart(0);
    commit(1, {{"a", "timer 5000"}});
    acknowledge(1, 1);
    restart(1);
    commit(2, {}, true);
    return text_sent(1);
  }
  std::string end_sent_again() {
    restart(0);
    commit(1, {{"a", "x"}}, true);
    restart(0);
    return text_sent(1);
  }

  TestScript script_;
  io::Processes processes_;
  io::Trace trace_{&world_.clock};
  io::SimChildren programs_{1, &world_.clock, &processes_, &trace_};
  std::unique_ptr<io::Children> view_ = programs_.view(processes_.start());
};

TEST_F(OperatorTaskTest, StateCommitsWithItsEpoch) { EXPECT_EQ(count_after_a_crash(), "a 2\n"); }

TEST_F(OperatorTaskTest, StateThatIsNotLoggedIsCaught) {
  const ScopedVariant variant(Variant::kOperatorStateNotLogged);
  EXPECT_EQ(count_after_a_crash(), "a 1\n");
}

TEST_F(OperatorTaskTest, ASnapshotHoldsValuesAndTimers) { EXPECT_EQ(end_after_a_snapshot(), "a fired\na=1\n"); }

TEST_F(OperatorTaskTest, ASnapshotWithoutTimersIsCaught) {
  const ScopedVariant variant(Variant::kTimersNotInSnapshot);
  EXPECT_EQ(end_after_a_snapshot(), "a=1\n");
}

TEST_F(OperatorTaskTest, FinalOutputComesFromTheLog) {
  EXPECT_EQ(end_sent_again(), "a 1\na=1\n");
  EXPECT_EQ(script_.starts, 1) << "the operator is not asked again";
}

TEST_F(OperatorTaskTest, FinalOutputThatIsNotLoggedIsCaught) {
  const ScopedVariant variant(Variant::kOperatorFinalsNotLogged);
  EXPECT_EQ(end_sent_again(), "");
}

TEST_F(OperatorTaskTest, TheNextEpochRunsDuringACommitButStaysOutOfItsSnapshot) {
  wants_snapshot_ = true;
  restart(0);
  give(1, {{"a", "x"}});
  const size_t first_commit = records();
  give(2, {{"a", "x"}});
  EXPECT_EQ(script_.steps, 2);
  EXPECT_EQ(records(), first_commit) << "one commit at a time";
  EXPECT_EQ(text_sent(1), "");
  sync();
  EXPECT_EQ(text_sent(1), "a 1\n");
  EXPECT_EQ(acknowledged(0), 1u);
  restart(1);
  commit(2, {{"a", "x"}});
  EXPECT_EQ(text_sent(1), "a 2\n");
}

TEST_F(OperatorTaskTest, ValuesAndTimersMoveWithTheirKeys) {
  restart(0);
  Tuples tuples;
  std::string fired[2], counts[2];
  for (const std::string key : {"a", "b", "c", "d", "e", "f"}) {
    tuples.emplace_back(key, "timer 5000");
    const uint32_t owner = owner_of(key_group(hash64(key)), 2);
    fired[owner] += key + " fired\n";
    counts[owner] += key + "=2\n";
  }
  commit(1, tuples);
  commit(2, tuples);
  leave_log(TaskId(10));
  for (uint32_t number = 0; number < 2; ++number) {
    former_ = {.last = Epoch(2), .logs = {TaskId(10)}, .number = number, .tasks = 2};
    restart(2);
    commit(3, {}, true);
    EXPECT_FALSE(counts[number].empty());
    EXPECT_EQ(text_sent(1), fired[number] + counts[number]);
    leave_log(TaskId(11));
  }
}
}  // namespace
}  // namespace rs::framed
