#include "connectors/backfill_source.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/fields.h"
#include "base/variants.h"

namespace rs {
namespace {
constexpr std::string_view kBackfillMark = "BKF1";  // Names the format. Complete or not is the byte after it.

struct BackfillPosition {
  bool complete = false;
  std::string live = {};
  uint32_t begun = 0;
  // While that backfill goes on: the config and the position of its source, which has all splits of the epoch.
  std::string config = {}, history = {};
};
template <class Fields>
void fields_of(BackfillPosition& position, Fields& f) {
  f(position.complete, position.live, position.begun, position.config, position.history);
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
    if (output.backfill != 0) due_.insert(output.backfill);
}

void BackfillSource::open_history(uint32_t id, std::string config) {
  history_ = std::make_unique<History>();
  history_->id = id;
  Graph& graph = history_->graph = context_.graph;
  graph.source.config = std::move(config);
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
    for (const Split& split : logged.record.shares.at(0).splits) {
      next_number_ = split.number + 1;
      if (!last.config.empty()) history_splits_[split.number] = last.begun;
    }
    if (last.config.empty()) continue;
    live.back().record.shares[0].splits.clear();
    history.emplace_back(logged).record.position = last.history;
  }
  RS_RETURN_IF_ERROR(live_->restore(live));
  begun_ = broken(Variant::kBackfillForgotten) && last.config.empty() ? 0 : last.begun;
  const bool goes_on = !last.config.empty() && due_.contains(begun_);  // An update may have dropped its outputs.
  due_.erase(due_.begin(), due_.upper_bound(begun_));
  if (!goes_on) return Ok();
  open_history(begun_, std::move(last.config));
  return history_->source->restore(history);
}

// Ends a backfill whose splits are all acknowledged, and begins the next one.
Status BackfillSource::advance() {
  if (history_ != nullptr && history_->has_ended && history_splits_.empty()) {
    failpoint("backfill.ended");
    history_.reset();
  }
  if (history_ != nullptr || due_.empty()) return Ok();
  RS_ASSIGN_OR_RETURN(
      config, live_->history_config(backfill_.config.empty() ? context_.graph.source.config : backfill_.config));
  if (config.empty()) return Ok();
  begun_ = due_.extract(due_.begin()).value();
  open_history(begun_, std::move(config));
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

StatusOr<Offer> BackfillSource::poll(const Demand& demand) {
  if (!is_live() && (history_ == nullptr || history_->has_ended)) return Offer{.kind = Offer::Kind::kRetry};
  Demand numbered = demand;
  numbered.number = std::max(demand.number, next_number_);
  RS_ASSIGN_OR_RETURN(offer, present().poll(numbered));
  if (offer.kind == Offer::Kind::kSplit) next_number_ = numbered.number + 1;
  if (history_ == nullptr) return offer;
  if (offer.kind == Offer::Kind::kSplit) {
    failpoint("backfill.read");
    history_splits_[numbered.number] = history_->id;
  }
  history_->has_ended = std::exchange(offer.last, false) || offer.kind == Offer::Kind::kEnd;
  if (offer.kind == Offer::Kind::kEnd) offer.kind = Offer::Kind::kRetry;
  wake_at_end();
  return offer;
}

bool BackfillSource::is_input_done(size_t input) const {
  return due_.empty() && present().is_input_done(input) && live_->is_input_done(input);
}

// No partition is idle or finished during a backfill, because its live rows are still to come.
void BackfillSource::partitions(const std::function<void(const PartitionInfo&)>& each) {
  if (is_live()) return live_->partitions(each);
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
  if (history_ != nullptr) {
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
  return found != history_splits_.end() ? found->second : 0;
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
