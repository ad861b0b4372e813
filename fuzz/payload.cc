// Hostile bytes as a payload of each aggregate: an answer, never a crash; and what was accepted survives a snapshot.
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "operators/aggregate/aggregate.h"
#include "operators/aggregate/payload.h"
#include "operators/aggregate/stats/specs.h"
#include "operators/window/timed_spec.h"

namespace {
std::string all_finals(rs::AggregateState* folder) {
  std::string lines;
  folder->finals([&](std::string_view piece) { lines += piece; });
  return lines;
}

void try_fold(rs::AggregateSpec::Fold fold, std::string_view payload) {
  const rs::AggregateSpec spec{fold, {}, {}, 3};
  const auto folder = rs::make_aggregate_state(spec);
  const bool tracks = fold != rs::AggregateSpec::Fold::kTop;
  folder->track_changes(tracks);
  const rs::Status status = folder->fold(payload);
  if (!status.ok()) {
    RS_CHECK(absl::IsDataLoss(status) || absl::IsInvalidArgument(status), "malformed or too big");
    return;
  }
  const auto restored = rs::make_aggregate_state(spec);
  folder->snapshot(
      [&](rs::KeyGroup, std::string_view piece) { RS_CHECK(restored->fold(piece).ok(), "our own bytes"); });
  RS_CHECK(all_finals(restored.get()) == all_finals(folder.get()), "a snapshot holds everything");
  if (!tracks) return;
  std::string changed;
  folder->take_changed([&](std::string_view piece) { changed += piece; });
  RS_CHECK(changed == all_finals(folder.get()), "each key has changed");
}

// Accumulator 0 is the key's type, and the others are the aggregations in the order of their kinds.
rs::VerbPtr all_aggregations() {
  rs::StatsSpec spec{.keys = {0}};
  for (int kind = 0; kind <= static_cast<int>(rs::Aggregation::Kind::kArgMax); ++kind)
    spec.aggregations.push_back({.kind = static_cast<rs::Aggregation::Kind>(kind), .fraction = 300'000'000});
  return rs::stats_verb(spec);
}

void try_groups(const rs::VerbPtr& verb, std::string_view payload) {
  const auto folder = verb->make_state();
  if (const rs::Status status = folder->fold(payload); !status.ok()) {
    RS_CHECK(absl::IsDataLoss(status), "only a malformed payload is refused");
    return;
  }
  const auto restored = verb->make_state();
  folder->snapshot(
      [&](rs::KeyGroup, std::string_view piece) { RS_CHECK(restored->fold(piece).ok(), "our own bytes are valid"); });
  RS_CHECK(all_finals(restored.get()) == all_finals(folder.get()), "a snapshot holds everything");
}

// Parts are read only when they are merged, so a malformed one may be refused at any step.
void try_timed(rs::Timing::Kind kind, std::string_view payload) {
  const rs::StatsSpec inner = *rs::options_of<rs::StatsSpec>(*all_aggregations());
  const rs::VerbPtr verb = rs::timed_verb({.inner = inner, .timing = {.kind = kind, .span_micros = 10}, .time = 0});
  const auto state = verb->make_state();
  rs::Status status = state->fold(payload);
  if (status.ok()) status = state->restore_progress({.left = 20, .epoch_micros = 20});
  if (status.ok()) status = state->snapshot_step([](rs::KeyGroup, std::string_view) {}).status();
  RS_CHECK(status.ok() || absl::IsDataLoss(status), "only a malformed payload is refused");
}
}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view payload(reinterpret_cast<const char*>(data), size);
  using Fold = rs::AggregateSpec::Fold;
  for (const Fold fold : {Fold::kCount, Fold::kSum, Fold::kMin, Fold::kMax, Fold::kTop}) try_fold(fold, payload);
  static const rs::VerbPtr kRowVerbs[] = {all_aggregations(), rs::top_verb({.limit = 2, .with_ties = true}),
                                          rs::dedup_verb({.keep_last = true}), rs::dedup_verb({})};
  for (const rs::VerbPtr& verb : kRowVerbs) try_groups(verb, payload);
  using Kind = rs::Timing::Kind;
  for (const Kind kind : {Kind::kFixed, Kind::kSessions, Kind::kExpiry}) try_timed(kind, payload);
  RS_CHECK(rs::aggregate::sized_entry_bytes(payload) <= payload.size(), "an entry lies in its payload");

  for (std::string_view rest = payload; !rest.empty();) {
    const size_t entry = rs::aggregate::entry_bytes(rest);
    RS_CHECK(entry <= rest.size(), "an entry lies in its payload");
    if (entry == 0) break;
    rest.remove_prefix(entry);
  }
  return 0;
}
