#include "connectors/kafka/kafka_source.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/rules.h"
#include "base/variants.h"
#include "connectors/columnar/scan_plan.h"
#include "connectors/remaining_input.h"
#include "format/text/scan.h"

namespace rs {
namespace {
constexpr uint64_t kFetchAheadBytes = 4u << 20;    // No fetch starts while so much is waiting to be handed out.
constexpr uint64_t kKafkaBacklogBytes = 4u << 20;  // With more unread input, epochs are long (E1).
constexpr uint64_t kLoggedEpochBytes = 2u << 20;   // See KafkaSplitStore::logged_bytes().
constexpr uint64_t kAssumedMessageBytes = 100;     // Until a message has been read.
constexpr int64_t kSeekTopicsNs = 2 * kSecond;     // For a pattern, a broker lists all topics of the cluster each time.

KafkaReading kafka_reading(const SourceContext& context, const ExternalEnd& end) {
  const std::vector<TaskId>& sources = context.graph.sources;
  const auto reader = static_cast<uint32_t>(std::ranges::find(sources, context.task) - sources.begin());
  KafkaLineFormat format = kafka_line_format(end, context.graph.rules());
  format.keeps_messages =
      context.graph.rules().keeps_messages && format.codec != nullptr && !format.envelope && !format.has_changes;
  return {.catalog = {end.url, end.config, reader, static_cast<uint32_t>(std::max<size_t>(sources.size(), 1))},
          .format = std::move(format),
          .skips_missing = context.graph.source.skip_missing,
          .keeps_witnesses = context.graph.rules().guards_external_data};
}

std::string lag_group(const ExternalEnd& end) {
  const auto given = end.settings.find("group");
  if (given != end.settings.end()) return given->second == "none" ? "" : given->second;
  return "rainstorm-" + (end.name.empty() ? uuid_text(end.job) : end.name);
}
}  // namespace

KafkaSource::KafkaSource(const SourceContext& context, const ExternalEnd& end, const ExternalAccess& access)
    : context_(context),
      end_(end),
      access_(access),
      reading_(kafka_reading(context, end)),
      splits_(context, end_.url, access, &reading_, waits_of(kReplaying)),
      monitor_(context, end_.url, access, lag_group(end), waits_of(kMonitoring)),
      backoff_(context.clock, waits_of(kFetching)) {
  if (!reading_.format.keeps_messages) return;
  const Graph& graph = context.graph;
  // Only the line of a kept message can show that it exceeds a limit that is lower than the default.
  rows_.emplace(reading_.format, graph.max_line_bytes < kDefaultLineLimitBytes
                                     ? std::nullopt
                                     : columnar::plan_scan(graph.tasks.at(context.task.value), graph).paths);
}

Status KafkaSource::read(const Split& split, Purpose purpose, const Lines& lines) {
  if (!rows_ || purpose == Purpose::kCount) return splits_.read(split, purpose, lines);
  return splits_.read(split, purpose, [&](uint64_t offset, std::string_view) {
    return rows_->read(*splits_.run_of(split), offset, lines);
  });
}

// The task shows one cause for as long as any of its parts waits.
Backoff::Waits KafkaSource::waits_of(Waiter waiter) {
  return [this, waiter](const std::string& cause) {
    const auto shown = [this] {
      const auto first = std::ranges::find_if_not(causes_, &std::string::empty);
      return first == causes_.end() ? std::string() : *first;
    };
    const std::string before = shown();
    causes_.at(waiter) = cause;
    if (context_.waits && shown() != before) context_.waits(shown());
  };
}

KafkaSource::Partition& KafkaSource::partition(uint32_t number) {
  const auto [entry, is_new] = partitions_.try_emplace(number);
  if (!is_new) return entry->second;
  entry->second.name = reading_.catalog.name_of(number);
  // The engine drops a byte order mark at byte 0 of an input, so a copy counts from 1.
  if (reading_.format.copy != KafkaLineFormat::Copy::kNone) entry->second.bytes = 1;
  return entry->second;
}

Status KafkaSource::restore(std::span<const LoggedSource> records) {
  KafkaCatalog& catalog = reading_.catalog;
  const auto damaged = [this] {
    return make_error(ErrorId::kStateDamaged, "could not read the job's position in " + end_.url.text());
  };
  if (catalog.topics().empty()) return damaged();
  for (const auto& [number, listed] : catalog.partitions()) partition(number).fetched = listed.begin;
  std::vector<KafkaWitness> witnesses;
  for (const LoggedSource& logged : records) {
    const std::string& bytes = logged.record.position;
    KafkaSchemasPosition stored = decode_kafka<KafkaSchemasPosition>(bytes).value_or(KafkaSchemasPosition{bytes});
    std::optional<KafkaPosition> position = catalog.restore_position(stored.position);
    if (!position) return damaged();
    for (const KafkaCursor& cursor : position->cursors) {
      partition(cursor.partition).fetched = cursor.offset;
      partition(cursor.partition).bytes = cursor.bytes;
    }
    splits_.restore(std::move(position->splits), std::move(stored.schemas));
    witnesses = std::move(stored.witnesses);
  }
  if (partitions_.size() != catalog.partitions().size()) return damaged();
  OffsetsByNumber offsets;
  for (auto& [number, each] : partitions_) {
    offsets[number] = each.recorded = each.fetched;
    if (is_finite()) each.end = catalog.partitions().at(number).end;
  }
  measure_backlog();
  auto fetcher = std::make_unique<KafkaFetcher>(end_, access_, reading_, std::move(offsets), splits_.schemas());
  if (reading_.format.has_changes) fetcher->check_tombstones_at(context_.clock->wall_ns());
  for (const KafkaWitness& witness : witnesses) {
    const auto found = partitions_.find(witness.partition);
    if (found == partitions_.end() || witness.offset < 0 || witness.offset >= found->second.fetched) return damaged();
    found->second.witness = witness;
    fetcher->verify(witness);
  }
  queue_.emplace(access_.threads, "kafka-fetch", std::move(fetcher), context_.woken);
  return Ok();
}

std::string KafkaSource::position() {
  KafkaPosition position{.splits = splits_.close_epoch()};
  KafkaSchemasPosition stored;
  for (auto& [number, each] : partitions_) {
    RS_CHECK(each.offset() >= each.recorded, "a position never goes back");
    each.recorded = each.offset();
    position.cursors.push_back({number, each.recorded, each.bytes});
    if (each.witness && each.runs.empty()) stored.witnesses.push_back(*each.witness);
  }
  moved_ = false;
  stored.position = reading_.catalog.encode_position(std::move(position));
  if ((splits_.schemas().empty() && stored.witnesses.empty()) || broken(Variant::kKafkaSchemasNotRecorded))
    return std::move(stored.position);
  for (const WriterSchemaPtr& schema : splits_.schemas()) stored.schemas.push_back(*schema);
  return encode_kafka(std::move(stored));
}

StatusOr<std::string> KafkaSource::history_config(const std::string& oldest) {
  std::vector<int64_t> ends;
  for (const auto& [number, each] : partitions_) ends.push_back(each.offset());
  return topic_config_until(oldest, ends);
}

// An epoch whose record is full takes no more, so it should close soon.
bool KafkaSource::is_caught_up() const { return caught_up_ || splits_.logged_bytes() >= kLoggedEpochBytes; }

bool KafkaSource::is_filled() {
  return !is_finite() && std::ranges::all_of(partitions_, [this](const auto& entry) {
    const Partition& each = entry.second;
    return reading_.catalog.is_gone(entry.first) ||
           (each.first_end && (each.offset() >= *each.first_end || (each.exhausted && each.runs.empty())));
  });
}

void KafkaSource::acknowledge(const Split& split) { splits_.acknowledge(split); }

int64_t KafkaSource::acknowledged_offset(uint32_t number) const {
  return splits_.first_unacknowledged(number).value_or(partitions_.at(number).offset());
}

KafkaOffsets KafkaSource::acknowledged_offsets() const {
  KafkaOffsets offsets;
  for (const auto& [number, each] : partitions_)
    if (!reading_.catalog.is_gone(number)) offsets[reading_.catalog.address_of(number)] = acknowledged_offset(number);
  return offsets;
}

StatusOr<int64_t> KafkaSource::discover() {
  splits_.forget_acknowledged();
  if (const std::optional<KafkaLagMonitor::Ends> ends = monitor_.take()) take_ends(*ends);
  const auto is_acknowledged = [this](const auto& entry) { return !splits_.first_unacknowledged(entry.first); };
  if (is_input_done(0) && std::ranges::all_of(partitions_, is_acknowledged)) {
    lag_committed_ = monitor_.finish(acknowledged_offsets());
    context_.counters->lag_bytes.set(0);
    return kNever;
  }
  if (context_.clock->now_ns() >= monitor_.next_ns()) monitor_.check(acknowledged_offsets());
  return monitor_.next_ns();
}

// A position that has only passed control records is recorded too. Otherwise retention, when it deletes those, would
// seem to have overtaken the job.
void KafkaSource::take_ends(const KafkaLagMonitor::Ends& ends) {
  uint64_t lag = 0;
  for (auto& [number, each] : partitions_) {
    if (reading_.catalog.is_gone(number)) continue;
    const auto end = ends.offsets.find(reading_.catalog.address_of(number));
    if (end != ends.offsets.end() && !is_finite()) {
      each.end = end->second;
      each.end_ns = ends.asked_ns;
      each.first_end = each.first_end.value_or(each.end);
    }
    lag += static_cast<uint64_t>(std::max<int64_t>(0, each.end - acknowledged_offset(number)));
    moved_ |= each.offset() > each.recorded;
  }
  context_.counters->lag_bytes.set(lag * (sample_lines_ == 0 ? kAssumedMessageBytes : sample_bytes_ / sample_lines_));
  measure_backlog();
}

// A partition that is blocked by an open transaction is no backlog. Logged lines keep epochs short in any case.
void KafkaSource::measure_backlog() {
  uint64_t unread = 0;
  unfinished_ = 0;
  for (const auto& [number, each] : partitions_) {
    if (each.fetched >= each.end || reading_.catalog.is_gone(number)) continue;
    ++unfinished_;
    if (!each.exhausted) unread += static_cast<uint64_t>(each.end - each.fetched);
  }
  const uint64_t message_bytes = sample_lines_ == 0 ? kAssumedMessageBytes : sample_bytes_ / sample_lines_;
  caught_up_ = reading_.catalog.logs_any_lines() || unread * message_bytes + ready_bytes_ < kKafkaBacklogBytes;
}

// The next fetch runs while the lines of this one are processed.
Status KafkaSource::keep_fetching() {
  int64_t pause_ns = 0;
  if (std::optional<StatusOr<KafkaFetched>> fetched = fetching_.take()) {
    if (is_outage(fetched->status())) {
      pause_ns = backoff_.failed(fetched->status());
      seek_topics_ns_ = 0;
      for (auto& [number, each] : partitions_) each.first_end.reset();  // Producers may go on meanwhile (I4).
    } else {
      RS_RETURN_IF_ERROR(fetched->status());
      backoff_.succeeded();
      take_fetched(**std::move(fetched));
    }
  }
  if (fetching_ || ready_bytes_ >= kFetchAheadBytes || (is_finite() && unfinished_ == 0)) return Ok();
  const bool seeks_topics =
      reading_.catalog.is_several() && !is_finite() && context_.clock->now_ns() >= seek_topics_ns_;
  if (seeks_topics) seek_topics_ns_ = context_.clock->now_ns() + kSeekTopicsNs;
  fetching_ = queue_->call([seeks_topics](KafkaFetcher& fetcher) { return fetcher.fetch(seeks_topics); }, pause_ns);
  return Ok();
}

// A change among several topics is recorded even if the job is idle, so that a restart knows their ids.
void KafkaSource::take_fetched(KafkaFetched fetched) {
  if (fetched.changes) {
    const bool fits = reading_.catalog.apply(*fetched.changes);
    RS_CHECK(fits, "the fetcher began with the same catalog");
    moved_ |= reading_.catalog.is_several();
  }
  for (const auto& [number, offset] : fetched.offsets) {
    partition(number).fetched = offset;
    partition(number).exhausted = false;
  }
  for (const KafkaWitness& witness : fetched.witnesses) partition(witness.partition).witness = witness;
  for (const uint32_t number : fetched.exhausted) partition(number).exhausted = true;
  for (KafkaRun& run : fetched.runs) {
    RS_CHECK(run.count > 0 && run.end <= partition(run.partition).fetched, "a run has lines that were fetched");
    ready_bytes_ += run.lines.size();
    sample_bytes_ += run.lines.size();
    sample_lines_ += run.count;
    ready_.insert(run.partition);
    partition(run.partition).runs.push_back(std::move(run));
  }
  for (const std::string& range : fetched.skipped) context_.note("skipped deleted messages: " + range);
  if (!fetched.warning.empty()) context_.note(fetched.warning);
  measure_backlog();
}

// With clocks the partition that is furthest behind comes first, so that few windows are open. Otherwise they take
// turns.
uint32_t KafkaSource::next_partition(const Demand& demand) const {
  RS_CHECK(!ready_.empty(), "some partition has lines");
  const auto after = ready_.upper_bound(last_offered_);
  uint32_t next = after == ready_.end() ? *ready_.begin() : *after;
  if (!demand.watermark_of) return next;
  int64_t lowest = demand.watermark_of(0, next);
  for (const uint32_t number : ready_) {
    const int64_t watermark = demand.watermark_of(0, number);
    if (watermark < lowest) next = number;
    lowest = std::min(lowest, watermark);
  }
  return next;
}

StatusOr<Offer> KafkaSource::poll(const Demand& demand) {
  RS_CHECK(queue_.has_value() && demand.lines > 0, "the source is restored, and lines are wanted");
  RS_RETURN_IF_ERROR(keep_fetching());
  if (is_input_done(0)) return Offer{.kind = Offer::Kind::kEnd};
  if (ready_.empty() || splits_.logged_bytes() >= kLoggedEpochBytes) return Offer{.kind = Offer::Kind::kWait};
  const uint32_t number = next_partition(demand);
  last_offered_ = number;
  Partition& from = partitions_.at(number);
  KafkaRun& front = from.runs.front();
  if (front.count == 1 && front.lines.size() - 1 > context_.graph.read_line_bytes)
    return line_too_long(kafka_range_text(from.name, front.first, front.end), context_.graph.read_line_bytes);
  const uint32_t lines = front.whole_messages(demand.lines);
  const bool is_whole = lines == front.count;
  KafkaRun run = is_whole ? std::move(front) : front.take_first(lines);
  if (is_whole) from.runs.pop_front();
  if (from.runs.empty()) ready_.erase(number);
  const uint64_t begin = from.bytes;
  from.bytes += run.lines.size();
  ready_bytes_ -= run.lines.size();
  if (ready_.empty()) measure_backlog();
  return Offer{Offer::Kind::kSplit, number, begin, from.bytes, splits_.add(begin, std::move(run))};
}

// A partition is caught up only as of the last time that a broker named its end, so no time passes in an outage (T5).
void KafkaSource::partitions(const std::function<void(const PartitionInfo&)>& each) {
  for (const auto& [number, listed] : partitions_) {
    PartitionInfo info{.id = number, .name = listed.name};
    const bool is_read = listed.runs.empty() && listed.fetched >= listed.end;
    if ((is_read && is_finite()) || (listed.runs.empty() && reading_.catalog.is_gone(number))) {
      info.state = PartitionState::kFinished;
    } else if (is_read && listed.end_ns) {
      info.state = PartitionState::kCaughtUp;
      info.caught_up_ns = *listed.end_ns;
    }
    each(info);
  }
}

Status KafkaSource::refusal(const Split& split) {
  const KafkaRun* const run = splits_.run_of(split);
  return run == nullptr ? Ok() : refusal_error(run->refusal, reading_.format, run->reason);
}

std::string KafkaSource::place(const Split& split, const Fault& fault) {
  const KafkaRun* const run = splits_.run_of(split);
  if (run == nullptr) return name(split.file);
  if (!fault.offset) return kafka_range_text(name(split.file), run->first, run->end);
  const std::string_view before = std::string_view(run->lines).substr(0, *fault.offset - split.begin);
  const int64_t offset =
      run->offset_of(rows_ ? rows_->line_at(*fault.offset) : static_cast<uint32_t>(count_newlines(before)));
  return kafka_range_text(name(split.file), offset, offset + 1);
}
}  // namespace rs
