#include "api/upload_sessions.h"

#include <gtest/gtest.h>

#include "api/test_node.h"
#include "base/hash.h"

namespace rs {
namespace {
class UploadDeskTest : public testing::Test {
 protected:
  UploadSession& open(const std::string& name) { return **sessions.open(files, {.name = name}); }

  FakeFiles files;
  HandClock clock;
  UploadSessions sessions{clock};
};

TEST_F(UploadDeskTest, PiecesAreTakenInTheirOrder) {
  UploadSession& session = open("a");
  EXPECT_EQ(session.put(1, SharedBytes("one")).value(), true);
  EXPECT_EQ(session.put(1, SharedBytes("one")).value(), true);
  EXPECT_EQ(error_id(session.put(1, SharedBytes("eno")).status()), ErrorId::kFsFenced);
  EXPECT_EQ(error_id(session.put(1, SharedBytes("one more")).status()), ErrorId::kFsFenced);
  for (const uint64_t wrong : {0, 3, 4})
    EXPECT_EQ(error_id(session.put(wrong, SharedBytes("x")).status()), ErrorId::kApiRequest);
  EXPECT_EQ(session.put(2, SharedBytes("")).value(), true) << "an empty one is one";
  EXPECT_EQ(session.put(3, SharedBytes("two")).value(), true);
  EXPECT_EQ(error_id(session.put(1, SharedBytes("one")).status()), ErrorId::kApiRequest) << "it is not the last one";
  EXPECT_EQ(session.pieces(), 3u);
  EXPECT_EQ(session.bytes(), 6u);
}

TEST_F(UploadDeskTest, OneIsHeldAndTheNextWaits) {
  files.stuck = true;
  UploadSession& session = open("a");
  EXPECT_EQ(session.put(1, SharedBytes("one")).value(), true);
  EXPECT_EQ(session.put(2, SharedBytes("two")).value(), false);
  EXPECT_EQ(session.put(1, SharedBytes("one")).value(), true) << "its answer was lost";
  EXPECT_EQ(session.pieces(), 1u);
  files.stuck = false;
  sessions.step();
  EXPECT_EQ(session.put(2, SharedBytes("two")).value(), true);
  EXPECT_EQ(session.state().taken_bytes, 6u);
}

TEST_F(UploadDeskTest, ACommitWaitsForWhatIsHeld) {
  files.room = 2;
  UploadSession& session = open("a");
  EXPECT_TRUE(session.put(1, SharedBytes("12345")).ok());
  EXPECT_FALSE(session.commit(1, 5, crc32c("12344")).ok());
  EXPECT_FALSE(session.commit(1, 4, crc32c("12345")).ok());
  EXPECT_FALSE(session.commit(2, 5, crc32c("12345")).ok());
  EXPECT_TRUE(session.commit(1, 5, crc32c("12345")).ok());
  EXPECT_NE(session.state().phase, UploadState::Phase::kDone);
  EXPECT_EQ(error_id(session.put(2, SharedBytes("x")).status()), ErrorId::kApiRequest)
      << "nothing comes behind a commit";
  for (int i = 0; i < 10; ++i) sessions.step();
  EXPECT_EQ(session.state().phase, UploadState::Phase::kDone);
  EXPECT_TRUE(session.commit(1, 5, crc32c("12345")).ok()) << "it may be asked again";
  EXPECT_EQ(files.files.at("a").bytes, "12345");
}

TEST_F(UploadDeskTest, WhoIsSilentIsForgotten) {
  const std::string quiet = open("a").id(), heard = open("b").id();
  EXPECT_NE(quiet, heard);
  clock.advance_ms(UploadSessions::kIdleMs);
  EXPECT_TRUE(sessions.find(heard).ok());
  sessions.step();
  EXPECT_EQ(sessions.size(), 2u) << "not a moment too early";
  clock.advance_ms(1);
  sessions.step();
  EXPECT_EQ(error_id(sessions.find(quiet).status()), ErrorId::kUploadGone);
  EXPECT_TRUE(sessions.find(heard).ok());
  sessions.end(heard);
  sessions.end(heard);
  EXPECT_EQ(sessions.size(), 0u);
  EXPECT_EQ(files.open, 0);
}

TEST_F(UploadDeskTest, OnlyAnUploadWhoseOutcomeWasSentMakesRoom) {
  std::vector<std::string> ids;
  for (size_t i = 0; i < UploadSessions::kMostSessions; ++i) {
    ids.push_back(open("f" + std::to_string(i)).id());
    clock.advance_ms(1);
  }
  EXPECT_EQ(error_id(sessions.open(files, {.name = "x"}).status()), ErrorId::kUploadsBusy);
  for (const size_t through : {7, 3}) {
    EXPECT_TRUE((*sessions.find(ids[through]))->commit(0, 0, 0).ok());
    clock.advance_ms(1);
    sessions.step();
  }
  EXPECT_EQ(error_id(sessions.open(files, {.name = "x"}).status()), ErrorId::kUploadsBusy);
  for (const size_t through : {7, 3}) sessions.answered(ids[through]);
  EXPECT_TRUE(sessions.open(files, {.name = "x"}).ok());
  EXPECT_FALSE(sessions.find(ids[7]).ok());
  EXPECT_TRUE(sessions.find(ids[3]).ok());
}

TEST_F(UploadDeskTest, LongUploadsTakeTurnsAndShortOnesPass) {
  const std::string piece(UploadSessions::kShortBytes + 1, 'x');
  UploadSession* last = nullptr;
  for (size_t i = 0; i < UploadSessions::kMostLong; ++i) {
    last = &open("f" + std::to_string(i));
    EXPECT_TRUE(sessions.admit(*last, piece.size()).ok());
    EXPECT_TRUE(last->put(1, SharedBytes(piece)).ok());
  }
  const UploadSession& next = open("next");
  EXPECT_TRUE(sessions.admit(next, UploadSessions::kShortBytes).ok());
  EXPECT_EQ(error_id(sessions.admit(next, piece.size())), ErrorId::kUploadsBusy);
  EXPECT_TRUE(sessions.admit(*last, piece.size()).ok());
  EXPECT_TRUE(last->commit(1, piece.size(), crc32c(piece)).ok());
  EXPECT_TRUE(sessions.admit(next, piece.size()).ok());
}

TEST_F(UploadDeskTest, AFailureIsToldToEachPiece) {
  files.failure = make_error(ErrorId::kFsNoSpace, "full");
  UploadSession& session = open("a");
  for (int i = 0; i < 2; ++i) EXPECT_EQ(error_id(session.put(1, SharedBytes("x")).status()), ErrorId::kFsNoSpace);
}
}  // namespace
}  // namespace rs
