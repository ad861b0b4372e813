#include "embedded/update_queue.h"

#include <utility>

namespace rs {
io::Wake UpdateQueue::step() {
  std::unique_lock lock(mutex_);
  std::vector<std::shared_ptr<void>> unused = std::exchange(unused_, {});
  const bool is_closed = is_closed_;
  lock.unlock();
  unused.clear();
  if (is_closed) return {io::Wake::Kind::kDone};
  const std::lock_guard stepping(stepping_);
  lock.lock();
  const std::shared_ptr<LiveUpdate> update = update_;
  lock.unlock();
  return update != nullptr ? update->fill().step() : io::Wake();
}

void UpdateQueue::feed(std::shared_ptr<LiveUpdate> update) {
  if (fed_ == update) return;
  if (fed_ != nullptr) fed_->fill().feed().leave(false);
  dispose(std::exchange(fed_, std::move(update)));
}

bool UpdateQueue::read_step(const IdleCircuit& circuit) {
  std::unique_lock lock(mutex_);
  std::shared_ptr<LiveUpdate> update = update_;
  lock.unlock();
  feed(std::move(update));
  return fed_ != nullptr && fed_->fill().feed().step(circuit);
}

void UpdateQueue::attach(std::function<void()> wake_circuit, std::function<void()> wake_control) {
  const std::lock_guard lock(mutex_);
  wake_circuit_ = std::move(wake_circuit);
  wake_control_ = std::move(wake_control);
}

void UpdateQueue::call(const std::function<void()>& waker) {
  const std::lock_guard lock(mutex_);
  if (waker) waker();
}

LiveFill::Deps UpdateQueue::with_wakers(LiveFill::Deps deps) {
  deps.wake_fill = [this] { runner_.wake(this); };
  deps.wake_circuit = [this] { call(wake_circuit_); };
  deps.wake_control = [this] { call(wake_control_); };
  return deps;
}

void UpdateQueue::run(std::shared_ptr<LiveUpdate> update) {
  std::unique_lock lock(mutex_);
  update_.swap(update);
  lock.unlock();
  dispose(std::move(update));
  call(wake_circuit_);
}

std::shared_ptr<LiveUpdate> UpdateQueue::take() {
  std::unique_lock lock(mutex_);
  std::shared_ptr<LiveUpdate> update = std::move(update_);
  lock.unlock();
  feed(update);
  fed_.reset();
  if (update != nullptr) const std::lock_guard stepping(stepping_);
  return update;
}

void UpdateQueue::dispose(std::shared_ptr<void> unused) {
  std::unique_lock lock(mutex_);
  if (unused != nullptr) unused_.push_back(std::move(unused));
  lock.unlock();
  runner_.wake(this);
}

void UpdateQueue::close() {
  std::unique_lock lock(mutex_);
  is_closed_ = true;
  lock.unlock();
  runner_.wake(this);
}
}  // namespace rs
