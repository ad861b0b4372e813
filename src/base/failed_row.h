// Marks the error of a row whose weight is known, so that the deletion of the row can take the error back (R9).
#pragma once

#include <cstdint>
#include <cstring>
#include <optional>
#include <string>

#include "absl/strings/cord.h"
#include "base/error.h"

namespace rs {

struct FailedRow {
  int64_t weight = 0;
  uint64_t hash = 0;  // The insertion and the deletion of a row have the same one.
};

constexpr const char* kFailedRowPayload = "rainstorm/failed-row";

inline Status with_failed_row(Status error, const FailedRow& row) {
  error.SetPayload(kFailedRowPayload, absl::Cord(absl::string_view(reinterpret_cast<const char*>(&row), sizeof row)));
  return error;
}

inline std::optional<FailedRow> failed_row_of(const Status& error) {
  const auto payload = error.GetPayload(kFailedRowPayload);
  if (!payload) return std::nullopt;
  FailedRow row;
  std::memcpy(&row, std::string(*payload).data(), sizeof row);
  return row;
}

}  // namespace rs
