#include "worker/node_message.h"

#include <iterator>
#include <type_traits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "engine/log/log.h"
#include "worker/message_frame.h"

namespace rs {
namespace {
// Messages are numbered in the order of the variant, in two ranges. The frames of channels lie between them.
constexpr uint16_t kFirstNodeMessage = io::kFirstFrameType + 64, kFirstLaterMessage = io::kFirstFrameType + 112;
constexpr size_t kEarlyMessages = 16;

constexpr uint16_t frame_type_of(size_t kind) {
  return static_cast<uint16_t>(kind < kEarlyMessages ? kFirstNodeMessage + kind
                                                     : kFirstLaterMessage + kind - kEarlyMessages);
}

constexpr uint32_t kSmallBytes = 64;          // a few numbers
constexpr uint32_t kWordsBytes = 256u << 10;  // what people read
constexpr uint32_t kTokenBytes = 1u << 20;    // of a sink's append: grows with its channels
constexpr uint32_t kRecordBytes = 4u << 20;   // of a job, with the endpoints of its processes
constexpr uint32_t kMaxStorageReplyBytes = storage::kMaxListingBytes + kWordsBytes;
constexpr uint32_t kPieceBytes = kMaxPieceBytes + kSmallBytes;
}  // namespace

template <class Fields>
void fields_of(OpenLog& m, Fields& f) {
  f(m.task);
  f.tail(m, &OpenLog::skips_records);
}
template <class Fields>
void fields_of(AppendLog& m, Fields& f) {
  f(m.task);
}
inline std::string* payload_of(AppendLog& m) { return &m.record; }
template <class Fields>
void fields_of(TrimLog& m, Fields& f) {
  f(m.task, m.before);
}
template <class Fields>
void fields_of(OpenSink& m, Fields& f) {
  f(m.task);
}
template <class Fields>
void fields_of(AppendSink& m, Fields& f) {
  f(m.task, m.last, m.token);
}
inline std::string* payload_of(AppendSink& m) { return &m.bytes; }
template <class Fields>
void fields_of(StorageRequest& m, Fields& f) {
  f(m.call, m.request);
  f.tail(m, &StorageRequest::takes_places, &StorageRequest::repeat_ns, &StorageRequest::known);
}
inline std::string* payload_of(StorageRequest& m) { return &m.text; }
template <class Fields>
void fields_of(Peers& m, Fields& f) {
  f(m.record, m.endpoints);
}
template <class Fields>
void fields_of(LogRecords& m, Fields& f) {
  f(m.task, m.first, m.records, m.last, m.end);
  f.tail(m, &LogRecords::inherited_files);
}
template <class Fields>
void fields_of(LogDurable& m, Fields& f) {
  f(m.task, m.end);
}
template <class Fields>
void fields_of(SinkOpened& m, Fields& f) {
  f(m.task, m.token);
}
template <class Fields>
void fields_of(SinkCommitted& m, Fields& f) {
  f(m.task, m.appends);
}
template <class Fields>
void fields_of(StoreFailed& m, Fields& f) {
  f(m.task, choice(m.code, absl::StatusCode::kUnauthenticated), m.why);
}
template <class Fields>
void fields_of(CancelRequest& m, Fields& f) {
  f(m.call);
}
template <class Fields>
void fields_of(ReplicaPlace& m, Fields& f) {
  f(m.offset, m.bytes, m.path, m.path_offset, m.payload_bytes, m.digest);
}
template <class Fields>
void fields_of(StorageReply& m, Fields& f) {
  f(m.call, m.reply);
  f.tail(m, &StorageReply::places);
}
inline std::string* payload_of(StorageReply& m) { return &m.text; }
template <class Fields>
void fields_of(StopTask&, Fields&) {}
template <class Fields>
void fields_of(DropSink& m, Fields& f) {
  f(m.task);
}
template <class Fields>
void fields_of(SinkTaken& m, Fields& f) {
  f(m.task, m.pieces);
}
template <class Fields>
void fields_of(NextPlan& m, Fields& f) {
  f(m.spec, m.last);
}
inline std::string* payload_of(NextPlan& m) { return &m.bytes; }

namespace {
std::string write_report(const ProcessReport& report) {
  std::string fields, body;
  encode_report(report, &fields);
  end_body(&body, fields);
  return body;
}

bool read_report(std::string body, ProcessReport* report) {
  std::string fields;
  if (!split_body(&body, &fields) || !body.empty()) return false;
  ByteReader in(fields);
  return decode_report(&in, report) && in.ok() && in.done();
}

template <size_t kind = 0>
bool read_kind(uint16_t wanted, std::string body, NodeMessage* message) {
  if constexpr (kind < std::variant_size_v<NodeMessage>) {
    if (frame_type_of(kind) != wanted) return read_kind<kind + 1>(wanted, std::move(body), message);
    auto& content = message->emplace<kind>();
    if constexpr (std::is_same_v<std::remove_reference_t<decltype(content)>, TaskReport>) {
      return read_report(std::move(body), &content.report);
    } else {
      return read_message(std::move(body), &content);
    }
  }
  return false;
}
}  // namespace

StorageRequest storage_request(uint64_t call, storage::Request request) {
  auto* append = std::get_if<storage::Append>(&request);
  std::string text = append == nullptr ? "" : std::exchange(append->text, "");
  return {call, storage::encode(std::move(request)), std::move(text)};
}

StorageReply storage_reply(uint64_t call, StatusOr<storage::Reply> reply) {
  auto* bytes = reply.ok() ? std::get_if<storage::Bytes>(&*reply) : nullptr;
  std::string text = bytes == nullptr ? "" : std::exchange(bytes->text, "");
  return {call, storage::encode(std::move(reply)), std::move(text)};
}

StatusOr<storage::Request> request_of(StorageRequest message) {
  StatusOr<storage::Request> request = storage::decode_request(message.request);
  if (auto* append = request.ok() ? std::get_if<storage::Append>(&*request) : nullptr)
    append->text = std::move(message.text);
  if (request.ok() && !storage::is_within_limits(*request)) return absl::DataLossError("an append is too long");
  return request;
}

StatusOr<storage::Reply> reply_of(StorageReply message) {
  StatusOr<storage::Reply> reply = storage::decode_reply(message.reply);
  if (auto* bytes = reply.ok() ? std::get_if<storage::Bytes>(&*reply) : nullptr) bytes->text = std::move(message.text);
  return reply;
}

io::Frame encode_message(NodeMessage message) {
  io::Frame frame{frame_type_of(message.index()), {}};
  if (const auto* report = std::get_if<TaskReport>(&message)) {
    frame.body = write_report(report->report);
  } else {
    std::visit(
        [&frame](auto& content) {
          if constexpr (!std::is_same_v<decltype(content), TaskReport&>) frame.body = write_message(std::move(content));
        },
        message);
  }
  RS_CHECK(frame.body.size() <= node_message_bounds().at(frame.type), "a message within the bound of its type");
  return frame;
}

StatusOr<NodeMessage> decode_message(io::Frame frame) {
  NodeMessage message;
  if (!read_kind(frame.type, std::move(frame.body), &message))
    return absl::DataLossError(absl::StrCat("a message between a task and its node is malformed, type ", frame.type));
  return message;
}

const std::map<uint16_t, uint32_t>& node_message_bounds() {
  static const auto& bounds = *new std::map<uint16_t, uint32_t>([] {
    const uint32_t longest[] = {kWordsBytes,                    // TaskReport
                                kSmallBytes,                    // OpenLog
                                kMaxRecordBytes + kSmallBytes,  // AppendLog
                                kSmallBytes,                    // TrimLog
                                kSmallBytes,                    // OpenSink
                                kPieceBytes + kTokenBytes,      // AppendSink
                                kPieceBytes + kWordsBytes,      // StorageRequest
                                kRecordBytes,                   // Peers
                                kMaxRecordBytes + kPieceBytes,  // LogRecords
                                kSmallBytes,                    // LogDurable
                                kTokenBytes + kSmallBytes,      // SinkOpened
                                kSmallBytes,                    // SinkCommitted
                                kWordsBytes,                    // StoreFailed
                                kMaxStorageReplyBytes,          // StorageReply
                                kSmallBytes,                    // StopTask
                                kSmallBytes,                    // DropSink
                                kSmallBytes,                    // SinkTaken
                                kSmallBytes,                    // CancelRequest
                                kPieceBytes};                   // NextPlan
    static_assert(std::size(longest) == std::variant_size_v<NodeMessage>);
    std::map<uint16_t, uint32_t> all;
    for (uint16_t kind = 0; kind < std::size(longest); ++kind) all[frame_type_of(kind)] = longest[kind];
    return all;
  }());
  return bounds;
}
}  // namespace rs
