// H18 over a simulated HyDFS: uploads whose entry node stands still or dies are resumed, settled, or aborted.
#include <gtest/gtest.h>

#include <deque>

#include "base/error.h"
#include "base/time.h"
#include "base/variants.h"
#include "sim/files/test_hydfs.h"

namespace rs::sim {
namespace {
constexpr size_t kPart = hydfs::kMaxPayloadBytes;
constexpr UploadOrder::Kind kCreates = UploadOrder::Kind::kCreate, kAppends = UploadOrder::Kind::kAppend;

// Uploads of the file "f" through any node.
class EntryNodes {
 public:
  using Phase = UploadState::Phase;
  explicit EntryNodes(uint64_t seed) : fs(seed) {
    for (size_t node = 0; node < fs.cluster.size(); ++node)
      deps_.push_back({fs.cluster.life(node).files(), fs.world.clock, fs.random, fs.deps->view,
                       [this, node] { fs.cluster.life(node).command([](hydfs::FileSystem&) {}); }});
  }

  // All of it but the commit.
  std::unique_ptr<FileUpload> send(size_t node, UploadOrder order, const std::string& bytes) {
    order.name = "f";
    std::unique_ptr<FileUpload> upload = files::make_upload(deps_[node], order);
    for (size_t at = order.from; at < bytes.size(); at += kPart) {
      fs.run([&] { return upload->room() > 0 || upload->state().phase == Phase::kFailed; });
      if (upload->room() > 0) upload->write(bytes.substr(at, kPart));
    }
    return upload;
  }
  bool commit(FileUpload* upload) {
    if (upload->state().phase == Phase::kWriting) upload->commit();
    fs.run([&] { return upload->state().phase != Phase::kCommitting; });
    return upload->state().phase == Phase::kDone;
  }
  bool write(size_t node, const UploadOrder& order, const std::string& bytes) {
    return commit(send(node, order, bytes).get());
  }
  Status settle(const std::string& ticket) {
    const auto operation =
        files::make_operation(deps_[0], {.kind = FileOrder::Kind::kSettle, .name = "f", .ticket = ticket});
    FileStep step;
    EXPECT_TRUE(fs.run([&] {
      step = operation->next();
      return step.kind == FileStep::Kind::kEnd;
    }));
    return step.status;
  }
  uint64_t stored_bytes() {
    uint64_t bytes = 0;
    for (const size_t node : fs.cluster.living()) {
      const hydfs::Replica* replica = fs.cluster.life(node).files().host().replica(hydfs::group_of("f"));
      for (hydfs::LogIndex at(1); replica != nullptr && at <= replica->log().end(); at = at.next())
        bytes += replica->log().at(at).length;
    }
    return bytes;
  }

  TestHydfs fs;

