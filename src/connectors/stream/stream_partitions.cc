#include "connectors/stream/stream_partitions.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/hash.h"
#include "base/time.h"

namespace rs {
namespace {
constexpr int64_t kAppendGrainNs = 60 * kSecond;
constexpr int64_t kForgottenAfterNs = int64_t{24} * 3600 * kSecond;

uint64_t stream_partition_id(const std::string& label, const std::string& log) { return hash64(log, hash64(label)); }
bool has_had_lines(const StreamPartition& of) { return of.appended_ns > 0 && of.appended_ns % 2 == 0; }
}  // namespace

StreamPartitions::Partition& StreamPartitions::add(StreamPartition stored) {
  Partition& partition = partitions_[stored.number];
  partition.id = stream_partition_id(stored.label, stored.log);
  partition.name = stored.log.empty() ? stored.label : stored.label + ":" + stored.log;
  uint32_t& number = numbers_[partition.id];
  number = std::max(number, stored.number);  // A partition that was forgotten and came back has a new one.
  partition.stored = std::move(stored);
  return partition;
}

void StreamPartitions::restore(const StreamPartitionList& list) {
  next_number_ = std::max(next_number_, list.next_number);
  for (const StreamPartition& stored : list.partitions) add(stored);
}

// A partition that has had no lines for a day is idle, and would start at the same watermark if it were new. It is
// forgotten, so that logs with dated names do not pile up.
StreamPartitionList StreamPartitions::stored(uint64_t acknowledged) {
  StreamPartitionList list{cycle_.next_is_complete(changed_.size(), partitions_.size()), next_number_};
  if (list.complete) {
    std::erase_if(partitions_, [&](const auto& entry) {
      const Partition& partition = entry.second;
      const int64_t quiet_ns = read_appended_ns_ - partition.stored.appended_ns;
      const bool forgotten = partition.end <= acknowledged && partition.stored.appended_ns > 0 &&
                             quiet_ns > kForgottenAfterNs && is_outage_over(quiet_ns) &&
                             (partition.caught_up || !partition.stored.shipper);
      const auto current = numbers_.find(partition.id);
      if (forgotten && current != numbers_.end() && current->second == entry.first) numbers_.erase(current);
      if (forgotten) watermarks_.erase(partition.stored.label);
      return forgotten;
    });
    for (const auto& [number, partition] : partitions_) list.partitions.push_back(partition.stored);
  } else {
    for (const uint32_t number : changed_) list.partitions.push_back(partitions_.at(number).stored);
  }
  changed_.clear();
  return list;
}

bool StreamPartitions::is_ahead_by(uint64_t factor) const {
  RS_CHECK(indexed_ >= offset_, "the index is read ahead of the lines");
  return indexed_ - offset_ >= factor * kAheadBytes || runs_.size() >= factor * kAheadRuns;
}

// A finite input whose index is complete still has to learn of retention, so it waits for lines that never come.
std::optional<uint64_t> StreamPartitions::wanted() const {
  if (end_ && knows_all()) return UINT64_MAX;
  return is_ahead_by(2) ? std::nullopt : std::optional(indexed_);
}

StreamPartitions::Partition& StreamPartitions::partition_of(const std::string& label, const std::string& log) {
  const auto known = numbers_.find(stream_partition_id(label, log));
  if (known != numbers_.end()) return partitions_.at(known->second);
  changed_.insert(next_number_);
  return add({next_number_++, label, log});
}

// A shipper names the logs of its results itself. Those that it copies from another job are not called kResultsName,
// so a partition of that name would never get a line, and would hold time back.
bool StreamPartitions::announces_results(const std::string& label, const storage::IndexPage& page) const {
  return std::ranges::count(page.shippers, label, &storage::ShipperInfo::label) > 0 ||
         std::ranges::any_of(partitions_, [&label](const auto& entry) {
           return entry.second.stored.label == label && names_results(entry.second.stored.log);
         });
}

bool StreamPartitions::take(const storage::IndexPage& page, uint64_t offset, int64_t now_ns) {
  if (page.runs.empty() && page.range.first <= offset && offset < page.range.end) return false;
  const std::map<uint32_t, int64_t> watermarks_ns(page.watermarks_ns.begin(), page.watermarks_ns.end());
  for (uint32_t index = 0; const storage::IndexRun& run : page.runs) {
    const auto stated = watermarks_ns.find(index++);
    if (std::max(run.label, run.log) >= page.names.size() || run.bytes == 0) return false;
    offset += run.bytes;
    const uint64_t end = std::min(offset, end_.value_or(offset));
    if (end <= indexed_) continue;
    Partition& partition = partition_of(page.names[run.label], page.names[run.log]);
    Run next{end, partition.stored.number, (run.time_ns / kAppendGrainNs + 1) * kAppendGrainNs};
    if (stated != watermarks_ns.end()) next.watermark = stated->second / 1000;
    if (!runs_.empty() && runs_.back().number == next.number && runs_.back().appended_ns == next.appended_ns)
      runs_.pop_back();
    runs_.push_back(next);
    partition.end = indexed_ = end;
    if (std::exchange(partition.stored.appended_ns, next.appended_ns) != next.appended_ns) changed_.insert(next.number);
  }
  for (const auto& [shipper, log] : page.new_logs) {
    if (shipper >= page.shippers.size()) return false;
    partition_of(page.shippers[shipper].label, log);
  }
  for (const auto& [label, progress] : page.results)
    if (lists_reported_results_ && !announces_results(label, page)) partition_of(label, std::string(kResultsName));
  for (auto& [number, partition] : partitions_)  // An odd time marks a partition that was only announced.
    if (partition.stored.appended_ns == 0 && !page.runs.empty() && indexed_ >= page.range.end)
      partition.stored.appended_ns = page.runs.back().time_ns | 1;
  stream_end_ = std::max(stream_end_, page.range.end);
  results_ = {page.results.begin(), page.results.end()};
  heard_ns_ = now_ns;
  take_reports(page.shippers, now_ns);
  return true;
}

bool StreamPartitions::is_outage_over(int64_t silent_ns) const {
  return clock_.idle_micros > 0 && silent_ns > storage::kShipperSilenceNs &&
         silent_ns / 1000 / kOutageIdles >= clock_.idle_micros;
}

// An owner that has just taken over knows no shipper. Their silence then counts from the last report that was seen.
void StreamPartitions::take_reports(const std::vector<storage::ShipperInfo>& shippers, int64_t now_ns) {
  using State = storage::ShipperInfo::State;
  std::map<std::string_view, const storage::ShipperInfo*> reports;
  for (const storage::ShipperInfo& shipper : shippers) reports[shipper.label] = &shipper;
  for (auto& [number, partition] : partitions_) {
    bool expected = partition.stored.shipper;
    if (const auto report = reports.find(partition.stored.label); report != reports.end()) {
      expected = report->second->state != State::kEnded;
      partition.caught_up = report->second->state == State::kCaughtUp;
      partition.reported_ns = now_ns - report->second->age_ns;
    } else if (!partition.reported_ns) {
      partition.reported_ns = now_ns;
    }
    expected = expected && !is_outage_over(now_ns - *partition.reported_ns);
    if (std::exchange(partition.stored.shipper, expected) != expected) changed_.insert(number);
  }
}

void StreamPartitions::seek(uint64_t offset) {
  RS_CHECK(offset >= offset_, "a stream is read in order");
  offset_ = offset;
  indexed_ = std::max(indexed_, offset);
  for (; !runs_.empty() && runs_.front().end <= offset; runs_.pop_front()) {
    const Run& run = runs_.front();
    read_appended_ns_ = run.appended_ns;
    const auto partition = partitions_.find(run.number);
    if (partition == partitions_.end()) continue;
    const StreamPartition& of = partition->second.stored;
    if (run.watermark != kNoWatermark) {
      watermarks_[of.label] = run.watermark;
    } else if (clock_.idle_micros == 0 && names_results(of.log)) {
      watermarks_.erase(of.label);
    }
  }
}

const StreamPartitions::Run* StreamPartitions::next() const {
  return !runs_.empty() && (knows_all() || is_ahead_by(1)) ? &runs_.front() : nullptr;
}

bool StreamPartitions::has_results() const {
  return std::ranges::any_of(partitions_, [](const auto& entry) { return names_results(entry.second.stored.log); });
}

// A report describes the writer after all of its appends, so it counts only once those have been read.
void StreamPartitions::set_ceiling(const Partition& partition, PartitionInfo* info) const {
  RS_CHECK(names_results(partition.stored.log), "the watermarks of other writers say nothing about their rows");
  const auto stated = watermarks_.find(partition.stored.label);
  const int64_t appended = stated == watermarks_.end() ? kNoWatermark : stated->second;
  const auto report = results_.find(partition.stored.label);
  const bool is_current = report != results_.end() && !end_ && knows_all() && partition.end <= offset_;
  info->ceiling = is_current ? std::max(appended, report->second.watermark_micros) : appended;
  info->keeps_ceiling = is_current ? report->second.has_open_windows : partition.stored.shipper;
  // The last append of a job states no watermark. Without `idle`, nothing else would lift the ceiling.
  const bool has_ended = !partition.stored.shipper && !is_current && appended == kNoWatermark;
  if (clock_.idle_micros == 0 && has_ended && knows_all() && partition.end <= offset_) info->ceiling = kEndOfTime;
}

PartitionInfo StreamPartitions::describe(const Partition& partition, bool is_current) const {
  PartitionInfo info{.id = partition.id, .name = partition.name};
  if (names_results(partition.stored.log)) set_ceiling(partition, &info);
  if (partition.end > offset_ || !(knows_all() || is_ahead_by(1))) return info;
  RS_CHECK(heard_ns_.has_value() && partition.reported_ns.has_value(), "a page has arrived");
  info.caught_up_ns = partition.stored.shipper ? *partition.reported_ns : *heard_ns_;
  if (end_ && knows_all()) {
    info.state = PartitionState::kFinished;
  } else if (partition.stored.shipper && *heard_ns_ - *partition.reported_ns > storage::kShipperSilenceNs) {
    info.state = PartitionState::kDisconnected;
  } else if (is_current && (partition.caught_up || !partition.stored.shipper)) {
    // Without `idle`, a log that was announced but will get no lines would hold time back forever.
    const bool stays_empty =
        !has_had_lines(partition.stored) && (!partition.stored.shipper || partition.stored.log.ends_with(kFurtherLogs));
    info.state = clock_.idle_micros == 0 && stays_empty ? PartitionState::kFinished : PartitionState::kCaughtUp;
  }
  return info;
}

bool StreamPartitions::knows_logs(int64_t now_ns, bool is_current) const {
  if (is_ahead_by(1) || (end_ && knows_all())) return true;
  return knows_all() && (is_current || now_ns - *heard_ns_ <= storage::kShipperSilenceNs);
}

void StreamPartitions::list(int64_t now_ns, bool is_current,
                            const std::function<void(const PartitionInfo&)>& each) const {
  is_current |= heard_ns_ && now_ns - *heard_ns_ <= storage::kShipperSilenceNs;
  for (const auto& [id, number] : numbers_) each(describe(partitions_.at(number), is_current));
}

std::string_view StreamPartitions::name_of(uint32_t number) const {
  const auto found = partitions_.find(number);
  return found == partitions_.end() ? std::string_view() : found->second.name;
}

uint64_t StreamPartitions::id_of(uint32_t number) const {
  const auto found = partitions_.find(number);
  return found == partitions_.end() ? number : found->second.id;
}
}  // namespace rs
