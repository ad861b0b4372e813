#include "connectors/backfill_source.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/fields.h"
#include "base/variants.h"

namespace rs {
namespace {
constexpr std::string_view kBackfillMark = "BKF1";  // Names the format. Complete or not is the byte after it.
// Live rows wait behind the splits of the history that are under way, so those are limited once there are live rows.
constexpr uint64_t kMostOpenHistoryBytes = 4U << 20;

struct DueBackfill {
  uint32_t id = 0;
  std::string config = {};
  bool operator==(const DueBackfill&) const = default;
};
template <class Fields>
void fields_of(DueBackfill& due, Fields& f) {
  f(due.id, due.config);
}

struct BackfillPosition {
  bool complete = false;
  std::string live = {};
  uint32_t begun = 0;
  // While that backfill goes on: the config and the position of its source, which has the splits of the epoch,
  // except for those with these numbers.
  std::string config = {}, history = {};
  std::vector<uint64_t> live_splits = {};
  std::vector<DueBackfill> due = {};  // The later backfills whose ends have been fixed.
};
template <class Fields>
void fields_of(BackfillPosition& position, Fields& f) {
  f(position.complete, position.live, position.begun, position.config, position.history);
  f.tail(position, &BackfillPosition::live_splits, &BackfillPosition::due);
}

// The records from before the first backfill have only the position of the connector.
std::optional<BackfillPosition> decode_backfill_position(const std::string& bytes) {
  if (!bytes.starts_with(kBackfillMark)) return BackfillPosition{.live = bytes};
  BackfillPosition position;
  return read_fields(std::string_view(bytes).substr(kBackfillMark.size()), &position) ? std::optional(position)
                                                                                      : std::nullopt;
}

SourceContext in_order(SourceContext context) {
  context.sequential = true;
  return context;
}
}  // namespace

const Backfill* backfill_of_input(const SourceContext& context) {
  if (context.graph.source.is_dropped || context.task.value >= context.graph.tasks.size()) return nullptr;
  const std::vector<Backfill>& backfills = context.graph.tasks[context.task.value].backfills;
  const auto found = std::ranges::find(backfills, context.input, &Backfill::slot);
  return found != backfills.end() ? &*found : nullptr;
}

std::string live_position(const std::string& position) {
  return decode_backfill_position(position).value_or(BackfillPosition()).live;
}

BackfillSource::BackfillSource(const SourceContext& context, Open open)
    : context_(in_order(context)),
      open_(std::move(open)),
      backfill_(*backfill_of_input(context)),
      live_(open_(context_)) {
  for (const OutputSpec& output : context.graph.tasks[context.task.value].outputs)
    if (output.backfill != 0) due_[output.backfill].takes_any_order &= output.takes_any_order;
}

// A live row reaches all outputs, so each backfill must know that it ends before that row.
bool BackfillSource::takes_live_rows() const {
  if (holds_live_rows_) return is_live();
  const auto allows_them = [](const Due& due) { return due.takes_any_order && !due.config.empty(); };
  return (history_ == nullptr || history_->takes_any_order) &&
         std::ranges::all_of(due_ | std::views::values, allows_them);
}

void BackfillSource::open_history(uint32_t id, Due due) {
  history_ = std::make_unique<History>();
  history_->id = id;
  history_->takes_any_order = due.takes_any_order;
  Graph& graph = history_->graph = context_.graph;
  graph.source.config = std::move(due.config);
  graph.source.endless = false;
  graph.source.skip_missing = true;  // Retention may delete the oldest rows at any moment.
  history_->source = open_({.graph = graph,
                            .task = context_.task,
                            .incarnation = context_.incarnation,
                            .clock = context_.clock,
                            .directory = context_.directory,
                            .counters = &history_->counters,
                            .woken = context_.woken,
                            .note = context_.note,
                            .sequential = true,
                            .waits = context_.waits});
}

Status BackfillSource::restore(std::span<const LoggedSource> records) {
  std::vector<LoggedSource> live, history;
  BackfillPosition last;
  for (const LoggedSource& logged : records) {
    std::optional<BackfillPosition> position = decode_backfill_position(logged.record.position);
    if (!position) return make_error(ErrorId::kStateDamaged, "could not read the saved position of a backfill");
    if (position->begun != last.begun) history.clear();
    last = *std::move(position);
    live.emplace_back(logged).record.position = last.live;
    const std::vector<Split>& splits = logged.record.shares.at(0).splits;
    if (!splits.empty()) next_number_ = splits.back().number + 1;
    if (last.config.empty()) continue;
    const auto is_live_split = [&last](const Split& split) {
      return std::ranges::binary_search(last.live_splits, split.number) && !broken(Variant::kBackfillTakesLiveSplits);
    };
    history.emplace_back(logged).record.position = last.history;
    std::erase_if(live.back().record.shares[0].splits, std::not_fn(is_live_split));
    std::erase_if(history.back().record.shares[0].splits, is_live_split);
    for (const Split& split : history.back().record.shares[0].splits) history_splits_[split.number] = {last.begun};
  }
  RS_RETURN_IF_ERROR(live_->restore(live));
  begun_ = broken(Variant::kBackfillForgotten) && last.config.empty() ? 0 : last.begun;
  for (DueBackfill& known : last.due)
    if (due_.contains(known.id)) due_[known.id].config = std::move(known.config);
  const auto begun = due_.extract(begun_);  // An update may have dropped its outputs.
  due_.erase(due_.begin(), due_.upper_bound(begun_));
  if (last.config.empty() || !begun) return Ok();
  open_history(begun_, {begun.mapped().takes_any_order, std::move(last.config)});
  return history_->source->restore(history);
}

// Ends a backfill whose splits are all acknowledged, and begins the next one.
Status BackfillSource::advance() {
  if (history_ != nullptr && history_->has_ended && history_splits_.empty()) {
    failpoint("backfill.ended");
    history_.reset();
  }
  for (Due& due : due_ | std::views::values) {
    if (!due.config.empty()) continue;
    RS_ASSIGN_OR_RETURN(
        config, live_->history_config(backfill_.config.empty() ? context_.graph.source.config : backfill_.config));
    due.config = std::move(config);
  }
  if (history_ != nullptr || due_.empty() || due_.begin()->second.config.empty()) return Ok();
  auto next = due_.extract(due_.begin());
  begun_ = next.key();
  open_history(begun_, std::move(next.mapped()));
  return history_->source->restore({});
}

// The live source goes on looking, so that it keeps the files of a log open and reports its lag.
StatusOr<int64_t> BackfillSource::discover() {
  RS_ASSIGN_OR_RETURN(live_ns, live_->discover());
  RS_RETURN_IF_ERROR(advance());
  if (history_ == nullptr) return live_ns;
  RS_ASSIGN_OR_RETURN(history_ns, history_->source->discover());
  return std::min(live_ns, history_ns);
}

StatusOr<Offer> BackfillSource::poll_live(const Demand& demand) {
  if (!takes_live_rows()) return Offer{.kind = Offer::Kind::kRetry};
  RS_ASSIGN_OR_RETURN(offer, live_->poll(demand));
  if (offer.kind == Offer::Kind::kSplit) live_splits_.push_back(demand.number);
  if (history_ != nullptr && offer.kind == Offer::Kind::kSplit) history_->has_met_live_rows = history_->has_turn = true;
  if (is_live()) return offer;
  offer.last = false;
  return offer.kind == Offer::Kind::kEnd ? Offer{.kind = Offer::Kind::kRetry} : offer;
}

StatusOr<Offer> BackfillSource::poll_history(const Demand& demand) {
  if (history_ == nullptr || history_->has_ended) return Offer{.kind = Offer::Kind::kRetry};
  history_->has_turn = false;
  uint64_t open_bytes = 0;
  if (history_->has_met_live_rows)
    for (const HistorySplit& split : history_splits_ | std::views::values) open_bytes += split.bytes;
  if (open_bytes >= kMostOpenHistoryBytes) return Offer{.kind = Offer::Kind::kRetry};
  RS_ASSIGN_OR_RETURN(offer, history_->source->poll(demand));
  if (offer.kind == Offer::Kind::kSplit) {
    failpoint("backfill.read");
    history_splits_[demand.number] = {history_->id, offer.lines.size()};
  }
  history_->has_ended = std::exchange(offer.last, false) || offer.kind == Offer::Kind::kEnd;
  if (offer.kind == Offer::Kind::kEnd) offer.kind = Offer::Kind::kRetry;
  wake_at_end();
  return offer;
}

// The two connectors take turns for as long as both have rows.
StatusOr<Offer> BackfillSource::poll(const Demand& demand) {
  Demand numbered = demand;
  numbered.number = std::max(demand.number, next_number_);
  const bool is_history_first = history_ != nullptr && history_->has_turn;
  RS_ASSIGN_OR_RETURN(offer, is_history_first ? poll_history(numbered) : poll_live(numbered));
  if (offer.kind != Offer::Kind::kSplit && !is_live()) {
    RS_ASSIGN_OR_RETURN(other, is_history_first ? poll_live(numbered) : poll_history(numbered));
    if (other.kind != Offer::Kind::kWait) offer = other;
  }
  if (offer.kind == Offer::Kind::kSplit) next_number_ = numbered.number + 1;
  return offer;
}

Status BackfillSource::verify(std::span<const Split> splits) {
  std::vector<Split> live, history;
  for (const Split& split : splits)
    if (!is_gone(split)) (backfill_of(split) == 0 ? live : history).push_back(split);
  if (history_ != nullptr) RS_RETURN_IF_ERROR(history_->source->verify(history));
  return live_->verify(live);
}

bool BackfillSource::is_input_done(size_t input) const {
  return due_.empty() && present().is_input_done(input) && live_->is_input_done(input);
}

// No partition is idle or finished while the live rows wait, because those are still to come.
void BackfillSource::partitions(const std::function<void(const PartitionInfo&)>& each) {
  if (takes_live_rows()) return live_->partitions(each);
  std::set<uint64_t> listed;
  const auto list = [&](const PartitionInfo& partition) {
    if (listed.insert(partition.id).second) each({.id = partition.id, .name = partition.name});
  };
  live_->partitions(list);
  if (history_ != nullptr) history_->source->partitions(list);
}

void BackfillSource::require_complete_position() {
  live_->require_complete_position();
  if (history_ != nullptr) history_->source->require_complete_position();
}

std::string BackfillSource::position() {
  if (history_ != nullptr) require_complete_position();  // The two sources would never write complete ones together.
  BackfillPosition position{.live = live_->position(), .begun = begun_};
  position.complete = live_->is_complete(position.live);
  std::vector<uint64_t> live_splits = std::exchange(live_splits_, {});
  for (const auto& [id, due] : due_)
    if (!due.config.empty()) position.due.push_back({id, due.config});
  if (history_ != nullptr) {
    position.live_splits = std::move(live_splits);
    position.config = history_->graph.source.config;
    position.history = history_->source->position();
    RS_CHECK(!position.config.empty() && history_->source->is_complete(position.history), "the record stands alone");
  }
  return std::string(kBackfillMark) + write_fields(position);
}

bool BackfillSource::is_complete(std::string_view position) const {
  if (!position.starts_with(kBackfillMark)) return live_->is_complete(position);
  return !position.substr(kBackfillMark.size()).starts_with('\0');
}

uint32_t BackfillSource::backfill_of(const Split& split) {
  const auto found = history_splits_.find(split.number);
  return found != history_splits_.end() ? found->second.backfill : 0;
}

void BackfillSource::acknowledge(const Split& split) {
  if (!is_gone(split)) source_of(split).acknowledge(split);
  history_splits_.erase(history_splits_.begin(), history_splits_.upper_bound(split.number));
  wake_at_end();
}

// The live source may have no timer, so the task needs a reason to call discover().
void BackfillSource::wake_at_end() {
  if (history_ != nullptr && history_->has_ended && history_splits_.empty() && context_.woken) context_.woken();
}
}  // namespace rs
