// The key filters that a source applies to its splits, and records so that a replay drops the same rows (E3).
#include <algorithm>

#include "base/variants.h"
#include "engine/source/source_task.h"
#include "engine/task/key_filter.h"

namespace rs {
// Rows that were read before their filter arrives would all be encoded, sent and looked up.
bool SourceTask::awaits_filter(const Dealt& dealt) const {
  return world_.key_filters != nullptr &&
         world_.key_filters->is_awaited(spec(), time_.input_of(dealt.split), dealt.epoch);
}

std::span<const OutputFilter> SourceTask::choose_filters(Epoch epoch, const Split& split) {
  if (world_.key_filters == nullptr) return {};
  Draft& draft = drafts_[epoch];
  if (const size_t input = time_.input_of(split); draft.begun_inputs.insert(input).second)
    for (OutputFilter& filter : world_.key_filters->published(spec(), input))
      draft.filters.push_back(std::move(filter));
  return draft.filters;
}

// The keys are logged again only if the previous record lacks them, or if keeping them there holds up the journal.
std::vector<OutputFilter> SourceTask::filters_to_record(Epoch epoch) {
  std::vector<OutputFilter> filters = drafts_[epoch].filters;
  const auto previous = log_->wants_snapshot() ? recorded_.end() : recorded_.find(Epoch(epoch.value - 1));
  for (OutputFilter& filter : filters) {
    filter.logged_in = epoch;
    if (previous == recorded_.end()) continue;
    for (const OutputFilter& known : previous->second.record.filters)
      if (known.output == filter.output && known.keys == filter.keys) filter.logged_in = known.logged_in;
  }
  return filters;
}

// The last durable record counts even if it is acknowledged, because the next one may refer to the same keys.
Epoch SourceTask::oldest_with_needed_keys(Epoch acknowledged) const {
  Epoch oldest = last_recorded_;
  if (broken(Variant::kKeyFilterTrimmed)) return oldest;
  for (auto logged = recorded_.lower_bound(std::min(acknowledged, last_recorded_)); logged != recorded_.end(); ++logged)
    for (const OutputFilter& filter : logged->second.record.filters) oldest = std::min(oldest, filter.logged_in);
  return oldest;
}
}  // namespace rs