 private:
  std::deque<files::Deps> deps_;
};

// The entry node stands still at some moment of its commit, and goes on later. Meanwhile the client resumes the upload,
// or settles it and writes it again. The low bits of the seed choose the case.
bool is_written_once(uint64_t seed) {
  const bool resumes = seed & 1, before_commit = seed & 2, creates = seed & 4, staged = seed & 8;
  const UploadOrder::Kind kind = creates ? kCreates : kAppends;
  const std::string head = creates ? "" : "head", record = staged ? std::string(kPart, 'a') + "record" : "record";
  EntryNodes nodes(seed);
  TestHydfs& fs = nodes.fs;
  if (!creates && !nodes.write(0, {kCreates}, head)) return false;
  const size_t entry = 1 + fs.random.below(3);
  const auto old = nodes.send(entry, {kind}, record);
  fs.run_for(static_cast<int64_t>(fs.random.below(200 * kMillisecond)));
  const UploadOrder resumed{.kind = kind, .ticket = old->state().ticket, .from = old->state().safe_bytes};
  if (!before_commit) old->commit();
  fs.run_for(static_cast<int64_t>(fs.random.below(20 * kMillisecond)));
  const auto pause_ns = static_cast<int64_t>(fs.random.between(kMillisecond, 4 * kSecond));
  fs.cluster.pause(entry, pause_ns);
  fs.cluster.rumour(entry, pause_ns);
  if (before_commit) old->commit();
  if (resumes && !nodes.write(0, resumed, record)) return false;
  const Status outcome = nodes.settle(resumed.ticket);
  const bool aborted =
      error_id(outcome) == ErrorId::kUploadGone || (creates && error_id(outcome) == ErrorId::kFileMissing);
  if (!outcome.ok() && (resumes || !aborted)) return false;
  nodes.commit(old.get());
  if (!outcome.ok() && !nodes.write(0, {kind}, record)) return false;
  return nodes.settle(resumed.ticket).ok() == outcome.ok() && fs.read("f") == head + record;
}

constexpr uint64_t kOutcomeSeeds = 96;

TEST(UploadOutcomes, ARecordIsWrittenOnceThoughItsEntryNodeStandsStill) {
  for (uint64_t seed = 1; seed <= kOutcomeSeeds; ++seed) EXPECT_TRUE(is_written_once(seed)) << "seed " << seed;
}

TEST(UploadOutcomes, EachBrokenVariantIsCaught) {
  for (const Variant variant : {Variant::kHydfsResumedAnew, Variant::kHydfsAbortOnlyLooks,
                                Variant::kHydfsAbortUnchecked, Variant::kHydfsAbortForgets}) {
    broken_variant = variant;
    uint64_t seed = 1;
    while (seed <= kOutcomeSeeds && is_written_once(seed)) ++seed;
    broken_variant = Variant::kNone;
    EXPECT_LE(seed, kOutcomeSeeds) << "variant " << static_cast<int>(variant);
  }
}

TEST(UploadOutcomes, TheSpaceOfAnUploadWhoseEntryNodeDiedIsFreed) {
  for (const UploadOrder::Kind kind : {kCreates, kAppends}) {
    EntryNodes nodes(1);
    ASSERT_TRUE(kind == kCreates || nodes.write(0, {kCreates}, "head "));
    const std::string bytes(3 * kPart, 'x');
    auto upload = nodes.send(1, {kind}, bytes);
    nodes.fs.run_for(kSecond);
    const UploadOrder resumed{.kind = kind, .ticket = upload->state().ticket, .from = upload->state().safe_bytes};
    upload.reset();
    nodes.fs.cluster.crash(1);
    nodes.fs.run_for(60 * kSecond);
    EXPECT_GE(nodes.stored_bytes(), 6 * kPart);
    nodes.fs.run_for(20 * kSecond);
    EXPECT_LT(nodes.stored_bytes(), 100U);
    EXPECT_FALSE(nodes.write(0, resumed, bytes));
    EXPECT_TRUE(nodes.write(0, {kind}, "end"));
    // The swept log is read from disk, and copied to a node that missed the sweep.
    for (const size_t node : {2, 3}) nodes.fs.cluster.crash(node);
    for (const size_t node : {1, 2, 3}) nodes.fs.cluster.boot(node);
    nodes.fs.run_for(10 * kSecond);
    EXPECT_LT(nodes.stored_bytes(), 100U);
    EXPECT_EQ(error_id(nodes.settle(resumed.ticket)), kind == kCreates ? ErrorId::kFileMissing : ErrorId::kUploadGone);
    EXPECT_EQ(nodes.fs.read("f"), kind == kCreates ? "end" : "head end");
  }
}

TEST(UploadOutcomes, ASlowUploadLivesWhileItsClientIsHeard) {
  EntryNodes nodes(1);
  const auto upload = nodes.send(1, {kCreates}, std::string(2 * kPart, 'x'));
  for (int minute = 0; minute < 4; ++minute) {
    nodes.fs.run_for(60 * kSecond);
    upload->keep_alive();
  }
  EXPECT_TRUE(nodes.commit(upload.get()));
}

TEST(UploadOutcomes, ANodeWithoutAReplicaDelaysNoAppend) {
  EntryNodes nodes(1);
  ASSERT_TRUE(nodes.write(0, {kCreates}, "head"));
  const hydfs::ViewRecord record = nodes.fs.deps->fs.host().authority().record(hydfs::group_of("f"));
  size_t spare = 0;
  while (record.member(nodes.fs.cluster.home(spare).node) != nullptr) ++spare;
  nodes.fs.cluster.pause(spare, 10 * kSecond);
  const int64_t begun_ns = nodes.fs.world.clock.now_ns();
  EXPECT_TRUE(nodes.write((spare + 1) % 4, {kAppends}, "more"));
  EXPECT_LT(nodes.fs.world.clock.now_ns() - begun_ns, kSecond);
}
}  // namespace
}  // namespace rs::sim
