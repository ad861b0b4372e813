#include "engine/time/clocks.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"

namespace rs {
namespace {
constexpr char kCompleteClocks = 'C', kChangedClocks = 'D';
constexpr size_t kMostChangedForms = 200;  // Between two complete ones. The log keeps all of them.
constexpr size_t kFewClocks = 8;           // So many are always written in full.
constexpr int64_t kNanosPerMicro = 1000;
constexpr int64_t kJumpWaitNs = 2'000'000'000;  // A jump counts if no row follows it for so long (T2).

template <class Fields>
void jump_fields(PartitionClock& clock, Fields f) {
  f(clock.usual_step, clock.jump_pairs);
  if (clock.jump_pairs > 0) f(clock.jump_low, clock.jump_high);
}

// Null if the partition is idle or finished.
std::optional<HoldReason> hold_reason(const PartitionInfo& partition, const ClockSpec& spec, int64_t quiet_ns) {
  if (partition.state == PartitionState::kFinished) return std::nullopt;
  if (partition.state == PartitionState::kBehind) return HoldReason::kReading;
  if (partition.state == PartitionState::kDisconnected) return HoldReason::kDisconnected;
  if (spec.idle_micros > 0 && quiet_ns / kNanosPerMicro >= spec.idle_micros) return std::nullopt;
  return HoldReason::kWaiting;
}
}  // namespace

Clocks::Clocks(const TaskSpec& task, uint64_t set) : inputs_(1 + task.joined_chains.size()) {
  for (const OutputSpec& output : task.outputs) {
    RS_CHECK(output.input < inputs_.size(), "an output is fed by an input of its task");
    if (output.clock && output.clock_set == set) inputs_[output.input].spec = output.clock;
    is_revised_ |= output.clock && output.clock->is_revised;
    keeps_late_rows_ |= output.refused;
  }
}

bool Clocks::any_runs() const {
  return std::ranges::any_of(inputs_, [](const Input& input) { return input.spec.has_value(); });
}

PartitionClock* Clocks::open(size_t input, uint64_t partition, int64_t latest) {
  RS_CHECK(runs(input), "only an input with clocks has partitions");
  Entry& entry = inputs_[input].entries[partition];
  entry.changed = true;
  PartitionClock& clock = entry.clock;
  clock.partition = partition;
  clock.delay_micros = inputs_[input].spec->delay_micros;
  clock.latest = latest;
  clock.checks_jumps = is_revised_;
  const bool is_new = clock.reached == kNoWatermark;
  clock.floor =
      broken(is_new ? Variant::kNewPartitionFromZero : Variant::kIdleIsSkipped) ? kNoWatermark : watermark(input);
  return &clock;
}

void Clocks::finish(size_t input, uint64_t partition) {
  RS_CHECK(runs(input), "only an input with clocks has partitions");
  Entry& entry = inputs_[input].entries[partition];
  entry.finished = entry.changed = true;
}

void Clocks::end_input(size_t input) { inputs_[input].floor = kEndOfTime; }

int64_t Clocks::watermark_of(size_t input, uint64_t partition) const {
  const Input& of = inputs_[input];
  const auto found = of.entries.find(partition);
  if (!of.spec || found == of.entries.end()) return of.floor;
  if (found->second.finished) return kEndOfTime;
  return std::max(of.floor, held_back(found->second.clock.reached, of.spec->delay_micros));
}

// Idle partitions and new ones need no raise of their own: no partition's watermark is below the floor of its input.
void Clocks::advance(std::span<const PartitionInfo> partitions, int64_t now_ns, int64_t wall_ns,
                     std::span<const int64_t> idle_watermarks, const PauseRule& pause) {
  RS_CHECK(idle_watermarks.empty() || idle_watermarks.size() == inputs_.size(), "one watermark for each input");
  const bool had_rows = note_rows(now_ns);
  accept_jumps(partitions, now_ns, wall_ns);
  highest_times_ = highest_times();
  pause_time_ = kNoWatermark;
  int64_t known_ns = now_ns;  // Until then no partition had further input.
  for (const PartitionInfo& partition : partitions)
    if (partition.state == PartitionState::kCaughtUp) known_ns = std::min(known_ns, partition.caught_up_ns);
  const int64_t quiet_micros = std::max<int64_t>(0, known_ns - last_row_ns_) / kNanosPerMicro;
  const int64_t last_row_wall_ns = wall_ns - (now_ns - last_row_ns_);
  std::optional<int64_t> lowest;  // Of the active partitions of all inputs.
  std::vector<Input*> idle;
  for (size_t i = 0; i < inputs_.size(); ++i) {
    Input& input = inputs_[i];
    input.time = {};
    if (!input.spec || input.floor == kEndOfTime) continue;
    if (const std::optional<int64_t> own = lowest_active(i, partitions, now_ns)) {
      RS_CHECK(*own >= input.floor, "a watermark never decreases");
      raise_floor(&input, *own, nullptr);
      input.time.lowest_active = input.floor;
      lowest = std::min(lowest.value_or(kEndOfTime), input.floor);
    } else if (!idle_watermarks.empty()) {
      raise_floor(&input, idle_watermarks[i], pause);
      if (std::ranges::count(partitions, i, &PartitionInfo::input) == 0) continue;
      input.time = {.quiet_from = quiet_from(input, last_row_wall_ns), .quiet_micros = quiet_micros};
    } else if (input.spec->idle_micros > 0 && (now_ns - *started_ns_) / kNanosPerMicro >= input.spec->idle_micros) {
      idle.push_back(&input);
    }
  }
  const bool pauses = !lowest && !idle.empty();
  has_paused_ |= pauses || (!lowest && !idle_watermarks.empty() && pause);
  if (pauses) {
    int64_t start = kNoWatermark;
    for (const Input* input : idle) start = std::max(start, quiet_from(*input, last_row_wall_ns));
    lowest = held_back(start, -quiet_micros);
  }
  for (Input* input : idle) raise_floor(input, *lowest, pauses ? pause : nullptr);
  if (!had_rows) return;
  for (Input& input : inputs_) input.floor_at_last_row = input.floor;
}

void Clocks::raise_floor(Input* input, int64_t watermark, const PauseRule& pause) {
  watermark = std::min(watermark, input->ceiling);
  const PauseStep step = pause ? pause(watermark) : PauseStep{watermark};
  if (step.is_last) pause_time_ = watermark;
  input->floor = std::max(input->floor, step.watermark);
}

void Clocks::accept_jumps(std::span<const PartitionInfo> partitions, int64_t now_ns, int64_t wall_ns) {
  for (const PartitionInfo& partition : partitions) {
    RS_CHECK(partition.input < inputs_.size(), "a partition belongs to an input of the task");
    std::map<uint64_t, Entry>& entries = inputs_[partition.input].entries;
    const auto found = entries.find(partition.id);
    if (found == entries.end() || partition.state != PartitionState::kCaughtUp) continue;
    Entry& entry = found->second;
    if (entry.clock.jump_pairs == 0 || now_ns - entry.quiet_since_ns.value_or(now_ns) < kJumpWaitNs) continue;
    entry.clock.accept_jump(wall_ns / kNanosPerMicro);
    entry.changed = true;
  }
}

bool Clocks::is_unchanged_from(const Clocks& before) const {
  const auto same_entry = [](const auto& a, const auto& b) {
    return a.first == b.first && a.second.clock.jump_pairs == b.second.clock.jump_pairs &&
           a.second.quiet_since_ns == b.second.quiet_since_ns && a.second.listed == b.second.listed;
  };
  const auto same_input = [&](const Input& a, const Input& b) {
    return a.floor == b.floor && a.reason == b.reason && a.holder == b.holder &&
           std::ranges::equal(a.entries, b.entries, same_entry);
  };
  return started_ns_ == before.started_ns_ && has_paused_ == before.has_paused_ &&
         (pause_time_ == kNoWatermark) == (before.pause_time_ == kNoWatermark) &&
         std::ranges::equal(inputs_, before.inputs_, same_input);
}

HighestTimes Clocks::highest_times() const {
  HighestTimes highest = highest_times_;
  for (const Input& input : inputs_)
    for (const auto& [id, entry] : input.entries)
      highest.add({std::max(entry.clock.highest_trusted, entry.clock.reached), entry.clock.highest});
  return highest;
}

// Notes which partitions have had rows since the last call. Returns true if any has, and at the first call.
bool Clocks::note_rows(int64_t now_ns) {
  bool any = !started_ns_;
  if (!started_ns_) started_ns_ = now_ns;
  for (Input& input : inputs_) {
    for (auto& [id, entry] : input.entries) {
      entry.listed = input.floor == kEndOfTime || id == kNoPartition;
      if (std::exchange(entry.rows_seen, entry.clock.rows) == entry.clock.rows) continue;
      entry.quiet_since_ns = now_ns;
      any = true;
    }
  }
  if (!any) return false;
  last_row_ns_ = now_ns;
  if (!std::exchange(has_paused_, false) || !is_revised_ || broken(Variant::kResumeWithoutWait)) return true;
  // The partitions rarely resume within the same epoch, so each one gets its time to do so again.
  started_ns_ = now_ns;
  for (Input& input : inputs_)
    for (auto& [id, entry] : input.entries) entry.quiet_since_ns = now_ns;
  return true;
}

std::optional<int64_t> Clocks::lowest_active(size_t index, std::span<const PartitionInfo> partitions, int64_t now_ns) {
  Input& input = inputs_[index];
  std::optional<int64_t> lowest;
  std::string_view holder;
  input.reason = HoldReason::kIdle;
  input.ceiling = kEndOfTime;
  for (const PartitionInfo& partition : partitions) {
    if (partition.input != index) continue;
    Entry& entry = input.entries[partition.id];
    entry.listed = true;
    if (!entry.quiet_since_ns) entry.quiet_since_ns = now_ns;
    if (entry.finished) continue;
    const int64_t quiet_ns =
        std::max(std::min(now_ns, partition.caught_up_ns), *entry.quiet_since_ns) - *entry.quiet_since_ns;
    const std::optional<HoldReason> reason = hold_reason(partition, *input.spec, quiet_ns);
    if (holder.empty() && partition.state != PartitionState::kFinished) holder = partition.name;
    const int64_t ceiling = partition.ceiling.value_or(kEndOfTime);
    if (partition.keeps_ceiling) input.ceiling = std::min(input.ceiling, ceiling);
    const int64_t own =
        std::max(input.floor, std::min(ceiling, held_back(entry.clock.reached, input.spec->delay_micros)));
    if (!reason || (lowest && own >= *lowest)) continue;
    lowest = own;
    holder = partition.name;
    input.reason = *reason;
  }
  input.holder = holder;
  return lowest;
}

// The watermark from which time passes once all partitions are idle. No second row will confirm the last one of a quiet
// partition (T2), so it counts alone, but not beyond the moment when it was read, or an hour after the confirmed time.
int64_t Clocks::quiet_from(const Input& input, int64_t last_row_wall_ns) {
  const int64_t delay = input.spec->delay_micros;
  int64_t confirmed = input.floor_at_last_row, last = kNoWatermark;
  for (const auto& [id, entry] : input.entries) {
    confirmed = std::max(confirmed, held_back(entry.clock.reached, delay));
    last = std::max(last, entry.clock.previous);
  }
  last = held_back(std::min(last, last_row_wall_ns / kNanosPerMicro), delay);
  RS_CHECK(confirmed != kEndOfTime, "an input that has ended is not idle");
  return confirmed == kNoWatermark ? last : std::clamp(last, confirmed, confirmed + kMostAheadMicros);
}

TimeReport Clocks::report() const {
  TimeReport all;
  for (const Input& input : inputs_) {
    if (!input.spec) continue;
    PartitionClock sum = input.forgotten;
    for (const auto& [id, entry] : input.entries) sum.add_counts(entry.clock);
    TimeReport one;
    one.watermark = input.floor;
    if (input.floor != kEndOfTime) one.partition = input.holder;
    one.reason = input.reason;
    one.late_rows = sum.late_rows;
    one.ahead_rows = sum.ahead_rows;
    one.kept_late_rows = keeps_late_rows_ ? sum.kept_rows : 0;
    one.has_clocks = true;
    all.add(one);
  }
  return all;
}

int64_t Clocks::highest_watermark() const {
  int64_t highest = kNoWatermark;
  for (const Input& input : inputs_) {
    if (!input.spec || input.floor == kEndOfTime) continue;
    for (const auto& [id, entry] : input.entries)
      if (!entry.finished) highest = std::max(highest, held_back(entry.clock.reached, input.spec->delay_micros));
  }
  return highest;
}

std::string Clocks::encode() const { return encode(true); }

std::string Clocks::encode(bool complete) const {
  std::string out(1, complete ? kCompleteClocks : kChangedClocks);
  const auto put_counts = [&out](const PartitionClock& clock) {
    for (const uint64_t count : {clock.late_rows, clock.kept_rows, clock.ahead_rows}) put_varint(&out, count);
  };
  put_varint(&out, inputs_.size());
  for (const Input& input : inputs_) {
    put_fixed(&out, input.floor);
    put_counts(input.forgotten);
    const auto is_written = [complete](const auto& pair) {
      const Entry& entry = pair.second;
      return (complete || entry.changed) && (entry.finished || entry.clock.rows > 0);
    };
    put_varint(&out, static_cast<uint64_t>(std::ranges::count_if(input.entries, is_written)));
    for (const auto& pair : input.entries) {
      if (!is_written(pair)) continue;
      const auto& [id, entry] = pair;
      put_varint(&out, id);
      put_varint(&out, entry.clock.rows << 1 | (entry.finished ? 1 : 0));
      put_counts(entry.clock);
      if (entry.finished) continue;
      put_fixed(&out, broken(Variant::kClockNotLogged) ? kNoWatermark : entry.clock.reached);
      put_fixed(&out, broken(Variant::kPreviousRowNotLogged) ? kNoWatermark : entry.clock.previous);
      if (PartitionClock clock = entry.clock; is_revised_) jump_fields(clock, StructWriter(&out));
    }
  }
  if (is_revised_) out += write_fields(highest_times_);
  return out;
}

std::string Clocks::encode_changes() {
  size_t clocks = 0;
  for (Input& input : inputs_) {
    clocks += input.entries.size();
    for (const auto& [id, entry] : input.entries) changes_since_complete_ += entry.changed ? 1 : 0;
  }
  const bool complete = forms_until_complete_ == 0 || clocks <= std::max(kFewClocks, changes_since_complete_);
  if (complete) {
    forget_unlisted();
    changes_since_complete_ = 0;
  }
  forms_until_complete_ = complete ? kMostChangedForms : forms_until_complete_ - 1;
  std::string bytes = encode(complete);
  for (Input& input : inputs_)
    for (auto& [id, entry] : input.entries) entry.changed = false;
  return bytes;
}

// Only a complete form can show that a clock is gone.
void Clocks::forget_unlisted() {
  for (Input& input : inputs_) {
    for (auto next = input.entries.begin(); next != input.entries.end();) {
      const auto entry = next++;
      if (entry->second.listed) continue;
      const PartitionClock gone = input.entries.extract(entry).mapped().clock;
      input.forgotten.add_counts(gone);
      if (!is_revised_ || gone.rows == 0) continue;
      Entry& rest = input.entries[kNoPartition];  // A pause still has to close the windows of these rows.
      rest.clock.reached = std::max(rest.clock.reached, gone.reached);
      rest.clock.previous = std::max(rest.clock.previous, gone.previous);
      rest.rows_seen = ++rest.clock.rows;
    }
  }
}

bool Clocks::is_complete(std::string_view bytes) { return !bytes.starts_with(kChangedClocks); }

Status Clocks::apply(std::string_view bytes) {
  ByteReader in(bytes);
  const char form = in.fixed<char>();
  const auto read_counts = [&in](PartitionClock* clock) {
    for (uint64_t* count : {&clock->late_rows, &clock->kept_rows, &clock->ahead_rows}) *count = in.varint();
  };
  const uint64_t inputs = in.varint();  // An update may have added further ones.
  const bool fits = (form == kCompleteClocks || form == kChangedClocks) && inputs > 0 && inputs <= inputs_.size();
  for (size_t i = 0; fits && i < inputs; ++i) {
    Input& input = inputs_[i];
    if (form == kCompleteClocks) input.entries.clear();
    input.floor = in.fixed<int64_t>();
    read_counts(&input.forgotten);
    for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      Entry& entry = input.entries[in.varint()];
      const uint64_t rows = in.varint();
      entry.rows_seen = entry.clock.rows = rows >> 1;
      entry.finished = (rows & 1) != 0;
      read_counts(&entry.clock);
      if (entry.finished) continue;
      entry.clock.reached = in.fixed<int64_t>();
      entry.clock.previous = in.fixed<int64_t>();
      if (is_revised_) jump_fields(entry.clock, StructReader(&in));
    }
  }
  if (is_revised_) StructReader{&in}(highest_times_);
  if (fits && in.ok() && in.done()) return Ok();
  return make_error(ErrorId::kStateDamaged, "could not read the saved watermarks");
}
}  // namespace rs
