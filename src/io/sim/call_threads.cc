#include "io/sim/call_threads.h"

#include <deque>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace rs::io {
namespace {
struct SimCallSite {
  SimWorld* world;
  ProcessId process;
  SimCallDelays delays;
};

// The events of the scheduler share it with the queue, which may be destroyed before them.
class SimCallChannel : public std::enable_shared_from_this<SimCallChannel> {
 public:
  SimCallChannel(const SimCallSite& site, uint64_t seed, std::shared_ptr<void> client, std::function<void()> woken)
      : site_(site), random_(seed, "calls"), client_(std::move(client)), woken_(std::move(woken)) {}

  void post(std::function<void()> call, int64_t pause_ns) {
    RS_CHECK(call != nullptr && pause_ns >= 0, "a call has a function and a pause that is not negative");
    calls_.emplace_back(std::move(call), pause_ns);
    if (calls_.size() == 1) pause();
  }
  void close() {
    closed_ = true;
    if (!running_) release();
  }
  uint64_t completed() const { return completed_; }

 private:
  bool has_caller() const { return !closed_ && site_.world->processes.alive(site_.process); }
  int64_t delay_ns() {
    const bool is_slow = random_.chance(site_.delays.slow_chance);
    return static_cast<int64_t>(
        random_.between(1, static_cast<uint64_t>(is_slow ? site_.delays.slow_ns : site_.delays.usual_ns)));
  }
  void later(int64_t ns, void (SimCallChannel::*step)()) {
    site_.world->scheduler.post(site_.world->clock.now_ns() + ns,
                                [self = shared_from_this(), step] { (self.get()->*step)(); });
  }
  void release() {
    calls_.clear();
    client_.reset();
  }

  void pause() {
    if (calls_.front().second == 0) return start();
    later(calls_.front().second, &SimCallChannel::start);
  }
  void start() {
    running_ = has_caller();
    if (running_) later(delay_ns(), &SimCallChannel::take_effect);
  }
  void take_effect() {
    RS_CHECK(running_ && !calls_.empty(), "a call that has started is kept");
    std::exchange(calls_.front().first, nullptr)();
    later(delay_ns(), &SimCallChannel::finish);
  }
  void finish() {
    running_ = false;
    if (!has_caller()) return release();
    calls_.pop_front();
    ++completed_;
    if (!calls_.empty()) pause();
    if (woken_) woken_();
  }

  const SimCallSite site_;
  SimRandom random_;
  std::shared_ptr<void> client_;
  const std::function<void()> woken_;
  std::deque<std::pair<std::function<void()>, int64_t>> calls_;  // The first one is pausing or running.
  uint64_t completed_ = 0;
  bool running_ = false, closed_ = false;
};

class SimCallQueue final : public CallQueue {
 public:
  explicit SimCallQueue(std::shared_ptr<SimCallChannel> channel) : channel_(std::move(channel)) {}
  ~SimCallQueue() override { channel_->close(); }
  void post(std::function<void()> call, int64_t pause_ns) override { channel_->post(std::move(call), pause_ns); }
  uint64_t completed() override { return channel_->completed(); }

 private:
  const std::shared_ptr<SimCallChannel> channel_;
};

class SimCallThreads final : public CallThreads {
 public:
  explicit SimCallThreads(const SimCallSite& site)
      : site_(site), random_(site.world->seed, absl::StrCat("call threads ", site.process.value)) {}
  std::unique_ptr<CallQueue> open(const std::string&, std::shared_ptr<void> client,
                                  std::function<void()> woken) override {
    return std::make_unique<SimCallQueue>(
        std::make_shared<SimCallChannel>(site_, random_.next(), std::move(client), std::move(woken)));
  }

 private:
  const SimCallSite site_;
  SimRandom random_;
};
}  // namespace

std::unique_ptr<CallThreads> sim_call_threads(SimWorld* world, ProcessId process, const SimCallDelays& delays) {
  return std::make_unique<SimCallThreads>(SimCallSite{world, process, delays});
}
}  // namespace rs::io
