#include "connectors/table/table_source.h"

#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include "base/error.h"
#include "base/fields.h"
#include "base/time.h"
#include "base/variants.h"
#include "connectors/logged_lines.h"
#include "connectors/table/table.h"
#include "format/text/scan.h"

namespace rs::table {
namespace {
constexpr std::string_view kCompleteMark = "TBP1", kPartialMark = "TBD1";  // They begin the two forms of a position.

struct TablePosition {
  RecentCommits::Stored commits = {};
  LoggedLines::Epoch lines = {};
};
template <class Fields>
void fields_of(TablePosition& position, Fields& f) {
  f(position.commits, position.lines);
}

struct TableState {
  RecentCommits commits;
  std::deque<std::string> unoffered = {};  // Blocks of lines, which belong to the open epoch.
};

// Decides about the commits of all tables of a task, in the order of their arrival.
class Sequencer {
 public:
  Sequencer(const SourceContext& context, OpenCommitPort open_port)
      : open_port_(std::move(open_port)), woken_(context.woken), most_line_bytes_(context.graph.max_line_bytes / 2) {}
  // Its task may go on with a new sequencer (I3), which knows nothing of these clients.
  ~Sequencer() {
    if (next_) port_->disconnect(next_->client);
    for (const auto& [client, reply] : replies_) port_->disconnect(client);
  }
  Sequencer(const Sequencer&) = delete;
  Sequencer& operator=(const Sequencer&) = delete;

  std::map<std::string, TableState*> tables;  // By the configs of their sources.

  Status open() {
    if (port_ != nullptr || !open_port_) return Ok();
    RS_ASSIGN_OR_RETURN(port, open_port_(woken_));
    port_ = std::move(port);
    return Ok();
  }
  bool has_ended() const { return port_ != nullptr && port_->has_ended() && !next_; }

  // W1: the first commit that it admits has lines for `polled`, so the epoch is open before any table has to wait.
  void admit(const TableState& polled, uint64_t epoch) {
    for (size_t bytes = 0; port_ != nullptr && bytes < kSplitBytes; next_.reset()) {
      if (!next_) next_ = port_->take();
      if (!next_) break;
      const Commit& commit = next_->commit;
      std::optional<CommitReply> reply = refusal_or_repeat(commit);
      const auto is_polled = [&](const Changes& changes) { return tables.at(changes.table) == &polled; };
      if (!reply && bytes == 0 && std::ranges::none_of(commit.tables, is_polled)) break;
      if (!reply) bytes += apply(commit, epoch);
      replies_.emplace_back(next_->client, reply.value_or(CommitReply{.id = commit.id, .epoch = epoch}));
    }
    note_durable(broken(Variant::kCommitAnsweredEarly) ? epoch : 0);
  }

  // W4: a reply names an epoch for which its client then waits, so it must not leave before that is durable.
  void note_durable(uint64_t epoch) {
    durable_epoch_ = std::max(durable_epoch_, epoch);
    std::erase_if(replies_, [this](const auto& waiting) {
      const auto& [client, reply] = waiting;
      if (reply.epoch <= durable_epoch_) port_->answer(client, reply);
      return reply.epoch <= durable_epoch_;
    });
  }

 private:
  // Returns nothing for a commit that is to be applied now.
  std::optional<CommitReply> refusal_or_repeat(const Commit& commit) const {
    using enum CommitReply::Outcome;
    uint64_t last_write = 0;
    for (const Changes& changes : commit.tables) {
      if (!tables.contains(changes.table)) return CommitReply{commit.id, kNoTable};
      if (has_long_line(changes.lines)) return CommitReply{commit.id, kRowTooLong};
      last_write = std::max(last_write, tables.at(changes.table)->commits.last_write(changes.keys));
    }
    const RecentCommits& first = tables.at(commit.tables.at(0).table)->commits;
    if (const std::optional<uint64_t> epoch = first.epoch_of(commit.id))
      return CommitReply{commit.id, kCommitted, *epoch};
    if (commit.read_epoch < first.forgotten_epoch() && !broken(Variant::kForgottenCommitApplied))
      return CommitReply{commit.id, kForgotten, first.forgotten_epoch()};
    return commit.read_epoch < last_write ? std::optional(CommitReply{commit.id, kConflict, last_write}) : std::nullopt;
  }

  bool has_long_line(std::string_view lines) const {
    bool is_long = false;
    if (lines.size() > most_line_bytes_)
      for_each_line(lines, [&](std::string_view line) { is_long |= line.size() > most_line_bytes_; });
    return is_long;
  }

  size_t apply(const Commit& commit, uint64_t epoch) {
    size_t bytes = 0;
    for (const Changes& changes : commit.tables) {
      TableState& table = *tables.at(changes.table);
      table.commits.add(commit.id, changes.keys, epoch);
      bytes += changes.lines.size();
      for (std::string_view rest = changes.lines; !rest.empty();) {
        if (table.unoffered.empty() || table.unoffered.back().size() >= kReadBytes) table.unoffered.emplace_back();
        const size_t size = rest.find('\n', std::min(kReadBytes, rest.size() - 1)) + 1;
        table.unoffered.back().append(rest.substr(0, size));
        rest.remove_prefix(size);
      }
    }
    return bytes;
  }

