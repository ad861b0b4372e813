// The result of a coroutine that does its work in steps. The coroutine runs as soon as it is called. If it suspends
// itself, so does each coroutine that awaits it, and they all continue when the innermost one is resumed.
#pragma once
#include <coroutine>
#include <utility>

#include "base/check.h"

namespace rs::weighted {
class [[nodiscard]] Steps {
 public:
  struct promise_type {
    struct ResumeCaller : std::suspend_always {
      std::coroutine_handle<> await_suspend(std::coroutine_handle<promise_type> done) const noexcept {
        return done.promise().caller;
      }
    };

    Steps get_return_object() { return Steps(std::coroutine_handle<promise_type>::from_promise(*this)); }
    std::suspend_never initial_suspend() const noexcept { return {}; }
    ResumeCaller final_suspend() const noexcept { return {}; }
    void return_void() const {}
    void unhandled_exception() const { RS_CHECK(false, "operators throw no exceptions"); }

    std::coroutine_handle<> caller = std::noop_coroutine();
  };

  Steps(Steps&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  ~Steps() {
    if (handle_) handle_.destroy();
  }

  bool await_ready() const { return handle_.done(); }
  void await_suspend(std::coroutine_handle<> caller) const { handle_.promise().caller = caller; }
  void await_resume() const {}

 private:
  explicit Steps(std::coroutine_handle<promise_type> handle) : handle_(handle) {}

  std::coroutine_handle<promise_type> handle_;
};
}  // namespace rs::weighted
