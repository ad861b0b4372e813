#include "connectors/s3/sink_task.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "connectors/connector_rig.h"
#include "connectors/s3/fake_server.h"
#include "io/sim/call_threads.h"

namespace rs::s3 {
namespace {
class S3SinkTest : public ConnectorRig {
 protected:
  S3SinkTest() {
    const ExternalEnd end{.job = derived_uuid("job"),
                          .url = {.scheme = "s3", .host = "bucket", .path = "out/"},
                          .settings = {{"size", "1kB"}, {"age", "10s"}}};
    const SinkSpecPhysical sink{.mode = SinkMode::kToken, .connector = "s3", .config = encode_end(end)};
    graph_.tasks = {{.name = "sender"}, {.name = "sink", .kind = TaskKind::kSink, .sink = sink, .in = {ChannelId(0)}}};
    graph_.channels = {{TaskId(0), TaskId(1)}};
    connectors_ = &all_;
    sinks_ = &all_;
    restart();
  }
  ~S3SinkTest() override { task_.reset(); }

  void restart() {
    start(TaskId(1));
    welcome(0);
  }
  void send_epoch(const std::string& text, bool final = false) {
    ++epoch_;
    epoch(0, epoch_, text.empty() ? std::vector<Chunk>() : std::vector{lines(epoch_, epoch_, text)}, final);
    sync();
  }
  void settle() {
    for (int round = 0; round < 6; ++round) {
      sync();
      while (world_.scheduler.step()) continue;
    }
  }
  std::vector<std::string> objects() const {
    std::vector<std::string> texts;
    for (const auto& [key, object] : server_.objects) texts.push_back(object.content);
    return texts;
  }
  uint64_t settled() const { return task_->counters().settled.get(); }

  // Opens queues in whichever process the rig has started last.
  struct Threads final : io::CallThreads {
    explicit Threads(S3SinkTest* owner) : test(*owner) {}
    std::unique_ptr<io::CallQueue> open(const std::string& name, std::shared_ptr<void> client,
                                        std::function<void()> woken) override {
      return io::sim_call_threads(&test.world_, test.process_.id)->open(name, std::move(client), std::move(woken));
    }
    S3SinkTest& test;
  };
  using Texts = std::vector<std::string>;
  FakeServer server_;
  Threads threads_{this};
  JobConnectors all_{&graph_, {.external = server_.access(&threads_), .clock = &world_.clock}};
  uint64_t epoch_ = 0;
};

TEST_F(S3SinkTest, EpochsAreAcknowledgedAtOnceAndAnIdleJobRollsByAge) {
  for (int i = 0; i < 20; ++i) send_epoch("a\n");
  settle();
  EXPECT_EQ(acknowledged(0), 20u);
  EXPECT_EQ(settled(), 0u);
  EXPECT_EQ(objects(), Texts());
  const io::Wake wake = task_->step();
  ASSERT_EQ(wake.kind, io::Wake::Kind::kAt);
  world_.clock.spend(wake.at_ns - world_.clock.now_ns());
  settle();
  ASSERT_EQ(objects().size(), 1u);
  EXPECT_EQ(objects()[0].size(), 40u);
  EXPECT_EQ(settled(), 20u);
  EXPECT_EQ(records(), 1u) << "the log is trimmed";
}

TEST_F(S3SinkTest, ADrainAndTheEndWaitForTheUpload) {
  send_epoch("a\n");
  task_->post(Message{.channel = kPacerLink, .body = Drain{}});
  settle();
  EXPECT_EQ(settled(), 1u);
  server_.is_down = true;
  send_epoch("b\n", true);
  settle();
  EXPECT_TRUE(!finished_ && failure_.ok() && settled() == 1) << failure_;
  server_.is_down = false;
  settle();
  EXPECT_TRUE(finished_);
  EXPECT_EQ(objects(), (Texts{"a\n", "b\n"}));
}

TEST_F(S3SinkTest, ALargeEpochIsDividedEvenly) {
  const std::string line = std::string(349, 'x') + "\n";
  std::vector<Chunk> chunks;
  for (uint64_t split = 0; split < 9; ++split) chunks.push_back(lines(1, split, line));
  epoch(0, 1, chunks);
  settle();
  EXPECT_EQ(objects(), Texts(3, line + line + line));
}

TEST_F(S3SinkTest, AnOutageStopsTheSendersOnceTheNextSealIsFull) {
  server_.is_down = true;
  for (int i = 0; i < 5; ++i) send_epoch(std::string(999, 'x') + "\n");
  settle();
  EXPECT_EQ(acknowledged(0), 2u);
  server_.is_down = false;
  for (int i = 0; i < 3; ++i) settle();
  EXPECT_EQ(objects().size(), 5u);
}

TEST_F(S3SinkTest, TheLogOfAJobWithoutOutputStaysShort) {
  for (int i = 0; i < 300; ++i) send_epoch("");
  EXPECT_LT(records(), 70u);
  restart();
  send_epoch("", true);
  EXPECT_TRUE(finished_ && settled() == 301 && server_.requests == 0);
}

TEST_F(S3SinkTest, AForeignObjectUnderTheNextNameStopsTheJob) {
  send_epoch(std::string(999, 'x') + "\n");
  sync();
  while (world_.scheduler.step()) continue;
  ASSERT_EQ(objects().size(), 1u);
  server_.put(server_.objects.begin()->first, "foreign\n");
  restart();
  settle();
  EXPECT_EQ(error_id(failure_), ErrorId::kObjectConflict) << failure_;
  EXPECT_EQ(objects(), Texts{"foreign\n"});
}
}  // namespace
}  // namespace rs::s3
