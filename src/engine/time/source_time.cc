#include "engine/time/source_time.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "base/time.h"
#include "engine/time/time_paths.h"

namespace rs {
namespace {
constexpr std::string_view kSourceClocksMark = "ETR1", kWideClocksMark = "ETR2";  // The second has 64 bits for inputs.
constexpr std::string_view kStatusesMark = "ETS1";  // If there are statuses, they precede the rest.
// Without a clock, the rows of a split are numbered from its offset times this. They then follow those of the split
// before it, whichever task reads that.
constexpr uint64_t kNumbersPerByte = 4096;

SourceClocks checked_source_clocks(const SourceRecord& record) {
  StatusOr<SourceClocks> decoded = decode_source_clocks(record.clocks);
  RS_CHECK(decoded.ok(), "a record was either checked in recovery or written since");
  return *std::move(decoded);
}

// True if there are several sources, and any of them can read any split of the inputs that have clocks.
bool can_share_files(const Graph& graph, const TaskSpec& task) {
  const auto is_shared = [&graph](const OutputSpec& output) {
    const SourceBinding& source = graph.source_of(output.input);
    return !output.clock || (!source.endless && !source.packed && !graph.files_of(output.input).empty());
  };
  return graph.sources.size() > 1 && std::ranges::all_of(task.outputs, is_shared);
}
}  // namespace

std::string encode_source_clocks(const SourceClocks& record) {
  const bool is_wide = record.done_inputs > UINT8_MAX;
  std::string out = record.statuses.empty() ? "" : std::string(kStatusesMark) + write_fields(record.statuses);
  out += is_wide ? kWideClocksMark : kSourceClocksMark;
  is_wide ? put_fixed(&out, record.done_inputs) : put_fixed(&out, static_cast<uint8_t>(record.done_inputs));
  put_varint(&out, record.watermarks.size());
  for (const int64_t watermark : record.watermarks) put_fixed(&out, watermark);
  put_varint(&out, record.read_times.size());
  for (const uint64_t seconds : record.read_times) put_varint(&out, seconds);
  return out + record.clocks;
}

StatusOr<SourceClocks> decode_source_clocks(std::string_view bytes) {
  SourceClocks record;
  if (bytes.empty()) return record;
  ByteReader in(bytes);
  StructReader fields(&in);
  if (bytes.starts_with(kStatusesMark)) {
    in.raw(kStatusesMark.size());
    fields(record.statuses);
  }
  const std::string_view mark = in.raw(kSourceClocksMark.size());
  record.done_inputs = mark == kWideClocksMark ? in.fixed<uint64_t>() : in.fixed<uint8_t>();
  const bool marked = mark == (record.done_inputs > UINT8_MAX ? kWideClocksMark : kSourceClocksMark);
  for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) record.watermarks.push_back(in.fixed<int64_t>());
  for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) record.read_times.push_back(in.varint());
  record.clocks = in.raw(in.remaining());
  if (!marked || !fields.ok() || bytes.starts_with(kStatusesMark) == record.statuses.empty())
    return make_error(ErrorId::kStateDamaged, "could not read the saved watermarks");
  return record;
}

uint64_t done_inputs_of(const SourceRecord& record) { return checked_source_clocks(record).done_inputs; }

SourceTime::SourceTime(const Graph& graph, TaskId task, Source* source, io::Clock* clock)
    : graph_(graph),
      task_(graph.tasks[task.value]),
      source_(*source),
      clock_(*clock),
      pins_files_(!source->traits().sequential || (!source->traits().partitioned && can_share_files(graph, task_))),
      lists_partitions_(!pins_files_ && (task == graph.sources[0] || source->traits().partitioned)),
      clocks_(task_),
      numbering_(2 * clocks_.size()) {
  RS_CHECK(graph.has_watermarks || !has_clocks(), "a job with clocks has watermarks");
  if (source->traits().partitioned && graph.sources.size() > 1)
    idle_watermarks_.assign(watermark_count(), kNoWatermark);
  const auto reader = static_cast<size_t>(std::ranges::find(graph.sources, task) - graph.sources.begin());
  for (uint32_t input = 0; input < graph.inputs() && pins_files_; ++input) {
    const std::vector<InputFile>& files = graph.files_of(input);
    for (uint32_t index = 0; index < files.size() && clocks_.runs(input); ++index) {
      const uint32_t file = file_of_input(input, index);
      if (files[index].at_start.size > 0 && reader_of_file(file, graph.sources.size()) == reader)
        files_.push_back({.id = file, .input = input, .name = files[index].path});
    }
  }
}

