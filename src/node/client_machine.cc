#include "node/client_machine.h"

#include <algorithm>

#include "base/time.h"
#include "io/address.h"
#include "io/real/dial.h"
#include "io/real/host.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "node/config.h"

namespace rs {
StatusOr<std::vector<std::string>> local_nodes(const ClusterFolder& cluster) {
  return node_names(cluster, io::real_directory().get());
}

StatusOr<io::Endpoint> resolve_api(const std::string& text) {
  RS_ASSIGN_OR_RETURN(api, io::parse_server_address(io::with_default_port(text, kDefaultApiPort)));
  RS_ASSIGN_OR_RETURN(addresses, io::resolve(api));
  api.loopback_only = api.is_name() && std::ranges::none_of(addresses, io::is_remote);
  io::forget_addresses(api);  // An earlier command of the same shell may have used an address that has changed since.
  return api;
}

void nap_ms(int64_t ms) { io::nap_ns(ms * kMillisecond); }

int64_t now_ms() {
  static const std::unique_ptr<io::Clock> clock = io::real_clock();
  return clock->now_ns() / 1'000'000;
}

int64_t wall_time_ns() { return io::real_clock()->wall_ns(); }

io::Directory* local_directory() {
  static const std::unique_ptr<io::Directory> directory = io::real_directory();
  return directory.get();
}

std::unique_ptr<io::File> standard_input() { return io::std_in(); }

namespace {
struct Job final : io::Loop {
  explicit Job(const std::function<void()>& run) : run(run) {}
  io::Wake step() override { return run(), io::Wake{io::Wake::Kind::kDone}; }
  const std::function<void()>& run;
};
}  // namespace

void run_at_once(const std::vector<std::function<void()>>& jobs) {
  const std::unique_ptr<io::Clock> clock = io::real_clock();
  std::vector<std::unique_ptr<Job>> loops;
  const std::unique_ptr<io::Runner> runner = io::thread_runner(*clock);
  for (const auto& job : jobs) runner->start(loops.emplace_back(std::make_unique<Job>(job)).get(), "transfer");
  runner->join();
}

uint64_t random_number() { return io::real_random()->next(); }
int interrupts_so_far() { return io::interrupts_so_far(); }
}  // namespace rs
