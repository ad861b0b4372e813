#include "cli/progress.h"

#include <algorithm>
#include <cmath>

#include "base/check.h"
#include "base/time_text.h"
#include "cli/format.h"

namespace rs {
namespace {
constexpr double kSmoothSeconds = 2;

std::string whole_seconds(double seconds) {
  return seconds < 59.5 ? grouped(static_cast<uint64_t>(std::llround(seconds))) + " s" : duration_text(seconds);
}

std::string event_time_progress(const TimeReport& time) {
  constexpr size_t kSecondBytes = 19;
  std::string text;
  if (time.late_rows > 0) text += "  " + grouped(time.late_rows) + " late";
  if (time.ahead_rows > 0) text += "  " + grouped(time.ahead_rows) + " dated ahead";
  if (time.watermark >= 0 && time.watermark < INT64_MAX / 1000)
    text += "  watermark " + time_text(time.watermark * 1000).substr(0, kSecondBytes) + "Z";
  return text;
}

// Cuts at a character, never inside one.
std::string cut_to(std::string text, size_t columns) {
  size_t at = 0;
  for (size_t seen = 0; at < text.size(); ++at) {
    const bool starts = (static_cast<unsigned char>(text[at]) & 0xC0) != 0x80;
    if (starts && seen++ == columns) break;
  }
  text.resize(at);
  return text;
}
}  // namespace

std::string ProgressLine::text(const Progress& now) {
  if (last_ && now.seconds > last_->seconds) {
    const double step = now.seconds - last_->seconds;
    const double bytes =
        now.bytes_done >= last_->bytes_done ? static_cast<double>(now.bytes_done - last_->bytes_done) : 0;
    const bool first = bytes_per_second_ == 0;
    bytes_per_second_ += (bytes / step - bytes_per_second_) * (first ? 1 : std::min(1.0, step / kSmoothSeconds));
  }
  last_ = now;
  RS_CHECK(bytes_per_second_ >= 0, "bytes are not given back");
  std::string line;
  const auto done = static_cast<double>(now.bytes_done), total = static_cast<double>(now.bytes_total);
  std::string tuples = tuples_ ? "  " + grouped(now.tuples_in) + " → " + grouped(now.tuples_out) + " tuples" : "";
  tuples += event_time_progress(now.time);
  if (!now.waits_for.empty())
    return bytes_text(done) + " read, waiting for " + now.waits_for + "  " + whole_seconds(now.seconds) + tuples;
  if (now.bytes_total > 0)
    line = grouped(static_cast<uint64_t>(std::min(100.0, 100 * done / total))) + " %  " + bytes_text(done) + " of " +
           bytes_text(total);
  else
    line = bytes_text(done);
  line += "  " + bytes_text(bytes_per_second_) + "/s";
  if (now.bytes_total > now.bytes_done && bytes_per_second_ > 0)
    line += "  ETA " + whole_seconds((total - done) / bytes_per_second_);
  return line + tuples;
}

void ProgressLine::show(const Progress& now) {
  if (!console_.may_animate()) return;
  const auto columns = static_cast<size_t>(std::max(console_.columns - 1, 1));
  console_.err("\r" + cut_to(text(now), columns) + "\x1b[K");
  shown_ = true;
}

void ProgressLine::clear() {
  if (shown_) console_.err("\r\x1b[K");
  shown_ = false;
}
}  // namespace rs
