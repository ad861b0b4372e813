#include "io/real/call_threads.h"

#include <pthread.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "base/check.h"

namespace rs::io {
namespace {
constexpr std::chrono::seconds kCallGrace{2};

// What a queue shares with its thread, which may outlive it.
class CallChannel {
 public:
  CallChannel(std::shared_ptr<void> client, std::function<void()> woken)
      : client_(std::move(client)), woken_(std::move(woken)) {}

  void post(std::function<void()> call, int64_t pause_ns) {
    const std::lock_guard lock(mutex_);
    calls_.emplace_back(std::move(call), pause_ns);
    changed_.notify_all();
  }
  void close() {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    changed_.notify_all();
  }
  bool is_closed() const { return closed_; }
  uint64_t completed() const { return completed_.load(std::memory_order_acquire); }
  bool wait_for_end(std::chrono::steady_clock::time_point deadline) {
    std::unique_lock lock(mutex_);
    return changed_.wait_until(lock, deadline, [this] { return ended_; });
  }

  void serve() {
    while (std::function<void()> call = next_call()) {
      call();
      call = nullptr;
      completed_.fetch_add(1, std::memory_order_release);
      const std::lock_guard lock(mutex_);
      if (!closed_ && woken_) woken_();
    }
    calls_.clear();
    client_.reset();
    const std::lock_guard lock(mutex_);
    ended_ = true;
    changed_.notify_all();
  }

 private:
  // Returns null once the queue is closed.
  std::function<void()> next_call() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return closed_ || !calls_.empty(); });
    if (!closed_ && calls_.front().second > 0)
      changed_.wait_for(lock, std::chrono::nanoseconds(calls_.front().second), [this] { return is_closed(); });
    if (closed_) return nullptr;
    std::function<void()> call = std::move(calls_.front().first);
    calls_.pop_front();
    return call;
  }

  std::shared_ptr<void> client_;
  const std::function<void()> woken_;
  std::atomic<uint64_t> completed_{0};
  std::atomic<bool> closed_{false};  // It is set under the mutex.
  std::mutex mutex_;                 // Guards the members below.
  std::condition_variable changed_;
  std::deque<std::pair<std::function<void()>, int64_t>> calls_;
  bool ended_ = false;
};

thread_local const CallChannel* served_channel = nullptr;

class ThreadCallQueue final : public CallQueue {
 public:
  explicit ThreadCallQueue(std::shared_ptr<CallChannel> channel) : channel_(std::move(channel)) {}
  ~ThreadCallQueue() override { channel_->close(); }
  void post(std::function<void()> call, int64_t pause_ns) override {
    RS_CHECK(call != nullptr && pause_ns >= 0, "a call has a function and a pause that is not negative");
    channel_->post(std::move(call), pause_ns);
  }
  uint64_t completed() override { return channel_->completed(); }

 private:
  const std::shared_ptr<CallChannel> channel_;
};

// The exit handlers of OpenSSL and of static objects would free memory that a blocked call still uses.
void skip_exit_handlers() {
  static std::once_flag once;
  const auto leave = [](int status, void*) {
    std::fflush(nullptr);
    ::_exit(status);
  };
  std::call_once(once, [&] { ::on_exit(leave, nullptr); });
}

class RealCallThreads final : public CallThreads {
 public:
  ~RealCallThreads() override {
    const auto deadline = std::chrono::steady_clock::now() + kCallGrace;
    for (Worker& worker : workers_) {
      RS_CHECK(worker.channel->is_closed(), "queues are destroyed before their threads");
      if (join_until(&worker, deadline)) continue;
      worker.thread.detach();
      skip_exit_handlers();
    }
  }

  std::unique_ptr<CallQueue> open(const std::string& name, std::shared_ptr<void> client,
                                  std::function<void()> woken) override {
    constexpr size_t kThreadNameBytes = 15;
    auto channel = std::make_shared<CallChannel>(std::move(client), std::move(woken));
    std::thread thread([channel, name = name.substr(0, kThreadNameBytes)] {
      ::pthread_setname_np(::pthread_self(), name.c_str());
      served_channel = channel.get();
      channel->serve();
    });
    const std::lock_guard lock(mutex_);
    for (Worker& worker : workers_) join_until(&worker, {});
    std::erase_if(workers_, [](const Worker& worker) { return !worker.thread.joinable(); });
    workers_.push_back({channel, std::move(thread)});
    return std::make_unique<ThreadCallQueue>(std::move(channel));
  }

 private:
  struct Worker {
    std::shared_ptr<CallChannel> channel;
    std::thread thread;
  };
  static bool join_until(Worker* worker, std::chrono::steady_clock::time_point deadline) {
    if (!worker->channel->wait_for_end(deadline)) return false;
    worker->thread.join();
    return true;
  }

  std::mutex mutex_;  // Guards workers_.
  std::vector<Worker> workers_;
};
}  // namespace

std::unique_ptr<CallThreads> real_call_threads() { return std::make_unique<RealCallThreads>(); }
bool is_call_abandoned() { return served_channel != nullptr && served_channel->is_closed(); }
}  // namespace rs::io
