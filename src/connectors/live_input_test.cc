#include "engine/source/live_input.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/time.h"
#include "connectors/file/split_reader.h"
#include "connectors/job_connectors.h"
#include "engine/task/chunk.h"
#include "format/pack.h"
#include "io/sim/stream.h"
#include "io/sim/world.h"

namespace rs {
namespace {
enum class Input { kFiles, kPacked, kTail, kStream };

class LiveInputTest : public testing::Test {
 protected:
  LiveInputTest() : process_(world_.boot()) {}

  void file(const std::string& content) {
    const std::string path = "/in" + std::to_string(graph_.files.size());
    world_.disk.put(path, content);
    graph_.files.push_back({path, process_.directory->stat(path).value()});
  }
  void open(Input input, double rate = 0, const std::vector<LoggedSource>& records = {}, io::File* stream = nullptr) {
    graph_.source.connector = input == Input::kTail ? "tail" : input == Input::kStream ? "stdin" : "file";
    graph_.source.packed = input == Input::kPacked;
    graph_.policy.rate = rate;
    source_ = JobConnectors(&graph_).open_source({.graph = graph_,
                                                  .clock = &world_.clock,
                                                  .directory = process_.directory.get(),
                                                  .stream = stream == nullptr ? &stream_ : stream,
                                                  .resent = [this](std::string_view lines) { resent_ += lines; }});
    EXPECT_TRUE(source_->restore(records).ok());
    live_.emplace(source_.get(), rate);
  }
  Offer next() {
    EXPECT_TRUE(source_->discover().ok());
    const StatusOr<LiveInput::Piece> piece = live_->next(now_);
    EXPECT_TRUE(piece.ok()) << piece.status();
    wake_ = piece.ok() ? piece->wake_ns : 0;
    return piece.ok() ? piece->offer : Offer{};
  }
  // All that can be had now; `end_` tells whether it was the end.
  std::string take() {
    std::string text;
    while (true) {
      const Offer piece = next();
      end_ = piece.kind == Offer::Kind::kEnd;
      if (piece.kind != Offer::Kind::kSplit) return text;
      EXPECT_EQ(piece.lines.back(), '\n') << "whole lines only";
      text += piece.lines;
    }
  }
  std::string take_until_error() {
    std::string text;
    while (true) {
      const StatusOr<LiveInput::Piece> piece = live_->next(now_);
      if (!piece.ok()) return text;
      if (piece->offer.kind == Offer::Kind::kSplit) text += piece->offer.lines;
      EXPECT_NE(piece->offer.kind, Offer::Kind::kEnd);
    }
  }
  // Sleeps as it is told, but wakes `late` each time.
  uint64_t lines_until(int64_t end, int64_t late = 0) {
    uint64_t lines = 0;
    while (true) {
      const std::string text = take();
      lines += static_cast<uint64_t>(std::count(text.begin(), text.end(), '\n'));
      if (end_ || wake_ + late > end) return lines;
      EXPECT_GT(wake_ + late, now_) << "it would spin";
      now_ = wake_ + late;
    }
  }

