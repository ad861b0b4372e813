// How each view, source and sink of a job is doing (docs/reference/details/isolation-status.md).
// node/jobs/part_statuses.h computes it.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/fields.h"

namespace rs {
// The values of both enums are part of the answers between nodes.
enum class PartKind : uint8_t { kView, kSource, kSink };
enum class PartState : uint8_t {
  kUnknown,
  kReading,
  kQuiet,
  kDown,
  kStopped,
  kCurrent,
  kFilling,
  kBehind,
  kStale,
  kFailed,
};

struct PartCount {
  uint64_t rows = 0;  // That a source has read in all, or that a view or a sink has got since its tasks started.
  int64_t at_ns = 0;  // When they were counted, by the clock of one of those tasks.
  uint64_t behind_bytes = 0;                 // Input that it has yet to get.
  std::optional<uint64_t> total = {};        // The rows that a source has read or a sink has written, in all starts.
  std::optional<uint32_t> firing_keys = {};  // Of an alert.
  uint64_t fill_rows = 0;                    // Of a view: see ProcessReport. It is the same in all views.
  bool operator==(const PartCount&) const = default;
};

struct PartStatus {
  PartKind kind = PartKind::kView;
  std::string name = {};
  PartState status = PartState::kUnknown;
  std::string cause = {};               // One line. It may be empty.
  std::optional<uint64_t> lag_ms = {};  // Unset if it is not known.
  std::string missing_source = {};      // Of a view or a sink: one of its sources that is down or has stopped.
  uint32_t busy_percent = 0;            // Of a view: its share in the work of the tasks before it.
  std::optional<PartCount> count = {};  // Unset while one of its tasks does not report.
  bool operator==(const PartStatus&) const = default;
};

template <class Fields>
void fields_of(PartCount& count, Fields& f) {
  f(count.rows, count.at_ns, count.behind_bytes, count.total, count.firing_keys, count.fill_rows);
}
template <class Fields>
void fields_of(PartStatus& part, Fields& f) {
  f(choice(part.kind, PartKind::kSink), part.name, choice(part.status, PartState::kFailed), part.cause, part.lag_ms,
    part.missing_source, part.busy_percent, part.count);
}

std::string_view part_kind_name(PartKind kind);
std::string_view part_state_name(PartState state);
std::vector<PartState> states_of_part(PartKind kind);  // Those that a part of this kind can be in.
bool is_healthy(const PartStatus& part);               // It is current, or a source that can be read.
const PartStatus* find_view_status(const std::vector<PartStatus>& parts, std::string_view name);  // It may be null.

// A statement waits until its views are filled. If this one cannot be filled at present, the result is the warning that
// the statement gives instead.
std::optional<std::string> unfillable_warning(const std::vector<PartStatus>& parts, std::string_view view);
}  // namespace rs
