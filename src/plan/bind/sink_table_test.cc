#include "plan/bind/sink_table.h"

#include <gtest/gtest.h>

#include "absl/strings/str_join.h"
#include "base/error.h"
#include "plan/bind/bind.h"

namespace rs {
namespace {
StatusOr<LogicalPlan> stages_into_table(const std::string& stages, const std::string& options = "") {
  RS_ASSIGN_OR_RETURN(job, parse_job("file:in | " + stages + " > postgres://db/t " + options));
  return bind_job(job);
}

// Ends with "!" if the planner warns that the key is lost.
std::string key_of_table(const std::string& stages, const std::string& options = "") {
  const StatusOr<LogicalPlan> planned = stages_into_table(stages, options);
  if (!planned.ok()) return planned.status().ToString();
  const bool warns = absl::StrJoin(planned->notes, "").find("rows are appended") != std::string::npos;
  return absl::StrJoin(decode_table_shape(planned->sink().layout.table_shape).value().key, ",") + (warns ? "!" : "");
}

TEST(SinkTable, TheKeyComesFromTheLastAggregateDedupOrBy) {
  const std::pair<const char*, const char*> cases[] = {
      {"where a > 1", ""},
      {"stats n=count()", ""},
      {"by a | count", "a"},
      {"by a, b | stats n=count() | where n > 1 | set m = n + 1 | top 3 n | sort n", "a,b"},
      {"window 1m on t | by a | count", "window_start,window_end,a"},
      {"window 1m on t | count", "window_start,window_end"},
      {"window 1m on t | by a | count | by window_end | sum count", "window_end"},
      {"window 1m on t | by a | count | by a", "a"},
      {"distinct a, b", "a,b"},
      {"by a", "a"},
      {"by a | grep x", "a"},
      {"by a | top 3 b", ""},
      {"by a | dedup keep=last", "a"},
      {"dedup a, b keep=last | select b, a, t", "a,b"},
      {"window 1m on t | dedup a", "window_start,window_end,a"},
      {"dedup a within 1h of t", ""},
      {"by a | count | select n = count, k = a", "k"},
      {"by a | count | grep x", "a"},
      {"by a, b | count | select a, count", "!"},
      {"by a | count | set a = lower(a)", "!"},
      {"by a | count | replace x y", "!"},
      {"window 1m on t | by a | count | select a, count", "!"},
  };
  for (const char* parse : {"parse json | ", "parse csv a,b,t | "})
    for (const auto& [stages, key] : cases)
      EXPECT_EQ(key_of_table(parse + std::string(stages)), key) << parse << stages;
  for (const char* stages : {"words | count", "cut -f1 | count"}) EXPECT_EQ(key_of_table(stages), "line") << stages;
}

TEST(SinkTable, SettingsReplaceTheKey) {
  EXPECT_EQ(key_of_table("parse csv a,b | by a | count", "mode=append"), "");
  EXPECT_EQ(key_of_table("parse csv a,b | by a, b | count | select a, count", "key=A"), "a");
  EXPECT_EQ(error_id(stages_into_table("parse csv a,b", "key=c").status()), ErrorId::kNoColumn);
  EXPECT_EQ(error_id(stages_into_table("parse csv a,b", "key=a mode=append").status()), ErrorId::kBadSink);
  EXPECT_EQ(error_id(stages_into_table("parse json | by user.id").status()), ErrorId::kBadSink);
}

TEST(SinkTable, TheShapeHasThePlannedTypes) {
  const TableShape shape =
      decode_table_shape(
          stages_into_table("parse json | window 1m on t | by a | count").value().sink().layout.table_shape)
          .value();
  std::vector<DataType::Kind> types;
  for (const TableShape::Column& column : shape.columns) types.push_back(column.type.kind);
  using enum DataType::Kind;
  EXPECT_EQ(types, (std::vector{kTimestampUtc, kTimestampUtc, kAny, kInt64}));
  EXPECT_FALSE(shape.open);
  EXPECT_TRUE(decode_table_shape(stages_into_table("parse json").value().sink().layout.table_shape).value().open);
}
}  // namespace
}  // namespace rs
