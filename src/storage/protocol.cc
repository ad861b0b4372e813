#include "storage/protocol.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "base/hash.h"

namespace rs::storage {
namespace {
constexpr char kLastingMark[] = "rainstorm/lasting";

constexpr char kVersion = 1;

struct Failure {
  int number = 0;
  std::string message;
  ErrorDetails details;
};

template <class Fields>
void fields_of(Failure& failure, Fields& f) {
  f(failure.number, failure.message, failure.details);
}

template <class Value>
std::string encode_versioned(Value& value, size_t text_bytes) {
  std::string bytes(1, kVersion);
  bytes.reserve(text_bytes + 256);
  StructWriter writer(&bytes);
  writer(value);
  return bytes;
}

template <class Value>
bool decode_versioned(std::string_view bytes, Value* value) {
  return bytes.starts_with(kVersion) && read_fields(bytes.substr(1), value);
}

bool fits_one_part(const Append& append) {
  size_t bytes = append.text.size() + append.token.size();
  for (const Span& span : append.spans) {
    if (span.log.size() > kMaxLabelBytes) return false;
    bytes += span_cost(span);
  }
  return bytes <= kMaxTextBytes && append.token.size() <= kMaxTokenBytes &&
         std::max(append.label.size(), append.key.size()) <= kMaxLabelBytes;
}
}  // namespace

bool is_within_limits(const Request& request) {
  if (const auto* append = std::get_if<Append>(&request)) return fits_one_part(*append);
  if (const auto* read = std::get_if<Read>(&request)) return read->length > 0 && read->length <= kMaxTextBytes;
  if (const auto* open = std::get_if<OpenWriter>(&request))
    return open->label.size() <= kMaxLabelBytes && open->writer.id != Uuid() && open->writer.epoch > 0;
  if (const auto* report = std::get_if<ReportShipper>(&request)) {
    size_t bytes = 0;
    for (const std::string& log : report->new_logs) bytes += span_cost({log});
    return report->label.size() <= kMaxLabelBytes && bytes <= kMaxNewLogBytes;
  }
  if (const auto* create = std::get_if<Create>(&request))
    return create->retention.age_ns >= 0 && create->target.id != Uuid() && create->partitions >= 1 &&
           create->partitions <= kMaxPartitions;
  if (const auto* set = std::get_if<SetRetention>(&request)) return set->retention.age_ns >= 0;
  if (const auto* view = std::get_if<ReadView>(&request))
    return std::max({view->job.size(), view->view.size(), view->cursor.value_or("").size()}) <= kMaxLabelBytes;
  return true;
}

// Lists the fields of a message in the order of the format.
#define RS_STORAGE_FIELDS(Type, ...)   \
  template <class Fields>              \
  void fields_of(Type& m, Fields& f) { \
    f(__VA_ARGS__);                    \
  }
RS_STORAGE_FIELDS(Retention, m.age_ns, m.bytes)
RS_STORAGE_FIELDS(Target, choice(m.kind, Target::Kind::kFile), m.name, m.id)
RS_STORAGE_FIELDS(Stat, m.target, m.time_ns, m.with_writers)
RS_STORAGE_FIELDS(SetRetention, m.target, m.retention)
RS_STORAGE_FIELDS(Remove, m.target)
RS_STORAGE_FIELDS(Read, m.target, m.offset, m.length)
RS_STORAGE_FIELDS(WatchStream, m.target, m.end)
RS_STORAGE_FIELDS(WatchFiles, m.names, m.watcher, m.cursor)
RS_STORAGE_FIELDS(ListFiles, m.name)
RS_STORAGE_FIELDS(WriterId, m.id, m.epoch)
RS_STORAGE_FIELDS(OpenWriter, m.target, m.writer, m.label, m.temporary)
RS_STORAGE_FIELDS(CloseWriter, m.target, m.writer)
RS_STORAGE_FIELDS(Span, m.log, m.bytes)
RS_STORAGE_FIELDS(Append, m.target, m.writer, m.sequence, m.upload, m.part, m.last, m.text, m.token, m.spans,
                  m.watermark_ns, m.label, m.key)
RS_STORAGE_FIELDS(ResultsProgress, m.watermark_micros, m.has_open_windows)
RS_STORAGE_FIELDS(Range, m.first, m.end, m.expiring)
RS_STORAGE_FIELDS(WriterInfo, m.label, m.last_append_ns, m.watermark_ns)
RS_STORAGE_FIELDS(Bytes, m.text)
RS_STORAGE_FIELDS(FileChange, m.id, m.name, m.size)
RS_STORAGE_FIELDS(FileChanges, m.files, m.cursor)
RS_STORAGE_FIELDS(WriterState, m.sequence, m.token)
RS_STORAGE_FIELDS(PartitionRange, m.first, m.end, m.first_line, m.end_line, m.offset_at_time)
RS_STORAGE_FIELDS(IndexRun, m.bytes, m.time_ns, m.label, m.log)
RS_STORAGE_FIELDS(ShipperInfo, m.label, choice(m.state, ShipperInfo::State::kEnded), m.age_ns)
RS_STORAGE_FIELDS(ReadView, m.job, m.view, m.cursor)
RS_STORAGE_FIELDS(ViewPage, m.schema, m.key, m.lines, m.cursor, m.is_current, m.job, m.node, m.port)
#undef RS_STORAGE_FIELDS

template <class Fields>
void fields_of(Create& m, Fields& f) {
  f(m.target, m.retention, m.may_exist);
  f.tail(m, &Create::partitions);
}
template <class Fields>
void fields_of(Info& m, Fields& f) {
  f(m.id, m.range, m.retention, m.first_line, m.end_line, m.oldest_ns, m.newest_ns, m.offset_at_time, m.writers);
  f.tail(m, &Info::partitions);
}
template <class Fields>
void fields_of(Appended& m, Fields& f) {
  f(choice(m.outcome, Appended::Outcome::kRestart), m.offset, m.bytes, m.lines);
  f.tail(m, &Appended::partition);
}
template <class Fields>
void fields_of(ReadIndex& m, Fields& f) {
  f(m.target, m.offset);
  f.tail(m, &ReadIndex::with_details);
}
template <class Fields>
void fields_of(ReportShipper& m, Fields& f) {
  f(m.target, m.label, m.caught_up, m.temporary);
  f.tail(m, &ReportShipper::new_logs, &ReportShipper::results);
}
template <class Fields>
void fields_of(IndexPage& m, Fields& f) {
  f(m.range, m.names, m.runs, m.shippers);
  f.tail(m, &IndexPage::watermarks_ns, &IndexPage::new_logs, &IndexPage::results);
}

const Target* target_of(const Request& request) {
  return std::visit(
      [](const auto& message) -> const Target* {
        if constexpr (requires { message.target; }) return &message.target;
        return nullptr;
      },
      request);
}

bool is_transient(const Status& status) {
  constexpr ErrorId kTransient[] = {ErrorId::kUnreachable, ErrorId::kTimedOut,    ErrorId::kNoQuorum,
                                    ErrorId::kFsTimedOut,  ErrorId::kFsNoSpace,   ErrorId::kMetaAway,
                                    ErrorId::kStreamBusy,  ErrorId::kNodeDiskFull};
  return std::ranges::count(kTransient, error_id(status)) > 0 && !status.GetPayload(kLastingMark);
}

Status as_lasting(Status error) {
  error.SetPayload(kLastingMark, absl::Cord());
  return error;
}

uint64_t news_digest(Reply reply) {
  if (auto* page = std::get_if<IndexPage>(&reply))
    for (ShipperInfo& shipper : page->shippers) shipper.age_ns = shipper.age_ns > kShipperSilenceNs ? 1 : 0;
  return hash64(encode(StatusOr<Reply>(std::move(reply))));
}

std::string encode(Request request) {
  RS_CHECK(is_within_limits(request), "the sender keeps a request within the protocol's limits");
  const auto* append = std::get_if<Append>(&request);
  return encode_versioned(request, append == nullptr ? 0 : append->text.size());
}

std::string encode(StatusOr<Reply> reply) {
  std::variant<Failure, Reply> outcome;
  const Bytes* read = reply.ok() ? std::get_if<Bytes>(&*reply) : nullptr;
  const size_t text_bytes = read == nullptr ? 0 : read->text.size();
  RS_CHECK(text_bytes <= kMaxTextBytes, "a read returns no more than was requested");
  if (reply.ok()) {
    outcome = *std::move(reply);
  } else {
    ErrorReport report = report_of(reply.status());
    outcome = Failure{report.row->number, std::move(report.message), std::move(report.details)};
  }
  return encode_versioned(outcome, text_bytes);
}

StatusOr<Request> decode_request(std::string_view bytes) {
  Request request;
  if (decode_versioned(bytes, &request) && is_within_limits(request)) return request;
  return make_error(ErrorId::kApiRequest,
                    "a storage request is malformed, exceeds a limit, or has an unsupported version");
}

StatusOr<Reply> decode_reply(std::string_view bytes) {
  std::variant<Failure, Reply> outcome;
  if (!decode_versioned(bytes, &outcome))
    return make_error(ErrorId::kApiAnswer, "the reply to a storage request is malformed or has an unsupported version");
  const auto* failure = std::get_if<Failure>(&outcome);
  if (failure == nullptr) return std::get<Reply>(std::move(outcome));
  const ErrorRow* row = find_error(failure->number);
  return make_error(row == nullptr ? ErrorId::kApiAnswer : row->id, failure->message, failure->details);
}
}  // namespace rs::storage