Status SourceTime::restore(const SourceRecords& records, Epoch last) {
  clocks_ = ClockSets(task_);
  drafts_.clear();
  advanced_ = false;
  by_watermark_.assign(graph_.inputs(), {});
  for (const PartitionInfo& file : files_) by_watermark_[file.input].emplace(kNoWatermark, file.id);
  ended_ = last;
  for (const auto& [epoch, logged] : records) {
    RS_ASSIGN_OR_RETURN(record, decode_source_clocks(logged.record.clocks));
    if (epoch <= last) done_inputs_ |= record.done_inputs;
  }
  if (!has_clocks() || last.value == 0) return Ok();
  const Epoch first = oldest_needed(records, last);
  if (!records.contains(first) || !records.contains(last))
    return make_error(ErrorId::kStateDamaged, "the saved watermarks are missing from the log of source " + task_.name);
  for (Epoch epoch = first; epoch <= last; epoch = epoch.next()) {
    const SourceClocks record = checked_source_clocks(records.at(epoch).record);
    if (!record.clocks.empty()) RS_RETURN_IF_ERROR(clocks_.apply(record.clocks));
  }
  return Ok();
}

Status SourceTime::rewind(const SourceRecords& records, uint64_t inputs) {
  if (!has_clocks()) return Ok();
  SourceTime recorded = *this;
  RS_RETURN_IF_ERROR(recorded.restore(records, ended_));
  for (size_t set = 0; set < clocks_.size(); ++set)
    for (size_t input = 0; input < graph_.inputs(); ++input)
      if ((inputs >> input & 1) != 0) clocks_[set].take_input(input, recorded.clocks_[set]);
  std::vector<uint64_t>& read_times = drafts_[ended_.next()].read_times;
  for (size_t i = read_times.size(); i-- > 0;) {
    if ((inputs >> read_inputs_.at(i) & 1) == 0) continue;
    read_times.erase(read_times.begin() + static_cast<std::ptrdiff_t>(i));
    read_inputs_.erase(read_inputs_.begin() + static_cast<std::ptrdiff_t>(i));
  }
  return Ok();
}

Epoch SourceTime::oldest_needed(const SourceRecords& records, Epoch last) const {
  if (!has_clocks()) return last.next();
  for (auto logged = std::make_reverse_iterator(records.upper_bound(last)); logged != records.rend(); ++logged)
    if (ClockSets::is_complete(checked_source_clocks(logged->second.record).clocks)) return logged->first;
  return Epoch(0);
}

size_t SourceTime::reader_of(uint32_t file) const {
  return pins_files_ && clocks_.runs(input_of({.file = file})) ? reader_of_file(file, graph_.sources.size()) : 0;
}

bool SourceTime::is_live(size_t input) const {
  const auto idles = [input](const OutputSpec& output) {
    return output.input == input && output.clock && output.clock->idle_micros > 0;
  };
  return graph_.source_of(input).endless || std::ranges::any_of(task_.outputs, idles);
}

SetClocks SourceTime::begin_split(Epoch epoch, const Split& split, int64_t appended_ns) {
  if (!has_clocks()) return graph_.has_watermarks ? clocks_of(split, 0) : SetClocks();
  RS_CHECK(epoch > ended_, "splits come in the order of their epochs");
  end_epochs(Epoch(epoch.value - 1));
  if (!lists_partitions_) return clocks_of(split, 0);
  const int64_t read_ns = appended_ns == 0 && is_live(input_of(split)) ? clock_.wall_ns() : appended_ns;
  const auto read_time = static_cast<uint64_t>((std::max<int64_t>(read_ns, 0) + kSecond - 1) / kSecond);
  std::vector<uint64_t>& read_times = drafts_[epoch].read_times;
  read_inputs_.resize(read_times.size());
  read_inputs_.push_back(input_of(split));
  read_times.push_back(read_time);
  return clocks_of(split, read_time);
}

