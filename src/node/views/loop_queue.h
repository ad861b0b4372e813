// Lets the threads of connections ask the node's loop, and wait for its answer.
#pragma once
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

namespace rs {
class LoopQueue {
 public:
  explicit LoopQueue(std::function<void()> wake) : wake_(std::move(wake)) {}

  // Runs `work` on the loop, and waits until it has passed on its answer, at once or in a later step. Returns nothing
  // if the queue is closed first. It must not be called on the loop.
  template <class Answer>
  std::optional<Answer> ask(std::function<void(std::function<void(Answer)> answer)> work) {
    const auto result = std::make_shared<std::optional<Answer>>();
    const auto answer = [this, result](Answer given) {
      const std::lock_guard answering(mutex_);
      *result = std::move(given);
      answered_.notify_all();
    };
    std::unique_lock lock(mutex_);
    if (is_closed_) return std::nullopt;
    waiting_.emplace_back([work = std::move(work), answer] { work(answer); });
    wake_();
    answered_.wait(lock, [&] { return is_closed_ || result->has_value(); });
    return *result;
  }

  // The loop calls these two. After close(), it must not call step().
  void step() {
    std::unique_lock lock(mutex_);
    const std::vector<std::function<void()>> due = std::exchange(waiting_, {});
    lock.unlock();
    for (const std::function<void()>& work : due) work();
  }
  void close() {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    answered_.notify_all();
  }

 private:
  const std::function<void()> wake_;
  std::mutex mutex_;
  std::condition_variable answered_;
  std::vector<std::function<void()>> waiting_;
  bool is_closed_ = false;
};
}  // namespace rs
