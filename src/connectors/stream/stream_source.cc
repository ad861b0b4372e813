#include "connectors/stream/stream_source.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "base/hash.h"
#include "base/rules.h"
#include "base/variants.h"
#include "connectors/remaining_input.h"
#include "storage/partitions.h"

namespace rs {
namespace {
constexpr std::string_view kExtentMark = "STX1", kExtentsMark = "STX2", kOffsetMark = "STP1";  // They name the formats.
constexpr std::string_view kPartitionsMark = "STP2";  // With clocks. Complete or not is the byte after it.
constexpr int64_t kRestMarginNs = 2 * storage::kWatchNs;
constexpr uint64_t kLineAheadBytes = 16u << 10;  // Requested after a split that ends inside a line.

template <class Value>
std::optional<Value> decode_marked(std::string_view mark, std::string_view bytes) {
  Value value;
  if (!bytes.starts_with(mark) || !read_fields(bytes.substr(mark.size()), &value)) return std::nullopt;
  return value;
}

struct PartitionedPosition {
  StreamPartitionList list;
  StreamPosition next;
};
template <class Fields>
void fields_of(PartitionedPosition& position, Fields& f) {
  f(position.list.complete, position.next, position.list.next_number, position.list.partitions);
}

Status overtaken(const std::string& name, const std::string& missed) {
  return make_error(
      ErrorId::kStreamExpired,
      absl::StrCat("retention deleted lines before the job read them from stream:",
                   std::string(storage::shown_name(name))),
      {{"where", missed},
       {"next",
        absl::StrCat("continue after the gap with rainstorm resume JOB --skip-missing; to prevent the next one, "
                     "increase the number of tasks or the retention (rainstorm stream set ",
                     std::string(storage::stream_of(name)), " --keep ...)")}});
}
}  // namespace

template <class Fields>
void fields_of(StreamExtent& extent, Fields& f) {
  f(extent.id, extent.begin, extent.end);
}
template <class Fields>
void fields_of(StreamPosition& position, Fields& f) {
  f(position.offset, position.at_line);
}
template <class Fields>
void fields_of(StreamPartition& partition, Fields& f) {
  f(partition.number, partition.label, partition.log, partition.appended_ns, partition.shipper);
}

std::string encode_extent(const StreamExtent& extent) { return std::string(kExtentMark) + write_fields(extent); }
std::optional<StreamExtent> decode_extent(std::string_view bytes) {
  return decode_marked<StreamExtent>(kExtentMark, bytes);
}
std::string encode_extents(std::vector<StreamExtent> extents) {
  return std::string(kExtentsMark) + write_fields(std::move(extents));
}

std::vector<StreamExtent> decode_extents(std::string_view bytes) {
  auto extents = decode_marked<std::vector<StreamExtent>>(kExtentsMark, bytes).value_or(std::vector<StreamExtent>());
  const bool is_valid = extents.size() > 1 && extents.size() <= storage::kMaxPartitions && extents[0].id != Uuid();
  return is_valid ? extents : std::vector<StreamExtent>();
}

std::string encode_position(const StreamPosition& position) {
  return std::string(kOffsetMark) + write_fields(position);
}
std::optional<StreamPosition> decode_stream_position(std::string_view bytes) {
  return decode_marked<StreamPosition>(kOffsetMark, bytes);
}

StreamSource::StreamSource(const SourceContext& context, StorageClient* client)
    : StreamSource(context, client,
                   {.name = context.graph.source.names.at(0),
                    .id = decode_extent(context.graph.source.config).value_or(StreamExtent()).id},
                   decode_extent(context.graph.source.config).value_or(StreamExtent())) {
  if (context.graph.source.keeps_appends_whole) appends_.emplace(client, target_, context.woken);
}

StreamSource::StreamSource(const SourceContext& context, StorageClient* client, const storage::Target& target,
                           StreamExtent extent)
    : context_(context),
      client_(*client),
      extent_(extent),
      target_(target),
      name_("stream:" + std::string(storage::shown_name(target.name))),
      cache_(client, target_, context.woken),
      next_{extent_.begin} {
  asks_for_details_ = context.graph.rules().streams_carry_progress;
  if (const ClockSpec* clock = clock_of_input(context.graph)) partitions_.emplace(*clock, extent_.end);
  if (partitions_ && storage::stream_of(target.name) != target.name) partitions_->list_reported_results();
}

std::optional<uint64_t> StreamSource::next_log() const {
  if (!partitions_ || partitions_->next() == nullptr) return std::nullopt;
  return partitions_->id_of(partitions_->next()->number);
}

// An update may have given the job clocks or taken them away, so both formats are read.
std::optional<StreamPosition> StreamSource::restore_positions(std::span<const LoggedSource> records) {
  std::optional<StreamPosition> last = next_;
  for (const LoggedSource& logged : records) {
    const auto position = decode_marked<PartitionedPosition>(kPartitionsMark, logged.record.position);
    if (position && partitions_) partitions_->restore(position->list);
    last = position ? position->next : decode_stream_position(logged.record.position);
    if (!last) return last;
  }
  if (partitions_) partitions_->seek(last->offset);
  return last;
}

std::string StreamSource::position() {
  if (!partitions_) return encode_position(next_);
  has_news_of_results_ = false;
  if (partitions_->has_results()) recorded_ceilings_ = ceilings_digest();
  PartitionedPosition position{partitions_->stored(acknowledged_), next_};
  return std::string(kPartitionsMark) + write_fields(position);
}

bool StreamSource::is_complete(std::string_view position) const {
  return !position.starts_with(kPartitionsMark) || !position.substr(kPartitionsMark.size()).starts_with('\0');
}

void StreamSource::require_complete_position() {
  if (partitions_) partitions_->require_complete();
}

void StreamSource::partitions(const std::function<void(const PartitionInfo&)>& each) {
  if (!partitions_) return;
  partitions_->list(context_.clock->now_ns(), is_resting(), [&](PartitionInfo partition) {
    if (!asks_for_details_) partition.ceiling.reset();
    each(partition);
  });
}

Status StreamSource::restore(std::span<const LoggedSource> records) {
  const std::optional<StreamPosition> last = restore_positions(records);
  if (extent_.id == Uuid() || !last)
    return make_error(ErrorId::kStateDamaged, "could not read the job's position in " + name_);
  next_ = *last;
  acknowledged_ = next_.offset;
  for (const LoggedSource& logged : records)
    for (const SourceShare& share : logged.record.shares)
      if (!share.splits.empty()) acknowledged_ = std::min(acknowledged_, share.splits.front().begin);
  // The position may lie inside a line, so it does not count as an end of the stream. The first watch tells that.
  known_end_ = extent_.end.value_or(extent_.begin);
  return Ok();
}

// A finite job watches too, to learn of retention, but does not wait for news.
StatusOr<int64_t> StreamSource::discover() {
  if (repeated_until_ns_ != 0 && !is_resting() && context_.clock->now_ns() < repeated_until_ns_) {
    watching_.reset();
    repeated_until_ns_ = 0;
  }
  if (partitions_) return discover_partitions();
  const int64_t now_ns = context_.clock->now_ns();
  if (const auto range = take_reply<storage::Range>(&watching_)) {
    RS_RETURN_IF_ERROR(range->status());
    const bool has_news = (*range)->end > range_.end;
    if (has_news) timer_.heard_news(now_ns);
    known_ = has_news ? std::nullopt : std::optional(storage::news_digest(**range));
    repeated_until_ns_ = 0;
    RS_RETURN_IF_ERROR(take_range(**range));
  }
  if (watching_) return kNever;
  return watch(storage::WatchStream{target_, extent_.end ? UINT64_MAX : range_.end}, is_caught_up());
}

// Sends the request unless it is too early, and returns when to try again. While the job rests, the watch is repeated
// without waking the task. That ends in time for the next epoch to have a recent reply.
int64_t StreamSource::watch(storage::Request request, bool is_caught_up) {
  RS_CHECK(!watching_ && repeated_until_ns_ == 0, "one watch at a time");
  const int64_t now_ns = context_.clock->now_ns();
  if (now_ns < timer_.next_ns(is_caught_up)) return timer_.next_ns(is_caught_up);
  const int64_t span_ns = context_.schedule == nullptr ? 0 : context_.schedule->rests_until_ns - now_ns - kRestMarginNs;
  if (!known_ || span_ns < storage::kWatchNs) {
    watching_ = client_.send(std::move(request), context_.woken);
    return kNever;
  }
  watching_ = client_.send_repeatedly(std::move(request), {span_ns, known_}, context_.woken);
  if (watching_->is_repeated()) repeated_until_ns_ = now_ns + span_ns;
  return kNever;
}

// True while the absence of a reply means that nothing has changed.
bool StreamSource::is_resting() const {
  return repeated_until_ns_ != 0 && watching_->is_repeated() &&
         context_.schedule->rests_until_ns >= repeated_until_ns_ &&
         context_.clock->now_ns() < repeated_until_ns_ + kRestMarginNs;
}

uint64_t StreamSource::ceilings_digest() const {
  std::string bytes;
  partitions_->list(context_.clock->now_ns(), false, [&bytes](const PartitionInfo& each) {
    if (each.ceiling) absl::StrAppend(&bytes, each.id, each.keeps_ceiling ? "+" : "-", *each.ceiling, " ");
  });
  return hash64(bytes);
}

// A request for the index also serves as the watch.
StatusOr<int64_t> StreamSource::discover_partitions() {
  const int64_t now_ns = context_.clock->now_ns();
  if (const auto page = take_reply<storage::IndexPage>(&watching_)) {
    repeated_until_ns_ = 0;
    if (error_id(page->status()) == ErrorId::kApiRequest && std::exchange(asks_for_details_, false))
      return discover_partitions();
    if (error_id(page->status()) == ErrorId::kApiRequest)
      return make_error(ErrorId::kNotYet, "a node of an earlier release serves " + name_ + ", so it has no event time",
                        {{"why", report_of(page->status()).message}, {"next", "upgrade all nodes of the cluster"}});
    RS_RETURN_IF_ERROR(page->status());
    const bool has_news = (*page)->range.end > range_.end;
    RS_RETURN_IF_ERROR(take_range((*page)->range));
    partitions_->seek(next_.offset);
    if (!partitions_->take(**page, index_offset_, now_ns))
      return make_error(ErrorId::kStreamDamaged, "an index of " + name_ + " is malformed");
    known_ = (*page)->runs.empty() ? std::optional(storage::news_digest(**page)) : std::nullopt;
    // The sink of an earlier release reports its results only when an epoch ends, so it needs one each second.
    has_news_of_results_ |= !has_news && asks_for_details_ && partitions_->has_results() &&
                            (context_.schedule == nullptr || ceilings_digest() != recorded_ceilings_);
    if (has_news && partitions_->wanted() == range_.end) timer_.heard_news(now_ns);
  }
  const std::optional<uint64_t> wanted = partitions_->wanted();
  if (watching_ || !wanted) return kNever;
  index_offset_ = *wanted;
  return watch(storage::ReadIndex{target_, index_offset_, asks_for_details_}, is_caught_up() && *wanted == range_.end);
}

// After a failover an answer may be older than the one before it.
Status StreamSource::take_range(const storage::Range& range) {
  const bool starts = range_.end == 0 && next_.offset == extent_.begin;
  if (starts && context_.incarnation.value > 1 && broken(Variant::kStreamStartNotRecorded)) next_ = {range.end};
  range_ = {std::max(range_.first, range.first), std::max(range_.end, range.end), range.expiring};
  if (!extent_.end) known_end_ = std::max(known_end_, range_.end);
  if (broken(Variant::kStreamSkipsExpired) && next_.offset < range_.first) next_ = {range_.first};
  if (context_.graph.source.skip_missing) skip_deleted(range_.first);
  const uint64_t missed_end = std::min(range_.first, known_end_);
  if (next_.offset < missed_end)
    return overtaken(target_.name, absl::StrCat("it missed the ", missed_end - next_.offset, " bytes from offset ",
                                                next_.offset, " to ", missed_end));
  first_end_ = first_end_.value_or(range_.end);
  report_lag();
  return Ok();
}

// Moves the position to the oldest retained line, if retention has overtaken it. The next epoch records the move.
void StreamSource::skip_deleted(uint64_t first) {
  if (!extent_.end) known_end_ = std::max(known_end_, first);
  const uint64_t to = std::min(first, known_end_);
  if (to < next_.offset) return;
  count_skipped(next_.offset, to);
  report_skipped();
  if (to > next_.offset) acknowledged_ = std::max(acknowledged_, to);
  next_ = {to};
}

void StreamSource::count_skipped(uint64_t from, uint64_t upto) {
  RS_CHECK(from <= upto, "a gap does not end before it begins");
  if (from == upto) return;
  context_.counters->skipped_bytes.add(upto - from);
  unreported_bytes_ += upto - from;
  unreported_from_ = std::min(unreported_from_, from);
  unreported_upto_ = std::max(unreported_upto_, upto);
}

void StreamSource::report_skipped() {
  if (unreported_bytes_ == 0) return;
  const uint64_t total = context_.counters->skipped_bytes.get();
  context_.note(absl::StrCat("skipped ", unreported_bytes_, " bytes of ", name_,
                             " that retention had deleted, from offset ", unreported_from_, " to ", unreported_upto_,
                             total > unreported_bytes_ ? absl::StrCat(" (", total, " bytes in total)") : ""));
  unreported_bytes_ = unreported_upto_ = 0;
  unreported_from_ = UINT64_MAX;
}

// Returns false while the source is waiting to learn where the retained lines begin.
bool StreamSource::knows_retention() {
  if (const auto range = take_reply<storage::Range>(&asking_retention_)) {
    retention_status_ = range->status();
    if (range->ok()) retained_from_ = std::max(retained_from_, (*range)->first);
  }
  return !asking_retention_;
}

// If a read has failed because of retention, and the job skips such input, this clears the error and returns true.
bool StreamSource::meets_deleted_bytes() {
  if (!context_.graph.source.skip_missing || error_id(cache_.status()) != ErrorId::kStreamExpired) return false;
  cache_.clear_error();
  if (!asking_retention_) asking_retention_ = client_.send(storage::WatchStream{target_, 0}, context_.woken);
  return true;
}

// A receiver may already have committed the whole split. The retained lines go to the same receivers as they did then,
// so none is duplicated. Only Routing::kSpread depends on the lines before, and then the split is skipped entirely.
Split StreamSource::retained_part(const Split& split) const {
  if (first_needed(split) >= retained_from_) return split;
  const auto spreads = [](const TaskSpec& task) {
    return std::ranges::count(task.outputs, Routing::kSpread, &OutputSpec::routing) > 0;
  };
  const bool loses_all = split.begin < retained_from_ && std::ranges::any_of(context_.graph.tasks, spreads);
  return {split.number, kAtLine, loses_all ? split.end : std::min(retained_from_, split.end), split.end};
}

Status StreamSource::verify(std::span<const Split>) {
  report_skipped();
  return Ok();
}

void StreamSource::report_lag() {
  const auto ahead = [this](uint64_t offset) { return offset - std::min(offset, acknowledged_); };
  const uint64_t expiring = ahead(std::min(range_.expiring, known_end_));
  context_.counters->lag_bytes.set(ahead(known_end_));
  context_.counters->expiring_bytes.set(expiring);
  if (expiring > 0 && !warned_)
    context_.note(absl::StrCat("retention will soon delete ", expiring, " bytes of ", name_, " that are still unread"));
  warned_ = expiring > 0 || (warned_ && ahead(known_end_) > 0);
}

void StreamSource::acknowledge(const Split& split) {
  acknowledged_ = std::max(acknowledged_, split.end);
  report_lag();
}

StatusOr<Offer> StreamSource::poll(const Demand& demand) {
  if (!knows_retention()) return Offer{.kind = Offer::Kind::kWait};
  RS_RETURN_IF_ERROR(retention_status_);
  if (retained_from_ > 0) skip_deleted(retained_from_);
  if (partitions_) partitions_->seek(next_.offset);
  if (next_.offset >= known_end_) return Offer{.kind = extent_.end ? Offer::Kind::kEnd : Offer::Kind::kWait};
  const bool has_rate = demand.lines != UINT64_MAX;  // A batch is read at once, so it then has only one append.
  const uint64_t batch_bytes = has_rate ? 1 : std::min<uint64_t>(demand.bytes, kReadBytes);
  const std::optional<uint64_t> limit = appends_ ? appends_->limit(next_.offset, batch_bytes, known_end_) : known_end_;
  if (!limit) return Offer{.kind = Offer::Kind::kWait};
  if (traits().sequential) return read_in_order(demand.lines, *limit);
  const StreamPosition begin = next_;
  next_.offset = std::min(*limit, begin.offset + demand.bytes);
  next_.at_line = next_.offset == *limit;
  return Offer{Offer::Kind::kSplit,        begin.at_line ? kAtLine : kInsideLine, begin.offset, next_.offset, {},
               next_.offset == extent_.end};
}

// If an earlier start without a rate stopped inside a line, the rest of that line belongs to its last split.
StatusOr<Offer> StreamSource::read_in_order(uint64_t lines, uint64_t limit) {
  const uint64_t from = next_.offset - (next_.at_line ? 0 : 1);
  StreamPartitions::Run run{known_end_, kAtLine};
  if (partitions_ && partitions_->next() == nullptr) return Offer{.kind = Offer::Kind::kWait};
  if (partitions_) run = *partitions_->next();
  RS_CHECK(from >= ordered_offset_ && from < run.end, "the stream is read in order");
  if (from >= ordered_offset_ + ordered_.size()) {
    const bool quiet = extent_.end || (unfinished_end_ == known_end_ && context_.clock->now_ns() >= quiet_ns_);
    const auto whole =
        cache_.lines_from(from, known_end_, context_.graph.read_line_bytes, &buffer_, records_.get(), quiet);
    if (meets_deleted_bytes()) return Offer{.kind = Offer::Kind::kWait};
    RS_RETURN_IF_ERROR(cache_status());
    RS_RETURN_IF_ERROR(whole.status());
    if (!whole->fetched) return Offer{.kind = Offer::Kind::kWait};
    if (records_ && whole->text.empty()) return await_rest_of_record();
    RS_CHECK(!whole->text.empty(), "a stream ends with a whole line");
    buffer_.resize(whole->text.size());
    ordered_.swap(buffer_);
    ordered_offset_ = from;
    if (records_) records_->join(joined_.assign(ordered_), true);
  }
  const std::string_view rest = std::string_view(records_ ? joined_ : ordered_).substr(from - ordered_offset_);
  const bool skips = !next_.at_line;
  // The split is no longer than the first block that read() would make of it.
  const size_t last_byte = std::min<uint64_t>(kReadBytes, std::min(run.end, limit) - from) - 1;
  const size_t block_end = std::min(rest.find('\n', last_byte), rest.size() - 1) + 1;
  std::string_view text = first_lines(rest.substr(0, block_end), skips ? 1 : lines);
  if (records_) {  // As in a replay, only the split's own bytes decide how its lines are joined.
    records_->join(offered_.assign(ordered_, from - ordered_offset_, text.size()), true);
    text = offered_;
  }
  next_ = {from + text.size()};
  if (skips) return lines == 0 ? Offer{.kind = Offer::Kind::kWait} : poll({.lines = lines});
  if (partitions_) partitions_->seek(next_.offset);
  return Offer{Offer::Kind::kSplit, run.number, from, next_.offset, text, false, run.appended_ns};
}

StatusOr<std::optional<uint64_t>> StreamSource::next_line() {
  if (!next_.at_line) RS_RETURN_IF_ERROR(poll({.lines = 0}).status());
  return next_.at_line ? std::optional(next_.offset) : std::nullopt;
}

StatusOr<std::string> StreamSource::history_config(const std::string& oldest) {
  RS_ASSIGN_OR_RETURN(end, next_line());
  return end ? stream_config_until(oldest, {*end}) : "";
}

Offer StreamSource::await_rest_of_record() {
  RS_CHECK(!extent_.end, "the end of a finite input ends its last record");
  if (std::exchange(unfinished_end_, known_end_) != known_end_)
    quiet_ns_ = context_.clock->now_ns() + Multiline::kQuietNs;
  return {.kind = Offer::Kind::kRetry};
}

bool StreamSource::fetch(const Split& split) {
  if (!knows_retention()) return false;
  const Split part = retained_part(split);
  if (part.begin == part.end || !retention_status_.ok()) return true;
  const uint64_t from = first_needed(part);
  cache_.hold({split.begin, split.end}, from, split.end);
  const bool fetched = cache_.fetch(from, split.end) && (!cache_.status().ok() || fetch_last_line(split).has_value());
  return !meets_deleted_bytes() && fetched;
}

// Returns the offset after the line that holds the split's last byte, or nothing while some of it is on its way. The
// search stops early at an error, and after the longest line that the job reads.
std::optional<uint64_t> StreamSource::fetch_last_line(const Split& split) {
  for (uint64_t at = split.end - 1; at < split.end + context_.graph.read_line_bytes;) {
    if (at >= split.end) {
      const uint64_t ahead = std::max(kLineAheadBytes, at - split.end);
      cache_.hold({split.begin, split.end}, first_needed(retained_part(split)), at + ahead);
      if (cache_.bytes_at(at).empty() && !cache_.fetch_some(at, ahead)) return std::nullopt;
    }
    const std::string_view bytes = cache_.bytes_at(at);
    if (!cache_.status().ok()) return at;
    RS_CHECK(!bytes.empty(), "the split was fetched");
    if (const size_t newline = bytes.find('\n'); newline != std::string_view::npos) return at + newline + 1;
    at += bytes.size();
  }
  return UINT64_MAX;
}

Status StreamSource::cache_status() const {
  if (error_id(cache_.status()) != ErrorId::kStreamExpired) return cache_.status();
  return overtaken(target_.name, report_of(cache_.status()).message);
}

Status StreamSource::read(const Split& split, Purpose purpose, const Lines& lines) {
  RS_RETURN_IF_ERROR(retention_status_);
  RS_RETURN_IF_ERROR(cache_status());
  const Split part = retained_part(split);
  if (purpose == Purpose::kProcess) count_skipped(split.begin, part.begin);
  uint64_t at = part.file != kInsideLine ? part.begin : cache_.find_newline(part.begin - 1, split.end) + 1;
  if (at >= split.end) return Ok();  // No line starts in it.
  const uint64_t end = fetch_last_line(split).value();
  const size_t longest = context_.graph.read_line_bytes;
  while (at < split.end) {
    // A block ends with the line that holds its last nominal byte.
    const uint64_t nominal = records_ ? split.end : std::min(split.end, at + kReadBytes);
    const uint64_t newline = cache_.find_newline(nominal - 1, split.end);
    const uint64_t upto = newline < split.end ? newline + 1 : end;
    if (upto - nominal > longest) {
      cache_.copy(at, nominal, &buffer_);
      return line_too_long(absl::StrCat(name_, ", byte ", at + buffer_.rfind('\n') + 1), longest);
    }
    cache_.copy(at, upto, &buffer_);
    if (records_) records_->join(buffer_, true);
    RS_RETURN_IF_ERROR(lines(at, buffer_));
    at = upto;
  }
  return Ok();
}
}  // namespace rs
