#include "engine/time/clock_sets.h"

#include <algorithm>
#include <map>
#include <optional>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/time/copied_clocks.h"
#include "engine/time/time_paths.h"

namespace rs {
namespace {
constexpr char kSeveralSets = 'S';  // The form of a single Clocks begins with another letter.

// Returns the stored form of each set by its id, or nothing if the bytes are malformed.
std::optional<std::map<uint64_t, std::string_view>> split_sets(std::string_view bytes) {
  std::map<uint64_t, std::string_view> forms;
  if (!bytes.starts_with(kSeveralSets)) return decltype(forms){{0, bytes}};
  ByteReader in(bytes.substr(1));
  while (in.ok() && !in.done()) {
    const uint64_t id = in.varint();
    forms[id] = in.string();
  }
  return in.ok() ? std::optional(forms) : std::nullopt;
}
}  // namespace

std::vector<uint64_t> clock_sets_of(const TaskSpec& task) {
  std::vector<uint64_t> ids = {0};
  for (const OutputSpec& output : task.outputs)
    if (std::ranges::count(ids, output.clock_set) == 0) ids.push_back(output.clock_set);
  return ids;
}

size_t clock_set_index(const TaskSpec& task, const OutputSpec& output) {
  if (output.clock_set == 0) return 0;
  const std::vector<uint64_t> ids = clock_sets_of(task);
  return static_cast<size_t>(std::ranges::find(ids, output.clock_set) - ids.begin());
}

ClockSets::ClockSets(const TaskSpec& task) : task_(&task), ids_(clock_sets_of(task)) {
  for (const uint64_t id : ids_) sets_.emplace_back(task, id);
}

// The window of a row from a fast clock counts as open only once time has reached that row.
Clocks::PauseRule ClockSets::pause_rule(const Graph& graph, size_t index, const HighestTimes& highest) const {
  return [&graph, task = task_, set = ids_[index], highest](int64_t passed) {
    return pause_step(graph, *task, set, passed >= highest.any ? highest.any : highest.trusted, passed);
  };
}

// Copies of the clocks are advanced to later and later moments, so that the rules of time exist only in one place.
int64_t ClockSets::time_to_change(const Graph& graph, std::vector<PartitionInfo> partitions, Moment moment,
                                  int64_t pause_micros, int64_t horizon_ns) const {
  RS_CHECK(graph.policy.tick_ns > 0 && horizon_ns > 0, "the job closes empty epochs");
  const auto changes_after = [&](int64_t span_ns) {
    for (size_t index = 0; index < sets_.size(); ++index) {
      if (!sets_[index].any_runs()) continue;
      Clocks later = sets_[index];
      later.advance(partitions, moment.now_ns + span_ns, moment.wall_ns + span_ns, {},
                    pause_rule(graph, index, later.highest_times()));
      if (!later.is_unchanged_from(sets_[index])) return true;
      if (later.pause_time() != kNoWatermark && later.pause_time() >= pause_micros) return true;
    }
    return false;
  };
  if (changes_after(0)) return 0;
  for (PartitionInfo& partition : partitions) partition.caught_up_ns = INT64_MAX;
  if (!changes_after(horizon_ns)) return horizon_ns;
  int64_t low = 1, high = horizon_ns;
  while (high - low > graph.policy.tick_ns) {
    const int64_t middle = low + (high - low) / 2;
    (changes_after(middle) ? high : low) = middle;
  }
  return low;
}

bool ClockSets::runs(size_t input) const {
  return std::ranges::any_of(sets_, [input](const Clocks& set) { return set.runs(input); });
}

bool ClockSets::any_runs() const { return std::ranges::any_of(sets_, &Clocks::any_runs); }

int64_t ClockSets::watermark_of(size_t input, uint64_t partition) const {
  int64_t lowest = runs(input) ? kEndOfTime : kNoWatermark;
  for (const Clocks& set : sets_)
    if (set.runs(input)) lowest = std::min(lowest, set.watermark_of(input, partition));
  return lowest;
}

TimeReport ClockSets::report() const {
  TimeReport all = sets_[0].report();
  for (size_t index = 1; index < sets_.size(); ++index) all.add(sets_[index].report());
  return all;
}

int64_t ClockSets::highest_watermark() const {
  int64_t highest = kNoWatermark;
  for (const Clocks& set : sets_) highest = std::max(highest, set.highest_watermark());
  return highest;
}

// A set without clocks has an empty form, and is left out.
std::string ClockSets::joined(const std::vector<std::string>& forms) const {
  if (forms.size() == 1) return forms[0];
  std::string bytes(1, kSeveralSets);
  for (size_t index = 0; index < forms.size(); ++index) {
    if (forms[index].empty()) continue;
    put_varint(&bytes, ids_[index]);
    put_string(&bytes, forms[index]);
  }
  return bytes;
}

std::string ClockSets::encode() const {
  std::vector<std::string> forms;
  forms.reserve(sets_.size());
  for (const Clocks& set : sets_) forms.push_back(set.any_runs() ? set.encode() : "");
  return joined(forms);
}

// A recovery begins at a record that is complete for all sets, so they write their complete forms together.
std::string ClockSets::encode_changes() {
  std::vector<std::string> forms;
  forms.reserve(sets_.size());
  for (Clocks& set : sets_) forms.push_back(set.any_runs() ? set.encode_changes() : "");
  const auto is_whole = [](const std::string& form) { return !form.empty() && Clocks::is_complete(form); };
  return forms.size() > 1 && std::ranges::any_of(forms, is_whole) ? encode() : joined(forms);
}

bool ClockSets::is_complete(std::string_view bytes) {
  const auto forms = split_sets(bytes);
  return !forms || std::ranges::all_of(*forms, [](const auto& form) { return Clocks::is_complete(form.second); });
}

Status ClockSets::apply(std::string_view bytes) {
  const auto forms = split_sets(bytes);
  if (!forms) return make_error(ErrorId::kStateDamaged, "could not read the saved watermarks");
  for (size_t index = 0; index < sets_.size(); ++index) {
    const auto is_original = [&](const auto& form) { return is_copy_of_clock_set(ids_[index], form.first); };
    auto form = forms->find(ids_[index]);
    if (form == forms->end()) form = std::ranges::find_if(*forms, is_original);
    if (form != forms->end())
      RS_RETURN_IF_ERROR(sets_[index].apply(form->second));
    else
      sets_[index] = Clocks(*task_, ids_[index]);
  }
  return Ok();
}
}  // namespace rs
