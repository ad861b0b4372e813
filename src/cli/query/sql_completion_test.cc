#include "cli/query/sql_completion.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "cli/query/prompt.h"
#include "io/real/real.h"
#include "io/real/scratch_folder.h"

namespace rs {
namespace {
io::Completion completed_sql(const std::string& text) {
  return complete_sql(text, {"customer", "customer_id", "Total", "unit price", "größe", "grüße"},
                      io::real_directory().get());
}

TEST(SqlCompletion, KeywordsAndFunctionsFollowTheTypedCase) {
  EXPECT_EQ(completed_sql("SELE").insert, "CT ");
  EXPECT_EQ(completed_sql("select a\nwher").insert, "e ");
  EXPECT_EQ(completed_sql("SELECT row_num").insert, "ber(");
  EXPECT_EQ(completed_sql("SELECT date_tr").insert, "unc(");
}

TEST(SqlCompletion, NamesAreCompletedAsFarAsTheyAgree) {
  EXPECT_EQ(completed_sql("SELECT cust").insert, "omer");
  EXPECT_EQ(completed_sql("SELECT o.c").choices, (std::vector<std::string>{"customer", "customer_id"}));
  EXPECT_EQ(completed_sql("SELECT o.tot").insert, "al");
  EXPECT_EQ(completed_sql("SELECT \"unit").insert, " price\"");
  EXPECT_EQ(completed_sql("SELECT o.g").insert, "r") << "a letter is never divided";
  EXPECT_TRUE(completed_sql("SELECT 1 -- SELE").choices.empty());
}

TEST(SqlCompletion, FilesAreOfferedWithinAString) {
  const io::ScratchFolder folder;
  io::ScratchFolder::write(folder / "it's.csv", "");
  std::filesystem::create_directory(folder / "logs");
  EXPECT_EQ(completed_sql("SELECT 'a' FROM '" + folder / "i").insert, "t''s.csv'");
  EXPECT_EQ(completed_sql("FROM 'csv:tail:" + folder / "it''").insert, "s.csv'");
  EXPECT_EQ(completed_sql("FROM '" + folder / "l").insert, "ogs/");
}

TEST(SqlCompletion, SourcesAreTheStringsAfterFromAndJoin) {
  EXPECT_EQ(sources_in_sql("SELECT 'x' -- FROM 'y'\nfrom 'it''s' JOIN\n'b' ON k = 'c' JOIN 'open"),
            (std::vector<std::string>{"'it''s'", "'b'"}));
}

TEST(SqlPrompt, AnEntryEndsWithASemicolonOutsideQuotesAndComments) {
  for (const char* text : {"", "SELECT 1;", "SELECT 1; -- done", "-- a note", "/* a */", "exit", "SELECT 1; \\q",
                           "HELP", "\\?", "\\i it's.sql", ".mode csv", "/* a */ .tables", "\\x\nSELECT 1;"})
    EXPECT_TRUE(is_complete_entry(text)) << text;
  for (const char* text : {"SELECT 1", "SELECT ';", "SELECT 1 -- ;", "SELECT 1; SELECT", "/* a;", "SELECT\nexit",
                           ".mode csv\nSELECT 1", "SELECT\n.5"})
    EXPECT_FALSE(is_complete_entry(text)) << text;
}
}  // namespace
}  // namespace rs
