#include "connectors/capture/table_source.h"

#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "connectors/capture/column_use.h"
#include "connectors/capture/feed.h"
#include "connectors/capture/subscription.h"
#include "connectors/capture/value_screen.h"
#include "connectors/external/source_ends.h"
#include "connectors/logged_lines.h"
#include "engine/source/input_slots.h"
#include "format/text/scan.h"

namespace rs::postgres {
namespace {
// A position with the second tag leaves out the tables, which are those of the one before it.
constexpr std::string_view kInputPositionTag = "PGS1", kShortPositionTag = "PGS2";

struct InputPosition {
  StoredPosition feed = {};  // Only the first input of a feed stores it.
  LoggedLines::Epoch lines = {};
  // For each place of the feed, a number that differs between the inputs that have had it. Only the first input stores
  // them, and only if the job has reused an input slot. A missing one is zero.
  std::vector<uint64_t> holders = {};
};
template <class Fields>
void fields_of(InputPosition& position, Fields& f) {
  f(position.feed, position.lines);
  f.tail(position, &InputPosition::holders);
}

// Returns the inputs of the job that use this replication slot, by their input slots.
StatusOr<std::map<size_t, SourceInput>> inputs_of_feed(const SourceContext& context, const std::string& slot,
                                                       const ExternalAccess& access) {
  std::map<size_t, SourceInput> inputs;
  for (size_t input = 0; input < context.job->inputs(); ++input) {
    const SourceBinding& source = context.job->source_of(input);
    if (source.connector != context.graph.source.connector) continue;
    RS_ASSIGN_OR_RETURN(end, decode_end(source.config));
    RS_ASSIGN_OR_RETURN(subscription, subscription_of(end, access));
    if (subscription.slot != slot) continue;
    SourceInput& found = inputs[input] = subscription.inputs[0];
    found.use = column_use(*context.job, input);
    found.is_dropped = source.is_dropped;
  }
  return inputs;
}

// A quarantine takes longer lines. By default, Kafka takes a million bytes, in which an envelope must fit too.
size_t longest_harmless_line(const Graph& job) {
  constexpr size_t kLongestInKafka = 990'000;
  const size_t most = std::max(job.max_line_bytes, job.read_line_bytes);
  const auto writes_topic = [](const TaskSpec& task) { return task.sink && task.sink->connector == "kafka"; };
  return most == kDefaultLineLimitBytes && std::ranges::any_of(job.tasks, writes_topic) ? kLongestInKafka : most;
}

class TableSource final : public Source {
 public:
  TableSource(const SourceContext& context, const ExternalEnd& end, const ExternalAccess& access)
      : name_(end.url.text()), status_(join_feed(context, end, access)) {}

  SourceTraits traits() const override { return {.sequential = true}; }
  const void* connection() const override { return feed_.get(); }
  bool names_lines(const Split&) override { return true; }
  const std::string& name(uint32_t) override { return name_; }
  std::string place(const Split&, const Fault&) override { return name_; }

  Status restore(std::span<const LoggedSource> records) override {
    RS_RETURN_IF_ERROR(status_);
    const Status damaged = make_error(ErrorId::kStateDamaged, "could not read the job's position in " + name_);
    std::vector<StoredPosition> positions;
    std::vector<uint64_t> holders;
    for (const LoggedSource& logged : records) {
      const std::string_view bytes = logged.record.position;
      InputPosition position;
      if ((!bytes.starts_with(kInputPositionTag) && !bytes.starts_with(kShortPositionTag)) ||
          !read_fields(bytes.substr(kInputPositionTag.size()), &position) || !lines_.restore(std::move(position.lines)))
        return damaged;
      if (is_complete(bytes)) positions.clear();
      positions.push_back(std::move(position.feed));
      holders = std::move(position.holders);
    }
    holders.resize(holders_.size());
    uint64_t reused = 0;
    for (size_t place = 0; place < holders_.size(); ++place)
      if (holders[place] != holders_[place]) reused |= uint64_t{1} << place;
    return table_ > 0 || feed_->start(positions, reused) ? Ok() : damaged;
  }

  StatusOr<int64_t> discover() override { return table_ == 0 ? feed_->advance() : kNever; }
  bool has_moved() const override { return feed_->has_moved(); }
  bool is_within_batch() const override { return feed_->is_within_batch() && feed_->has_lines(table_); }
  bool is_filled() override { return feed_->is_filled(); }
  bool is_current(size_t) override { return feed_->is_done() || feed_->is_caught_up(); }
  void partitions(const std::function<void(const PartitionInfo&)>& each) override {
    if (!feed_->has_events() || feed_->is_done()) return;
    each({.state = feed_->is_caught_up() ? PartitionState::kCaughtUp : PartitionState::kBehind, .name = name_});
  }
  bool is_input_done(size_t) const override { return feed_->is_done(); }

  StatusOr<Offer> poll(const Demand&) override {
    if (feed_->is_done()) return Offer{.kind = Offer::Kind::kEnd};
    if (!feed_->has_lines(table_)) return Offer{.kind = Offer::Kind::kWait};
    std::string lines = feed_->take_lines(table_);
    RS_RETURN_IF_ERROR(check_row_sizes(lines));
    Offer offer = lines_.offer(std::move(lines));
    offer.last = feed_->is_done();
    return offer;
  }

