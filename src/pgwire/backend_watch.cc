#include "pgwire/backend_watch.h"

#include <array>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "base/time.h"
#include "io/real/own_limits.h"
#include "pgwire/replies.h"

namespace rs::pgwire {
namespace {
// A query has a low priority, so on a busy machine it may wait for seconds before it can notice that it must end.
constexpr int64_t kGraceCpuNs = kSecond, kGraceNs = 10 * kSecond;
}  // namespace

// Both processes run the same executable, and a pipe never splits so short a write.
std::string encode_backend_report(const BackendReport& report) {
  std::string bytes(sizeof report, '\0');
  std::memcpy(bytes.data(), &report, sizeof report);
  return bytes;
}

Status statement_cancelled() { return sql_error(ErrorId::kQueryLimit, "57014", "the statement was cancelled"); }

Status statement_timed_out(int64_t allowed_ns) {
  return sql_error(ErrorId::kQueryLimit, "57014",
                   absl::StrCat("the statement took more than ", allowed_ns / kMillisecond, " ms"),
                   "move its work into a materialized view, or add an index");
}

void BackendWatch::read_reports() {
  constexpr size_t kPieceBytes = 64u << 10;  // The capacity of a pipe.
  std::array<char, kPieceBytes> piece;       // NOLINT(cppcoreguidelines-pro-type-member-init): read() fills it.
  const io::ReadResult read = backend_.read(piece).value_or(io::ReadResult());
  has_ended_ = read.kind == io::ReadResult::Kind::kEof;
  unread_.append(piece.data(), read.size);
  const size_t whole = unread_.size() - unread_.size() % sizeof report_;
  if (whole == 0) return;
  std::memcpy(&report_, unread_.data() + whole - sizeof report_, sizeof report_);
  unread_.erase(0, whole);
  overdue_ns_ = 0;
}

Status BackendWatch::check(int64_t cancelled_ns, bool has_client) {
  read_reports();
  const int64_t now_ns = clock_->now_ns();
  const bool is_cancelled = !has_client || cancelled_ns >= report_.begun_ns;
  if (report_.begun_ns == 0 || has_ended_ || (!is_cancelled && now_ns - report_.begun_ns <= report_.allowed_ns))
    return Ok();
  const int64_t cpu_ns = io::cpu_time_ns(report_.pid);
  if (overdue_ns_ == 0) {
    overdue_ns_ = now_ns;
    overdue_cpu_ns_ = cpu_ns;
  }
  if (has_client && cpu_ns - overdue_cpu_ns_ < kGraceCpuNs && now_ns - overdue_ns_ < kGraceNs) return Ok();
  return is_cancelled ? statement_cancelled() : statement_timed_out(report_.allowed_ns);
}
}  // namespace rs::pgwire
