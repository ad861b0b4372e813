#include "worker/node_stores.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "engine/task/spool.h"

namespace rs {
// What a log and a sink have in common.
class NodeStores::Store {
 public:
  Store(NodeStores* stores, TaskId task, Kind kind, std::function<void()> woken)
      : task_(task),
        woken_(std::move(woken)),
        stores_(*stores),
        entry_(stores_.stores_.emplace(std::pair(task, kind), this)) {}
  virtual ~Store() { stores_.stores_.erase(entry_); }
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  virtual void handle(NodeMessage* message) = 0;
  void take(NodeMessage message) {
    const auto* failed = std::get_if<StoreFailed>(&message);
    if (failed != nullptr) fail(failed->code, failed->why);
    if (failed == nullptr) handle(&message);
    woken_();
  }
  const Status& condition() const { return condition_; }  // kUnavailable until it is open
  virtual bool waits() const = 0;                         // what it was given is not durable yet

 protected:
  void say(NodeMessage message) { stores_.say_(std::move(message)); }
  void opened() { condition_ = Ok(); }
  void fail(absl::StatusCode code, const std::string& why) {
    const bool known = code != absl::StatusCode::kOk && code != absl::StatusCode::kUnavailable;  // it is final
    condition_ = Status(known ? code : absl::StatusCode::kInternal, why);
  }
  void refuse() { fail(absl::StatusCode::kDataLoss, "unexpected message from the node about a task's log or output"); }
  const TaskId task_;
  const std::function<void()> woken_;
  NodeStores& stores_;

 private:
  const decltype(NodeStores::stores_)::iterator entry_;
  Status condition_ = absl::UnavailableError("the node is still opening it");
};

class NodeStores::NodeLog final : public Store, public Log {
 public:
  NodeLog(NodeStores* stores, TaskId task, LogContents* contents, std::function<void()> woken)
      : Store(stores, task, Kind::kLog, std::move(woken)), contents_(contents) {
    if (contents->skips_records) skipped_bytes_ = std::exchange(stores_.skipped_bytes_, 0);
    if (stores_.first_opening(task, Kind::kLog) == this) say(OpenLog{task, contents->skips_records});
  }

  uint64_t append(std::string record) override {
    RS_CHECK(contents_ == nullptr, "a log grows when it is open");
    RS_CHECK(record.size() <= kMaxRecordBytes, "the task frames what is larger");
    keep(record.size());
    if (broken(Variant::kTasksKeepNoLog)) {
      woken_();
      return durable_ = ++end_;
    }
    say(AppendLog{task_, std::move(record)});
    return ++end_;
  }
  uint64_t durable_end() override { return durable_; }
  Status status() override { return condition(); }
  void trim(uint64_t before) override {
    RS_CHECK(before <= durable_ + 1, "only what is durable is trimmed");
    RS_CHECK(sizes_.size() <= end_, "each record has a position of its own, from 1");
    const uint64_t first = end_ + 1 - sizes_.size();
    if (before <= first) return;
    if (before > opened_end_) skipped_bytes_ = inherited_files_ = 0;
    for (uint64_t left = before - first; left > 0; --left) {
      live_bytes_ -= sizes_.front();
      sizes_.pop_front();
    }
    if (!broken(Variant::kTasksKeepNoLog)) say(TrimLog{task_, before});
  }
  uint64_t live_bytes() override { return live_bytes_ + skipped_bytes_; }
  // Each update in place adds files to the log of the circuit, however little it writes.
  bool wants_snapshot() override {
    constexpr uint64_t kMostSmallFiles = 64, kLargeFileBytes = 8U << 20;
    return inherited_files_ > kMostSmallFiles + live_bytes() / kLargeFileBytes;
  }
  bool waits() const override { return durable_ < end_; }

  void handle(NodeMessage* message) override {
    if (auto* found = std::get_if<LogRecords>(message)) return take_records(found);
    const auto* durable = std::get_if<LogDurable>(message);
    if (durable == nullptr || contents_ != nullptr || durable->end > end_) return refuse();
    durable_ = std::max(durable_, durable->end);
  }

 private:
  void take_records(LogRecords* found) {
    if (contents_ == nullptr || (!sizes_.empty() && found->first != end_ + 1)) return refuse();
    if (sizes_.empty()) end_ = found->first - std::min<uint64_t>(found->first, 1);
    for (std::string& record : found->records) {
      keep(record.size());
      LogRecord& kept = contents_->records.emplace_back(LogRecord{.position = ++end_});
      if (contents_->spool == nullptr)
        kept.bytes = std::move(record);
      else
        kept.stored = contents_->spool->keep(std::make_shared<const std::string>(std::move(record)));
    }
    if (!found->last) return;
    if (!sizes_.empty() && end_ != found->end) return refuse();
    end_ = durable_ = opened_end_ = found->end;
    inherited_files_ = found->inherited_files;
    contents_ = nullptr;
    opened();
    // The readers of one log take turns, because the node's messages name only the task.
    if (stores_.first_opening(task_, Kind::kLog) != nullptr) say(OpenLog{task_});
  }
  void keep(size_t bytes) {
    sizes_.push_back(bytes);
    live_bytes_ += bytes;
  }

  LogContents* contents_;  // until it is open
  uint64_t end_ = 0, durable_ = 0, live_bytes_ = 0;
  uint64_t opened_end_ = 0, skipped_bytes_ = 0, inherited_files_ = 0;  // The last two count until that is trimmed.
  std::deque<size_t> sizes_;                                           // of the records that are not trimmed
};

class NodeStores::NodeSink final : public Store, public Sink {
 public:
  NodeSink(NodeStores* stores, TaskId task, std::string* last_token, std::function<void()> woken)
      : Store(stores, task, Kind::kSink, std::move(woken)), last_token_(last_token) {
    say(OpenSink{task});
  }

