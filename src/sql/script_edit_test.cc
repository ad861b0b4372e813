#include "sql/script_edit.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

namespace rs::sql {
namespace {

constexpr std::string_view kScript =
    "CREATE TABLE t FROM 'a.csv';\n"
    "-- DROP VIEW v;\n"
    "CREATE VIEW v AS FROM t;\n"
    "CREATE VIEW w AS SELECT ';' AS a FROM v;\n";

std::string edited(std::string_view statements) {
  const StatusOr<EditedScript> result = edit_script(kScript, statements);
  return result.ok() ? result->text : "refused";
}

TEST(ScriptEdit, ADropTakesItsDependentsOnlyWithCascade) {
  EXPECT_EQ(edited("DROP VIEW v"), "refused");
  EXPECT_EQ(edited("DROP VIEW v CASCADE"), "CREATE TABLE t FROM 'a.csv';\n");
  EXPECT_EQ(edited("drop view W, public.v"), "CREATE TABLE t FROM 'a.csv';\n");
  EXPECT_EQ(edited("DROP VIEW IF EXISTS x; CREATE VIEW IF NOT EXISTS v AS SELECT 1"), kScript);
}

TEST(ScriptEdit, AReplacedViewMovesBehindWhatItUses) {
  EXPECT_EQ(edited("CREATE VIEW x AS FROM t -- new\n; CREATE OR REPLACE VIEW v AS FROM x"),
            "CREATE TABLE t FROM 'a.csv';\n"
            "CREATE VIEW x AS FROM t -- new\n;\n"
            "CREATE OR REPLACE VIEW v AS FROM x;\n"
            "CREATE VIEW w AS SELECT ';' AS a FROM v;\n");
}

TEST(ScriptEdit, TheReadersOfARenamedViewKeepTheOldNames) {
  EXPECT_EQ(edited("ALTER VIEW v RENAME TO \"New\""),
            "CREATE TABLE t FROM 'a.csv';\n-- DROP VIEW v;\nCREATE VIEW \"New\" AS FROM t;\n"
            "CREATE VIEW w AS SELECT ';' AS a FROM \"New\" AS v;\n");
  EXPECT_EQ(edited("ALTER VIEW v RENAME a TO b"),
            "CREATE TABLE t FROM 'a.csv';\n-- DROP VIEW v;\n"
            "CREATE VIEW v AS SELECT * RENAME COLUMN \"a\" TO \"b\" FROM ( FROM t);\n"
            "CREATE VIEW w AS SELECT ';' AS a FROM (SELECT * RENAME COLUMN \"b\" TO \"a\" FROM v) AS v;\n");
  EXPECT_EQ(edited("ALTER VIEW IF EXISTS x RENAME TO y"), kScript);
  for (const char* refused :
       {"ALTER VIEW v RENAME TO w", "ALTER VIEW x RENAME TO y", "ALTER TABLE t RENAME a TO b",
        "ALTER VIEW v OWNER TO me", "CREATE VIEW x AS WITH y AS (FROM t) FROM v, y; ALTER VIEW v RENAME TO y"})
    EXPECT_EQ(edited(refused), "refused") << refused;
}

TEST(ScriptEdit, TheFormerNamesAreThoseBeforeAllStatements) {
  const auto former = [](std::string_view statements) { return edit_script(kScript, statements).value().former_names; };
  EXPECT_EQ(former("ALTER VIEW v RENAME TO x; ALTER VIEW w RENAME TO v; ALTER VIEW x RENAME TO W"),
            (FormerNames{{"v", "w"}, {"w", "v"}}));
  EXPECT_EQ(former("ALTER VIEW w RENAME TO x; CREATE VIEW w AS FROM t; ALTER VIEW w RENAME TO y"),
            (FormerNames{{"x", "w"}, {"y", ""}}));
  EXPECT_EQ(former("ALTER VIEW w RENAME TO x; DROP VIEW x; ALTER VIEW v RENAME a TO b"), (FormerNames{{"v", "v"}}));
}

TEST(ScriptEdit, WithDataChoosesTheHistory) {
  EXPECT_EQ(edit_script(kScript, "CREATE VIEW x AS FROM t WITH NO DATA").value().history, History::kFromNow);
  EXPECT_EQ(edit_script(kScript, "CREATE VIEW x AS FROM t WITH DATA;").value().history, History::kReplay);
  EXPECT_EQ(edited("CREATE VIEW x AS FROM t WITH DATA; CREATE VIEW y AS FROM t WITH NO DATA"), "refused");
}

TEST(ScriptEdit, AViewThatMovesKeepsItsTimeToLive) {
  const std::string setting = "SET state_ttl = '1 day';\n", reader = "CREATE VIEW w AS FROM v;\n",
                    statements = "CREATE VIEW x AS FROM 'b.csv';\nCREATE OR REPLACE VIEW v AS FROM x;\n";
  EXPECT_EQ(edit_script("CREATE VIEW v AS FROM 'a.csv';" + setting + reader, statements).value().text,
            setting + "SET state_ttl = 'off';\n" + statements + setting + reader);
}

TEST(ScriptEdit, ANewTableOrMacroHasTheDialectOfItsEdit) {
  const std::string postgres = "SET dialect = 'postgres';\n", macro = "CREATE MACRO has(a) AS a ? 'k';\n",
                    table = "CREATE TABLE u FROM 'b.csv';\n";
  EXPECT_EQ(edited(macro), "refused");
  EXPECT_EQ(edited(postgres + macro + table), std::string(kScript) + postgres + macro + table);
  EXPECT_EQ(edit_script(postgres + macro, table).value().text,
            postgres + macro + "SET dialect = 'rainstorm';\n" + table);
  EXPECT_EQ(edited("SET state_ttl = '1 day'"), "refused");
}

TEST(ScriptEdit, APreparedChangeOnlyAddsCopiesOfWhatItsViewsNeed) {
  const std::string script =
      "CREATE TABLE t FROM 'a.csv';\nCREATE MACRO m(x) AS x;\nCREATE MATERIALIZED VIEW v AS SELECT m(a) FROM t;\n"
      "CREATE MATERIALIZED VIEW w AS FROM v;\nCREATE MATERIALIZED VIEW other AS FROM v;\n";
  const std::string change = "CREATE OR REPLACE MACRO m(x) AS -x WITH DATA";
  const std::string prepared = edit_script(script, "PREPARE VIEWS w; " + change)->text;
  EXPECT_EQ(prepared, script +
                          "CREATE OR REPLACE MACRO m__rainstorm_pending(x) AS -x;\n"
                          "CREATE  VIEW \"v__rainstorm_pending\" AS SELECT m__rainstorm_pending(a) FROM t;\n"
                          "CREATE MATERIALIZED VIEW \"w__rainstorm_pending\" AS FROM \"v__rainstorm_pending\" AS v;\n");
  EXPECT_EQ(edit_script(prepared, "ROLLBACK PREPARED")->text, script);
  const StatusOr<EditedScript> committed = edit_script(prepared, "COMMIT PREPARED; " + change);
  EXPECT_EQ(committed->text, edit_script(script, change)->text);
  EXPECT_EQ(committed->former_names, FormerNames({{"w", "w__rainstorm_pending"}}));
}

TEST(ScriptEdit, RandomWordsAreRefusedOrGiveAScriptThatParses) {
  const std::vector<std::string> beginnings = {"DROP VIEW ",
                                               "DROP ",
                                               "CREATE ",
                                               "CREATE OR REPLACE VIEW v AS FROM t ",
                                               "CREATE INDEX ON v (a) ",
                                               "PREPARE VIEWS v; CREATE OR REPLACE VIEW v AS FROM t ",
                                               "ALTER VIEW v RENAME ",
                                               "ALTER VIEW v RENAME TO ",
                                               "ALTER VIEW w RENAME a TO "};
  const std::vector<std::string> words = {"v ", "w ", "t ", "VIEW ",      "TABLE ",   "INDEX ",         "AS ", "FROM ",
                                          ";",  ",",  "'",  "IF EXISTS ", "CASCADE ", "WITH DATA ",     "\"",  "--",
                                          "/*", "*/", "\n", "\xff",       ".",        "IF NOT EXISTS ", "(",   ")"};
  std::mt19937 random(71);
  int accepted = 0;
  for (int round = 0; round < 32'000; ++round) {
    std::string statements = beginnings[random() % beginnings.size()];
    for (size_t left = random() % 5; left > 0; --left) statements += words[random() % words.size()];
    const StatusOr<EditedScript> once = edit_script(kScript, statements);
    if (!once.ok()) continue;
    ++accepted;
    const StatusOr<EditedScript> twice = edit_script(once->text, "CREATE VIEW z AS SELECT 1; DROP VIEW z");
    ASSERT_TRUE(twice.ok()) << statements;
    ASSERT_EQ(twice->text, once->text) << statements;
  }
  EXPECT_GT(accepted, 1000);
}

}  // namespace
}  // namespace rs::sql