SetClocks SourceTime::replay_split(const SourceClocks& record, size_t index, const Split& split) {
  if (!graph_.has_watermarks) return {};
  return clocks_of(split, index < record.read_times.size() ? record.read_times[index] : 0);
}

// A `read_time` of zero sets no limit.
SetClocks SourceTime::clocks_of(const Split& split, uint64_t read_time) {
  const size_t input = input_of(split);
  const uint64_t partition = source_.partition_of(split);
  const int64_t latest = read_time == 0 ? kEndOfTime : static_cast<int64_t>(read_time) * 1'000'000 + kMostAheadMicros;
  const std::vector<int64_t>& dates = graph_.source_of(input).dates.files;
  const uint32_t file = file_in_input(split.file);
  SetClocks clocks;
  for (size_t set = 0; set < clocks_.size(); ++set) {
    PartitionClock& numbering = numbering_[2 * set + split.number % 2];
    numbering = {.rows = split.begin * kNumbersPerByte, .partition = partition, .runs = false};
    clocks.push_back(clocks_[set].runs(input) ? clocks_[set].open(input, partition, latest) : &numbering);
    if (graph_.rules().streams_carry_progress)
      clocks.back()->is_ordered = !names_results(source_.partition_name(split));
    clocks.back()->file_date = file < dates.size() ? dates[file] * 1'000'000 : 0;
  }
  return clocks;
}

std::optional<ReadProgress> SourceTime::end_split(const Split& split) {
  const size_t input = input_of(split);
  if (!pins_files_ || !clocks_.runs(input)) return std::nullopt;
  const std::vector<InputFile>& files = graph_.files_of(input);
  RS_CHECK(file_in_input(split.file) < files.size(), "splits with clocks are dealt only from files");
  for (Clocks& set : clocks_)
    if (set.runs(input) && split.end >= files[file_in_input(split.file)].at_start.size) set.finish(input, split.file);
  ReadProgress progress{split.file, clocks_.watermark_of(input, split.file), kEndOfTime};
  for (size_t each = 0; each < graph_.inputs(); ++each) progress.lowest = std::min(progress.lowest, lowest_file(each));
  return progress;
}

// Watermarks only grow, so the first entry that is up to date is the lowest.
int64_t SourceTime::lowest_file(size_t input) {
  for (std::set<std::pair<int64_t, uint64_t>>& files = by_watermark_[input]; !files.empty();) {
    const auto [known, file] = *files.begin();
    const int64_t watermark = clocks_.watermark_of(input, file);
    if (watermark == known) return watermark;
    files.erase(files.begin());
    files.emplace(watermark, file);
  }
  return kEndOfTime;
}

void SourceTime::end_epochs(Epoch last) {
  for (; ended_ < last; ended_ = ended_.next()) {
    SourceClocks& record = drafts_[ended_.next()];
    if (!has_clocks()) continue;
    std::vector<PartitionInfo> listed;
    if (lists_partitions_) source_.partitions([&listed](const PartitionInfo& each) { listed.push_back(each); });
    for (size_t input = 0; input < graph_.inputs(); ++input) {
      if (!clocks_.runs(input)) continue;
      if (!(lists_partitions_ ? source_.is_input_done(input) : lowest_file(input) == kEndOfTime)) continue;
      for (Clocks& set : clocks_)
        if (set.runs(input)) set.end_input(input);
    }
    advance_clocks(lists_partitions_ ? listed : files_, &record);
    advanced_ = true;
    record.clocks = clocks_.encode_changes();
  }
}

