#include "api/part_status.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "api/json.h"
#include "api/part_status_json.h"

namespace rs {
namespace {
constexpr std::array<std::string_view, 3> kPartKindNames = {"view", "source", "sink"};
constexpr std::array<std::string_view, 10> kPartStateNames = {"unknown", "reading", "quiet",  "down",  "stopped",
                                                              "current", "filling", "behind", "stale", "failed"};

std::string text_of_part(const Json& part, const char* name) {
  return part.contains(name) && part[name].is_string() ? part[name].get<std::string>() : "";
}
}  // namespace

std::string_view part_kind_name(PartKind kind) { return kPartKindNames.at(static_cast<size_t>(kind)); }
std::string_view part_state_name(PartState state) { return kPartStateNames.at(static_cast<size_t>(state)); }

std::vector<PartState> states_of_part(PartKind kind) {
  using enum PartState;
  if (kind == PartKind::kSource) return {kReading, kQuiet, kDown, kStopped, kUnknown};
  std::vector states = {kCurrent, kFilling, kBehind, kStale, kFailed};
  if (kind == PartKind::kSink) states.push_back(kDown);
  return states;
}

bool is_healthy(const PartStatus& part) {
  return part.status == PartState::kCurrent || part.status == PartState::kReading || part.status == PartState::kQuiet;
}

const PartStatus* find_view_status(const std::vector<PartStatus>& parts, std::string_view name) {
  const auto found = std::ranges::find_if(
      parts, [name](const PartStatus& part) { return part.kind == PartKind::kView && part.name == name; });
  return found == parts.end() ? nullptr : &*found;
}

std::optional<std::string> unfillable_warning(const std::vector<PartStatus>& parts, std::string_view view) {
  const PartStatus* const part = find_view_status(parts, view);
  if (part == nullptr || part->missing_source.empty()) return std::nullopt;
  return absl::StrCat("the view ", part->name, " is not filled yet: ", part->cause);
}

Json parts_json(const std::vector<PartStatus>& parts) {
  Json list = Json::array();
  for (const PartStatus& part : parts) {
    Json json = {{"kind", part_kind_name(part.kind)}, {"name", part.name}, {"status", part_state_name(part.status)}};
    if (!part.cause.empty()) json["cause"] = part.cause;
    if (part.lag_ms) json["lag_seconds"] = static_cast<double>(*part.lag_ms) / 1000;
    if (!part.missing_source.empty()) json["missing_source"] = part.missing_source;
    list.push_back(std::move(json));
  }
  return list;
}

std::vector<PartStatus> parts_in(const Json& job) {
  std::vector<PartStatus> parts;
  if (!job.contains("parts")) return parts;
  for (const Json& json : job["parts"]) {
    const auto kind = std::ranges::find(kPartKindNames, text_of_part(json, "kind"));
    const auto state = std::ranges::find(kPartStateNames, text_of_part(json, "status"));
    if (kind == kPartKindNames.end() || state == kPartStateNames.end()) continue;
    parts.push_back({.kind = static_cast<PartKind>(kind - kPartKindNames.begin()),
                     .name = text_of_part(json, "name"),
                     .status = static_cast<PartState>(state - kPartStateNames.begin()),
                     .cause = text_of_part(json, "cause"),
                     .missing_source = text_of_part(json, "missing_source")});
    if (json.contains("lag_seconds") && json["lag_seconds"].is_number())
      parts.back().lag_ms = static_cast<uint64_t>(std::llround(json["lag_seconds"].get<double>() * 1000));
  }
  return parts;
}
}  // namespace rs
