#include "embedded/dlq_ledger.h"

#include <gtest/gtest.h>

namespace rs {
namespace {
TEST(DlqLedger, ARecordIsReadAsWrittenAndAnyDamageIsSeen) {
  const DlqRecord records[] = {DlqJob{1, "a | b", "/c", "/d", "/e", 2}, DlqDecision{true, {{3, 4}}, "f\n", 5},
                               DlqDelivered{}};
  for (const DlqRecord& record : records) {
    const std::string bytes = encode_dlq_record(record);
    EXPECT_EQ(encode_dlq_record(decode_ledger(bytes + bytes).value().at(1)), bytes);
    for (size_t size = 1; size < bytes.size(); ++size) EXPECT_FALSE(decode_ledger(bytes.substr(0, size)).ok());
    for (size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
      std::string damaged = bytes;
      damaged[bit / 8] ^= static_cast<char>(1 << bit % 8);
      EXPECT_FALSE(decode_ledger(damaged).ok()) << bit;
    }
  }
}
}  // namespace
}  // namespace rs