void SourceTime::advance_clocks(std::span<const PartitionInfo> partitions, SourceClocks* record) {
  highest_.clear();
  for (size_t index = 0; index < clocks_.size(); ++index) {
    Clocks& set = clocks_[index];
    std::span<const int64_t> idle = idle_watermarks_;
    std::optional highest = set.highest_times();
    if (!idle.empty()) {
      idle = idle.subspan(index * graph_.inputs(), graph_.inputs());
      if (graph_.rules().has_partition_clocks) highest_.push_back(*highest);
      highest = index < pauses_.size() ? pauses_[index] : std::nullopt;
    }
    set.advance(partitions, clock_.now_ns(), clock_.wall_ns(), idle,
                highest ? clocks_.pause_rule(graph_, index, *highest) : nullptr);
    for (size_t input = 0; input < graph_.inputs(); ++input)
      record->watermarks.push_back(set.runs(input) ? set.watermark(input) : kNoWatermark);
  }
  for (const OutputSpec& output : task_.outputs)
    record->statuses.push_back({output.clock ? clocks_[clock_set_index(task_, output)].pause_time() : kNoWatermark});
}

// A source that lists its partitions reads in order, so it has processed exactly the splits of the closing epoch.
std::vector<PartitionStatus> SourceTime::carried_partitions(const OutputSpec& output) {
  std::vector<PartitionStatus> partitions;
  if (task_.number > 0 && !source_.traits().partitioned) return partitions;
  if (!output.later_clock) return {{graph_.inputs() == 1 && graph_.files.size() == 1 ? 0 : kUnlistedPartitions}};
  RS_CHECK(source_.traits().sequential, "the list describes the splits that have been processed");
  const bool lists_all = std::ranges::any_of(graph_.tasks, is_clock_task);  // A stream needs only the ceilings.
  const int64_t now_ns = clock_.now_ns();
  source_.partitions([&](const PartitionInfo& each) {
    if (each.input != output.input || (!lists_all && !each.ceiling)) return;
    partitions.push_back({each.id, each.state, (now_ns - std::min(now_ns, each.caught_up_ns)) / kMillisecond,
                          each.ceiling, each.keeps_ceiling});
  });
  return partitions;
}

std::vector<InputTime> SourceTime::input_times() const {
  std::vector<InputTime> times;
  for (size_t i = 0; i < watermark_count() && advanced_; ++i)
    times.push_back(clocks_[i / graph_.inputs()].input_time(i % graph_.inputs()));
  return times;
}

void SourceTime::follow(const PacerIntake& intake) {
  RS_CHECK(intake.idle_watermarks.size() == idle_watermarks_.size(), "the pacer sends a watermark for each input");
  idle_watermarks_ = intake.idle_watermarks;
  pauses_ = intake.pauses;
}

bool SourceTime::lags_behind(const std::vector<int64_t>& idle_watermarks) const {
  for (size_t i = 0; i < idle_watermarks.size() && advanced_; ++i) {
    const Clocks& set = clocks_[i / graph_.inputs()];
    const size_t input = i % graph_.inputs();
    const bool is_idle = set.runs(input) && set.input_time(input).lowest_active == kEndOfTime;
    if (is_idle && set.watermark(input) < idle_watermarks[i]) return true;
  }
  return false;
}

int64_t SourceTime::time_to_change(int64_t pause_micros, int64_t horizon_ns) {
  if (!graph_.has_watermarks || broken(Variant::kIdleClocksIgnored)) return horizon_ns;
  if (done_inputs() != recorded_done_inputs_ || has_other_statuses()) return 0;
  if (!has_clocks()) return horizon_ns;
  // The clocks of other tasks advance only with epochs, and so does a pause that they share.
  if (!idle_watermarks_.empty()) return is_paused_everywhere() && pause_micros == kEndOfTime ? horizon_ns : 0;
  if (!lists_partitions_) return 0;
  std::vector<PartitionInfo> listed;
  source_.partitions([&listed](const PartitionInfo& each) { listed.push_back(each); });
  return clocks_.time_to_change(graph_, std::move(listed), {clock_.now_ns(), clock_.wall_ns()}, pause_micros,
                                horizon_ns);
}

