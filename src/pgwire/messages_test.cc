#include "pgwire/messages.h"

#include <gtest/gtest.h>

#include <random>

#include "base/error.h"
#include "pgwire/backend_start.h"
#include "pgwire/message_check.h"
#include "pgwire/replies.h"

namespace rs::pgwire {
namespace {
std::string random_word(std::mt19937_64* random) {
  std::string word((*random)() % 9, ' ');
  for (char& byte : word) byte = static_cast<char>(1 + (*random)() % 255);
  return word;
}

// Returns a Bind with these values, after a Parse and before an Execute, a Describe and a Sync.
std::string exchange_with(const std::string& name, const std::vector<std::optional<std::string>>& values) {
  std::string bytes;
  Reply('P', &bytes).text(name).text("SELECT $1").int16(1).int32(20);
  {
    Reply bind('B', &bytes);
    bind.text("").text(name).int16(1).int16(1).int16(values.size());
    for (const auto& value : values) value ? bind.int32(value->size()).bytes(*value) : bind.int32(UINT32_MAX);
    bind.int16(0);
  }
  Reply('E', &bytes).text("").int32(7);
  Reply('D', &bytes).bytes("S").text(name);
  put_empty_reply('S', &bytes);
  return bytes;
}

TEST(ClientMessages, ValuesAndNamesArriveAsTheyWereSent) {
  std::mt19937_64 random(1);
  for (int round = 0; round < 2'000; ++round) {
    const std::string name = random_word(&random);
    std::vector<std::optional<std::string>> values(random() % 5);
    for (auto& value : values)
      if (random() % 4 != 0) value = random_word(&random) + '\0';
    const std::string bytes = exchange_with(name, values);
    ASSERT_EQ(check_messages(bytes), 5u);
    std::string_view rest = bytes;
    EXPECT_EQ(std::get<Parse>(take_message(&rest).value().value()).statement, name);
    const Bind bind = std::get<Bind>(take_message(&rest).value().value());
    EXPECT_TRUE(std::ranges::equal(bind.values, values, [](const auto& a, const auto& b) { return a == b; }));
    EXPECT_EQ(std::get<Execute>(take_message(&rest).value().value()).most_rows, 7u);
  }
}

TEST(ClientMessages, DamagedBytesAreTakenWholeOrRefused) {
  std::mt19937_64 random(2);
  int refused = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string bytes = exchange_with(random_word(&random), {random_word(&random), std::nullopt});
    for (uint64_t changes = 1 + random() % 3; changes > 0; --changes)
      bytes[random() % bytes.size()] = static_cast<char>(random() % 2 == 0 ? random() : 0);
    refused += check_messages(bytes) < 5 ? 1 : 0;
    std::string_view rest = bytes;
    take_backend_start(&rest).IgnoreError();
  }
  EXPECT_GT(refused, 5'000);
  EXPECT_LT(refused, 20'000);
}

TEST(ClientMessages, ALongMessageIsRefusedAtItsLength) {
  std::string bytes = "Q";
  put_big_endian(kMaxMessageBytes + 5, 4, &bytes);
  std::string_view message = bytes, startup = message.substr(1);
  EXPECT_EQ(state_of(take_message(&message).status()), "08P01");
  EXPECT_EQ(state_of(take_startup(&startup).status()), "08P01");
}

TEST(ServerReplies, AFatalErrorKeepsItsWords) {
  const Status limit =
      error_in_fatal_reply(fatal_reply(sql_error(ErrorId::kQueryLimit, "53300", "too many", "close some")));
  EXPECT_EQ(error_id(limit), ErrorId::kQueryLimit);
  EXPECT_EQ(report_of(limit).message, "too many");
  EXPECT_EQ(error_id(error_in_fatal_reply("")), ErrorId::kViewsAway);
}
}  // namespace
}  // namespace rs::pgwire
