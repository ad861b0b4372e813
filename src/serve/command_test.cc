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
  EXPECT_EQ(pgwire::state_of(only_command("MERGE INTO v USING w ON true").status()), "0A000");
}

TEST(QueryShape, ConstantsOfConditionsBecomeParameters) {
  const QueryShape shape =
      shape_of("SELECT a = 1 FROM t WHERE 1 = 1 AND t.a = 007 AND b IN (E'it\\'s', '2') AND c < 1.5 LIMIT 3").value();
  EXPECT_EQ(shape.text, "SELECT a = 1 FROM t WHERE 1 = 1 AND t.a =  $1  AND b IN ( $2 ,  $3 ) AND c < 1.5 LIMIT 3");
  EXPECT_EQ(shape.constants.at(0).text, "7");
  EXPECT_TRUE(shape.constants[0].is_integer);
  EXPECT_EQ(shape.constants.at(1).text, "it's");
  EXPECT_FALSE(shape.constants.at(2).is_integer);
  EXPECT_EQ(shape_of("FROM t WHERE a BETWEEN 1 AND 2 AND b = ANY(ARRAY[3, 4])").value().constants.size(), 4u);
  EXPECT_FALSE(shape_of("FROM t WHERE a = 1 AND b = $1"));
  EXPECT_FALSE(shape_of("FROM t WHERE a = 9223372036854775808"));
}

TEST(ClientCommands, RandomWordsAndValuesAreReadOrRefused) {
  const std::vector<std::string> words = {"SELECT ",
                                          "COPY ",
                                          "TO ",
                                          "STDOUT ",
                                          "DECLARE ",
                                          "CURSOR ",
                                          "FOR ",
                                          "SUBSCRIBE ",
                                          "FETCH ",
                                          "SET ",
                                          "BEGIN ",
                                          "EXPLAIN ",
                                          "WHERE v = ",
                                          "v ",
                                          "(",
                                          ")",
                                          ";",
                                          ",",
                                          "'",
                                          "\"",
                                          "E'\\",
                                          "$a$",
                                          "$1",
                                          "--",
                                          "/*",
                                          "{",
                                          "}",
                                          "\xff",
                                          "9",
                                          "-",
                                          "\n",
                                          {0, 0, 0, 1},
                                          {0, 0, 0, 0},
                                          "\x7f\xff\xff\xff",
                                          "INSERT INTO v ",
                                          "VALUES ",
                                          "UPDATE v SET v = ",
                                          "ON CONFLICT "};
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
