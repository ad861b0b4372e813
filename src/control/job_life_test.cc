#include "control/job_life.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "control/process_report.h"

namespace rs {
namespace {
class JobLifeTest : public testing::Test {
 protected:
  JobLifeTest() { assign_processes(&record_, 2, nodes_, {}); }
  void stop(bool older_nodes = false) {
    const JobRecord running = record_;
    RS_CHECK(stop_job(&record_, false, kSecond), "the job was running");
    record_.totals = {.tuples_in = 90, .tuples_out = 80};
    keep_state(running, older_nodes, &record_);
    RS_CHECK(decode_record(encode_record(record_)).value() == record_, "the record keeps all that a resume needs");
  }

  const std::vector<Uuid> nodes_ = {{1, 1}, {2, 2}};
  JobRecord record_{.id = "j1", .spec = {7, 7}};
};

TEST_F(JobLifeTest, AStoppedJobKeepsItsStateForTheStatedTime) {
  record_.keep_state_ms = 5'000;
  stop();
  ASSERT_TRUE(is_resumable(record_));
  EXPECT_EQ(record_.kept->until_wall_ns, 6 * kSecond);
}

TEST_F(JobLifeTest, AHugeRetentionDoesNotOverflow) {
  record_.keep_state_ms = UINT64_MAX;
  stop();
  EXPECT_GT(record_.kept->until_wall_ns, record_.ended_wall_ns);
}

// An older leader deletes the state of every ended job whose record it can read.
TEST_F(JobLifeTest, AResumableRecordIsInAFormatThatOlderLeadersCannotRead) {
  stop();
  EXPECT_EQ(encode_record(record_).front(), 4);
  remove_job(&record_);
  EXPECT_EQ(encode_record(record_).front(), 1);
  EXPECT_TRUE(is_removed(record_));
  EXPECT_FALSE(is_resumable(record_));
}

TEST_F(JobLifeTest, OlderNodesMakeAStopFinalUnlessTheyNeverSawTheJob) {
  JobRecord recent = record_;
  recent.recent_plan = true;
  stop(true);
  EXPECT_FALSE(is_resumable(record_));
  record_ = recent;
  stop(true);
  EXPECT_TRUE(is_resumable(record_));
}

TEST_F(JobLifeTest, AResumeOutranksTheFenceAndKeepsThePendingLayout) {
  record_.totals.tuples_out = 30;
  record_.processes[0].failures = 3;
  ASSERT_TRUE(change_layout(&record_, {{8, 8}, 5}));
  stop();
  const Incarnation fence = fence_incarnation(record_);
  resume_job(&record_, std::nullopt, nodes_, {});
  for (const Assignment& process : record_.processes) {
    EXPECT_GT(process.incarnation, fence);
    EXPECT_EQ(process.failures, 0U);
  }
  EXPECT_TRUE(pauses(record_));
  EXPECT_EQ(record_.totals, JobTotals{.tuples_out = 30}) << "the tasks of this layout report their own counts again";
  EXPECT_EQ(record_.minted, record_.former_processes + record_.processes.size()) << "a resume is not a restart";
}

TEST_F(JobLifeTest, AnAmendedPlanReplacesThePendingLayoutAndMayAddAProcess) {
  ASSERT_TRUE(change_layout(&record_, {{8, 8}, 5}));
  stop();
  resume_job(&record_, AmendedPlan{{9, 9}, 3}, nodes_, {});
  EXPECT_EQ(record_.spec, (Uuid{9, 9}));
  EXPECT_EQ(record_.layout, 1U);
  EXPECT_EQ(record_.processes.size(), 3U);
  EXPECT_TRUE(record_.first_spec_amended);
  EXPECT_FALSE(record_.next);
}

TEST_F(JobLifeTest, EveryFieldOfTheFourthFormatIsKept) {
  record_.retry_for_ms = 0;
  record_.processes[1].failing_since_wall_ns = 5;
  record_.next = {{8, 8}, 5, PlanChange{.text = "new"}};
  record_.secret = {3, 4};
  record_.first_spec_amended = record_.recent_plan = true;
  stop();
  const std::string bytes = encode_record(record_);
  for (size_t size = 0; size < bytes.size(); ++size) EXPECT_FALSE(decode_record(bytes.substr(0, size)).ok()) << size;
}

ProcessReport after_transport(const ProcessReport& report, char format) {
  std::string bytes;
  encode_report(report, &bytes);
  EXPECT_EQ(bytes.front(), format);
  ByteReader in(bytes);
  ProcessReport decoded;
  EXPECT_TRUE(decode_report(&in, &decoded));
  return decoded;
}

TEST(FailureKindTest, OlderFormatsCarryWhatTheyCan) {
  ProcessReport report{.failure = "bad line", .failure_kind = FailureKind::kPermanent};
  EXPECT_EQ(after_transport(report, 4), report);
  drop_recent_fields(&report);
  EXPECT_EQ(after_transport(report, 1).failure_kind, FailureKind::kTransient);
  report.failure = "./op failed on over 100 lines in a row, so no line is to blame";
  drop_recent_fields(&report);
  EXPECT_EQ(after_transport(report, 1).failure_kind, FailureKind::kEveryLine);
}

TEST(FailureKindTest, ErrorsInTheDataOrThePlanArePermanent) {
  for (const ErrorId id : {ErrorId::kDataLoss, ErrorId::kNondeterminism, ErrorId::kNotANumber, ErrorId::kStreamExpired,
                           ErrorId::kLineTooLong, ErrorId::kLineGrows, ErrorId::kProgramStart})
    EXPECT_EQ(failure_kind_of(make_error(id, "failed")), FailureKind::kPermanent) << error_row(id).title;
  for (const ErrorId id : {ErrorId::kProgramFailed, ErrorId::kRequirements, ErrorId::kIo, ErrorId::kNoSpace})
    EXPECT_EQ(failure_kind_of(make_error(id, "failed")), FailureKind::kTransient) << error_row(id).title;
}
}  // namespace
}  // namespace rs
