// What the owner of a stream answers, case by case. The workloads in sim/stream_workloads mix these under faults.
#include "base/error.h"
#include "hydfs/name.h"
#include "sim/nodes/test_nodes.h"
#include "sim/streams/stream_port.h"

namespace rs::sim {
namespace {
class StreamOwner : public NodesTest {
 protected:
  void SetUp() override {
    ASSERT_TRUE(run([this] { return all_see_all(); }));
    ASSERT_EQ(error_of(storage::Stat{web}), ErrorId::kStreamMissing);
    ASSERT_TRUE(call(storage::Create{web}).ok());
  }

  StatusOr<storage::Reply> call(storage::Request request) {
    std::optional<StatusOr<storage::Reply>> reply;
    port.send(std::move(request), [&](StatusOr<storage::Reply> got) { reply = std::move(got); });
    EXPECT_TRUE(run([&] { return reply.has_value(); }));
    return reply.value();
  }
  std::optional<ErrorId> error_of(storage::Request request) { return error_id(call(std::move(request)).status()); }
  storage::Info stat() { return std::get<storage::Info>(call(storage::Stat{web}).value()); }
  storage::Append lines(std::string text, storage::WriterId writer = {}, uint64_t sequence = 0) const {
    return {.target = web, .writer = writer, .sequence = sequence, .text = std::move(text)};
  }
  hydfs::LogIndex log_end() {
    return cluster[0].core().files().files().host().replica(hydfs::group_of(".streams/web"))->log().end();
  }
  void fill_disks(double fraction) {
    for (size_t node = 0; node < kNodes; ++node) {
      const std::string& folder = cluster.home(node).folder;
      world.disk.set_capacity(static_cast<uint64_t>(static_cast<double>(world.disk.used_bytes(folder)) / fraction),
                              folder);
    }
    pass(3 * kSecond);
  }

