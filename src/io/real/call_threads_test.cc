#include "io/real/call_threads.h"

#include <gtest/gtest.h>

#include <future>
#include <thread>

#include "base/time.h"

namespace rs::io {
namespace {
TEST(CallThreads, AClosedQueueFinishesItsCallAndReleasesItsClientOnItsThread) {
  std::promise<void> started;
  std::thread::id called_on, released_on;
  int wakes = 0, later_calls = 0;
  {
    const std::unique_ptr<CallThreads> threads = real_call_threads();
    std::shared_ptr<void> client(nullptr, [&](void*) { released_on = std::this_thread::get_id(); });
    const std::unique_ptr<CallQueue> queue = threads->open("test", std::move(client), [&] { ++wakes; });
    queue->post([&] { called_on = std::this_thread::get_id(); }, 0);
    const auto wait = [&] {
      started.set_value();
      while (!is_call_abandoned()) std::this_thread::yield();
    };
    queue->post(wait, kMillisecond);
    queue->post([&] { ++later_calls; }, 0);
    started.get_future().wait();
    EXPECT_EQ(queue->completed(), 1U);
  }
  EXPECT_NE(called_on, std::this_thread::get_id());
  EXPECT_EQ(released_on, called_on);
  EXPECT_EQ(wakes, 1);
  EXPECT_EQ(later_calls, 0);
}

TEST(CallThreads, ClosingAQueueEndsItsPause) {
  bool called = false;
  std::weak_ptr<int> alive;
  {
    const std::unique_ptr<CallThreads> threads = real_call_threads();
    auto client = std::make_shared<int>();
    alive = client;
    threads->open("test", std::move(client), nullptr)->post([&] { called = true; }, 3600 * kSecond);
  }
  EXPECT_TRUE(alive.expired());
  EXPECT_FALSE(called);
}
}  // namespace
}  // namespace rs::io