// True if the next END may say something new about the partitions that it carries.
bool SourceTime::has_other_statuses() {
  const auto is_same = [](PartitionStatus a, const PartitionStatus& b) {
    a.age_ms = b.age_ms;
    return a == b;
  };
  for (size_t i = 0; i < task_.outputs.size(); ++i) {
    const OutputSpec& output = task_.outputs[i];
    if (!output.carries_partitions || (done_inputs_ >> output.input & 1) != 0) continue;
    if (i >= recorded_statuses_.size() || (!idle_watermarks_.empty() && output.later_clock)) return true;
    if (!std::ranges::equal(carried_partitions(output), recorded_statuses_[i].partitions, is_same)) return true;
  }
  return false;
}

// True if the partitions of all source tasks are idle, and no window is open.
bool SourceTime::is_paused_everywhere() const {
  for (size_t set = 0; set < clocks_.size(); ++set) {
    if (!clocks_[set].any_runs()) continue;
    if (set >= pauses_.size() || !pauses_[set]) return false;
    if (clocks_[set].pause_time() == kNoWatermark && pauses_[set]->any != kNoWatermark) return false;
  }
  return true;
}

bool SourceTime::are_window_ends_beyond(int64_t micros) const {
  return std::ranges::all_of(task_.outputs, [&](const OutputSpec& output) {
    if (output.refused) return true;
    if (!output.clock) return false;
    const int64_t watermark = clocks_[clock_set_index(task_, output)].watermark(output.input);
    if (watermark == kNoWatermark || watermark == kEndOfTime) return false;
    const ResultTiming timing = timing_of(graph_.tasks[graph_.channels[output.channels.at(0).value].to.value]);
    return timing.waits_for_window_end && timing.last_end(watermark + micros) == timing.last_end(watermark);
  });
}

uint64_t SourceTime::done_inputs() {
  for (size_t input = 0; input < graph_.inputs() && graph_.has_watermarks; ++input)
    if (source_.is_input_done(input)) done_inputs_ |= uint64_t{1} << input;
  return done_inputs_;
}

void SourceTime::complete(SourceRecord* record, uint64_t done_inputs) {
  if (!graph_.has_watermarks) return;
  end_epochs(record->epoch);
  RS_CHECK(!drafts_.empty() && drafts_.begin()->first == record->epoch, "epochs are recorded once, and in order");
  SourceClocks time = std::move(drafts_.extract(drafts_.begin()).mapped());
  time.done_inputs = done_inputs;
  time.watermarks.resize(watermark_count(), kNoWatermark);
  for (size_t i = 0; i < watermark_count(); ++i)
    if (record->shares[0].final || (done_inputs >> i % graph_.inputs() & 1) != 0) time.watermarks[i] = kEndOfTime;
  time.statuses.resize(task_.outputs.size());
  for (size_t i = 0; const OutputSpec& output : task_.outputs) {
    InputStatus& status = time.statuses[i++];
    if (output.carries_partitions && (done_inputs >> output.input & 1) == 0)
      status.partitions = carried_partitions(output);
  }
  recorded_done_inputs_ = done_inputs;
  recorded_statuses_ = time.statuses;
  while (!time.statuses.empty() && time.statuses.back() == InputStatus()) time.statuses.pop_back();
  record->clocks = encode_source_clocks(time);
}

std::vector<InputStatus> SourceTime::output_statuses(const SourceRecord& record) {
  return checked_source_clocks(record).statuses;
}

std::vector<int64_t> SourceTime::output_watermarks(const SourceRecord& record) const {
  if (!graph_.has_watermarks) return {};
  SourceClocks time = checked_source_clocks(record);
  time.watermarks.resize(watermark_count(), kNoWatermark);
  std::vector<int64_t> watermarks;
  watermarks.reserve(task_.outputs.size());
  for (const OutputSpec& output : task_.outputs) {
    const int64_t watermark = time.watermarks[clock_set_index(task_, output) * graph_.inputs() + output.input];
    // The clock of another branch says nothing about these rows, except that their input has ended.
    watermarks.push_back(output.clock || output.refused || watermark == kEndOfTime ? watermark : kNoWatermark);
  }
  return watermarks;
}
}  // namespace rs