  void write(Bytes bytes) override {
    RS_CHECK(last_token_ == nullptr, "an output grows when it is open");
    for (const auto& part : bytes) {
      for (std::string_view rest = *part; !rest.empty();) {
        if (piece_.size() == kMaxPieceBytes) send_piece();
        // Growing by doubling would copy a large piece several times.
        if (piece_.size() + rest.size() >= kMaxPieceBytes / 16) piece_.reserve(kMaxPieceBytes);
        const size_t size = std::min(rest.size(), kMaxPieceBytes - piece_.size());
        piece_ += rest.substr(0, size);
        rest.remove_prefix(size);
      }
    }
  }
  void drop() override {
    piece_.clear();
    if (std::exchange(said_, false)) say(DropSink{task_});
  }
  void append(std::string token, Bytes bytes) override {
    write(std::move(bytes));
    ++appends_;
    said_ = false;
    say(AppendSink{task_, std::move(token), std::exchange(piece_, {}), true});
  }
  bool is_congested() override { return pending_pieces() >= kMostPendingPieces; }
  uint64_t committed() override { return committed_; }
  bool waits() const override { return committed_ < appends_ || pending_pieces() > 0; }
  Status status() override { return condition(); }

  void handle(NodeMessage* message) override {
    if (auto* found = std::get_if<SinkOpened>(message); found != nullptr && last_token_ != nullptr) {
      *std::exchange(last_token_, nullptr) = std::move(found->token);
      return opened();
    }
    if (const auto* taken = std::get_if<SinkTaken>(message); taken != nullptr && taken->pieces <= sent_pieces_) {
      taken_pieces_ = taken->pieces;
      return;
    }
    const auto* committed = std::get_if<SinkCommitted>(message);
    if (committed == nullptr || committed->appends > appends_) return refuse();
    committed_ = std::max(committed_, committed->appends);
  }

 private:
  static constexpr uint64_t kMostPendingPieces = 8;

  // A node of an earlier release never sends SinkTaken. It starts this program if that is installed before it restarts.
  uint64_t pending_pieces() const { return sent_pieces_ - taken_pieces_.value_or(sent_pieces_); }

  void send_piece() {
    said_ = true;
    ++sent_pieces_;
    say(AppendSink{task_, "", std::exchange(piece_, {}), false});
  }

  uint64_t sent_pieces_ = 0;
  std::optional<uint64_t> taken_pieces_;
  std::string* last_token_;  // until it is open
  std::string piece_;        // written, and not said to the node
  bool said_ = false;        // pieces, since the last whole append
  uint64_t appends_ = 0, committed_ = 0;
};

StatusOr<std::unique_ptr<Log>> NodeStores::open(TaskId task, Incarnation, LogContents* contents,
                                                std::function<void()> woken) {
  return std::make_unique<NodeLog>(this, task, contents, std::move(woken));
}

std::unique_ptr<Sink> NodeStores::open(TaskId task, Incarnation, const std::string&, std::string* last_token,
                                       std::function<void()> woken) {
  return std::make_unique<NodeSink>(this, task, last_token, std::move(woken));
}

NodeStores::Store* NodeStores::first_opening(TaskId task, Kind kind) const {
  for (auto [store, end] = stores_.equal_range({task, kind}); store != end; ++store)
    if (absl::IsUnavailable(store->second->condition())) return store->second;
  return nullptr;
}

void NodeStores::handle(NodeMessage message) {
  const auto task = std::visit(
      [](const auto& content) -> std::optional<TaskId> {
        if constexpr (requires { content.task; }) return content.task;
        return std::nullopt;
      },
      message);
  if (!task) return;  // nothing that a node says
  const auto deliver = [&](Kind kind, NodeMessage content) {
    if (Store* const opening = first_opening(*task, kind)) return opening->take(std::move(content));
    if (const auto store = stores_.find({*task, kind}); store != stores_.end()) store->second->take(std::move(content));
  };
  if (std::holds_alternative<StoreFailed>(message)) deliver(Kind::kSink, message);  // It ends both stores of the task.
  const bool of_sink = std::holds_alternative<SinkOpened>(message) || std::holds_alternative<SinkCommitted>(message) ||
                       std::holds_alternative<SinkTaken>(message);
  deliver(of_sink ? Kind::kSink : Kind::kLog, std::move(message));
}

bool NodeStores::open() const {
  return std::none_of(stores_.begin(), stores_.end(),
                      [](const auto& entry) { return absl::IsUnavailable(entry.second->condition()); });
}

bool NodeStores::waits() const {
  return std::any_of(stores_.begin(), stores_.end(), [](const auto& entry) { return entry.second->waits(); });
}

Status NodeStores::failure() const {
  for (const auto& [key, store] : stores_)
    if (!store->condition().ok() && !absl::IsUnavailable(store->condition())) return store->condition();
  return Ok();
}

uint64_t NodeStores::live_bytes(TaskId task) const {
  return dynamic_cast<NodeLog&>(*stores_.find({task, Kind::kLog})->second).live_bytes();
}

bool NodeStores::fenced() const {
  return std::any_of(stores_.begin(), stores_.end(),
                     [](const auto& entry) { return absl::IsFailedPrecondition(entry.second->condition()); });
}
}  // namespace rs
