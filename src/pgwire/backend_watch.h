// Decides when a backend must be killed. A backend ends most statements by itself, but it does not look at the clock
// while it plans one or evaluates a single expression (docs/internals/design/served-views.md#connections-and-queries).
#pragma once
#include <cstdint>
#include <functional>
#include <memory>

#include "base/status.h"
#include "io/child.h"
#include "io/clock.h"
#include "io/real/real.h"
#include "io/real/shared_numbers.h"

namespace rs::pgwire {
// A backend calls this before each computation, with its start by the machine's monotonic clock, and with zeros after
// it.
using ReportWork = std::function<void(int64_t begun_ns, int64_t allowed_ns)>;
// Tells the gateway, through standard output, that this backend is ready for signals, and where it reports its work.
StatusOr<ReportWork> announce_backend();

Status statement_cancelled();
Status statement_timed_out(int64_t allowed_ns);

// It belongs to one thread.
class BackendWatch {
 public:
  explicit BackendWatch(io::Child* backend) : backend_(*backend) {}

  // Reads the reports, and returns why the backend must be killed, if it must. `cancelled_ns` is the time of the last
  // request to cancel, or zero. Call it several times a second. Errors: kQueryLimit.
  Status check(int64_t cancelled_ns, bool has_client);
  int64_t pid() const { return pid_; }  // It is zero before the backend has announced itself.
  bool has_ended() const { return has_ended_; }

 private:
  void read_output();

  io::Child& backend_;
  const std::unique_ptr<io::Clock> clock_ = io::real_clock();
  int64_t pid_ = 0;
  std::shared_ptr<const io::SharedNumbers> report_;
  int64_t begun_ns_ = 0;  // Of the computation that the last check has seen.
  bool has_ended_ = false;
  int64_t overdue_ns_ = 0, overdue_cpu_ns_ = 0;  // The clocks when the computation should have ended. Zero: not yet.
};
}  // namespace rs::pgwire
