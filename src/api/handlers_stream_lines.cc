// Appending lines to a stream, and reading them.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "api/handlers.h"
#include "api/json.h"
#include "api/problem.h"
#include "base/check.h"
#include "base/error.h"
#include "storage/partitions.h"
#include "storage/pending_reply.h"
#include "storage/start.h"

namespace rs {
namespace {
constexpr int kStreamConflict = 409, kContentTooLarge = 413, kUnsupportedMediaType = 415;

// For errors whose HTTP status or headers do not follow from their code.
ApiReply stream_problem(const Status& why, int status = 0) {
  if (error_id(why) == ErrorId::kStreamExpired) status = kStreamConflict;
  if (error_id(why) == ErrorId::kStreamAppendSize) status = kContentTooLarge;
  io::HttpAnswer answer = status == 0 ? problem_answer(why) : problem_answer(why, status);
  ApiReply reply{answer.status, "application/problem+json", std::move(answer.body)};
  if (storage::is_transient(why)) reply.headers.emplace_back("Retry-After", "1");
  return reply;
}

class IngestReply final : public LateReply {
 public:
  IngestReply(storage::Service* service, storage::Append append, std::string text)
      : service_(service), append_(std::move(append)), text_(std::move(text)) {
    send_part();
  }

  std::optional<StatusOr<ApiReply>> poll(int64_t) override {
    const std::optional<StatusOr<storage::Reply>> reply = pending_.take();
    if (!reply) return std::nullopt;
    if (!reply->ok()) return stream_problem(reply->status());
    const auto& answer = std::get<storage::Appended>(**reply);
    if (answer.outcome == storage::Appended::Outcome::kCommitted) {
      Json json = {
          {"name", append_.target.name}, {"offset", answer.offset}, {"bytes", answer.bytes}, {"lines", answer.lines}};
      if (answer.partition) json["partition"] = *answer.partition;
      return json_reply(json);
    }
    append_.part = answer.outcome == storage::Appended::Outcome::kStaged ? append_.part + 1 : 0;
    send_part();
    return std::nullopt;
  }

 private:
  void send_part() {
    constexpr size_t kPartBytes = storage::kMaxTextBytes - 2 * storage::kMaxLabelBytes;  // Leaves room for the span.
    const size_t from = append_.part * kPartBytes;
    RS_CHECK(from <= text_.size(), "the last part is never merely staged");
    storage::Append part = append_;
    part.text = text_.substr(from, kPartBytes);
    part.last = text_.size() - from <= kPartBytes;
    pending_.send(service_, std::move(part));
  }

  storage::Service* const service_;
  storage::Append append_;  // Without its text.
  const std::string text_;
  storage::PendingReply pending_;
};

// A failure cuts the connection, since plain text has no way to report it.
class LineSource final : public BodySource {
 public:
  LineSource(storage::Service* service, storage::Target target, uint64_t offset, uint64_t end, bool follow)
      : service_(service), target_(std::move(target)), offset_(offset), end_(end), follow_(follow) {}

  State pull(size_t at_most, std::string* to) override {
    if (taken_ == text_.size() && !take_reply()) return State::kCut;
    if (!pending_.in_flight() && offset_ < end_) {
      const auto length = static_cast<uint32_t>(std::min<uint64_t>(end_ - offset_, storage::kMaxTextBytes));
      pending_.send(service_, storage::Read{target_, offset_, length});
    } else if (!pending_.in_flight() && follow_) {
      pending_.send(service_, storage::WatchStream{target_, offset_});
    }
    const size_t size = std::min(at_most, text_.size() - taken_);
    to->append(text_, taken_, size);
    taken_ += size;
    return taken_ == text_.size() && !pending_.in_flight() ? State::kEnd : State::kOpen;
  }

