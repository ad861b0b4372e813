#include "operators/weighted/debezium.h"

#include <gtest/gtest.h>

#include <random>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace rs::weighted {
namespace {
std::string schema_of_column(const std::string& type, int scale) {
  return absl::StrCat(R"({"fields":[{"field":"after","fields":[{"field":"x","name":")", type,
                      R"(","parameters":{"scale":")", scale, R"("}}]}]})");
}

TEST(Debezium, DecimalsOfAnySignAndScaleKeepTheirDigits) {
  std::mt19937_64 dice(1);
  DebeziumTypes types;
  for (int round = 0; round < 2000; ++round) {
    const int64_t number = static_cast<int64_t>(dice()) >> (1 + dice() % 63);
    const size_t scale = dice() % 6;
    std::string bytes, digits = std::to_string(std::abs(number)), row;
    for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(number >> shift);
    if (digits.size() <= scale) digits.insert(0, scale + 1 - digits.size(), '0');
    if (scale > 0) digits.insert(digits.size() - scale, ".");
    ASSERT_TRUE(types
                    .decode(schema_of_column("org.apache.kafka.connect.data.Decimal", static_cast<int>(scale)),
                            absl::StrCat(R"({"x":")", absl::Base64Escape(bytes), R"(","y":1})"), &row)
                    .ok());
    ASSERT_EQ(row, absl::StrCat(R"({"x":)", number < 0 ? "-" : "", digits, R"(,"y":1})"));
  }
}

TEST(Debezium, DamagedMessagesAreDecodedOrRefused) {
  std::mt19937_64 dice(2);
  DebeziumTypes types;
  for (int round = 0; round < 5000; ++round) {
    std::string schema =
        schema_of_column(round % 2 == 0 ? "io.debezium.data.VariableScaleDecimal" : "io.debezium.time.Date", 2);
    std::string row = round % 2 == 0 ? R"({"x":{"scale":3,"value":"AQID"}})" : R"({"x":20000})", decoded;
    std::string& damaged = dice() % 2 == 0 ? schema : row;
    damaged[dice() % damaged.size()] = R"({}[]":,-9\ )"[dice() % 11];
    const Status status = types.decode(schema, row, &decoded);
    ASSERT_TRUE(status.ok() ? !decoded.empty() : error_id(status) == ErrorId::kBadChange) << schema << row;
  }
}
}  // namespace
}  // namespace rs::weighted
