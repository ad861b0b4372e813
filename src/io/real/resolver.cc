#include "io/resolver.h"

#include <mutex>
#include <set>
#include <thread>
#include <utility>

#include "base/check.h"
#include "io/real/host.h"

namespace rs::io {
namespace {
class RealResolver final : public Resolver {
 public:
  explicit RealResolver(std::function<void()> wake) { results_->wake = std::move(wake); }
  ~RealResolver() override {
    const std::lock_guard lock(results_->mutex);
    results_->wake = nullptr;
  }

  void look_up(const Endpoint& name) override {
    RS_CHECK(name.is_name(), "a numeric address needs no lookup");
    if (!pending_.insert(name).second) return;
    std::thread([results = results_, name] {
      Resolved resolved{name, resolve(name)};
      const std::lock_guard lock(results->mutex);
      results->ready.push_back(std::move(resolved));
      if (results->wake) results->wake();
    }).detach();
  }

  std::vector<Resolved> take() override {
    if (pending_.empty()) return {};
    const std::lock_guard lock(results_->mutex);
    for (const Resolved& resolved : results_->ready)
      RS_CHECK(pending_.erase(resolved.name) == 1, "each lookup has one result");
    return std::exchange(results_->ready, {});
  }

 private:
  struct Results {
    std::mutex mutex;  // Guards the other members.
    std::vector<Resolved> ready;
    std::function<void()> wake;  // Null once the resolver is destroyed.
  };
  // Shared with the threads, which may outlive the resolver because getaddrinfo() cannot be cancelled.
  const std::shared_ptr<Results> results_ = std::make_shared<Results>();
  std::set<Endpoint> pending_;
};
}  // namespace

std::unique_ptr<Resolver> real_resolver(std::function<void()> wake) {
  RS_CHECK(wake, "the owner is told when there is a result");
  return std::make_unique<RealResolver>(std::move(wake));
}
}  // namespace rs::io