  std::string position() override {
    bool has_tables = true;
    StoredPosition feed = table_ == 0 ? feed_->close_epoch(&has_tables) : StoredPosition();
    return std::string(has_tables ? kInputPositionTag : kShortPositionTag) +
           write_fields(InputPosition{std::move(feed), lines_.close_epoch(), holders_});
  }
  bool is_complete(std::string_view position) const override { return !position.starts_with(kShortPositionTag); }
  void require_complete_position() override { feed_->require_complete_position(); }

  void acknowledge(const Split& split) override { lines_.acknowledge(split); }
  Status read(const Split& split, Purpose, const Lines& lines) override { return lines_.read(split, name_, lines); }

 private:
  // Later changes of a row may depend on this one, so it cannot be set aside.
  Status check_row_sizes(std::string_view lines) const {
    std::string_view row;
    if (lines.size() > most_row_bytes_)
      for_each_line(lines, [&](std::string_view line) { row = line.size() > most_row_bytes_ ? line : row; });
    if (row.empty()) return Ok();
    constexpr size_t kKeyStart = 7, kMostKeyBytes = 200;
    return make_error(
        ErrorId::kLineTooLong, absl::StrCat(name_, ": a row of more than ", most_row_bytes_, " bytes"),
        {{"key", std::string(row.substr(kKeyStart, std::min(row.find(",\"value\":") - kKeyStart, kMostKeyBytes)))},
         {"next", row.size() <= kLargestLineLimitBytes ? "update the job with --max-line 16MiB" : kBadValueAdvice}});
  }

  // The inputs whose slots have the same name share a feed, which the one with the lowest input slot
  // creates, and the one in the first place drives.
  Status join_feed(const SourceContext& context, const ExternalEnd& end, const ExternalAccess& access) {
    RS_ASSIGN_OR_RETURN(subscription, subscription_of(end, access));
    subscription.is_temporary = end.settings.contains(kWithoutState);
    subscription.incarnation = context.incarnation.value;
    const bool may_share = context.job != nullptr && !subscription.slot.empty();
    if (!subscription.slot.empty() && !subscription.has_events()) most_row_bytes_ = context.graph.max_line_bytes;
    subscription.skips_missing = context.graph.source.skip_missing;
    subscription.most_line_bytes = longest_harmless_line(context.job != nullptr ? *context.job : context.graph);
    subscription.rules = &context.graph.rules();
    subscription.inputs[0].is_dropped = context.graph.source.is_dropped;
    subscription.inputs[0].use = column_use(context.job != nullptr ? *context.job : context.graph, context.input);
    bool creates_feed = true;
    if (may_share) {
      RS_ASSIGN_OR_RETURN(inputs, inputs_of_feed(context, subscription.slot, access));
      inputs[context.input] = subscription.inputs[0];
      creates_feed = inputs.begin()->first == context.input;
      RS_RETURN_IF_ERROR(assign_places(context, inputs, &subscription));
    }
    feed_ = creates_feed
                ? std::make_shared<Feed>(context, access.threads, &source_library(end.url, access), subscription)
                : std::static_pointer_cast<Feed>((*context.shared)[subscription.slot]);
    if (may_share) (*context.shared)[subscription.slot] = feed_;
    return feed_ != nullptr ? Ok() : make_error(ErrorId::kStateDamaged, "could not open the inputs beside " + name_);
  }

  // A stored position may name places that no input has any longer, so the free ones count as dropped inputs.
  Status assign_places(const SourceContext& context, const std::map<size_t, SourceInput>& inputs,
                       Subscription* subscription) {
    const std::vector<SlotUse>& uses = context.job->slot_uses;
    const SourceInput vacant{.table = inputs.begin()->second.table, .is_dropped = true};
    subscription->inputs.assign(uses.empty() ? inputs.size() : uses.size(), vacant);
    std::vector<uint64_t> holders(uses.size());
    std::set<size_t> places;
    for (const auto& [slot, input] : inputs) {
      const size_t place = uses.empty() ? places.size() : uses[slot].place;
      places.insert(place);
      subscription->inputs.at(place) = input;
      if (slot == context.input) table_ = place;
      if (!uses.empty() && uses[slot].generation > 0) holders[place] = uses[slot].generation * kMaxInputs + slot;
    }
    if (table_ == 0) holders_ = std::move(holders);
    return places.size() == inputs.size() && places.contains(0)
               ? Ok()
               : make_error(ErrorId::kStateDamaged, "the plan has wrong places for the inputs beside " + name_);
  }

  const std::string name_;
  std::shared_ptr<Feed> feed_;
  size_t table_ = 0;               // Its place among the tables of the feed.
  std::vector<uint64_t> holders_;  // See InputPosition::holders.
  size_t most_row_bytes_ = SIZE_MAX;
  const Status status_;
  LoggedLines lines_;
};
}  // namespace

std::unique_ptr<Source> open_table_source(const SourceContext& context, const ExternalEnd& end,
                                          const ExternalAccess& access) {
  RS_CHECK(access.threads != nullptr && (context.job == nullptr) == (context.shared == nullptr),
           "the inputs of a job can share a connection");
  return std::make_unique<TableSource>(context, end, access);
}
}  // namespace rs::postgres
