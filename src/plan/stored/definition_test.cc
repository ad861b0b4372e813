#include "plan/stored/definition.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "base/error.h"
#include "plan/stored/identity.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
JobSpec with_query(JobSpec job) {
  const auto script = std::make_shared<const QueryScript>(QueryScript{"SELECT a\nFROM t WHERE a > 1", "q.sql"});
  const DataType version{.kind = DataType::Kind::kText,
                         .name = "v",
                         .is_inferred = true,
                         .collation = DataType::Collation::kVersions,
                         .spelling = DataType::Spelling::kVarious};
  const DataType columns{.kind = DataType::Kind::kStruct,
                         .children = {version, DataType::list(DataType::decimal(10, 2)).named("prices")}};
  const StageOrigin origin{script, 22, "WHERE a > 1 (q.sql:2:14)", {{"a", "a (q.sql:2:14)"}}};
  add_query_facts({std::make_shared<const JobQuery>(JobQuery{{{"csv:t.csv", columns}}}),
                   {nullptr, std::make_shared<const StageOrigin>(origin)}},
                  &job);
  return job;
}

TEST(StoredDefinition, IsTheJobThatWasParsed) {
  for (const char* line :
       {"file:a*.txt file:'b*' | 2-4x words | 3x exec count | grep -c x > file:out",
        "csv:a.csv header=none | builtin limit 3 | operator --rows --event-time t --delay 1s ./op",
        "parquet:a.parquet | tee (where a > 1 > result:big) | join left (result:big | select k) on k "
        "| union json:b.jsonl | also (file:c | count > csv:c.csv separator=tab) > json:'out/{day}/'",
        "json:kafka://k/t changes=upserts key=id > postgres://db/d/t"}) {
    StatusOr<JobSpec> job = parse_job(line);
    ASSERT_TRUE(job.ok()) << job.status();
    StatusOr<JobSpec> read = decode_definition(encode_definition(*job));
    ASSERT_TRUE(read.ok()) << line << read.status();
    EXPECT_EQ(one_line(*read), one_line(*job));
    for (JobSpec* const each : {&*job, &*read}) fix_parallelism(nullptr, 1, each);
    EXPECT_EQ(identity_of(*read, "/").text(), identity_of(*job, "/").text());
  }
}

TEST(StoredDefinition, KeepsTheScriptAndTheSampledTypes) {
  const JobSpec job = with_query(parse_job("csv:t.csv | grep x | where (a > 1)").value());
  const JobSpec read = decode_definition(encode_definition(job)).value();
  EXPECT_EQ(read.query->sampled_types, job.query->sampled_types);
  EXPECT_EQ(read.stages[0].origin, nullptr);
  EXPECT_EQ(read.stages[1].text, "WHERE a > 1 (q.sql:2:14)");
  EXPECT_EQ(read.stages[1].origin->labels, job.stages[1].origin->labels);
  const StageOrigin& origin = *read.stages[1].origin;
  EXPECT_EQ(report_of(origin.script->error_at(origin.offset, make_error(ErrorId::kNoColumn, "no"))).message,
            "q.sql:2:14: no");
}

TEST(StoredDefinition, GivesItsOriginsOnlyToTheSameStages) {
  const JobSpec earlier = with_query(parse_job("csv:t.csv | grep x | where (a > 1)").value());
  JobSpec same = parse_job("csv:t.csv | grep x | where (a > 1)").value();
  JobSpec other = parse_job("csv:t.csv | grep x | where (a > 2)").value();
  for (JobSpec* const job : {&same, &other}) inherit_query(earlier, job);
  EXPECT_TRUE(has_same_scripts(earlier, same));
  EXPECT_EQ(other.stages[1].origin, nullptr);
  EXPECT_EQ(other.query, earlier.query);
}

TEST(StoredDefinition, RefusesWhatItCannotRead) {
  const JobSpec job = with_query(parse_job("csv:t.csv | grep x | where (a > 1)").value());
  JobSpec shorter = parse_job("csv:t.csv | grep x").value();
  EXPECT_EQ(error_id(decode_query(encode_query(query_facts_of(job)), &shorter)), ErrorId::kStateDamaged);
  EXPECT_EQ(error_id(decode_definition(encode_definition(job) + "\x78\x01").status()), ErrorId::kJournalFormat);
  shorter.stages[0].branch = 1;
  EXPECT_EQ(error_id(decode_definition(encode_definition(shorter)).status()), ErrorId::kStateDamaged);
}

TEST(QueryScript, CountsLinesAfterTheDefinitionsOfAPrompt) {
  const QueryScript script{"SET a = 1;\nSET b = 2;\nSELECT 'é',\n x", "", 22};
  const std::map<size_t, std::string> expected = {{15, "query:2:5"}, {33, "query:1:11"}, {36, "query:2:2"}};
  EXPECT_EQ(script.places_of({15, 33, 36}), expected);
}
}  // namespace
}  // namespace rs
