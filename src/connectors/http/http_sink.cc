#include "connectors/http/http_sink.h"

#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "connectors/external/backoff.h"
#include "connectors/external/client_queue.h"
#include "connectors/http/receiver.h"
#include "engine/log/task_log.h"
#include "io/digests.h"

namespace rs::http {
namespace {
// The borders of batches and the keys are part of the stored format: a replay must reproduce them in every release.
constexpr size_t kFullBatchBytes = size_t{1} << 20, kIdempotencyKeyBytes = 16;

class HttpSink final : public Sink {
 public:
  explicit HttpSink(const ExternalSinkContext& context)
      : writer_(context.writer),
        incarnation_(context.incarnation),
        woken_(context.woken),
        batch_(parse_batch(Connection{context.end.settings}.get("batch"))),
        backoff_(context.clock, context.waits),
        receiver_(context.access.threads, "http", std::make_unique<Receiver>(context.access, context.end),
                  context.woken) {}

  bool keeps_tokens() const override { return false; }
  void write(Bytes bytes) override {
    for (auto& piece : bytes) written_.push_back(std::make_shared<BytesInMemory>(std::move(piece)));
  }
  Status write_stored(const StoredPtr& bytes) override { return written_.push_back(bytes), Ok(); }
  void drop() override { written_.clear(); }
  void append(std::string token, Bytes bytes) override {
    write(std::move(bytes));
    const Epoch epoch = decode_token(token).value_or(TokenRecord()).inbox.last;
    RS_CHECK(appends_.empty() || appends_.back().epoch < epoch, "no epoch is divided, so it identifies its append");
    if (epoch == answered_)
      written_.clear();  // It comes again without its rejected rows, and the others were accepted.
    appends_.push_back({epoch, std::exchange(written_, {})});
  }
  uint64_t committed() override { return committed_; }
  Status status() override { return status_; }
  void find_all_rejected() override { finds_all_ = true; }
  std::vector<RejectedRow> take_rejected() override { return std::exchange(reported_, {}); }

  int64_t step() override {
    if (const std::optional<Delivery> delivery = pending_.take()) take_delivery(*delivery);
    while (status_.ok() && !pending_ && !appends_.empty()) status_ = advance();
    return kNever;
  }

 private:
  struct Append {
    Epoch epoch;
    std::vector<StoredPtr> pieces;
    size_t piece = 0, offset = 0;                 // The next request begins here.
    std::map<std::string, uint64_t> copies = {};  // How many requests have had the body with this digest.
    std::vector<RejectedRow> rejected = {};
  };

  Status advance() {
    Append& append = appends_.front();
    if (append.piece == append.pieces.size() || (!append.rejected.empty() && !finds_all_)) return finish(), Ok();
    if (!piece_) {
      RS_ASSIGN_OR_RETURN(bytes, append.pieces[append.piece]->read());
      piece_ = std::move(bytes);
    }
    if (append.offset < piece_->size()) return make_request(&append), send(0), Ok();
    piece_.reset();
    append.pieces[append.piece++].reset();
    append.offset = 0;
    return Ok();
  }

  // A request has rows of one piece only, because a replay brings the same pieces, but maybe in another order.
  void make_request(Append* append) {
    RS_CHECK(piece_->ends_with('\n'), "a piece consists of whole rows");
    std::string body;
    for (rows_.clear();
         rows_.size() < batch_.value_or(1) && body.size() < kFullBatchBytes && append->offset < piece_->size();) {
      const size_t size = piece_->find('\n', append->offset) + 1 - append->offset;
      if (batch_) body += rows_.empty() ? '[' : ',';
      body.append(*piece_, append->offset, size - 1);
      rows_.push_back({.piece = append->piece, .begin = append->offset, .size = size});
      append->offset += size;
    }
    if (batch_) body += ']';
    const std::string digest = io::sha256(body).substr(0, kIdempotencyKeyBytes);
    const uint64_t copy = append->copies[digest]++ + (broken(Variant::kReplayChangesKeys) ? incarnation_ << 32 : 0);
    const std::string key = io::sha256(absl::StrCat(writer_, " ", append->epoch.value, " ", copy, " ", digest));
    key_ = absl::BytesToHexString(key.substr(0, kIdempotencyKeyBytes));
    body_ = std::make_shared<const std::string>(std::move(body));
  }

  void send(int64_t pause_ns) {
    RS_CHECK(!pending_ && !rows_.empty(), "one request is sent at a time");
    pending_ = receiver_.call([body = body_, key = key_](Receiver& to) { return to.send(*body, key); }, pause_ns);
  }

  void take_delivery(const Delivery& delivery) {
    if (is_outage(delivery.status)) return send(backoff_.failed(delivery.status, delivery.retry_after_ns));
    backoff_.succeeded();
    if (error_id(delivery.status) != ErrorId::kRowRejected) return status_.Update(delivery.status);
    RS_CHECK(!appends_.empty(), "the request belongs to the first append");
    for (RejectedRow& row : rows_) {
      row.why = delivery.status;
      appends_.front().rejected.push_back(std::move(row));
    }
  }

  void finish() {
    RS_CHECK(reported_.empty(), "the task takes rejected rows before it appends again");
    piece_.reset();
    if (appends_.front().rejected.empty()) {
      ++committed_;
      woken_();  // No call may be under way, and the task looks at committed() only at the start of its steps.
      return appends_.pop_front();
    }
    answered_ = appends_.front().epoch;
    reported_ = std::move(appends_.front().rejected);
    appends_.clear();
  }

  const std::string writer_;
  const uint64_t incarnation_;
  const std::function<void()> woken_;
  const std::optional<size_t> batch_;  // Without it, the body is one object and not an array.
  Backoff backoff_;
  ClientQueue<Receiver> receiver_;
  Pending<Delivery> pending_;
  Status status_;
  bool finds_all_ = false;
  uint64_t committed_ = 0;
  std::vector<StoredPtr> written_;
  std::deque<Append> appends_;
  std::shared_ptr<const std::string> piece_, body_;
  std::string key_;
  std::vector<RejectedRow> rows_, reported_;  // `rows_` are those of the present request.
  std::optional<Epoch> answered_;
};
}  // namespace

std::optional<size_t> parse_batch(std::string_view text) {
  size_t rows = 0;
  return absl::SimpleAtoi(std::string(text), &rows) && rows >= 1 && rows <= 100'000 ? std::optional(rows)
                                                                                    : std::nullopt;
}

std::unique_ptr<Sink> open_http_sink(const ExternalSinkContext& context) { return std::make_unique<HttpSink>(context); }
}  // namespace rs::http
