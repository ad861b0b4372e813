#include "hydfs/ticket.h"

#include <gtest/gtest.h>

#include <random>

namespace rs::hydfs {
namespace {
TEST(UploadTicket, IsReadOnlyUnchangedAndWithItsFile) {
  std::mt19937_64 dice(1);
  for (int i = 0; i < 1000; ++i) {
    const Ticket ticket{i % 2 == 0, {dice(), dice()}, {dice(), dice()}};
    std::string text = ticket_text(ticket, "a");
    EXPECT_NE(text[0], '-') << "it would be taken for an option";
    EXPECT_EQ(parse_ticket(text, "a"), ticket);
    EXPECT_FALSE(parse_ticket(text, "b"));
    EXPECT_FALSE(parse_ticket(text.substr(0, dice() % text.size()), "a"));
    text[dice() % text.size()] ^= static_cast<char>(1 + dice() % 127);
    EXPECT_FALSE(parse_ticket(text, "a"));
  }
}
}  // namespace
}  // namespace rs::hydfs
