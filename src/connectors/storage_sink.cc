#include "connectors/storage_sink.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"

namespace rs {
namespace {
constexpr uint64_t kMergedBytes = 4u << 20;  // Waiting epochs are merged up to this size.
constexpr int64_t kReportNs = 900 * kMillisecond, kRepeatedReportNs = 60 * kSecond;
constexpr size_t kSpanBytes = storage::kMaxTextBytes / 2;

// Copies the bytes [from, from + length) of the concatenated pieces.
StatusOr<std::string> slice(const std::vector<StoredPtr>& pieces, uint64_t from, uint64_t length) {
  std::string text;
  text.reserve(length + 256);  // The transport appends a few fields.
  for (const auto& piece : pieces) {
    const uint64_t skipped = std::min<uint64_t>(from, piece->size());
    from -= skipped;
    if (skipped == piece->size()) continue;
    RS_ASSIGN_OR_RETURN(bytes, piece->read());
    text.append(*bytes, skipped, length - text.size());
    if (text.size() == length) break;
  }
  RS_CHECK(text.size() == length, "a part lies within its append");
  return text;
}

size_t cost_of(const std::vector<storage::Span>& spans) {
  size_t cost = 0;
  for (const storage::Span& span : spans) cost += storage::span_cost(span);
  return cost;
}
}  // namespace

void StorageSink::Batch::add_span(std::string_view log, uint64_t length) {
  log = storage::stored_log_name(log);
  if (spans.empty() || spans.back().log != log) spans.push_back({std::string(log)});
  spans.back().bytes += length;
  bytes += length;
}

StorageSink::StorageSink(const SinkContext& context, storage::Target target, std::string prefix)
    : client_(*context.storage),
      writer_{std::move(target), context.writer, context.label.substr(0, storage::kMaxLabelBytes), context.temporary},
      woken_(context.woken),
      clock_(context.clock),
      last_token_(context.last_token),
      prefix_(std::move(prefix)) {
  open_writer();
}

void StorageSink::open_writer() { opening_ = client_.send(writer_, woken_); }

// The protocol counts nanoseconds, so it has no room for times outside the years 1678 to 2262.
void StorageSink::set_watermark(int64_t watermark) {
  constexpr int64_t kLargest = INT64_MAX / 1000;
  if (watermark > -kLargest && watermark < kLargest) open_.watermark_ns = watermark * 1000;
}

uint64_t StorageSink::most_append_bytes() const {
  return writer_.target.kind == storage::Target::Kind::kStream ? storage::kMaxAppendBytes : UINT64_MAX;
}

void StorageSink::report_results(int64_t watermark, std::optional<bool> has_open_windows) {
  std::optional<storage::ResultsProgress> results;
  if (has_open_windows && writer_.target.kind == storage::Target::Kind::kStream)
    results = {watermark, *has_open_windows};
  if (std::exchange(results_, results) != results) reporting_.reset();
}

// A report that fails is not repeated at once, since the next one follows soon.
int64_t StorageSink::step() {
  advance();
  take_reply<storage::Range>(&reporting_);
  if (!results_ || reporting_ || !waiting_.empty()) return kNever;
  RS_CHECK(clock_ != nullptr, "a sink of results has a clock");
  if (clock_->now_ns() < next_report_ns_) return next_report_ns_;
  next_report_ns_ = clock_->now_ns() + kReportNs;
  reporting_ = client_.send_repeatedly(
      storage::ReportShipper{.target = writer_.target, .label = writer_.label, .results = results_},
      {kRepeatedReportNs}, woken_);
  return kNever;
}

void StorageSink::write(Bytes bytes) {
  RS_CHECK(last_token_ == nullptr, "nothing is written before the last token is known");
  for (auto& piece : bytes)
    if (!piece->empty()) add(std::make_shared<BytesInMemory>(std::move(piece)));
}

Status StorageSink::write_stored(const StoredPtr& bytes) {
  RS_CHECK(last_token_ == nullptr && bytes->size() > 0, "a chunk is written after the last token is known");
  add(bytes);
  return Ok();
}

void StorageSink::add(StoredPtr piece) {
  open_.add_span(log_, piece->size());
  open_.pieces.push_back(std::move(piece));
}

void StorageSink::append(std::string token, Bytes bytes) {
  write(std::move(bytes));
  if (open_.bytes > 0 && !prefix_.empty()) {
    open_.add_span(log_, prefix_.size());
    open_.pieces.insert(open_.pieces.begin(), stored_in_memory(std::exchange(prefix_, "")));
  }
  open_.token = std::move(token);
  open_.epochs = 1;
  waiting_.push_back(std::exchange(open_, {}));
  begin_append();
}

uint64_t StorageSink::committed() {
  advance();
  return committed_;
}

Status StorageSink::status() {
  advance();
  return status_;
}

void StorageSink::advance() {
  if (auto state = take_reply<storage::WriterState>(&opening_)) take_state(*std::move(state));
  if (const auto appended = take_reply<storage::Appended>(&appending_)) take_outcome(*appended);
  begin_append();
}

// To the engine kUnavailable means that the output is not open yet.
void StorageSink::fail(const Status& why) {
  status_ = absl::IsUnavailable(why) ? absl::InternalError(why.message()) : why;
}

void StorageSink::take_state(StatusOr<storage::WriterState> state) {
  if (!state.ok()) return fail(state.status());
  status_ = Ok();
  sequence_ = state->sequence;
  if (last_token_ == nullptr) return;
  if (sequence_ > 0) prefix_.clear();
  *std::exchange(last_token_, nullptr) = std::move(state->token);
}

void StorageSink::take_outcome(const StatusOr<storage::Appended>& appended) {
  using Outcome = storage::Appended::Outcome;
  // A temporary writer is forgotten after a day without appends, and then starts anew. It has no state, so
  // a repeat after a day without an answer breaks no promise.
  if (writer_.temporary && error_id(appended.status()) == ErrorId::kFsUnknownOutcome) return open_writer();
  if (!appended.ok()) {
    fail(appended.status());
  } else if (appended->outcome == Outcome::kCommitted) {
    ++sequence_;
    committed_ += waiting_.front().epochs;
    waiting_.pop_front();
  } else {
    if (appended->outcome == Outcome::kRestart) sent_ = part_ = 0;
    send_part();
  }
}

void StorageSink::begin_append() {
  if (!status_.ok() || opening_ || appending_ || waiting_.empty()) return;
  Batch& first = waiting_.front();
  size_t merged = 1;
  for (; merged < waiting_.size() && first.bytes + waiting_[merged].bytes <= kMergedBytes; ++merged) {
    Batch& next = waiting_[merged];
    if (cost_of(first.spans) + cost_of(next.spans) > kSpanBytes) break;
    first.pieces.insert(first.pieces.end(), next.pieces.begin(), next.pieces.end());
    for (const storage::Span& span : next.spans) first.add_span(span.log, span.bytes);
    first.token = std::move(next.token);
    if (next.watermark_ns) first.watermark_ns = next.watermark_ns;
    first.epochs += next.epochs;
  }
  waiting_.erase(waiting_.begin() + 1, waiting_.begin() + static_cast<ptrdiff_t>(merged));
  Batch& batch = waiting_.front();
  if (batch.token.size() > storage::kMaxTokenBytes)
    return fail(make_error(ErrorId::kBadParallel, "the last stage has too many tasks for this sink"));
  // The spans have to fit into the last part. Without them the lines count as coming from no known log.
  if (writer_.target.kind == storage::Target::Kind::kFile || cost_of(batch.spans) > kSpanBytes) batch.spans.clear();
  sent_ = part_ = 0;
  send_part();
}

void StorageSink::send_part() {
  RS_CHECK(!waiting_.empty() && !appending_, "one part of the oldest append is in flight");
  const Batch& batch = waiting_.front();
  const uint64_t left = batch.bytes - sent_;
  storage::Append part{.target = writer_.target, .writer = writer_.writer, .sequence = sequence_ + 1, .part = part_++};
  part.last = left + batch.token.size() + cost_of(batch.spans) <= storage::kMaxTextBytes;
  StatusOr<std::string> text = slice(batch.pieces, sent_, std::min<uint64_t>(left, storage::kMaxTextBytes));
  if (!text.ok()) {
    fail(text.status());
    return woken_();
  }
  part.text = *std::move(text);
  sent_ += part.text.size();
  if (part.last) {
    part.token = batch.token;
    part.spans = batch.spans;
    if (writer_.target.kind == storage::Target::Kind::kStream) part.watermark_ns = batch.watermark_ns;
  }
  appending_ = client_.send(std::move(part), woken_);
}
}  // namespace rs
