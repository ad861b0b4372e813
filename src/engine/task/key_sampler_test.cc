#include "engine/task/key_sampler.h"

#include <gtest/gtest.h>

#include <functional>

#include "base/bytes.h"
#include "base/time.h"

namespace rs {
namespace {
class KeySamplerTest : public testing::Test {
 protected:
  KeySamplerTest() {
    graph.tasks = {{.outputs = {{.channels = {ChannelId(0)}}}}, {.in = {ChannelId(0)}}};
    graph.channels = {{TaskId(0), TaskId(1)}};
  }
  void feed(uint64_t rows, int64_t busy_ns, const std::function<std::string(uint64_t)>& key_of,
            PayloadKind kind = PayloadKind::kKeyed) {
    std::string payload;
    for (uint64_t row = 0; row < rows; ++row) {
      put_string(&payload, key_of(row));
      put_string(&payload, "line\n");
    }
    sampler.observe(make_chunk(Epoch(1), {}, kind, std::move(payload), rows), static_cast<uint64_t>(busy_ns));
  }
  TaskSymptoms seen() const { return gauge.get(0); }

  Graph graph;
  SymptomGauge gauge;
  KeySampler sampler{graph, TaskId(1), &gauge};
};

TEST_F(KeySamplerTest, EstimatesTheShareWhateverThePeriodOfTheInput) {
  int64_t busy_ns = 0;
  for (uint64_t period = 4; period <= 200; period += 4) {
    const auto key_of = [period](uint64_t row) { return row % period < period / 4 ? std::to_string(row) : "hot"; };
    for (int chunk = 0; chunk < 6; ++chunk) feed(64 * period, busy_ns += kSecond, key_of);
    EXPECT_EQ(seen().top_key, "hot") << period;
    EXPECT_NEAR(seen().top_key_percent, 75, 12) << period;
  }
}

TEST_F(KeySamplerTest, FollowsTheInputOnlyWhileTheTaskWorks) {
  for (int chunk = 0; chunk < 10; ++chunk) feed(100, 0, [](uint64_t) { return "old"; });
  for (int chunk = 0; chunk < 100; ++chunk) feed(100, 0, [](uint64_t) { return "new"; });
  EXPECT_EQ(seen().top_key, "old");
  EXPECT_EQ(seen().top_key_percent, 100u);
  for (int chunk = 1; chunk <= 10; ++chunk)
    feed(100, chunk * kSecond, [](uint64_t row) { return std::to_string(row); });
  EXPECT_LT(seen().top_key_percent, 10u);
}

TEST_F(KeySamplerTest, NamesNoKeyAfterAFewRowsOrWithoutKeys) {
  feed(3, 0, [](uint64_t) { return "a"; });
  feed(
      100, kSecond, [](uint64_t) { return "a"; }, PayloadKind::kLines);
  feed(
      100, kSecond, [](uint64_t) { return "a"; }, PayloadKind::kEntries);
  EXPECT_EQ(seen().top_key_percent, 0u);
}

TEST_F(KeySamplerTest, ShortensALongKeyBetweenCharacters) {
  const std::string start(kMaxShownKeyBytes - 1, 'k');
  feed(50, 0, [&](uint64_t) { return start + "\u96e8" + std::string(1000, 'k'); });
  EXPECT_EQ(seen().top_key, start + "...");
}

TEST(SymptomGauge, ALimitOutlastsShortStretchesOfWork) {
  SymptomGauge gauge;
  EXPECT_FALSE(gauge.get(0).is_pacer);
  gauge.set_intake({.limit = IntakeLimit::kInput}, 0);
  EXPECT_EQ(gauge.get(60 * kSecond).limit, IntakeLimit::kInput) << "a task that sleeps is still waiting";
  EXPECT_EQ(gauge.get(60 * kSecond).quiet_ms, 60'000u);
  gauge.set_intake({.splits = 1, .oldest_epoch_ns = 60 * kSecond}, 60 * kSecond);
  EXPECT_EQ(gauge.get(61 * kSecond), (TaskSymptoms{true, IntakeLimit::kInput, 1'000, 1'000}));
  EXPECT_EQ(gauge.get(63 * kSecond).limit, IntakeLimit::kNone);
  gauge.set_intake({.limit = IntakeLimit::kRate, .splits = 1, .rate_limit = 5}, 64 * kSecond);
  gauge.set_intake({.limit = IntakeLimit::kInput, .splits = 1, .rate_limit = 5}, 65 * kSecond);
  EXPECT_EQ(gauge.get(66 * kSecond).limit, IntakeLimit::kRate);
  EXPECT_EQ(gauge.get(68 * kSecond).limit, IntakeLimit::kInput);
}

TEST(SymptomGauge, AgesTheWatermarkAndForgetsRetries) {
  SymptomGauge gauge;
  gauge.set_watermarks(5, 5, kSecond);
  gauge.set_watermarks(5, 9, 2 * kSecond);
  gauge.note_retry(2 * kSecond);
  EXPECT_EQ(gauge.get(4 * kSecond), (TaskSymptoms{.watermark_age_ms = 3'000, .highest_watermark = 9, .retried = true}));
  gauge.set_watermarks(6, 9, 20 * kSecond);
  EXPECT_EQ(gauge.get(20 * kSecond), (TaskSymptoms{.highest_watermark = 9}));
}
}  // namespace
}  // namespace rs
