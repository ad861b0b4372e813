#include "spark/stages/windows.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "spark/stages/steps.h"

namespace rs::spark {
namespace {
constexpr int64_t kMicrosOfSecond = 1'000'000, kMicrosOfDay = 86'400 * kMicrosOfSecond;
constexpr int64_t kLiveDelayMicros = 5 * kMicrosOfSecond;  // The default of delay=.
// Spark's window() generates code for each window of a row.
constexpr int64_t kMostGeneratedWindows = 120;

constexpr const char* kNoLateRows = "on Spark, delay= has no effect on an input that ends: no row is late";

constexpr const char* kNoIdleTime = "on Spark, only later rows close a window; the passing of time does not";
constexpr const char* kDropsLateRows =
    "on Spark, late rows are dropped, and one row with a time far ahead makes all later rows late";

void add_note(const char* note, Frame* frame) {
  if (std::ranges::count(frame->stages.notes, note) == 0) frame->stages.notes.emplace_back(note);
}

// True if changes of the zone's offset move no border, so that all windows have the same length.
bool are_regular(const rows::FixedWindows& windows) {
  const auto keeps_borders = [&](const rows::ZoneChange& change) {
    const int64_t shift = (change.offset_seconds - windows.zone.first_offset_seconds) * kMicrosOfSecond;
    return shift == 0 || (windows.size < kMicrosOfDay && shift % windows.step == 0);
  };
  return !windows.months && std::ranges::all_of(windows.zone.changes, keeps_borders);
}

// The time from the start of 1970 in UTC to the next start of a regular window.
int64_t start_offset(const rows::FixedWindows& windows) {
  const int64_t start = rows::WindowAssigner(windows).window_start(0);
  return (start % windows.step + windows.step) % windows.step;
}

bool is_window_start(const Value& time, const Frame& frame) {
  return frame.window && time.code == window_bounds(*frame.window)[0].value.code;
}

// True if each of the frame's windows lies within one pane of `larger`.
bool nests_in(const Frame& frame, const rows::FixedWindows& larger) {
  const rows::FixedWindows& small = frame.windows;
  return small.size == small.step && larger.step % small.size == 0 && larger.size % small.size == 0 &&
         start_offset(larger) % small.size == start_offset(small);
}

Status second_watermark() {
  return cannot_translate("a streaming query has only one event time, and an earlier stage has chosen another",
                          "use the same time column, or window_start after a window; or split the job in two");
}

Status add_watermark(const Value& time, int64_t delay_micros, Frame* frame) {
  if (frame->phase == Frame::Phase::kFinite) return Ok();
  if (frame->has_watermark) return second_watermark();
  RS_CHECK(time.column.has_value(), "a watermark belongs to a column");
  frame->apply("withWatermark", {time.argument(), delay_micros == 0 ? "\"0 seconds\"" : interval_text(delay_micros)});
  frame->has_watermark = true;
  add_note(kNoIdleTime, frame);
  return Ok();
}

StatusOr<std::string> window_column(const Value& time, const rows::FixedWindows& windows, const std::string& zone,
                                    const Frame& frame) {
  const bool is_live = frame.phase != Frame::Phase::kFinite, is_regular = are_regular(windows);
  if (is_regular && windows.size / windows.step <= kMostGeneratedWindows) {
    const bool nests = is_live && is_window_start(time, frame);
    if (nests && !nests_in(frame, windows))
      return cannot_translate("on live input, each earlier window must lie within one of the new ones",
                              "use tumbling windows first, and multiples of their size afterwards");
    std::vector<std::string> arguments = {nests ? python_str(frame.window.value_or("")) : time.argument(),
                                          interval_text(windows.size)};
    const int64_t offset = start_offset(windows);
    if (windows.step != windows.size || offset != 0) arguments.push_back(interval_text(windows.step));
    if (offset != 0) arguments.push_back(interval_text(offset));
    return call(Type::kNull, "F.window", arguments).code;
  }
  if (is_live)
    return cannot_translate(
        is_regular ? absl::StrCat("on live input, a row can be in at most ", kMostGeneratedWindows, " windows")
                   : "on live input, all windows must have the same length",
        is_regular ? "use a longer step after `every`" : "avoid months, and zones with summer time");
  if (windows.is_cumulative) return cannot_translate("Spark has no cumulative windows", "use tumbling windows");
  if (is_regular)
    return absl::StrCat("hopping_windows(", time.argument(), ", ", windows.size, ", ", windows.step, ", ",
                        start_offset(windows), ")");
  if (windows.has_offset())
    return cannot_translate("offset= needs windows that all have the same length",
                            "avoid months and zones with summer time, or omit offset=");
  if (!windows.months && (windows.step % kMicrosOfDay != 0 || windows.size % kMicrosOfDay != 0))
    return cannot_translate("in a zone with summer time, a step must be whole days or divide the change of the clocks",
                            "use a step such as 1h or 1d, or an offset such as zone=+01:00");
  const int64_t unit = windows.months ? 1 : kMicrosOfDay;
  return absl::StrCat("calendar_windows(", time.argument(), ", ", windows.size / unit, ", ", windows.step / unit,
                      windows.months ? ", \"MONTH\"" : ", \"DAY\"", zone.empty() ? "" : ", " + python_str(zone), ")");
}
}  // namespace

StatusOr<Value> event_time(const Value& from, const TimeOptions& options, Frame* frame) {
  if (frame->phase != Frame::Phase::kFinite) {
    if (options.idle_micros.value_or(0) > 0)
      return cannot_translate("only rows move its watermark, so idle= cannot take effect", "omit idle=");
    if (is_window_start(from, *frame)) return from;
    if (const auto known = frame->event_times.find(from.code); known != frame->event_times.end()) {
      // Spark accepts only one column with a watermark in a stateful operation.
      for (const auto& [code, column] : frame->event_times)
        if (column != known->second) frame->apply("drop", {python_str(column)});
      frame->event_times = {*known};
      return column_value(frame->event_times.begin()->second, Type::kTime);
    }
  }
  if (frame->phase == Frame::Phase::kFinite && options.delay_micros) add_note(kNoLateRows, frame);
  if (frame->phase != Frame::Phase::kFinite) add_note(kDropsLateRows, frame);
  RS_ASSIGN_OR_RETURN(converted, as_dated_time(from));
  const Value time = frame->add_column(
      "event_time", call(Type::kTime, "required_time", {converted.code, python_str(from.name)}), true);
  RS_RETURN_IF_ERROR(add_watermark(time, options.delay_micros.value_or(kLiveDelayMicros), frame));
  frame->event_times[from.code] = time.column.value_or("");
  return time;
}

StatusOr<Value> processing_time(Frame* frame) {
  const Value time = frame->add_column("processing_time", computed(Type::kTime, "F.current_timestamp()"));
  RS_RETURN_IF_ERROR(add_watermark(time, 0, frame));
  return time;
}

Status add_windows(const Value& time, const rows::FixedWindows& windows, const std::string& zone, Frame* frame) {
  RS_ASSIGN_OR_RETURN(code, window_column(time, windows, zone, *frame));
  frame->window = frame->add_column("window", computed(Type::kNull, code)).column;
  frame->windows = windows;
  frame->has_closed_windows = false;
  return Ok();
}

std::vector<Datum> window_bounds(const std::string& column) {
  std::vector<Datum> bounds;
  for (const char* bound : {"start", "end"}) {
    bounds.push_back(Datum::of(call(Type::kTime, "F.col", {python_str(column + "." + bound)})));
    bounds.back().value.name = absl::StrCat("window_", bound);
  }
  return bounds;
}
}  // namespace rs::spark
