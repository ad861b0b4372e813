#include "engine/time/source_time.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"

namespace rs {
namespace {
constexpr std::string_view kSourceClocksMark = "ETR1";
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
  std::string out(kSourceClocksMark);
  put_fixed(&out, record.done_inputs);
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
  const bool marked = in.raw(kSourceClocksMark.size()) == kSourceClocksMark;
  record.done_inputs = in.fixed<uint8_t>();
  for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) record.watermarks.push_back(in.fixed<int64_t>());
  for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) record.read_times.push_back(in.varint());
  record.clocks = in.raw(in.remaining());
  if (!marked || !in.ok()) return make_error(ErrorId::kStateDamaged, "could not read the saved watermarks");
  return record;
}

uint8_t done_inputs_of(const SourceRecord& record) { return checked_source_clocks(record).done_inputs; }

SourceTime::SourceTime(const Graph& graph, TaskId task, Source* source, io::Clock* clock)
    : graph_(graph),
      task_(graph.tasks[task.value]),
      source_(*source),
      clock_(*clock),
      pins_files_(!source->traits().sequential || (!source->traits().partitioned && can_share_files(graph, task_))),
      lists_partitions_(!pins_files_ && (task == graph.sources[0] || source->traits().partitioned)),
      clocks_(task_) {
  RS_CHECK(graph.has_watermarks || !has_clocks(), "a job with clocks has watermarks");
  if (source->traits().partitioned && graph.sources.size() > 1) idle_watermarks_.assign(graph.inputs(), kNoWatermark);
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
  clocks_ = Clocks(task_);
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

Epoch SourceTime::oldest_needed(const SourceRecords& records, Epoch last) const {
  if (!has_clocks()) return last.next();
  for (auto logged = std::make_reverse_iterator(records.upper_bound(last)); logged != records.rend(); ++logged)
    if (Clocks::is_complete(checked_source_clocks(logged->second.record).clocks)) return logged->first;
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

PartitionClock* SourceTime::begin_split(Epoch epoch, const Split& split, int64_t appended_ns) {
  if (!has_clocks()) return graph_.has_watermarks ? clock_of(split, 0) : nullptr;
  RS_CHECK(epoch > ended_, "splits come in the order of their epochs");
  end_epochs(Epoch(epoch.value - 1));
  if (!lists_partitions_) return clock_of(split, 0);
  const int64_t read_ns = appended_ns == 0 && is_live(input_of(split)) ? clock_.wall_ns() : appended_ns;
  const auto read_time = static_cast<uint64_t>((std::max<int64_t>(read_ns, 0) + kSecond - 1) / kSecond);
  drafts_[epoch].read_times.push_back(read_time);
  return clock_of(split, read_time);
}

PartitionClock* SourceTime::replay_split(const SourceClocks& record, size_t index, const Split& split) {
  if (!graph_.has_watermarks) return nullptr;
  return clock_of(split, index < record.read_times.size() ? record.read_times[index] : 0);
}

// A `read_time` of zero sets no limit.
PartitionClock* SourceTime::clock_of(const Split& split, uint64_t read_time) {
  const size_t input = input_of(split);
  const uint64_t partition = source_.partition_of(split);
  if (clocks_.runs(input))
    return clocks_.open(input, partition,
                        read_time == 0 ? kEndOfTime : static_cast<int64_t>(read_time) * 1'000'000 + kMostAheadMicros);
  numbering_ = {.rows = split.begin * kNumbersPerByte, .partition = partition, .runs = false};
  return &numbering_;
}

std::optional<ReadProgress> SourceTime::end_split(const Split& split) {
  const size_t input = input_of(split);
  if (!pins_files_ || !clocks_.runs(input)) return std::nullopt;
  const std::vector<InputFile>& files = graph_.files_of(input);
  RS_CHECK(file_in_input(split.file) < files.size(), "splits with clocks are dealt only from files");
  if (split.end >= files[file_in_input(split.file)].at_start.size) clocks_.finish(input, split.file);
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
      if (lists_partitions_ ? source_.is_input_done(input) : lowest_file(input) == kEndOfTime) clocks_.end_input(input);
    }
    clocks_.advance(lists_partitions_ ? listed : files_, clock_.now_ns(), clock_.wall_ns(), idle_watermarks_);
    advanced_ = true;
    for (size_t input = 0; input < graph_.inputs(); ++input)
      record.watermarks.push_back(clocks_.runs(input) ? clocks_.watermark(input) : kNoWatermark);
    record.clocks = clocks_.encode_changes();
  }
}

std::vector<InputTime> SourceTime::input_times() const {
  std::vector<InputTime> times;
  for (size_t input = 0; input < graph_.inputs() && advanced_; ++input) times.push_back(clocks_.input_time(input));
  return times;
}

void SourceTime::follow(const std::vector<int64_t>& idle_watermarks) {
  RS_CHECK(idle_watermarks.size() == idle_watermarks_.size(), "the pacer sends a watermark for each input");
  idle_watermarks_ = idle_watermarks;
}

bool SourceTime::lags_behind(const std::vector<int64_t>& idle_watermarks) const {
  for (size_t input = 0; input < idle_watermarks.size() && advanced_; ++input) {
    const bool is_idle = clocks_.runs(input) && clocks_.input_time(input).lowest_active == kEndOfTime;
    if (is_idle && clocks_.watermark(input) < idle_watermarks[input]) return true;
  }
  return false;
}

uint8_t SourceTime::done_inputs() {
  for (size_t input = 0; input < graph_.inputs() && graph_.has_watermarks; ++input)
    if (source_.is_input_done(input)) done_inputs_ |= static_cast<uint8_t>(1u << input);
  return done_inputs_;
}

void SourceTime::complete(SourceRecord* record, uint8_t done_inputs) {
  if (!graph_.has_watermarks) return;
  end_epochs(record->epoch);
  RS_CHECK(!drafts_.empty() && drafts_.begin()->first == record->epoch, "epochs are recorded once, and in order");
  SourceClocks time = std::move(drafts_.extract(drafts_.begin()).mapped());
  time.done_inputs = done_inputs;
  time.watermarks.resize(graph_.inputs(), kNoWatermark);
  for (size_t input = 0; input < graph_.inputs(); ++input)
    if (record->shares[0].final || (done_inputs >> input & 1) != 0) time.watermarks[input] = kEndOfTime;
  record->clocks = encode_source_clocks(time);
}

std::vector<int64_t> SourceTime::output_watermarks(const SourceRecord& record) const {
  if (!graph_.has_watermarks) return {};
  SourceClocks time = checked_source_clocks(record);
  time.watermarks.resize(graph_.inputs(), kNoWatermark);
  std::vector<int64_t> watermarks;
  watermarks.reserve(task_.outputs.size());
  for (const OutputSpec& output : task_.outputs) watermarks.push_back(time.watermarks[output.input]);
  return watermarks;
}
}  // namespace rs
