// The source `tail:` and its descriptor. Following the logs is the work of Tail (tail.h).
#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/time.h"
#include "connectors/file/inputs.h"
#include "connectors/registry.h"
#include "connectors/tail/tail.h"
#include "connectors/tail/tail_history.h"

namespace rs {
namespace {
constexpr int64_t kStalledLookNs = 10 * kMillisecond;  // Logs are watched also while the job takes no lines.

class TailSource final : public Source {
 public:
  explicit TailSource(const SourceContext& context)
      : context_(context), multiline_(Multiline::of(context.graph.source.multiline)) {
    if (!ends_when_idle(context.graph)) return;
    std::shared_ptr<void> own;
    std::shared_ptr<void>& place = context.shared != nullptr ? (*context.shared)["tail until=idle"] : own;
    if (place == nullptr) place = std::make_shared<Ending>();
    ending_ = std::static_pointer_cast<Ending>(place);
    ending_->unread.insert(context.input);
  }

  SourceTraits traits() const override { return {.sequential = true}; }

  Status restore(std::span<const LoggedSource> records) override {
    std::vector<TailEpoch> epochs;
    for (const LoggedSource& logged : records) {
      std::optional<TailPosition> position = decode_tail_position(logged.record.position);
      if (!position)
        return make_error(ErrorId::kStateDamaged, "could not read the saved positions of the followed logs");
      if (position->record) texts_.merge(position->record->texts);
      epochs.push_back({logged.record.shares[0].splits, *std::move(position)});
    }
    tail_.emplace(context_.graph, epochs, context_.directory, context_.note);
    const Status found = discover().status();
    return context_.graph.isolates_failures ? Ok() : found;  // The next look fails too, and stops only this table.
  }

  StatusOr<int64_t> discover() override {
    const int64_t now_ns = context_.clock->now_ns();
    RS_RETURN_IF_ERROR(tail().look(now_ns, context_.clock->wall_ns()));
    return now_ns + (silent_ ? 2 : 1) * kStalledLookNs;
  }

  StatusOr<Offer> poll(const Demand& demand) override {
    if (ending_ && ending_->unread.empty()) return Offer{.kind = Offer::Kind::kEnd};
    const auto watermark_of = [&demand](const std::string& log) { return demand.watermark_of(0, hash64(log)); };
    RS_ASSIGN_OR_RETURN(whole, demand.watermark_of ? tail().peek(watermark_of) : tail().peek());
    silent_ = whole.empty();
    if (ending_) note_progress();
    if (ending_ && ending_->unread.empty()) return Offer{.kind = Offer::Kind::kEnd};
    if (silent_) return Offer{.kind = Offer::Kind::kRetry};
    const std::string_view lines = first_lines(joined(whole), demand.lines);
    const Split split = tail().consume(whole.substr(0, lines.size()), demand.number);
    return Offer{Offer::Kind::kSplit, split.file, split.begin, split.end, lines};
  }

  bool is_caught_up() const override {
    return silent_ && std::ranges::none_of(tail_->logs(), [](const auto& log) { return log.second.is_behind(); });
  }

  bool is_filled() override { return ending_ == nullptr && is_caught_up(); }
  bool is_current(size_t) override { return is_caught_up(); }

  // A log keeps its name through rotation.
  void partitions(const std::function<void(const PartitionInfo&)>& each) override {
    for (const auto& [name, log] : tail().logs())
      each({hash64(name), 0, log.is_behind() ? PartitionState::kBehind : PartitionState::kCaughtUp, name});
  }
  uint64_t partition_of(const Split& split) override { return hash64(name(split.file)); }

  void require_complete_position() override { tail().require_whole_record(); }
  std::string position() override {
    TailRecord record = tail().close_epoch();
    std::string bytes = encode_tail_position(record);
    texts_.merge(record.texts);
    return bytes;
  }
  bool is_complete(std::string_view position) const override { return is_whole_tail_position(position); }

  StatusOr<std::string> history_config(const std::string& /*oldest*/) override {
    return tail_history_config(tail().all_marks());
  }

  void acknowledge(const Split& split) override {
    tail().acknowledged(split);
    texts_.erase(texts_.begin(), texts_.upper_bound(split.number));
  }

  // A split has no lines any more only if its file is gone.
  Status read(const Split& split, Purpose purpose, const Lines& lines) override {
    if (const auto kept = texts_.find(split.number); kept != texts_.end())
      return lines(split.begin, joined(kept->second));
    RS_ASSIGN_OR_RETURN(text, tail().read_again(split, purpose == Purpose::kProcess));
    return text.empty() ? Ok() : lines(split.begin, joined(text));
  }

  const std::string& name(uint32_t file) override { return tail().name(file); }
  std::string place(const Split& split, const Fault& fault) override {
    return fault.offset ? tail().place(split.file, *fault.offset) : Source::place(split, fault);
  }

 private:
  // The inputs of a job that have until=idle end together, so that no stage learns of an end while rows still come.
  struct Ending {
    std::set<size_t> unread;  // The inputs that had bytes left at their last poll.
  };

  void note_progress() {
    RS_CHECK(ending_ != nullptr, "the source has until=idle");
    const auto has_bytes = [](const auto& log) { return log.second.has_unread_bytes(); };
    if (silent_ && std::ranges::none_of(tail().logs(), has_bytes))
      ending_->unread.erase(context_.input);
    else
      ending_->unread.insert(context_.input);
  }

  Tail& tail() {
    RS_CHECK(tail_.has_value(), "only the pacer reads followed logs, and it restores them first");
    return *tail_;
  }

  // A split holds whole records, so its own bytes decide how they are joined. The result lasts until the next call.
  std::string_view joined(std::string_view lines) {
    if (!multiline_) return lines;
    joined_ = lines;
    multiline_->join(joined_, true);
    return joined_;
  }

  const SourceContext context_;
  const std::unique_ptr<const Multiline> multiline_;
  std::string joined_;
  std::optional<Tail> tail_;
  std::shared_ptr<Ending> ending_;         // It is null without until=idle.
  bool silent_ = false;                    // The last poll found no line.
  std::map<uint64_t, std::string> texts_;  // The recorded lines of small splits that are not acknowledged, by number.
};

Status check_until(std::string_view value) {
  if (value == kUntilIdle) return Ok();
  return make_error(ErrorId::kBadSource, "until=" + std::string(value) + ": invalid value",
                    {{"next", "use until=idle, or omit it for a job that never ends"}});
}

Status check_first_line(std::string_view value) {
  if (value == "oldest" || value == kFromLatest) return Ok();
  return make_error(ErrorId::kBadSource,
                    "from=" + std::string(value) + ": a log begins at its first line or at its end",
                    {{"next", "use from=oldest or from=latest; to begin at a time, filter the rows"}});
}

constexpr Setting kTailSettings[] = {
    kMultilineSettings[0],
    {"from", "oldest|latest", "where to start (default: the oldest line)", check_first_line},
    {"until", "idle", "run as a live job, but end when all is read", check_until}};
}  // namespace

const SourceConnector kTailSource = {
    .scheme = "tail",
    .argument = "PATH",
    .summary = "follows a log, or all logs that match a pattern, through rotation; never ends",
    .patterns = true,
    .parallel = false,
    .repeatable = false,
    .settings = kTailSettings,
    .is_endless = [](const SourceAddress&) { return true; },
    .list = list_plain_files,
    .open = [](const SourceContext& context, StorageClient*) -> std::unique_ptr<Source> {
      if (std::unique_ptr<Source> history = open_tail_history(context)) return history;
      return std::make_unique<TailSource>(context);
    },
};
}  // namespace rs
