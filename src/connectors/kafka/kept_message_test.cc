#include "connectors/kafka/kept_message.h"

#include <gtest/gtest.h>

#include <string>

#include "format/text/byte_vector.h"

namespace rs {
namespace {
void expect_round_trip(const std::string& topic, const std::string& payload) {
  const std::string id("\0\0\0\x1b\n", 5);
  const std::string padded = payload + std::string(PaddedText::kPadding, '\n');
  std::string line;
  put_kept_message({id, topic, std::string_view(padded).substr(0, payload.size())}, &line);
  ASSERT_EQ(line.find('\n'), std::string::npos);
  rows::Arena arena;
  const KeptMessage message = read_kept_message(line, &arena);
  EXPECT_EQ(message.id, id);
  EXPECT_EQ(message.topic, topic);
  EXPECT_EQ(message.payload, payload);
}

TEST(KeptMessage, EscapedBytesReturnAtEveryPosition) {
  for (size_t size = 0; size < 50; ++size) {
    for (const char special : {'\n', '\x1b', '\v', '\x1c'}) {
      expect_round_trip("clicks", std::string(size, special));
      for (size_t at = 0; at < size; ++at)
        expect_round_trip("clicks", std::string(size, 'x').replace(at, 1, 1, special));
    }
  }
}

TEST(KeptMessage, LengthsOfTopicsAreEscapedToo) {
  for (size_t size = 0; size < 250; ++size) expect_round_trip(std::string(size, 't'), "payload");
}
}  // namespace
}  // namespace rs