 private:
  bool take_reply() {
    std::optional<StatusOr<storage::Reply>> reply = pending_.take();
    if (!reply) return true;
    if (!reply->ok()) return follow_ && storage::is_transient(reply->status());
    if (const auto* range = std::get_if<storage::Range>(&**reply)) end_ = std::max(end_, range->end);
    if (auto* bytes = std::get_if<storage::Bytes>(&**reply)) {
      text_ = std::move(bytes->text);
      taken_ = 0;
      offset_ += text_.size();
    }
    return true;
  }

  storage::Service* const service_;
  const storage::Target target_;
  uint64_t offset_, end_;  // Of the next read, and of the stream as far as it is known.
  const bool follow_;
  std::string text_;
  size_t taken_ = 0;
  storage::PendingReply pending_;
};

// Interleaves the whole lines of several partitions.
class MergedLines final : public BodySource {
 public:
  explicit MergedLines(std::vector<std::unique_ptr<LineSource>> sources) : sources_(std::move(sources)) {}

  State pull(size_t at_most, std::string* to) override {
    const size_t before = to->size();
    for (size_t turns = sources_.size(); turns > 0 && to->size() - before < at_most; --turns) {
      const size_t size = to->size();
      const State state = sources_[next_]->pull(at_most - (size - before), to);
      if (state == State::kCut) return state;
      if (to->size() > size) is_within_line_ = !to->ends_with('\n');
      if (is_within_line_) break;
      if (state == State::kEnd) sources_.erase(sources_.begin() + static_cast<ptrdiff_t>(next_));
      if (sources_.empty()) return State::kEnd;
      next_ = (state == State::kEnd ? next_ : next_ + 1) % sources_.size();
    }
    return State::kOpen;
  }

 private:
  std::vector<std::unique_ptr<LineSource>> sources_;
  size_t next_ = 0;
  bool is_within_line_ = false;
};

class LinesReply final : public LateReply {
 public:
  struct Order {
    std::string name;
    storage::Start start = {};
    std::optional<uint64_t> offset = {};  // Instead of `start`.
    bool follow = false;
    std::optional<uint64_t> partition = {};
  };
  LinesReply(storage::Service* service, Order order) : service_(service), order_(std::move(order)) {
    pending_.send(service, storage::Stat{{.name = order_.name}, order_.start.owner_time_ns()});
  }

  std::optional<StatusOr<ApiReply>> poll(int64_t) override {
    const std::optional<StatusOr<storage::Reply>> stat = pending_.take();
    if (!stat) return std::nullopt;
    if (!stat->ok()) return stream_problem(stat->status());
    const auto& whole = std::get<storage::Info>(**stat);
    const std::vector<storage::Partition> partitions = storage::partitions_of({.name = order_.name}, whole);
    if (order_.partition >= partitions.size())
      return bad_field("partition", absl::StrCat("at most ", partitions.size() - 1));
    if (!order_.partition && partitions.size() > 1) return read_all(whole.id, partitions);
    const auto& [target, info] = partitions[order_.partition.value_or(0)];
    const uint64_t offset = order_.offset.value_or(order_.start.offset_in(info));
    if (offset > info.range.end) return bad_field("offset", absl::StrCat("at most the stream's end, ", info.range.end));
    if (offset < info.range.first)
      return stream_problem(make_error(
          ErrorId::kStreamExpired,
          absl::StrCat("retention has deleted bytes ", offset, " to ", info.range.first, " of stream ", order_.name)));
    ApiReply reply{200, "text/plain; charset=utf-8"};
    reply.stream = std::make_unique<LineSource>(service_, target, offset, info.range.end, order_.follow);
    reply.headers = {{"X-Rainstorm-Stream", uuid_text(whole.id)}, {"X-Rainstorm-From", absl::StrCat(offset)}};
    return reply;
  }

 private:
  ApiReply read_all(const Uuid& stream, const std::vector<storage::Partition>& partitions) const {
    if (order_.offset)
      return stream_problem(storage::needs_one_partition(order_.name, "offsets of its own", "add partition=N"));
    std::vector<std::unique_ptr<LineSource>> sources;
    sources.reserve(partitions.size());
    for (const auto& [target, info] : partitions)
      sources.push_back(
          std::make_unique<LineSource>(service_, target, order_.start.offset_in(info), info.range.end, order_.follow));
    ApiReply reply{200, "text/plain; charset=utf-8"};
    reply.stream = std::make_unique<MergedLines>(std::move(sources));
    reply.headers = {{"X-Rainstorm-Stream", uuid_text(stream)}};
    return reply;
  }

