#include "pgwire/backend_watch.h"

#include <array>
#include <bit>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/time.h"
#include "io/real/own_limits.h"
#include "io/real/signals.h"
#include "pgwire/replies.h"

namespace rs::pgwire {
namespace {
// A query has a low priority, so on a busy machine it may wait for seconds before it can notice that it must end.
constexpr int64_t kGraceCpuNs = kSecond, kGraceNs = 10 * kSecond;
constexpr size_t kBegun = 0, kAllowed = 1;  // The places of the shared numbers.

// Both processes run the same executable, and a pipe never splits so short a write.
struct Announcement {
  int64_t pid = 0, report_id = 0;
};
using AnnouncementBytes = std::array<char, sizeof(Announcement)>;
}  // namespace

// The reports are in shared memory, because writing them to the pipe would cost more than a lookup.
StatusOr<ReportWork> announce_backend() {
  RS_ASSIGN_OR_RETURN(report, io::create_shared_numbers());
  const auto bytes = std::bit_cast<AnnouncementBytes>(Announcement{io::own_pid(), report->id});
  const std::shared_ptr<io::File> out = io::std_out();  // The gateway takes its end for that of the backend.
  RS_RETURN_IF_ERROR(out->append({bytes.data(), bytes.size()}));
  return [report = report, out](int64_t begun_ns, int64_t allowed_ns) {
    report->values[kAllowed] = allowed_ns;
    report->values[kBegun] = begun_ns;
  };
}

Status statement_cancelled() { return sql_error(ErrorId::kQueryLimit, "57014", "the statement was cancelled"); }

Status statement_timed_out(int64_t allowed_ns) {
  return sql_error(ErrorId::kQueryLimit, "57014",
                   absl::StrCat("the statement took more than ", allowed_ns / kMillisecond, " ms"),
                   "move its work into a materialized view, or add an index");
}

void BackendWatch::read_output() {
  AnnouncementBytes bytes{};
  const io::ReadResult read = backend_.read(bytes).value_or(io::ReadResult());
  has_ended_ = read.kind == io::ReadResult::Kind::kEof;
  if (read.size != bytes.size() || pid_ != 0) return;
  const auto announcement = std::bit_cast<Announcement>(bytes);
  pid_ = announcement.pid;
  report_ = io::find_shared_numbers(announcement.report_id);
}

// The two numbers may be of different computations, but only one that lasts for several checks is killed for its time.
Status BackendWatch::check(int64_t cancelled_ns, bool has_client) {
  read_output();
  if (report_ == nullptr || has_ended_) return Ok();
  const int64_t begun_ns = report_->values[kBegun], allowed_ns = report_->values[kAllowed];
  if (std::exchange(begun_ns_, begun_ns) != begun_ns) overdue_ns_ = 0;
  const int64_t now_ns = clock_->now_ns();
  const bool is_cancelled = !has_client || cancelled_ns >= begun_ns;
  if (begun_ns == 0 || (!is_cancelled && now_ns - begun_ns <= allowed_ns)) return Ok();
  const int64_t cpu_ns = io::cpu_time_ns(pid_);
  if (overdue_ns_ == 0) {
    overdue_ns_ = now_ns;
    overdue_cpu_ns_ = cpu_ns;
  }
  if (has_client && cpu_ns - overdue_cpu_ns_ < kGraceCpuNs && now_ns - overdue_ns_ < kGraceNs) return Ok();
  if (!is_cancelled) return statement_timed_out(allowed_ns);
  return sql_error(ErrorId::kQueryLimit, "57014", "the statement was cancelled, and its connection has been ended",
                   "if it was committing rows, they may have been applied, so read one of them before you repeat it");
}
}  // namespace rs::pgwire
