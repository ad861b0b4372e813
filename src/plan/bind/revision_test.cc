// A job of revision 0 may run on older nodes, and replays what an older version has computed.
#include <gtest/gtest.h>

#include "absl/strings/str_join.h"
#include "plan/plan.h"
#include "plan/released/known_faults.h"
#include "plan/sample/recognize.h"
#include "plan/stored/stored_plan.h"

namespace rs {
namespace {
StatusOr<std::string> plan_at_revision(uint32_t revision, std::string_view text, const std::string& sample = "") {
  JobSpec job = parse_job(text).value();
  job.revision.number = revision;
  if (job.source.format != TableFormat::kNone)
    job.source.table = recognize_table(job, 1, [&](size_t) { return TableSample{"in", sample, true}; }).value();
  RS_ASSIGN_OR_RETURN(plan, plan_job(job, {}, {.cores = 1}));
  return encode_plan({plan.segments[0]});
}

void expect_only_in_new_plans(std::string_view word, std::string_view job) {
  EXPECT_EQ(plan_at_revision(0, job).value().find(word), std::string::npos) << job;
  EXPECT_NE(plan_at_revision(1U, job).value().find(word), std::string::npos) << job;
}

std::string faults_of_release_050(std::string_view text, const std::string& sample = "") {
  JobSpec job = parse_job(text).value();
  job.revision.number = kRevision050;
  if (job.source.format != TableFormat::kNone)
    job.source.table = recognize_table(job, 1, [&](size_t) { return TableSample{"in", sample, true}; }).value();
  return absl::StrJoin(known_fault_warnings(job, plan_job(job, {}, {.cores = 1}).value().segments[0]), "\n");
}

TEST(Revision, OlderJobsWarnOfListsWithALimit) {
  for (const char* stage :
       {"stats list(line, 50)", "stats string_agg(line, ',', 50)", "set l = list(line, 50) over ()"})
    EXPECT_TRUE(faults_of_release_050(std::string("stdin: | ") + stage).contains("is cut at 1 MiB")) << stage;
  EXPECT_EQ(faults_of_release_050("stdin: | stats list(line), string_agg(line, ',')"), "");
}

TEST(Revision, OlderJobsWarnOfHeadersWithTwoColumns) {
  EXPECT_TRUE(faults_of_release_050("csv:- | count", "city,n\nOslo,1\n").contains("a changed header"));
  EXPECT_EQ(faults_of_release_050("csv:- | count", "city,n,m\nOslo,1,2\n"), "");
  EXPECT_EQ(faults_of_release_050("csv:- header=none | count", "Oslo,1\n"), "");
}

TEST(Revision, OlderJobsWarnOfUnguardedSourcesAndSinks) {
  const auto faults_of = [](std::string_view text) {
    JobSpec job = parse_job(text).value();
    Graph graph;
    job.revision.number = graph.revision = kRevision050;
    return absl::StrJoin(known_fault_warnings(job, graph), "\n");
  };
  EXPECT_TRUE(faults_of("tail:hydfs:logs/ | count").contains("a file is removed"));
  EXPECT_TRUE(faults_of("tail:s3://logs/ from=latest | count").contains("an upload in parts"));
  EXPECT_TRUE(faults_of("json:in > avro:kafka://prod/out").contains("the default of a field"));
  EXPECT_TRUE(faults_of("kafka://prod/in | count").contains("is truncated and grows again"));
  EXPECT_TRUE(faults_of("postgres://shop/orders changes=events replay=partition > json:kafka://prod/out")
                  .contains("partitions that a topic gains"));
  EXPECT_EQ(faults_of("hydfs:logs/ | count"), "");
  EXPECT_EQ(faults_of("tail:s3://logs/ | count > json:kafka://prod/out"), "");
}

TEST(Revision, OlderJobsReadTimesAsBefore) {
  expect_only_in_new_plans("strptime_without_year", "stdin: | window 1d on strptime(line, '%b %d') | count");
  expect_only_in_new_plans("field(2)", "stdin: | window 1m on 1 | count");
  EXPECT_FALSE(plan_at_revision(0, "stdin: | select strptime_without_year(line, '%b %d')").ok());
}

TEST(Revision, OlderJobsCompareAddressesAsBefore) {
  expect_only_in_new_plans("enclosing_range", "stdin: | where 1=10.0.0.0/8");
  expect_only_in_new_plans("enclosing_range", "stdin: | parse combined | where client=10.0.0.0/8");
  expect_only_in_new_plans("order_addresses", "stdin: | where line between '::1' and '::2'");
}

TEST(Revision, OlderJobsSortWithTheProgram) {
  const std::string_view job = "stdin: | sort length(line)";
  EXPECT_NE(plan_at_revision(0, job).value().find("order_key"), std::string::npos);
  EXPECT_EQ(plan_at_revision(1U, job).value().find("order_key"), std::string::npos);
}

TEST(Revision, OlderJobsMayStillMerge) { EXPECT_TRUE(plan_at_revision(0, "stdin: | sort -ms").ok()); }

TEST(Revision, OlderJobsHaveNeitherSpacesNorFields) {
  for (const uint32_t revision : {0U, 1U}) {
    EXPECT_EQ(plan_at_revision(revision, "csv:- separator=space | count", "a b\n1 2\n").ok(), revision > 0);
    EXPECT_EQ(plan_at_revision(revision, "csv:- | sum b", "#Fields: a b\n7\t2\n").ok(), revision > 0);
  }
}

TEST(Revision, OlderJobsDoNotFlattenRecords) {
  for (const uint32_t revision : {0U, 1U})
    EXPECT_EQ(plan_at_revision(revision, "json:- > csv:-", R"({"a":{"b":1}})").ok(), revision > 0);
}
}  // namespace
}  // namespace rs