  storage::Service* const service_;
  const Order order_;
  storage::PendingReply pending_;
};

StatusOr<storage::Append> read_append_options(const ApiRequest& request) {
  const std::string *producer = request.parameter("producer"), *log = request.parameter("log");
  storage::Append append{.target = {.name = request.words.at(0)},
                         .label = producer == nullptr ? "http" : *producer,
                         .key = std::string(io::find_header(request.http.headers, "idempotency-key"))};
  const std::string wanted = absl::StrCat("at most ", storage::kMaxLabelBytes, " bytes");
  if (append.label.size() > storage::kMaxLabelBytes) return bad_field("producer", wanted);
  if (append.key.size() > storage::kMaxLabelBytes) return bad_field("Idempotency-Key", wanted);
  if (log != nullptr && log->size() > storage::kMaxLabelBytes) return bad_field("log", wanted);
  if (log != nullptr) append.spans.push_back({*log});
  if (const std::string* watermark = request.parameter("watermark")) {
    append.watermark_ns = storage::parse_time_ns(*watermark);
    if (!append.watermark_ns) return bad_field("watermark", "a time such as 2026-01-31T12:00:00Z");
  }
  return append;
}
}  // namespace

StatusOr<ApiReply> post_stream_lines(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(streams, streams_of(node));
  RS_ASSIGN_OR_RETURN(append, read_append_options(request));
  const std::string encoding =
      absl::AsciiStrToLower(std::string(io::find_header(request.http.headers, "content-encoding")));
  const bool says_gzip = encoding == "gzip" || encoding == "x-gzip";
  if (!says_gzip && !encoding.empty() && encoding != "identity")
    return stream_problem(bad_field("Content-Encoding", "gzip, or none"), kUnsupportedMediaType);
  StatusOr<std::string> text = std::move(request.http.body);
  if (says_gzip || text->starts_with("\x1f\x8b")) text = streams->gunzip(*text, kMaxIngestTextBytes);
  if (!text.ok()) return stream_problem(text.status());
  if (!streams->is_plain_text(*text))
    return stream_problem(make_error(ErrorId::kApiRequest, "the body is compressed, binary or in UTF-16",
                                     {{"next", "send lines of UTF-8, plain or compressed with gzip"}}),
                          kUnsupportedMediaType);
  if (!text->empty() && !text->ends_with('\n')) text->push_back('\n');
  if (!append.spans.empty()) append.spans[0].bytes = text->size();
  append.upload = streams->new_id();
  ApiReply reply;
  reply.late = std::make_unique<IngestReply>(node.storage, std::move(append), *std::move(text));
  return reply;
}

StatusOr<ApiReply> get_stream_lines(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(service, storage_of(node));
  RS_ASSIGN_OR_RETURN(follow, read_flag("follow", request.parameter("follow")));
  LinesReply::Order order{.name = request.words.at(0), .follow = follow};
  const std::string *from = request.parameter("from"), *offset = request.parameter("offset");
  if (from != nullptr && offset != nullptr) return bad_field("offset", "either from or offset, not both");
  if (from != nullptr) {
    RS_ASSIGN_OR_RETURN(start, storage::parse_start(*from));
    order.start = start;
  }
  if (offset != nullptr) {
    RS_ASSIGN_OR_RETURN(number, read_number("offset", *offset));
    order.offset = number;
  }
  if (const std::string* partition = request.parameter("partition")) {
    RS_ASSIGN_OR_RETURN(number, read_number("partition", *partition));
    order.partition = number;
  }
  ApiReply reply;
  reply.late = std::make_unique<LinesReply>(service, std::move(order));
  return reply;
}
}  // namespace rs
