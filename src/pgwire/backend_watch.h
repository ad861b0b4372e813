// Decides when a backend must be killed. A backend ends most statements by itself, but it does not look at the clock
// while it plans one or evaluates a single expression (docs/internals/design/served-views.md#connections-and-queries).
#pragma once
#include <cstdint>
#include <memory>
#include <string>

#include "base/status.h"
#include "io/child.h"
#include "io/clock.h"
#include "io/real/real.h"

namespace rs::pgwire {
// What a backend prints to standard output: once when it is ready for signals, and before and after each computation.
struct BackendReport {
  int64_t pid = 0;
  int64_t begun_ns = 0;  // Of the computation, by the machine's monotonic clock. It is zero if there is none.
  int64_t allowed_ns = 0;
};
std::string encode_backend_report(const BackendReport& report);

Status statement_cancelled();
Status statement_timed_out(int64_t allowed_ns);

// It belongs to one thread.
class BackendWatch {
 public:
  explicit BackendWatch(io::Child* backend) : backend_(*backend) {}

  // Reads the reports, and returns why the backend must be killed, if it must. `cancelled_ns` is the time of the last
  // request to cancel, or zero. Call it several times a second. Errors: kQueryLimit.
  Status check(int64_t cancelled_ns, bool has_client);
  int64_t pid() const { return report_.pid; }  // It is zero before the first report.
  bool has_ended() const { return has_ended_; }

 private:
  void read_reports();

  io::Child& backend_;
  const std::unique_ptr<io::Clock> clock_ = io::real_clock();
  std::string unread_;
  BackendReport report_;
  bool has_ended_ = false;
  int64_t overdue_ns_ = 0, overdue_cpu_ns_ = 0;  // The clocks when the computation should have ended. Zero: not yet.
};
}  // namespace rs::pgwire