  const storage::Target web{.name = "web", .id = {1, 1}};
  StreamPort port{&world, &cluster};
};

TEST_F(StreamOwner, AStreamIsKnownByItsId) {
  const storage::Target other{.name = "web", .id = {2, 2}};
  EXPECT_EQ(error_of(storage::Create{web}), std::nullopt);
  EXPECT_EQ(error_of(storage::Create{other}), ErrorId::kStreamExists);
  EXPECT_EQ(std::get<storage::Info>(call(storage::Create{other, {}, true}).value()).id, web.id);
  EXPECT_EQ(error_of(storage::Remove{other}), ErrorId::kStreamMissing);
  EXPECT_EQ(error_of(storage::Remove{web}), std::nullopt);
  EXPECT_EQ(error_of(storage::Create{other}), std::nullopt);
  EXPECT_EQ(error_of(lines("a\n")), ErrorId::kStreamMissing);
  EXPECT_EQ(error_of(storage::Stat{{.name = "a/b"}}), ErrorId::kStreamName);
}

TEST_F(StreamOwner, RefusesWhatWouldBreakLinesOrOrder) {
  const storage::WriterId writer{{3, 3}, 1};
  EXPECT_EQ(error_of(lines("a")), ErrorId::kApiRequest);
  EXPECT_EQ(error_of(storage::Append{.target = web, .text = "a\n", .spans = {{"log", 3}}}), ErrorId::kApiRequest);
  EXPECT_EQ(error_of(lines("a\n", writer, 1)), ErrorId::kFsUnknownOutcome);
  ASSERT_TRUE(call(storage::OpenWriter{web, writer, "w"}).ok());
  EXPECT_EQ(error_of(lines("a\n", writer, 2)), ErrorId::kFsUnknownOutcome);
  EXPECT_EQ(error_of(lines("a\n", writer, 1)), std::nullopt);
  EXPECT_EQ(error_of(lines("b\n", writer, 1)), ErrorId::kFsFenced);
  EXPECT_EQ(std::get<storage::WriterState>(call(storage::CloseWriter{web, writer}).value()).sequence, 1u);
  EXPECT_EQ(error_of(storage::OpenWriter{web, {writer.id, 9}, "w"}), ErrorId::kFsFenced);
  EXPECT_EQ(error_of(storage::Read{web, 3, 1}), ErrorId::kApiRequest);
  EXPECT_EQ(stat().range.end, 2u);
}

TEST_F(StreamOwner, TheIndexIsTheSameInAJournalAndInItsSegment) {
  ASSERT_TRUE(call(storage::SetRetention{web, {.age_ns = 40 * kSecond}}).ok());
  ASSERT_TRUE(
      call(storage::Append{.target = web, .text = "a\nb\nc\n", .spans = {{"x", 4}, {"y", 2}}, .label = "w"}).ok());
  ASSERT_TRUE(call(storage::Append{.target = web, .watermark_ns = 1}).ok());
  ASSERT_TRUE(call(lines("d\n")).ok());
  for (const int64_t wait_ns : {int64_t{0}, 8 * kSecond}) {
    pass(wait_ns);
    const auto page = std::get<storage::IndexPage>(call(storage::ReadIndex{web, 2}).value());
    std::string runs;
    for (const storage::IndexRun& run : page.runs)
      runs += page.names.at(run.label) + ":" + page.names.at(run.log) + "=" + std::to_string(run.bytes) + " ";
    EXPECT_EQ(runs, "w:x=2 w:y=2 :=2 ");
  }
}

TEST_F(StreamOwner, AShipperEndsWhenItIsClosedOrHasNoStateAndIsSilent) {
  using State = storage::ShipperInfo::State;
  const auto states = [this] {
    const auto page = std::get<storage::IndexPage>(call(storage::ReadIndex{web, 0}).value());
    std::vector<State> all;
    for (const storage::ShipperInfo& shipper : page.shippers) all.push_back(shipper.state);
    return all;
  };
  ASSERT_TRUE(call(storage::OpenWriter{web, {{3, 3}, 1}, "c"}).ok());
  for (const char* label : {"a", "b", "c"})
    ASSERT_TRUE(call(storage::ReportShipper{web, label, true, label[0] == 'b'}).ok());
  EXPECT_EQ(states(), std::vector(3, State::kCaughtUp));
  ASSERT_TRUE(call(storage::CloseWriter{web, {{3, 3}, 1}}).ok());
  pass(storage::kShipperSilenceNs);
  EXPECT_EQ(states(), (std::vector{State::kCaughtUp, State::kEnded, State::kEnded}));
}

TEST_F(StreamOwner, AnIdleStreamWritesNothing) {
  ASSERT_TRUE(call(storage::SetRetention{web, {.age_ns = kSecond}}).ok());
  ASSERT_TRUE(call(lines("a\n")).ok());
  pass(5 * kSecond);
  const hydfs::LogIndex before = log_end();
  EXPECT_EQ(error_of(storage::Read{web, 0, 1}), ErrorId::kStreamExpired);
  EXPECT_EQ(std::get<storage::Range>(call(storage::WatchStream{web, 2}).value()).first, 2u);
  pass(59 * kSecond);
  EXPECT_EQ(log_end(), before);
}

TEST_F(StreamOwner, AFullDiskIsReportedWhileReadsAndRetentionContinue) {
  ASSERT_TRUE(call(storage::SetRetention{web, {.age_ns = 16 * kSecond}}).ok());
  ASSERT_TRUE(call(lines(std::string(500'000, '\n'))).ok());
  pass(4 * kSecond);
  fill_disks(0.985);
  EXPECT_EQ(error_of(lines("a\n")), ErrorId::kFsNoSpace);
  EXPECT_EQ(error_of(storage::Read{web, 0, 10}), std::nullopt);
  pass(7 * kSecond);
  EXPECT_EQ(stat().range.expiring, 500'000u);
  pass(4 * kSecond);
  EXPECT_EQ(stat().range.first, 500'000u);
  EXPECT_EQ(error_of(storage::Remove{web}), std::nullopt);
}

TEST_F(StreamOwner, AForeignFileIsReportedAsDamageAndCanBeRemoved) {
  ASSERT_TRUE(write(0, ".streams/old", "not a definition"));
  EXPECT_EQ(error_of(storage::Stat{{.name = "old"}}), ErrorId::kStreamDamaged);
  EXPECT_EQ(error_of(storage::Remove{{.name = "old"}}), std::nullopt);
  EXPECT_EQ(error_of(storage::Stat{{.name = "old"}}), ErrorId::kStreamMissing);
}
}  // namespace
}  // namespace rs::sim
