#include "plan/bind/lookup_tables.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "format/pack.h"
#include "io/sim/world.h"
#include "operators/join/lookup/lookup.h"

namespace rs {
namespace {
class LookupTablesTest : public testing::Test {
 protected:
  Status read(const std::string& content, const std::string& stage) {
    world_.disk.put("/t", content);
    RS_ASSIGN_OR_RETURN(job, parse_job("file:in | parse json | " + stage));
    job_ = std::move(job);
    return read_lookup_tables(process_.directory.get(), &job_);
  }
  const LookupTable& table() const {
    RS_CHECK(job_.stages.back().table != nullptr, "the table was read");
    return *job_.stages.back().table;
  }
  std::string outline() const {
    std::string text;
    for (const LookupTable::Column& column : table().columns) text += column.name + " ";
    return text + std::to_string(std::ranges::count(table().rows, '\n'));
  }

  io::SimWorld world_{1};
  io::SimProcess process_ = world_.boot();
  JobSpec job_;
};

TEST_F(LookupTablesTest, ATableIsDetectedLikeASource) {
  ASSERT_TRUE(read(gzipped("rate;Code;note\r\n1,5;USD;\"a\nb\"\r\n2,5;GBP;c"), "lookup csv:/t on currency=code").ok());
  EXPECT_EQ(outline(), "rate note 2");
  EXPECT_EQ(table().columns[0].mark, DecimalMark::kComma);
  ASSERT_TRUE(read(R"([{"a": 1, "b": {"c": 2}}, {"d": 3, "a": 2}, {"b": 4}])", "lookup json:/t on a").ok());
  EXPECT_EQ(outline(), "b d 2");
}

TEST_F(LookupTablesTest, AKeyHasOneRow) {
  ASSERT_TRUE(read("id,name\n1,a\n2,b\n1,a\n,c\n,d\n", "lookup csv:/t on id").ok());
  EXPECT_EQ(outline(), "name 2");
  EXPECT_EQ(error_id(read("id,name\n1,a\n1,b\n", "lookup csv:/t on id")), ErrorId::kLookupTable);
  EXPECT_TRUE(read("id,name,n\n1,a,5\n1,b,6\n", "lookup csv:/t on id, name").ok());
}

TEST_F(LookupTablesTest, ARepeatedKeyIsFoundAmongManyLargeOnes) {
  std::string table = "id\n";
  for (int64_t i = -3000; i < 3000; ++i) table += std::to_string(i * 100'000'007) + "\n";
  ASSERT_TRUE(read(table, "lookup csv:/t add=all on id").ok());
  EXPECT_EQ(outline(), "id 6000");
  for (const char* const key : {"-300000021000\n", "100000007.0\n"})
    EXPECT_EQ(error_id(read(table + key, "lookup csv:/t add=all on id")), ErrorId::kLookupTable) << key;
}

TEST_F(LookupTablesTest, WhatCannotBeATableIsRefused) {
  EXPECT_EQ(error_id(read("id,name\n1,a\n", "lookup csv:/t header=1 on key")), ErrorId::kNoColumn);
  EXPECT_EQ(error_id(read("", "lookup csv:/missing on id")), ErrorId::kNoInput);
  for (const char* stage : {"lookup csv:- on id", "lookup csv:hydfs:t on id", "lookup csv:/t on id, name"})
    EXPECT_EQ(error_id(read("id,name\n1,a\n", stage)), ErrorId::kLookupTable) << stage;
  EXPECT_EQ(error_id(read(std::string(kMostLookupBytes + 1, 'x'), "lookup csv:/t on id")), ErrorId::kLookupTable);
  for (const char* stage :
       {"lookup", "lookup t.csv on id", "lookup csv:/t", "lookup csv:/t on", "lookup csv:/t on a=b=c"})
    EXPECT_EQ(error_id(read("", stage)), ErrorId::kVerbUse) << stage;
}

TEST_F(LookupTablesTest, APinNamesTheContent) {
  ASSERT_TRUE(read("id,name\n1,a\n", "lookup csv:/t on id").ok());
  const std::string pin = job_.stages.back().reads, encoded = encode_lookup_table(table());
  ASSERT_TRUE(read("id,name\n1,b\n", "lookup csv:/t on id").ok());
  EXPECT_NE(job_.stages.back().reads, pin);
  EXPECT_EQ(error_id(restore_lookup_table(pin, encode_lookup_table(table()), &job_.stages.back())),
            ErrorId::kStateDamaged);
  ASSERT_TRUE(restore_lookup_table(pin, encoded, &job_.stages.back()).ok());
  EXPECT_EQ(encode_lookup_table(table()), encoded);
}
}  // namespace
}  // namespace rs