  const OpenCommitPort open_port_;
  const std::function<void()> woken_;
  const size_t most_line_bytes_;  // It leaves room for the escapes that a row gets between tasks.
  std::shared_ptr<CommitPort> port_;
  std::optional<CommitPort::Request> next_;  // It waits until one of its tables is polled.
  std::vector<std::pair<io::ConnectionId, CommitReply>> replies_;
  uint64_t durable_epoch_ = 0;
};

class TableSource final : public Source {
 public:
  TableSource(const SourceContext& context, std::shared_ptr<Sequencer> sequencer, const RecentCommits::Limits& limits)
      : sequencer_(std::move(sequencer)),
        config_(context.graph.source.config),
        name_("the table " + context.graph.source.names.at(0)),
        state_{RecentCommits(limits)} {}
  ~TableSource() override {
    std::erase_if(sequencer_->tables, [this](const auto& table) { return table.second == &state_; });
  }

  SourceTraits traits() const override { return {.sequential = true}; }
  const void* connection() const override { return sequencer_.get(); }
  const std::string& name(uint32_t) override { return name_; }
  bool names_lines(const Split&) override { return true; }
  std::string place(const Split&, const Fault&) override { return name_; }
  Status read(const Split& split, Purpose, const Lines& lines) override { return lines_.read(split, name_, lines); }

  Status restore(std::span<const LoggedSource> records) override {
    if (!sequencer_->tables.emplace(config_, &state_).second)
      return make_error(ErrorId::kBadSource, "the job reads " + name_ + " in two ways");
    for (const auto& [record, place] : records) {
      const std::string_view bytes = record.position;
      TablePosition position;
      if (!(is_complete(bytes) || bytes.starts_with(kPartialMark)) ||
          !read_fields(bytes.substr(kCompleteMark.size()), &position) || !lines_.restore(std::move(position.lines)))
        return make_error(ErrorId::kStateDamaged, "could not read the job's position in " + name_);
      state_.commits.restore(position.commits, is_complete(bytes));
      sequencer_->note_durable(record.epoch.value);
    }
    return Ok();
  }

  StatusOr<int64_t> discover() override {
    RS_RETURN_IF_ERROR(sequencer_->open());
    return kNever;
  }

  StatusOr<Offer> poll(const Demand& demand) override {
    if (is_caught_up()) sequencer_->admit(state_, demand.epoch.value);
    if (is_caught_up()) return Offer{.kind = sequencer_->has_ended() ? Offer::Kind::kEnd : Offer::Kind::kWait};
    Offer offer = lines_.offer(std::move(state_.unoffered.front()));
    state_.unoffered.pop_front();
    epochs_of_splits_.emplace_back(offer.end, demand.epoch.value);
    offer.is_awaited = true;
    return offer;
  }

  bool is_caught_up() const override { return state_.unoffered.empty(); }
  bool is_within_batch() const override { return !is_caught_up() && !broken(Variant::kCommitSpansEpochs); }
  bool is_filled() override { return true; }
  void partitions(const std::function<void(const PartitionInfo&)>& each) override {
    each({.state = PartitionState::kCaughtUp, .name = name_});
  }

  // A position lists all remembered commits only after as many bytes of other positions, which keeps them short.
  std::string position() override {
    constexpr size_t kBytesOfId = 12;
    const bool lists_all = bytes_until_complete_ == 0;
    const std::string bytes = std::string(lists_all ? kCompleteMark : kPartialMark) +
                              write_fields(TablePosition{state_.commits.close_epoch(lists_all), lines_.close_epoch()});
    if (lists_all) bytes_until_complete_ = kBytesOfId * state_.commits.remembered_ids();
    if (!lists_all) bytes_until_complete_ -= std::min(bytes_until_complete_, bytes.size());
    return bytes;
  }
  bool is_complete(std::string_view position) const override { return position.starts_with(kCompleteMark); }
  void require_complete_position() override { bytes_until_complete_ = 0; }

  void acknowledge(const Split& split) override {
    lines_.acknowledge(split);
    for (; !epochs_of_splits_.empty() && epochs_of_splits_.front().first <= split.end; epochs_of_splits_.pop_front())
      sequencer_->note_durable(epochs_of_splits_.front().second);
  }

 private:
  const std::shared_ptr<Sequencer> sequencer_;
  const std::string config_, name_;
  TableState state_;
  LoggedLines lines_;
  std::deque<std::pair<uint64_t, uint64_t>> epochs_of_splits_;  // By the ends of those that are not acknowledged.
  size_t bytes_until_complete_ = 0;
};
}  // namespace

std::unique_ptr<Source> open_table_source(const SourceContext& context, const OpenCommitPort& open_port,
                                          const RecentCommits::Limits& limits) {
  std::shared_ptr<void> own;
  std::shared_ptr<void>& sequencer = context.shared != nullptr ? (*context.shared)[std::string(kScheme)] : own;
  if (sequencer == nullptr) sequencer = std::make_shared<Sequencer>(context, open_port);
  return std::make_unique<TableSource>(context, std::static_pointer_cast<Sequencer>(sequencer), limits);
}
}  // namespace rs::table
