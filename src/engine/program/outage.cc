#include "engine/program/outage.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"

namespace rs {
namespace {
constexpr int64_t kFirstPauseNs = 250 * kMillisecond, kLongestPauseNs = 5 * kSecond;
constexpr int64_t kNoteEveryNs = 60 * kSecond;

// Returns one line with the program, how it ended, and the last line of its standard error.
std::string summary_of(const Status& why) {
  const ErrorReport report = report_of(why);
  std::string summary = report.message;
  for (const auto& [name, value] : report.details) {
    if (name == "program") summary = value;
    if (name == "stderr") absl::StrAppend(&summary, " (", value.substr(value.rfind('\n') + 1), ")");
  }
  return absl::StrReplaceAll(summary, {{"\n", " "}});  // An argument may span lines.
}
}  // namespace

StatusOr<int64_t> Outage::retry(int64_t now_ns, const Status& why) {
  const uint64_t limit_ms = policy_.retry.for_ms.value_or(policy_.retry.endless ? UINT64_MAX : 0);
  const std::optional<int64_t> at_ns = policy_.on_cluster ? std::nullopt : wait(now_ns, limit_ms, why);
  if (!at_ns) return why;
  return *at_ns;
}

std::optional<int64_t> Outage::await_witness(int64_t now_ns, const Status& why) {
  const bool ended = policy_.inbox == nullptr || policy_.inbox->has_seen_end();
  const std::optional<int64_t> at_ns = wait(now_ns, policy_.retry.for_ms.value_or(ended ? 0 : kWitnessPatienceMs), why);
  if (!at_ns) reset();
  return at_ns;
}

// The last attempt is made when the limit is reached.
std::optional<int64_t> Outage::wait(int64_t now_ns, uint64_t limit_ms, const Status& why) {
  RS_CHECK(!why.ok(), "an outage has a cause");
  const auto waited_ms = static_cast<uint64_t>((now_ns - since_ns_.value_or(now_ns)) / kMillisecond);
  if (waited_ms >= limit_ms) return std::nullopt;
  const uint64_t left_ms = limit_ms - waited_ms;
  if (policy_.events != nullptr && (!since_ns_ || now_ns >= next_note_ns_)) {
    const std::string how_long =
        limit_ms == UINT64_MAX ? "until it works" : absl::StrCat("for up to ", (left_ms + 999) / 1000, " s");
    policy_.events->task_noted(policy_.task, absl::StrCat("waiting: ", summary_of(why), "; retrying ", how_long));
    policy_.events->task_waits(policy_.task, summary_of(why));
    next_note_ns_ = now_ns + kNoteEveryNs;
  }
  since_ns_ = since_ns_.value_or(now_ns);
  pause_ns_ = std::clamp(2 * pause_ns_, kFirstPauseNs, kLongestPauseNs);
  const uint64_t pause_ms = std::min(left_ms, static_cast<uint64_t>(pause_ns_ / kMillisecond));
  return now_ns + static_cast<int64_t>(pause_ms) * kMillisecond;
}

void Outage::end() {
  if (since_ns_ && policy_.events != nullptr) policy_.events->task_noted(policy_.task, "the program works again");
  reset();
}

void Outage::reset() {
  if (since_ns_ && policy_.events != nullptr) policy_.events->task_waits(policy_.task, "");
  since_ns_.reset();
  pause_ns_ = 0;
}
}  // namespace rs
