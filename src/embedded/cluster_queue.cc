#include "embedded/cluster_queue.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "io/real/real.h"

namespace rs {
namespace {
constexpr size_t kClusterThreads = 6;  // One watch, one append, and the rest for reads.
constexpr int64_t kFirstRetryNs = 10 * kMillisecond, kLongestRetryNs = 500 * kMillisecond;
constexpr int64_t kOutageNs = 2 * kSecond;  // A failover that takes less is not worth a note.
}  // namespace

struct ClusterQueue::Entry {
  const storage::Request request;
  std::function<void()> woken;  // Null once the sender has given up.
  std::optional<StatusOr<storage::Reply>> reply = {};
};

class ClusterQueue::Pending final : public PendingReply {
 public:
  Pending(std::mutex* mutex, std::shared_ptr<Entry> entry) : mutex_(*mutex), entry_(std::move(entry)) {}
  ~Pending() override {
    const std::lock_guard lock(mutex_);
    entry_->woken = nullptr;
  }
  std::optional<StatusOr<storage::Reply>> take() override {
    const std::lock_guard lock(mutex_);
    return std::exchange(entry_->reply, std::nullopt);
  }

 private:
  std::mutex& mutex_;
  const std::shared_ptr<Entry> entry_;
};

class ClusterQueue::Worker final : public io::Loop {
 public:
  Worker(ClusterQueue* queue, ClusterCall call) : queue_(*queue), call_(std::move(call)) {}

  io::Wake step() override {
    if (const std::optional<io::Wake> nothing_to_do = take_entry()) return *nothing_to_do;
    const int64_t begun_ns = queue_.clock_.now_ns();
    StatusOr<storage::Reply> reply = call_(entry_->request, [this] { return is_abandoned(); });
    const std::lock_guard lock(queue_.mutex_);
    if (storage::is_transient(reply.status())) {
      if (trouble.empty()) trouble_since_ns = begun_ns;
      trouble = report_of(reply.status()).message;
      pause_ns_ = std::clamp(2 * pause_ns_, kFirstRetryNs, kLongestRetryNs);
      return {io::Wake::Kind::kAt, queue_.clock_.now_ns() + pause_ns_};
    }
    entry_->reply = std::move(reply);
    if (entry_->woken) entry_->woken();
    entry_.reset();
    return {io::Wake::Kind::kAgain};
  }

  // Why the present request has failed so far, and since when. The queue's mutex protects both.
  std::string trouble;
  int64_t trouble_since_ns = 0;

 private:
  // Returns nothing if there is a request to carry out.
  std::optional<io::Wake> take_entry() {
    const std::lock_guard lock(queue_.mutex_);
    if (queue_.stopping_) return io::Wake{io::Wake::Kind::kDone};
    while (!entry_ || !entry_->woken) {
      trouble.clear();
      pause_ns_ = 0;
      entry_.reset();
      if (queue_.waiting_.empty()) {
        if (std::ranges::count(queue_.idle_, this) == 0) queue_.idle_.push_back(this);
        return io::Wake{};
      }
      entry_ = std::move(queue_.waiting_.front());
      queue_.waiting_.pop_front();
    }
    std::erase(queue_.idle_, this);
    return std::nullopt;
  }

  bool is_abandoned() const {
    const std::lock_guard lock(queue_.mutex_);
    return queue_.stopping_ || !entry_->woken;
  }

  ClusterQueue& queue_;
  const ClusterCall call_;
  std::shared_ptr<Entry> entry_;
  int64_t pause_ns_ = 0;
};

ClusterQueue::ClusterQueue(io::Clock* clock) : clock_(*clock), runner_(io::thread_runner(*clock)) {}

StatusOr<std::unique_ptr<ClusterQueue>> ClusterQueue::start(const ConnectCluster& connect, io::Clock* clock) {
  RS_CHECK(connect != nullptr, "the caller of a job that names a cluster says how to reach it");
  std::unique_ptr<ClusterQueue> queue(new ClusterQueue(clock));
  for (size_t i = 0; i < kClusterThreads; ++i) {
    RS_ASSIGN_OR_RETURN(call, connect());
    queue->workers_.push_back(std::make_unique<Worker>(queue.get(), std::move(call)));
    queue->runner_->start(queue->workers_.back().get(), "cluster");
  }
  return queue;
}

ClusterQueue::~ClusterQueue() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  for (const auto& worker : workers_) runner_->wake(worker.get());
  runner_->join();
}

std::unique_ptr<PendingReply> ClusterQueue::send(storage::Request request, std::function<void()> woken) {
  RS_CHECK(woken != nullptr, "the sender learns of the reply");
  auto entry = std::make_shared<Entry>(Entry{std::move(request), std::move(woken)});
  const std::lock_guard lock(mutex_);
  waiting_.push_back(entry);
  if (!idle_.empty()) {
    runner_->wake(idle_.back());
    idle_.pop_back();
  }
  return std::make_unique<Pending>(&mutex_, std::move(entry));
}

std::string ClusterQueue::report_outage(const RunWatch& watch) {
  std::string trouble;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& worker : workers_)
      if (!worker->trouble.empty() && clock_.now_ns() - worker->trouble_since_ns >= kOutageNs)
        trouble = worker->trouble;
  }
  const bool waits = !trouble.empty();
  if (waits != std::exchange(reported_, waits) && watch.note)
    watch.note(waits ? "waiting for the cluster: " + trouble : "the cluster is responding again");
  return trouble;
}
}  // namespace rs