  io::SimWorld world_{1};
  io::SimProcess process_;
  io::SimStream stream_{&world_.processes, process_.id, io::SimRandom(1, "stdin")};
  Graph graph_;
  std::unique_ptr<Source> source_;
  std::string resent_;
  std::optional<LiveInput> live_;
  int64_t now_ = 5 * kSecond;  // not when the job began
  int64_t wake_ = 0;
  bool end_ = false;
};

std::string lines(int count) {
  std::string text;
  for (int i = 0; i < count; ++i) text += "x\n";
  return text;
}

TEST_F(LiveInputTest, TheRateIsExact) {
  file(lines(1000));
  open(Input::kFiles, 10);
  EXPECT_EQ(take(), "") << "nothing is due at the start";
  EXPECT_EQ(lines_until(6 * kSecond), 10u);
  EXPECT_EQ(lines_until(15 * kSecond), 90u);
  EXPECT_TRUE(live_->waits()) << "epochs are short while it waits for the rate (E1)";
}

TEST_F(LiveInputTest, ALateStepIsMadeUpFor) {
  file(lines(1000));
  open(Input::kFiles, 10);
  EXPECT_EQ(lines_until(15 * kSecond, 37'000'000), 99u) << "the hundredth is due at the end, and comes late";
  now_ = 15 * kSecond;
  EXPECT_EQ(take(), lines(1));
}

TEST_F(LiveInputTest, AHighRateIsExactToo) {
  file(lines(1'200'000));
  open(Input::kFiles, 1e6);
  uint64_t got = lines_until(6 * kSecond, 250'000);
  now_ = 6 * kSecond;
  got += take().size() / 2;
  EXPECT_EQ(got, 1'000'000u);
  EXPECT_EQ(lines_until(7 * kSecond), 200'000u);
  EXPECT_TRUE(end_);
}

TEST_F(LiveInputTest, FilesAreReadInTurnAndEachEndsItsLastLine) {
  file("a\nb");
  file("");
  file("c\n");
  open(Input::kFiles, 1e9);
  take();
  now_ += kSecond;
  struct Row {
    const char* lines;
    uint32_t file;
    uint64_t begin, end;  // in bytes of the file
  };
  for (const Row& row : {Row{"a\n", 0, 0, 2}, Row{"b\n", 0, 2, 3}, Row{"c\n", 2, 0, 2}}) {
    const Offer piece = next();
    EXPECT_EQ(piece.lines, row.lines);
    EXPECT_EQ(std::tie(piece.file, piece.begin, piece.end), std::tie(row.file, row.begin, row.end)) << row.lines;
  }
  EXPECT_EQ(next().kind, Offer::Kind::kEnd);
}

TEST_F(LiveInputTest, ATailWaitsForTheEndOfALine) {
  file("old\npart");
  open(Input::kTail);
  EXPECT_EQ(take(), "old\n");
  EXPECT_FALSE(end_);
  EXPECT_GT(wake_, now_);
  world_.disk.append("/in0", "ial\nnext\n");
  EXPECT_EQ(take(), "partial\nnext\n");
  EXPECT_EQ(take(), "");
  EXPECT_FALSE(end_) << "a tail has no end";
}

// Each byte of a long line is looked at once.
TEST_F(LiveInputTest, AStreamsLongLineComesWhole) {
  open(Input::kStream);
  const std::string line(900'000, 'x');
  for (size_t at = 0; at < line.size(); at += 100'000) {
    stream_.feed(line.substr(at, 100'000));
    EXPECT_EQ(take(), "");
  }
  stream_.feed("\nshort\nopen");
  EXPECT_EQ(take(), line + "\nshort\n");
  stream_.end();
  EXPECT_EQ(take(), "open\n");
  EXPECT_TRUE(end_);
}

TEST_F(LiveInputTest, AStreamIsNotHeldForALineTooLong) {
  open(Input::kStream);
  stream_.feed("first\n" + std::string(2 * graph_.read_line_bytes, 'x'));
  EXPECT_EQ(take_until_error(), "first\n");
}

TEST_F(LiveInputTest, AnIdleInputIsAskedLessOften) {
  file("");
  open(Input::kTail);
  take();
  const int64_t nap = wake_ - now_;
  now_ += 2 * kSecond;
  take();
  EXPECT_GT(wake_ - now_, nap);
  world_.disk.append("/in0", "x\n");
  EXPECT_EQ(take(), "x\n");
  EXPECT_EQ(wake_ - now_, nap) << "it is busy again";
}

TEST_F(LiveInputTest, ACompressedStreamIsRefused) {
  open(Input::kStream);
  stream_.feed(gzipped("a\n"));
  EXPECT_EQ(error_id(live_->next(now_).status()), ErrorId::kInputKind);
}

TEST_F(LiveInputTest, AStreamWaitsAndEnds) {
  open(Input::kStream);
  EXPECT_EQ(take(), "");
  EXPECT_FALSE(end_);
  stream_.feed("a\nb");
  EXPECT_EQ(take(), "a\n");
  EXPECT_TRUE(live_->waits());
  stream_.feed("c\nlast");
  EXPECT_EQ(take(), "bc\n");
  stream_.end();
  EXPECT_EQ(take(), "last\n") << "an end ends the last line";
  EXPECT_TRUE(end_);
  EXPECT_EQ(next().kind, Offer::Kind::kEnd) << "and stays the end";
}

TEST_F(LiveInputTest, AStreamsPiecesAreContiguous) {
  std::string text;
  for (int i = 0; text.size() < 3 * kReadBytes; ++i) text += std::string(i * 7919 % 900, 'x') + "\n";
  stream_.feed(text);
  stream_.end();
  open(Input::kStream);
  std::string all;
  for (Offer piece = next(); piece.kind == Offer::Kind::kSplit; piece = next()) {
    EXPECT_EQ(piece.begin, all.size());
    all += piece.lines;
    EXPECT_EQ(piece.end, all.size());
  }
  EXPECT_EQ(all, text);
}

TEST_F(LiveInputTest, ALineAboveTheBoundIsAnError) {
  stream_.feed("a\n" + std::string(kDefaultLineLimitBytes + 1, 'x'));
  open(Input::kStream);
  StatusOr<LiveInput::Piece> piece = LiveInput::Piece{};
  for (int i = 0; piece.ok() && i < 100; ++i) piece = live_->next(now_);
  EXPECT_EQ(error_id(piece.status()), ErrorId::kLineTooLong);
}

// However the pipe cuts it, and though it ends the input.
TEST_F(LiveInputTest, TheBoundHoldsForLinesThatComeWithTheirEnd) {
  graph_.read_line_bytes = 1000;
  for (const char* end : {"\n", "\nmore\n", ""}) {
    for (const size_t size : {1000, 1001}) {
      io::SimStream stream(&world_.processes, process_.id, io::SimRandom(1, "stdin"));
      stream.feed(std::string(size, 'x') + end);
      stream.end();
      graph_.files.clear();
      open(Input::kStream, 0, {}, &stream);
      EXPECT_EQ(live_->next(now_).ok(), size == 1000) << size << end;
      file(std::string(size, 'x') + end);
      SplitReader reader(&graph_.files, process_.directory.get(), SplitReader::Kind::kWhole, 1000);
      EXPECT_EQ(reader.block(0, 0, graph_.files[0].at_start.size, true).ok(), size == 1000) << size << end;
    }
  }
}

// The input comes again from its start: what is recorded is taken as it was cut then, whatever the rate says.
TEST_F(LiveInputTest, ARecordedSplitComesAgainAsItWas) {
  stream_.feed("a\nbb\nc\n");
  std::string position;
  put_fixed(&position, crc32c("a\nbb\n"));
  open(Input::kStream, 1, {{{.shares = {{{{0, 0, 0, 5}}}}, .position = position + '\0'}}});
  while (live_->skip_recorded(now_).value().offer.kind != Offer::Kind::kEnd) continue;
  EXPECT_EQ(resent_, "a\nbb\n");
  EXPECT_EQ(take(), "") << "the next one is new and waits for the rate";
  now_ += kSecond;
  EXPECT_EQ(take(), "c\n");
}

// A dealt split ends at a nominal byte; the line that holds its last byte belongs to it.
TEST_F(LiveInputTest, ItGoesOnBehindANominalEnd) {
  const std::string text = "one\n\ntwo\nthree";
  file(text);
  for (uint64_t end = 1; end < text.size(); ++end) {
    open(Input::kFiles, 1e9, {{{.shares = {{{{0, 0, 0, end}}}}}}});
    take();
    now_ += kSecond;
    const size_t line = text.find('\n', end - 1);
    const std::string rest = line == std::string::npos ? "" : text.substr(line + 1);
    EXPECT_EQ(take(), rest.empty() ? "" : rest + "\n") << "behind byte " << end;
    EXPECT_TRUE(end_);
  }
}

// And each piece comes again, from its file's front.
TEST_F(LiveInputTest, CompressedFilesAreReadInTurnWithOthers) {
  std::string text;
  for (int i = 0; text.size() < 3 * kReadBytes; ++i) text += std::to_string(i * 7919) + "\n";
  file("plain\nunended");
  file(gzipped(text + "last"));
  file(gzipped(""));
  file(zstd_streamed(text));
  file("end\n");
  open(Input::kPacked);
  SplitReader again(&graph_.files, process_.directory.get(), SplitReader::Kind::kPacked);
  std::string all;
  for (Offer piece = next(); piece.kind == Offer::Kind::kSplit; piece = next()) {
    std::string second;
    const Split split{0, piece.file, piece.begin, piece.end};
    const std::string first(piece.lines);
    EXPECT_TRUE(again.read(split, [&](std::string_view lines) { return second += lines, Ok(); }).ok());
    EXPECT_EQ(first, second);
    all += first;
  }
  EXPECT_EQ(all, "plain\nunended\n" + text + "last\n" + text + "end\n");
}
}  // namespace
}  // namespace rs
