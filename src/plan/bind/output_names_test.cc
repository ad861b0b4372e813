#include "plan/bind/output_names.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "engine/task/packed_output.h"
#include "plan/plan.h"

namespace rs {
namespace {
Graph graph_of_revision(const std::string& text, uint32_t revision) {
  JobSpec job = parse_job(text).value();
  job.revision.number = revision;
  return plan_job(job, {}, {.cores = 1, .state = true}).value().segments.at(0);
}

TEST(OutputNames, AJobOfAnEarlierRevisionStaysPlainAndKeepsItsNames) {
  const std::string text = "file:in | tee (> file:b.xlsx) > file:out.gz";
  const Graph earlier = graph_of_revision(text, kRevision040);
  EXPECT_EQ(packing_of_sink(*earlier.tasks.back().sink, earlier.rules()), Packing::kNone);
  EXPECT_TRUE(check_output_names(parse_job(text).value(), &earlier).ok());
  EXPECT_EQ(error_id(check_output_names(parse_job(text).value(), nullptr)), ErrorId::kBadSink);
  for (const char* added : {"file:c.gz", "file:c.xz", "json:c.zst/{line}/"}) {
    const JobSpec updated = parse_job(std::string("file:in | tee (> ") + added + ") > file:out.gz").value();
    EXPECT_EQ(error_id(check_output_names(updated, &earlier)), ErrorId::kBadSink) << added;
  }
}

TEST(OutputNames, TheRecordOfACompressedEpochHasItsBytes) {
  EXPECT_EQ(graph_of_revision("file:in > file:out.gz", kRevision040).tasks.back().sink->mode, SinkMode::kAppendLean);
  EXPECT_EQ(graph_of_revision("file:in > file:out.gz", kCurrentRevision).tasks.back().sink->mode, SinkMode::kAppend);
}

TEST(OutputNames, OnlyTheNamesOfFilesCount) {
  for (const char* sink : {"stream:a.gz", "kafka://broker/a.avro", "parquet:a.gz/", "json:a.zip/{line}/"}) {
    const JobSpec job = parse_job(std::string("file:in > ") + sink).value();
    EXPECT_TRUE(check_output_names(job, nullptr).ok() && !has_packed_output(job)) << sink;
  }
  EXPECT_EQ(output_packing(parse_job("file:in > s3://bucket/out.zst/").value().sink), Packing::kZstd);
}
}  // namespace
}  // namespace rs
