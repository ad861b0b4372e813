#include "cli/inspect/draft_error.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "plan/syntax/job_file.h"
#include "plan/syntax/words.h"

namespace rs {
namespace {
std::string place_of(const Json& error) {
  return dumped({error.value("line", 0), error.value("column", 0), error.value("length", 0)});
}

TEST(DraftError, CountsLinesAndCharacters) {
  const std::string text = "stream:ä\n| grep ö wrüng | count";
  for (const std::string_view path : {std::string_view(), kDraftFile}) {
    const Json error = draft_error(error_at(ErrorId::kJobSyntax, text, text.find("wr"), "no", "hint", path), text);
    EXPECT_EQ(place_of(error), "[2,10,5]");
    EXPECT_EQ(text_in(error, "message") + " " + text_in(error, "next"), "no hint");
    EXPECT_FALSE(has(error, "details"));
  }
}

TEST(DraftError, MarksTheEndOfAnIncompleteJob) {
  EXPECT_EQ(place_of(draft_error(error_at(ErrorId::kJobSyntax, "a |", 3, "no", ""), "a |")), "[1,4,1]");
}

TEST(DraftError, FallsBackToWhatTheErrorNames) {
  const std::string text = "stream:in | top 3";
  EXPECT_EQ(place_of(draft_error(make_error(ErrorId::kVerbUse, "`top 3` cannot"), text)), "[1,13,5]");
  EXPECT_EQ(place_of(draft_error(make_error(ErrorId::kVerbUse, "missing"), text, "in")), "[1,8,2]");
  EXPECT_EQ(place_of(draft_error(make_error(ErrorId::kVerbUse, "`other` cannot"), text)), "[0,0,0]");
}
}  // namespace
}  // namespace rs
