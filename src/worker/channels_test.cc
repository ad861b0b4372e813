#include "worker/channels.h"

#include <gtest/gtest.h>

#include <optional>

#include "absl/strings/str_cat.h"
#include "io/sim/wire.h"
#include "worker/task_process.h"

namespace rs {
namespace {
constexpr ChannelId kLines{0};

// Sources 0 (the pacer) and 1, which send lines to task 2. Each is a process.
SubmittedJob three_tasks() {
  SubmittedJob job{.id = "j1", .key = "a key"};
  job.graph.tasks = {{.name = "source.0"}, {.name = "source.1", .number = 1}, {.name = "sink.0"}};
  job.graph.channels = {{TaskId(1), TaskId(2)}};
  job.graph.sources = {TaskId(0), TaskId(1)};
  job.processes = {{TaskId(0)}, {TaskId(1)}, {TaskId(2)}};
  return job;
}

class Side final : public io::Loop {
 public:
  Side(io::SimWire* wire, const SubmittedJob& job, uint32_t process, uint64_t incarnation, uint32_t layout = 1)
      : world_(wire->world()), process_(world_.boot()) {
    const std::string name = absl::StrCat("p", incarnation);
    io::NetworkOptions options = job_network(job, random_uuid(incarnation, 1), name, "task");
    options.wake = [this] { process_.runner->wake(this); };
    network_ = wire->attach(io::HostId(1), process_.id, std::move(options), &process_.random);
    at_ = network_->listen({io::Endpoint::Kind::kIp4, "127.0.0.1", 0}).value();
    channels_.emplace(ChannelsOptions{job, layout, process, Incarnation(incarnation)}, &world_.clock, network_.get(),
                      [this](TaskId, Message message) { heard.push_back(std::move(message)); });
    process_.runner->start(this, name);
  }
  io::Wake step() override {
    for (io::NetEvent& event : network_->take()) channels_->handle(std::move(event));
    const int64_t next_ns = channels_->step();
    return next_ns == kNever ? io::Wake{} : io::Wake{io::Wake::Kind::kAt, next_ns};
  }
  void say(uint32_t from, uint32_t to, ChannelId channel, ConnectionId dial, Body body, uint64_t peer = 0) {
    channels_->send(TaskId(to), Incarnation(peer), {channel, dial, TaskId(from), Incarnation(1), std::move(body)});
    process_.runner->wake(this);
  }
  void die() {
    world_.crash(process_.id);
    network_.reset();
  }
  template <class Content>
  std::vector<ConnectionId> heard_on() const {  // the dials on which it was said
    std::vector<ConnectionId> dials;
    for (const Message& message : heard) {
      if (std::holds_alternative<Content>(message.body)) dials.push_back(message.connection);
    }
    return dials;
  }
  std::string at() const { return at_.text(); }
  Channels& channels() { return *channels_; }
  std::vector<Message> heard;

 private:
  io::SimWorld& world_;
  io::SimProcess process_;
  std::unique_ptr<io::Network> network_;
  io::Endpoint at_;
  std::optional<Channels> channels_;
};

class ChannelsTest : public testing::Test {
 protected:
  using Dials = std::vector<ConnectionId>;
  void run_for(int64_t ns) {
    const int64_t end_ns = world_.clock.now_ns() + ns;
    world_.scheduler.post(end_ns, [] {});
    world_.scheduler.run([&] { return world_.clock.now_ns() >= end_ns; });
  }
  static Hello hello() { return {Incarnation(3), Epoch(0), Epoch(1)}; }

