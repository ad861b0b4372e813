#include "control/shipment.h"

#include <gtest/gtest.h>

#include "base/check.h"
#include "base/error.h"
#include "plan/plan.h"

namespace rs {
namespace {
class ShipmentTest : public testing::Test, public io::Random {
 protected:
  using Lines = std::vector<std::string>;

  ShipmentTest() {
    auto plan = plan_job(*parse_job("hydfs:a | ./op > hydfs:b"), {{.files = {{.path = "a"}}}},
                         {.cores = 1, .cluster = OnCluster{"b"}});
    RS_CHECK(plan.ok(), "the job of the test can be planned");
    job_ = {.id = "j1", .text = "", .key = "key", .graph = std::move(plan->segments[0]), .inputs = {Uuid{1, 1}}};
    job_.processes = std::move(plan->processes);
    job_.outputs = {{"b", Uuid{1, 2}, 0}};
  }
  uint64_t next() override { return ++draws_; }
  Lines add(const Shipment& shipment) {
    StatusOr<Lines> changes = add_shipment(shipment, &job_, &secret_, this);
    RS_CHECK(changes.ok(), "the shipment of the test is valid");
    return *std::move(changes);
  }

  SubmittedJob job_;
  Uuid secret_;
  uint64_t draws_ = 0;
};

TEST_F(ShipmentTest, AProgramAloneKeepsTheFormatOfEarlierReleases) {
  EXPECT_FALSE(has_own_directory(job_));
  give_own_directory(&job_);
  EXPECT_EQ(add({.programs = {{"./op", "f1", 1}, {"./unused", "f9", 9}}}).size(), 2u);
  EXPECT_EQ(add({.files = {{"op", "f2", 2}}}), Lines({"program ./op changed"}));
  ASSERT_EQ(job_.programs.size(), 1u);
  EXPECT_EQ(job_.programs[0].file, "f2");
  EXPECT_EQ(encode_job(job_)[0], 1);
  EXPECT_TRUE(has_own_directory(*decode_job(encode_job(job_))));
  EXPECT_EQ(secret_, Uuid());
}

TEST_F(ShipmentTest, WhatIsNotNamedIsKept) {
  const Shipment first{.files = {{"a", "f1", 1}, {"b", "f2", 2}}, .requirements = "x\n", .variables = {{"A", "1"}}};
  EXPECT_EQ(add(first), Lines({"file a added", "file b added", "requirements added", "variable A added"}));
  EXPECT_EQ(add(first), Lines());
  EXPECT_EQ(add({.files = {{"b", "f3", 3}}, .variables = {{"B", ""}}}), Lines({"file b changed", "variable B added"}));
  EXPECT_EQ(add({.files = {{"b/c", "f3", 3}}, .variables = {{"A", "2"}}}),
            Lines({"file b/c added", "variable A changed"}));
  EXPECT_EQ(job_.environment.files.size(), 2u) << "the directory b has replaced the file b";
  EXPECT_EQ(job_.environment.requirements, "x\n");
  EXPECT_EQ(*open_variables(job_.environment, secret_), Variables({{"A", "2"}, {"B", ""}}));
}

TEST_F(ShipmentTest, ThePlanHoldsNoValueThatCanBeReadWithoutTheRecord) {
  const std::string value = "made-up-value" + std::string(100, 'x');
  add({.variables = {{"TOKEN", value}}});
  const std::string stored = encode_job(job_);
  EXPECT_EQ(stored.find("made-up"), std::string::npos);
  EXPECT_EQ(stored.find("xxxx"), std::string::npos);
  ProgramEnvironment environment = decode_job(stored)->environment;
  EXPECT_EQ(*open_variables(environment, secret_), Variables({{"TOKEN", value}}));
  EXPECT_EQ(error_id(open_variables(environment, Uuid{7, 7}).status()), ErrorId::kStateDamaged);
  environment.sealed_values[0][40] ^= 1;
  EXPECT_EQ(error_id(open_variables(environment, secret_).status()), ErrorId::kStateDamaged);
}

TEST_F(ShipmentTest, MalformedPathsAndVariablesAreRefused) {
  for (const char* path : {"", ".", "..", "../..", "/", "a/", "a//b", "a/../../b", "/../a", "./a"})
    EXPECT_EQ(error_id(check_shipment({.files = {{path, "f", 1}}})), ErrorId::kBadValue) << path;
  for (const char* path : {"a", "../../a/b", "/a/b", "..a"}) EXPECT_TRUE(is_shipped_path(path)) << path;
  const Status refused = check_shipment({.variables = {{"A=made-up", "made-up"}}});
  EXPECT_EQ(error_id(refused), ErrorId::kBadValue);
  EXPECT_EQ(refused.ToString().find("made-up"), std::string::npos);
  EXPECT_FALSE(check_shipment({.variables = {{"A", std::string("a\0b", 3)}}}).ok());
}
}  // namespace
}  // namespace rs
