#include <gtest/gtest.h>

#include "base/error.h"
#include "operators/aggregate/aggregate.h"
#include "operators/drive_test.h"
#include "operators/options.h"

namespace rs {
namespace {
using Fold = AggregateSpec::Fold;
using Kind = FieldSpec::Kind;

AggregateSpec aggregate_of(const Argv& argv) { return *options_of<AggregateSpec>(*built_in(argv)); }

TEST(ParseVerb, ReadsAggregates) {
  EXPECT_EQ(aggregate_of({"count"}).fold, Fold::kCount);
  EXPECT_EQ(aggregate_of({"count"}).key.kind, Kind::kLine);
  EXPECT_EQ(aggregate_of({"count", "csv:4"}).key.kind, Kind::kCsv);
  EXPECT_EQ(aggregate_of({"sum"}).field.kind, Kind::kLine);
  EXPECT_EQ(aggregate_of({"min", "3"}).field.kind, Kind::kAwk);
  EXPECT_EQ(aggregate_of({"min", "3"}).field.column, 3u);
  EXPECT_EQ(aggregate_of({"max", "csv:4"}).field.kind, Kind::kCsv);
  EXPECT_EQ(aggregate_of({"max", "csv:4"}).fold, Fold::kMax);
  EXPECT_EQ(aggregate_of({"sum", "tsv:1"}).field.kind, Kind::kTsv);
  EXPECT_EQ(aggregate_of({"top", "20"}).limit, 20u);
  EXPECT_EQ(aggregate_of({"distinct"}).fold, Fold::kDistinct);
  EXPECT_EQ(aggregate_of({"avg", "json:.price"}).fold, Fold::kAverage);
  EXPECT_EQ(aggregate_of({"avg", "json:.price"}).field.path, JsonPath{{"price"}});
}

TEST(ParseVerb, ReadsKeys) { EXPECT_EQ(built_in({"by", "csv:4"})->key().value().column, 4u); }

TEST(ParseVerb, SortIsAProgram) { EXPECT_EQ(program_of({"sort", "-k2"}), (Argv{"sort", "-k2"})); }

TEST(ParseVerb, ProgramsReadTheStageBeforeThemAndLines) {
  for (const Argv& argv :
       {Argv{"sort", "other"}, Argv{"sort", "-o", "out"}, Argv{"sort", "-rz"}, Argv{"sort", "--zero-t"},
        Argv{"grep", "-z", "x"}, Argv{"grep", "-r", "x"}, Argv{"cut", "--complement", "-z", "-f1"},
        Argv{"cut", "-z", "-f1"}, Argv{"cut", "-f1", "other"}})
    EXPECT_EQ(error_id(parse_verb(argv).status()), ErrorId::kVerbUse) << shown(argv);
  for (const Argv& argv : {Argv{"sort", "-"}, Argv{"sort", "-t", "o"}, Argv{"sort", "--key", "2"},
                           Argv{"cut", "-f1", "-"}, Argv{"grep", "x", "-"}, Argv{"grep", "-"}})
    EXPECT_TRUE(parse_verb(argv).ok()) << shown(argv);
}

TEST(ParseVerb, RefusesWrongUseWithTheRightForm) {
  for (const Argv& argv : {Argv{"identity", "x"},
                           Argv{"words", "x"},
                           Argv{"count", "3", "4"},
                           Argv{"sum", "1", "2"},
                           Argv{"top"},
                           Argv{"top", "0"},
                           Argv{"top", "many"},
                           Argv{"by"},
                           Argv{"by", "0"},
                           Argv{"by", "csv:"},
                           Argv{"by", "csv:-1"},
                           Argv{"by", "4294967296"},
                           Argv{"max", "x"},
                           Argv{"by", "json:user"},
                           Argv{"transform"},
                           Argv{"transform", "1,2"},
                           Argv{"transform", "csv:"},
                           Argv{"transform", "csv:1,"},
                           Argv{"transform", "csv:0"},
                           Argv{"transform", "csv:10001"},
                           Argv{"transform", "csv:1,,2"}}) {
    const Status status = parse_verb(argv).status();
    ASSERT_EQ(error_id(status), ErrorId::kVerbUse) << shown(argv);
    EXPECT_NE(report_of(status).message.find(argv[0]), std::string::npos);
    EXPECT_EQ(report_of(status).details.back().first, "next");
  }
}

TEST(ParseVerb, RefusesABrokenPatternWithWhatItsProgramSays) {
  const std::pair<Argv, const char*> rows[] = {
      {{"grep", "-E", "("}, "`grep`: invalid pattern `(`: Unmatched ( or \\("},
      {{"grep", "a["}, "`grep`: invalid pattern `a[`: "},
      {{"grep", "-e", "\\(a\\)\\1", "-e", "x\n[b-a]"}, "`grep`: invalid pattern `[b-a]`: Invalid range end"},
      {{"grep", "-i", "\\1"}, "Invalid back reference"},
      {{"replace", "-E", "*", "x"}, "`replace`: invalid pattern `*`: Invalid preceding regular expression"},
      {{"replace", "-E", "a{2,1}", "x"}, "Invalid content of \\{\\}"},
  };
  for (const auto& [argv, message] : rows) {
    const Status status = parse_verb(argv).status();
    ASSERT_EQ(error_id(status), ErrorId::kVerbUse) << shown(argv);
    EXPECT_NE(report_of(status).message.find(message), std::string::npos) << report_of(status).message;
    EXPECT_NE(report_of(status).details.back().second.find("plain text"), std::string::npos);
  }
  EXPECT_TRUE(built_in({"grep", "-F", "("})) << "plain text has no faults";
  EXPECT_FALSE(program_of({"grep", "-E", "*(a)\\1"}).empty()) << "odd, but grep takes it";
  EXPECT_FALSE(program_of({"replace", "-E", "\\c(", "x"}).empty()) << "one character for sed";
}

TEST(ParseVerb, ReservesWords) {
  for (const char* word : {"lines", "csv"}) {
    const Status status = parse_verb(Argv{word}).status();
    ASSERT_EQ(error_id(status), ErrorId::kReservedWord);
    EXPECT_NE(report_of(status).details.back().second.find(std::string("exec ") + word), std::string::npos);
  }
}

TEST(Options, FollowGetopt) {
  const Argv args = {"-iv", "one", "-e", "-x", "-ewhat", "--", "-n"};
  const Options options = read_options(args, "ivxe:");
  EXPECT_EQ(options.operands, (Argv{"one", "-n"}));
  EXPECT_EQ(options.set, (std::vector<std::pair<char, std::string>>{{'i', ""}, {'v', ""}, {'e', "-x"}, {'e', "what"}}));
  EXPECT_TRUE(options.unknown.empty());
  EXPECT_EQ(read_options(Argv{"-i", "--max-count=3"}, "i").unknown, "--max-count");
  EXPECT_EQ(read_options(Argv{"-iq"}, "i").unknown, "-q");
  EXPECT_EQ(read_options(Argv{"-e"}, "e:").without_value, 'e');
  EXPECT_EQ(read_options(Argv{"-"}, "i").operands, Argv{"-"});
}
}  // namespace
}  // namespace rs