  const SubmittedJob job_ = three_tasks();
  io::SimWorld world_{1};
  io::SimWire wire_{&world_};
};

TEST_F(ChannelsTest, AHelloOpensAConnectionAndAnswersGoBackOnIt) {
  Side source(&wire_, job_, 1, 2), sink(&wire_, job_, 2, 3);
  sink.channels().see({"", source.at(), ""});
  sink.say(2, 1, kLines, 7, hello());
  run_for(kSecond);
  ASSERT_EQ(source.heard_on<Hello>(), Dials{7});
  EXPECT_EQ(source.heard[0].channel, kLines);
  EXPECT_EQ(source.heard[0].from, TaskId(2));
  EXPECT_EQ(source.heard[0].from_incarnation, Incarnation(3));
  source.say(1, 2, kLines, 7, Welcome{Incarnation(2), Epoch(0)});
  source.say(1, 2, kLines, 7, Data{0, make_chunk(Epoch(1), {}, PayloadKind::kLines, "a line\n", 1)});
  source.say(1, 2, kLines, 6, Closed{});  // of a dial that is not there
  run_for(kSecond);
  EXPECT_EQ(sink.heard_on<Welcome>(), Dials{7});
  EXPECT_EQ(sink.heard_on<Data>(), Dials{7});
  EXPECT_EQ(sink.heard.size(), 2u);
}

TEST_F(ChannelsTest, ADialWaitsUntilTheEndpointIsKnown) {
  Side source(&wire_, job_, 1, 2), sink(&wire_, job_, 2, 3);
  sink.say(2, 1, kLines, 7, hello());
  sink.say(2, 1, kLines, 7, Ack{Epoch(4)});
  run_for(20 * kSecond);
  EXPECT_TRUE(sink.heard.empty());
  EXPECT_TRUE(sink.channels().unreachable(world_.clock.now_ns()).empty()) << "nobody was dialled";
  sink.channels().see({"", source.at(), ""});
  run_for(kSecond);
  EXPECT_EQ(source.heard_on<Hello>(), Dials{7});
  EXPECT_EQ(source.heard_on<Ack>(), Dials{7});
}

TEST_F(ChannelsTest, ANewDialEndsTheOneBefore) {
  Side source(&wire_, job_, 1, 2), sink(&wire_, job_, 2, 3);
  sink.channels().see({"", source.at(), ""});
  sink.say(2, 1, kLines, 7, hello());
  run_for(kSecond);
  sink.say(2, 1, kLines, 8, hello());
  run_for(kSecond);
  EXPECT_EQ(source.heard_on<Hello>(), (Dials{7, 8}));
  EXPECT_EQ(source.heard_on<Broken>(), Dials{7});
  EXPECT_TRUE(sink.heard.empty()) << "it knows";
}

TEST_F(ChannelsTest, BothEndsHearThatAConnectionBroke) {
  Side source(&wire_, job_, 1, 2), sink(&wire_, job_, 2, 3);
  sink.channels().see({"", source.at(), ""});
  sink.say(2, 1, kLines, 7, hello());
  run_for(kSecond);
  wire_.usual.breaks = 1;
  sink.say(2, 1, kLines, 7, Ack{Epoch(4)});
  run_for(kSecond);
  EXPECT_EQ(source.heard_on<Broken>(), Dials{7});
  EXPECT_EQ(sink.heard_on<Broken>(), Dials{7});
}

TEST_F(ChannelsTest, ASilentPeerIsLeft) {
  Side source(&wire_, job_, 1, 2), sink(&wire_, job_, 2, 3);
  sink.channels().see({"", source.at(), ""});
  sink.say(2, 1, kLines, 7, hello());
  run_for(20 * kSecond);
  EXPECT_TRUE(sink.heard.empty()) << "a connection with nothing to say stands";
  const int64_t since_ns = world_.clock.now_ns();
  wire_.faults(io::HostId(1), io::HostId(1)).blocked = true;
  world_.scheduler.run([&] { return !sink.heard.empty(); });
  EXPECT_EQ(sink.heard_on<Broken>(), Dials{7});
  EXPECT_LT(world_.clock.now_ns() - since_ns, 4 * kSecond);
}

// Who dials in vain is told so after a pause, which grows: it dials again when it hears that.
TEST_F(ChannelsTest, DialsInVainDoNotSpin) {
  Side source(&wire_, job_, 1, 2), sink(&wire_, job_, 2, 3);
  sink.channels().see({"", source.at(), ""});
  source.die();
  int dials = 0;
  const int64_t start_ns = world_.clock.now_ns();
  while (world_.clock.now_ns() - start_ns < 12 * kSecond) {
    sink.say(2, 1, kLines, static_cast<ConnectionId>(++dials), hello(), 2);
    world_.scheduler.run([&] { return sink.heard.size() == static_cast<size_t>(dials); });
  }
  EXPECT_GT(dials, 20);
  EXPECT_LT(dials, 40);
  EXPECT_EQ(sink.channels().unreachable(world_.clock.now_ns() - 10 * kSecond),
            std::vector<Incarnation>{Incarnation(2)});
  Side next(&wire_, job_, 1, 4);
  sink.channels().see({"", next.at(), ""});
  sink.say(2, 1, kLines, 1000, hello(), 4);
  run_for(kSecond);
  EXPECT_EQ(next.heard_on<Hello>(), Dials{1000});
  EXPECT_TRUE(sink.channels().unreachable(world_.clock.now_ns()).empty());
}

TEST_F(ChannelsTest, SourcesWithTheSameNumbersReachThePacer) {
  SubmittedJob job = three_tasks();
  job.graph.sources.push_back(TaskId(2));
  Side pacer(&wire_, job, 0, 1), one(&wire_, job, 1, 2), two(&wire_, job, 2, 3);
  one.channels().see({pacer.at(), "", ""});
  two.channels().see({pacer.at(), "", ""});
  one.say(1, 0, kPacerLink, 7, PacerHello{Incarnation(2), Epoch(0)});
  two.say(2, 0, kPacerLink, 7, PacerHello{Incarnation(3), Epoch(0)});
  run_for(kSecond);
  EXPECT_EQ(pacer.heard_on<PacerHello>(), (Dials{7, 7}));
  pacer.say(0, 2, kPacerLink, 7, PacerDeal{Epoch(1), {5, 0, 0, 10}});
  run_for(kSecond);
  EXPECT_TRUE(one.heard.empty());
  EXPECT_EQ(two.heard_on<PacerDeal>(), Dials{7});
}

TEST_F(ChannelsTest, WhoDoesNotBelongIsRefused) {
  Side source(&wire_, job_, 1, 2);
  const auto refused = [&](Side* side, Incarnation wanted) {
    side->channels().see({"", source.at(), ""});
    side->channels().send(TaskId(1), wanted, {kLines, 7, TaskId(2), Incarnation(3), hello()});
    run_for(kSecond);
    return source.heard.empty() && side->heard_on<Broken>() == Dials{7};
  };
  Side other_layout(&wire_, job_, 2, 3, 2), of_newer(&wire_, job_, 2, 4);
  EXPECT_TRUE(refused(&other_layout, Incarnation(2)));
  EXPECT_TRUE(refused(&of_newer, Incarnation(5))) << "it wants a successor of this one";
  SubmittedJob other_job = three_tasks();
  other_job.key = "another key";
  Side stranger(&wire_, other_job, 2, 5);
  EXPECT_TRUE(refused(&stranger, Incarnation(2)));
}

TEST_F(ChannelsTest, TheWrongEndIsNotHeard) {
  Side source(&wire_, job_, 1, 2), sink(&wire_, job_, 2, 3);
  sink.channels().see({"", source.at(), ""});
  sink.say(2, 1, kLines, 7, hello());
  run_for(kSecond);
  source.say(1, 2, kLines, 7, Ack{Epoch(1)});  // as a receiver does
  run_for(kSecond);
  EXPECT_EQ(sink.heard_on<Ack>(), Dials{});
  EXPECT_EQ(sink.heard_on<Broken>(), Dials{7});
}
}  // namespace
}  // namespace rs
