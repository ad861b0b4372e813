#include "connectors/postgres/source/table_source.h"

#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "connectors/external/source_ends.h"
#include "connectors/logged_lines.h"
#include "connectors/postgres/source/feed.h"
#include "connectors/postgres/source/subscription.h"

namespace rs::postgres {
namespace {
constexpr std::string_view kInputPositionTag = "PGS1";

struct InputPosition {
  ReadPosition feed = {};  // Only the first input of a feed stores it.
  LoggedLines::Epoch lines = {};
};
template <class Fields>
void fields_of(InputPosition& position, Fields& f) {
  f(position.feed, position.lines);
}

class TableSource final : public Source {
 public:
  TableSource(const SourceContext& context, const ExternalEnd& end, const ExternalAccess& access)
      : name_(end.url.text()), status_(join_feed(context, end, access)) {}

  SourceTraits traits() const override { return {.sequential = true}; }
  bool names_lines(const Split&) override { return true; }
  const std::string& name(uint32_t) override { return name_; }
  std::string place(const Split&, const Fault&) override { return name_; }

  Status restore(std::span<const LoggedSource> records) override {
    RS_RETURN_IF_ERROR(status_);
    const Status damaged = make_error(ErrorId::kStateDamaged, "could not read the job's position in " + name_);
    InputPosition position;
    for (const LoggedSource& logged : records) {
      const std::string_view bytes = logged.record.position;
      if (!bytes.starts_with(kInputPositionTag) || !read_fields(bytes.substr(kInputPositionTag.size()), &position) ||
          !lines_.restore(std::move(position.lines)))
        return damaged;
    }
    return table_ > 0 || feed_->start(position.feed) ? Ok() : damaged;
  }

  StatusOr<int64_t> discover() override { return table_ == 0 ? feed_->advance() : kNever; }
  bool has_moved() const override { return feed_->has_moved(); }
  bool is_within_batch() const override { return feed_->is_within_batch() && feed_->has_lines(table_); }
  bool is_filled() override { return feed_->is_filled(); }
  bool is_input_done(size_t) const override { return feed_->is_done(); }

  StatusOr<Offer> poll(const Demand&) override {
    if (feed_->is_done()) return Offer{.kind = Offer::Kind::kEnd};
    if (!feed_->has_lines(table_)) return Offer{.kind = Offer::Kind::kWait};
    Offer offer = lines_.offer(feed_->take_lines(table_));
    offer.last = feed_->is_done();
    return offer;
  }

  std::string position() override {
    const ReadPosition feed = table_ == 0 ? feed_->close_epoch() : ReadPosition();
    return std::string(kInputPositionTag) + write_fields(InputPosition{feed, lines_.close_epoch()});
  }

  void acknowledge(const Split& split) override { lines_.acknowledge(split); }
  Status read(const Split& split, Purpose, const Lines& lines) override { return lines_.read(split, name_, lines); }

 private:
  // The inputs whose slots have the same name share a feed, which the first of them creates and drives.
  Status join_feed(const SourceContext& context, const ExternalEnd& end, const ExternalAccess& access) {
    RS_ASSIGN_OR_RETURN(subscription, subscription_of(end, access));
    subscription.is_temporary = end.settings.contains(kWithoutState);
    subscription.incarnation = context.incarnation.value;
    const bool may_share = context.job != nullptr && !subscription.slot.empty();
    TablePlaces places{{context.graph.source.is_dropped}, !context.graph.input_slots.empty()};
    for (size_t input = 0; may_share && input < context.job->inputs(); ++input) {
      const SourceBinding& other = context.job->source_of(input);
      if (input == context.input || other.connector != context.graph.source.connector) continue;
      RS_ASSIGN_OR_RETURN(other_end, decode_end(other.config));
      RS_ASSIGN_OR_RETURN(others, subscription_of(other_end, access));
      if (others.slot != subscription.slot) continue;
      subscription.tables.push_back(std::move(others.tables[0]));
      places.is_dropped.push_back(other.is_dropped);
      table_ += input < context.input ? 1 : 0;
    }
    feed_ = table_ == 0 ? std::make_shared<Feed>(context, access.threads, &source_library(access), subscription, places)
                        : std::static_pointer_cast<Feed>((*context.shared)[subscription.slot]);
    if (may_share) (*context.shared)[subscription.slot] = feed_;
    return feed_ != nullptr ? Ok() : make_error(ErrorId::kStateDamaged, "could not open the inputs beside " + name_);
  }

  const std::string name_;
  std::shared_ptr<Feed> feed_;
  size_t table_ = 0;  // Its place among the tables of the feed.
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
