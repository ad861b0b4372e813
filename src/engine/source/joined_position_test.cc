#include "engine/source/joined_position.h"

#include <gtest/gtest.h>

#include "engine/source/input_slots.h"
#include "engine/source/source.h"
#include "engine/time/source_time.h"

namespace rs {
namespace {

LoggedSource record_of_three_inputs(std::vector<uint32_t> generations) {
  SourceRecord record{.shares = {{}},
                      .position = encode_joined_position({true, {"a", "b", "c"}, std::move(generations)})};
  for (uint32_t slot = 0; slot < 3; ++slot) record.shares[0].splits.push_back({slot, file_of_input(slot, 0)});
  record.clocks = encode_source_clocks({.done_inputs = 0b111});
  return {record};
}

TEST(JoinedPosition, RecordsLoseOnlyWhatFormerInputsHaveLeft) {
  Graph graph{.input_slots = {0}};
  std::vector<SlotUse> uses(kMaxInputs);
  uses[1].generation = 2;
  uses[2].generation = 1;
  graph.slot_uses = uses;
  std::vector records = {record_of_three_inputs({}), record_of_three_inputs({0, 1, 1}),
                         record_of_three_inputs({0, 2, 1})};
  ASSERT_TRUE(forget_former_inputs(graph, records).ok());
  for (size_t i = 0; const uint64_t kept : {0b001, 0b101, 0b111}) {
    const SourceRecord& record = records[i++].record;
    uint64_t with_splits = 0;
    for (const Split& split : record.shares[0].splits) with_splits |= uint64_t{1} << input_of_file(split.file);
    EXPECT_EQ(with_splits, kept);
    EXPECT_EQ(done_inputs_of(record), kept);
  }
}

TEST(JoinedPosition, WithoutGenerationsItHasTheReleasedFormat) {
  const std::string released = std::string("JIP1\1\2\001a\001b");
  EXPECT_EQ(encode_joined_position({true, {"a", "b"}}), released);
  EXPECT_EQ(decode_joined_position(released).value().inputs.size(), 2U);
  EXPECT_FALSE(decode_joined_position(released + "\5"));
}

}  // namespace
}  // namespace rs
