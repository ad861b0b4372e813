#include "engine/time/time_warnings.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "base/time.h"

namespace rs {
namespace {
constexpr int64_t kWarningIntervalNs = 60 * kSecond;

constexpr const char* kLongerWatermark =
    "declare a longer wait in the table, as in WATERMARK FOR ts AS ts - INTERVAL '10 minutes'";
constexpr const char* kLongerIdleTimeout = "raise idle_timeout with SET, or in the WITH of a view";

TimeAdvice advice_by_cause(uint64_t rows, LateCause cause, bool is_sql) {
  RS_CHECK(rows > 0, "some row was late");
  const std::string what = absl::StrCat(rows, rows == 1 ? " row has" : " rows have", " been dropped as late");
  switch (cause) {
    case LateCause::kFastClock:
      return {what + ", because earlier rows were dated in the future",
              absl::StrCat("correct the clock of their producer, or remove them with ", is_sql ? "WHERE" : "`where`",
                           " before the window")};
    case LateCause::kPause:
      return {what + ", probably because time advanced during a pause of the input",
              is_sql ? absl::StrCat(kLongerIdleTimeout, ", or set it to off")
                     : "raise idle= on the window or join, or use idle=off"};
    case LateCause::kMixedInputs:
      return {
          what + ", probably because a program or a stage with state has mixed the inputs before their time was read",
          is_sql ? kLongerWatermark : "move the window before that stage, or raise its delay="};
    case LateCause::kDisorder:
      return {what + ", because the input is out of order",
              is_sql ? kLongerWatermark : "raise delay= on the window or join"};
    case LateCause::kUnknown:
      break;
  }
  return {what + ", because the input was out of order or paused",
          is_sql ? absl::StrCat(kLongerWatermark, ", or ", kLongerIdleTimeout)
                 : "raise delay= or idle= on the window or join"};
}

}  // namespace

std::string with_inferred_time(const std::string& time, const std::string& advice) {
  if (time.empty()) return advice;
  return absl::Substitute(
      "`$0` is taken as event time, and if it is not, write ORDER BY CAST(epoch($0) AS double) in SQL, or "
      "CAST($0 AS double) for a plain number, or add late=update to the stage (in SQL, use the column's name in the "
      "query); $1",
      time, advice);
}

TimeAdvice late_rows_advice(uint64_t rows, LateCause cause, bool is_sql, const std::string& inferred_time) {
  TimeAdvice advice = advice_by_cause(rows, cause, is_sql);
  advice.next = with_inferred_time(inferred_time, advice.next);
  return advice;
}

TimeAdvice ahead_rows_advice(uint64_t rows, bool is_sql) {
  RS_CHECK(rows > 0, "some row was dated ahead");
  return {absl::StrCat(rows, rows == 1 ? " row is" : " rows are",
                       " dated more than an hour ahead, and such rows do not close windows"),
          absl::StrCat("if their times are local, read them with ",
                       is_sql ? "TIME AT TIME ZONE 'ZONE'" : "to_utc(\"ZONE\", TIME)",
                       "; otherwise check the clock of the producer")};
}

bool TimeWarnings::Warned::take(uint64_t total, int64_t now_ns) {
  if (total <= rows || now_ns < next_ns) return false;
  rows = total;
  next_ns = now_ns + kWarningIntervalNs;
  return true;
}

std::vector<std::string> TimeWarnings::update(const Facts& facts, int64_t now_ns) {
  if (facts.is_idle) idle_ns_ = now_ns;
  const bool has_paused = idle_ns_ && now_ns - *idle_ns_ <= kWarningIntervalNs;
  std::vector<std::string> warnings;
  const auto add = [&warnings](const TimeAdvice& advice) { warnings.push_back(advice.what + "; " + advice.next); };
  if (late_.take(facts.late_rows, now_ns))
    add(late_rows_advice(facts.late_rows,
                         has_paused && facts.cause != LateCause::kFastClock ? LateCause::kPause : facts.cause,
                         facts.is_sql, facts.inferred_time));
  if (ahead_.take(facts.ahead_rows, now_ns)) add(ahead_rows_advice(facts.ahead_rows, facts.is_sql));
  if (!facts.disconnected.empty() && now_ns >= next_disconnected_ns_) {
    next_disconnected_ns_ = now_ns + kWarningIntervalNs;
    add({"time cannot advance, because the shipper of " + facts.disconnected + " is disconnected",
         absl::StrCat("restart it, or lower ",
                      facts.is_sql ? "idle_timeout" : "idle=", ", since the job waits 60 times as long for it")});
  }
  return warnings;
}
}  // namespace rs
