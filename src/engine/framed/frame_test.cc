#include "engine/framed/frame.h"

#include <gtest/gtest.h>

#include <vector>

#include "base/check.h"
#include "io/sim/random.h"

namespace rs::framed {
namespace {
struct Parsed {
  std::vector<Frame> frames;
  bool ok = true;
  bool operator==(const Parsed&) const = default;
};

// Feeds the stream in random pieces of at most `most` bytes.
Parsed parse(std::string_view stream, size_t most, io::SimRandom* random) {
  RS_CHECK(most > 0, "a piece has bytes");
  FrameReader reader;
  Parsed parsed;
  while (parsed.ok && !stream.empty()) {
    const std::string_view piece = stream.substr(0, 1 + random->below(most));
    parsed.ok = reader.feed(piece).ok();
    stream.remove_prefix(piece.size());
  }
  for (auto frame = reader.next(); frame; frame = reader.next()) parsed.frames.push_back(*frame);
  return parsed;
}

TEST(OperatorFrameTest, FramesSurviveAnyCutsAndDamageIsJudgedAlikeForAllCuts) {
  for (uint64_t seed = 1; seed <= 500; ++seed) {
    io::SimRandom random(seed, "frames");
    Parsed expected;
    std::string stream;
    for (uint64_t n = 1 + random.below(5); n > 0; --n) {
      Frame frame{std::string(1 + random.below(8), static_cast<char>('a' + random.below(26))), ""};
      for (uint64_t bytes = random.below(3) * random.below(60); bytes > 0; --bytes)
        frame.body += static_cast<char>(random.below(256));
      if (!frame.body.empty()) frame.body += '\n';
      put_frame(&stream, frame.name, frame.body);
      expected.frames.push_back(frame);
    }
    ASSERT_EQ(parse(stream, 1 + random.below(50), &random), expected) << "seed " << seed;
    stream[random.below(stream.size())] = static_cast<char>(random.below(256));
    ASSERT_EQ(parse(stream, 1, &random), parse(stream, 1000, &random)) << "seed " << seed;
  }
}

TEST(OperatorFrameTest, MalformedHeadersAndBodiesAreRejected) {
  for (const char* stream : {"Hello", "hello\n", " 0\n", "out \n", "out -1\n", "out 1 2\n", "out 0\r\n",
                             "out 1073741825", "out 2\nab", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"})
    EXPECT_TRUE(absl::IsInvalidArgument(FrameReader().feed(stream))) << stream;
  EXPECT_TRUE(FrameReader().feed("out 1073741824\n").ok());
}

TEST(OperatorFrameTest, AnErrorShowsWhatWasReceivedAndKeepsEarlierFrames) {
  FrameReader reader;
  EXPECT_EQ(reader.feed("done 0\nloading the model\n").message(),
            "expected a frame header, but received \"loading the model\\n\"");
  EXPECT_EQ(reader.next(), (Frame{"done", ""}));
}

TEST(OperatorFrameTest, SettingsAreFoundByTheirWholeName) {
  EXPECT_EQ(find_setting("versions=2\nversion=1\n", "version"), "1");
  EXPECT_EQ(find_setting("version\n", "version"), std::nullopt);
}
}  // namespace
}  // namespace rs::framed
