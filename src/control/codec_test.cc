#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/error.h"
#include "control/test_jobs.h"

namespace rs {
namespace {
std::string bytes_of(const JobRecord& record) { return encode_record(record); }
std::string bytes_of(const ProcessReport& report) {
  std::string bytes;
  encode_report(report, &bytes);
  return bytes;
}
std::string bytes_of(const NodeReport& report) { return encode(report); }
std::string bytes_of(const JobUpdate& update) { return encode(update); }

bool read(std::string_view bytes, JobRecord* record) {
  StatusOr<JobRecord> decoded = decode_record(bytes);
  if (decoded.ok()) *record = *std::move(decoded);
  return decoded.ok();
}
bool read(std::string_view bytes, ProcessReport* report) {
  ByteReader in(bytes);
  return decode_report(&in, report) && in.done();
}
bool read(std::string_view bytes, NodeReport* report) { return decode(bytes, report); }
bool read(std::string_view bytes, JobUpdate* update) { return decode(bytes, update); }

// What is written is read; no part of it is; and damaged bytes are refused, or are the one encoding of another value.
template <class Value>
void try_codec(RandomJobs* random, const Value& value) {
  const std::string bytes = bytes_of(value);
  Value again;
  ASSERT_TRUE(read(bytes, &again));
  EXPECT_EQ(again, value);
  for (size_t size = 0; size < bytes.size(); ++size) {
    Value part;
    EXPECT_FALSE(read(std::string_view(bytes).substr(0, size), &part)) << size;
  }
  Value longer;
  EXPECT_FALSE(read(bytes + '\0', &longer));
  const std::string damaged = random->damaged(bytes);
  Value other;
  if (read(damaged, &other)) {
    EXPECT_EQ(bytes_of(other), damaged);
  }
}

TEST(ControlCodec, WhatIsWrittenIsReadAndNothingElse) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    RandomJobs random(seed);
    try_codec(&random, random.record());
    try_codec(&random, random.report());
    try_codec(&random, random.node_report());
    try_codec(&random, random.update());
  }
}

// Clusters have records in their meta stores that were written before jobs could change their layout.
TEST(ControlCodec, ARecordOfTheFirstFormatIsRead) {
  std::string bytes = "\1\2j7";  // format, id
  put_uuid(&bytes, {1, 2});
  for (const char field : std::initializer_list<char>{1, 'a', 0, 0, 1, 1, 1, 6, 0, 1, 'o', 5, 9, 0, 0, 0, 0, 1})
    bytes.push_back(field);
  put_uuid(&bytes, {3, 4});
  for (const char field : std::initializer_list<char>{1, 0, 2}) bytes.push_back(field);
  JobRecord record{.id = "j7", .spec = {1, 2}, .text = "a", .minted = 1, .submitted_wall_ns = 3};
  record.processes = {{{3, 4}, Incarnation(1), 0, Epoch(2)}};
  record.output = "o";
  record.output_begin = 5;
  record.input_bytes = 9;
  const StatusOr<JobRecord> read = decode_record(bytes);
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(*read, record);
  EXPECT_EQ(encode_record(record), bytes) << "and nodes of that version read it as long as its layout stays";
}

TEST(ControlCodec, OnlyLiveJobsNeedTheThirdFormat) {
  JobRecord record{.id = "j1", .minted = 1, .processes = {{{1, 1}, Incarnation(1)}}};
  record.sink = "stream";
  record.endless = true;
  EXPECT_EQ(encode_record(record)[0], 3);
  EXPECT_EQ(decode_record(encode_record(record)).value(), record);
  ProcessReport report{.job = "j1", .incarnation = Incarnation(1)}, read;
  report.lag_bytes = 7;
  report.expiring_bytes = 5;
  std::string bytes;
  encode_report(report, &bytes);
  ByteReader in(bytes);
  ASSERT_TRUE(decode_report(&in, &read));
  EXPECT_EQ(bytes[0], 3);
  EXPECT_EQ(read.lag_bytes, 7u);
  EXPECT_EQ(read.expiring_bytes, 5u);
}

TEST(ControlCodec, EventTimeNeedsTheFifthFormat) {
  JobRecord record{.id = "j1", .minted = 1, .processes = {{{1, 1}, Incarnation(1)}}};
  record.totals.late_rows = 3;
  record.totals.ahead_rows = 4;
  EXPECT_EQ(encode_record(record)[0], 5);
  EXPECT_EQ(decode_record(encode_record(record)).value(), record);
  ProcessReport report{.job = "j1", .incarnation = Incarnation(1)}, read;
  report.time = {kNoWatermark, "a.log", HoldReason::kDisconnected, 3, 4, 2, true};
  std::string bytes;
  encode_report(report, &bytes);
  ByteReader in(bytes);
  ASSERT_TRUE(decode_report(&in, &read));
  EXPECT_EQ(read, report);
}

TEST(ControlCodec, ARecordWithImpossibleIncarnationsIsDamaged) {
  JobRecord record{.id = "j1", .minted = 2, .processes = {{{1, 1}, Incarnation(1)}, {{1, 1}, Incarnation(2)}}};
  std::string node;
  put_uuid(&node, {1, 1});
  const auto with = [&](char first, char second) {  // the incarnations of both processes, which follow their node
    std::string bytes = encode_record(record);
    const size_t at = bytes.find(node);
    bytes[bytes.find(node, at + 1) + kUuidBytes] = second;
    bytes[at + kUuidBytes] = first;
    return decode_record(bytes);
  };
  EXPECT_EQ(*with(1, 2), record);
  EXPECT_TRUE(with(2, 1).ok());
  EXPECT_EQ(error_id(with(2, 2).status()), ErrorId::kStateDamaged) << "two processes have one";
  EXPECT_EQ(error_id(with(1, 3).status()), ErrorId::kStateDamaged) << "it was never minted";
  EXPECT_EQ(error_id(with(0, 2).status()), ErrorId::kStateDamaged) << "0 is none";
}

TEST(ControlCodec, ARecordKeepsItsQueryAndThatOfItsUpdate) {
  JobRecord record{.id = "j1", .text = "a"};
  record.next = NextLayout{{1, 2}, 1, PlanChange{"b", {}, "SELECT 2"}};
  EXPECT_EQ(decode_record(encode_record(record)).value(), record);
  record.sql = "SELECT 1";
  EXPECT_EQ(decode_record(encode_record(record)).value(), record);
  record.next->update->facts = {7, {"stream"}, {"http", "hydfs"}, true, false, true, {"hydfs:a"}, {"a.py"}, "ts"};
  EXPECT_EQ(decode_record(encode_record(record)).value(), record);
  record.facts = {.digest = 8, .has_changing_rows = true};
  EXPECT_EQ(decode_record(encode_record(record)).value(), record);
}

TEST(ControlCodec, ALargeJobFitsInTheMetaStore) {
  JobRecord record{.id = "j123456", .spec = {UINT64_MAX, 1}, .text = std::string(kMostRecordText, 'x')};
  record.reason = record.sql = record.text;
  record.minted = 100'000;
  for (uint64_t i = 0; i < 2000; ++i)
    record.processes.push_back({{i, i}, Incarnation(record.minted - i), 3, Epoch(uint64_t{1} << 34)});
  EXPECT_LE(encode_record(record).size(), io::kMaxMetaValueBytes);
}
}  // namespace
}  // namespace rs
