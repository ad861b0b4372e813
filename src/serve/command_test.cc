#include "serve/command.h"

#include <gtest/gtest.h>

#include <random>

#include "pgwire/replies.h"
#include "serve/client_check.h"

namespace rs::serve {
namespace {
TEST(ClientCommands, SemicolonsWithinQuotesAndCommentsEndNoStatement) {
  EXPECT_EQ(check_client_text(R"(SELECT ';', E'\';', $a$;$a$, ";" -- ;
                                 ;; /* ; */ BEGIN; COPY (SUBSCRIBE v) TO STDOUT)"),
            3u);
  EXPECT_EQ(only_command("DECLARE c CURSOR FOR SUBSCRIBE v").value().cursor, "c");
  EXPECT_FALSE(only_command("SELECT 1; SELECT 2").ok());
  EXPECT_EQ(pgwire::state_of(only_command("INSERT INTO v VALUES (1)").status()), "0A000");
}

TEST(ClientCommands, RandomWordsAndValuesAreReadOrRefused) {
  const std::vector<std::string> words = {"SELECT ",    "COPY ",      "TO ",
                                          "STDOUT ",    "DECLARE ",   "CURSOR ",
                                          "FOR ",       "SUBSCRIBE ", "FETCH ",
                                          "SET ",       "BEGIN ",     "EXPLAIN ",
                                          "v ",         "(",          ")",
                                          ";",          ",",          "'",
                                          "\"",         "E'\\",       "$a$",
                                          "$1",         "--",         "/*",
                                          "{",          "}",          "\xff",
                                          "9",          "-",          "\n",
                                          {0, 0, 0, 1}, {0, 0, 0, 0}, "\x7f\xff\xff\xff"};
  std::mt19937_64 random(1);
  size_t statements = 0;
  for (int round = 0; round < 5'000; ++round) {
    std::string text;
    for (uint64_t count = random() % 12; count > 0; --count) text += words[random() % words.size()];
    statements += check_client_text(text);
  }
  EXPECT_GT(statements, 500u);
}
}  // namespace
}  // namespace rs::serve
