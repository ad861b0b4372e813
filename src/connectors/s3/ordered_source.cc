#include "connectors/s3/ordered_source.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "connectors/external/csv_layout.h"
#include "connectors/s3/find_input.h"
#include "connectors/s3/object_file.h"
#include "connectors/s3/settings.h"

namespace rs::s3 {
namespace {
Status with_skip_hint(const Status& status) {
  if (error_id(status) != ErrorId::kSourceVanished) return status;
  return make_error(
      ErrorId::kSourceVanished, report_of(status).message,
      {{"next", "restore the object, continue without it with --skip-missing, or start over with --fresh"}});
}
}  // namespace

OrderedSource::OrderedSource(const SourceContext& context, const ExternalEnd& end, const ExternalAccess& access,
                             std::optional<SourceConfig> config)
    : context_(context),
      has_config_(config.has_value()),
      follows_(config && config->mode == SourceConfig::Mode::kFollow),
      pattern_(end.url.path, end.glob),
      interval_ns_(listing_interval_ns(end.settings)),
      multiline_(Multiline::of(context.graph.source.multiline)),
      rules_{context.graph.read_line_bytes, multiline_.get(), csv_layout_of(end), table_layout_of(end)},
      url_(object_url(end.url, end.url.path)),
      filter_(file_filter_in(end)),
      client_(access, end.url, Backoff(context.clock, context.waits), context.woken),
      queue_(std::move(config).value_or(SourceConfig())),
      replays_([this](const Split& run) { return open(queue_.find(run.file), run.begin); }, Client::kConnections,
               context.woken) {}

Status OrderedSource::restore(std::span<const LoggedSource> records) {
  if (has_config_ && queue_.restore(records)) return Ok();
  return make_error(ErrorId::kStateDamaged, "could not read the job's position in " + url_);
}

std::string OrderedSource::position() {
  if (std::exchange(has_unrecorded_splits_, false) && follows_ && queue_.current() == queue_.end()) context_.woken();
  return queue_.position();
}

// New objects hold the watermark back, so a listing waits until an epoch has closed after the last known object.
StatusOr<int64_t> OrderedSource::discover() {
  if (!follows_) return kNever;
  context_.counters->lag_bytes.set(queue_.unread_bytes());
  if (std::optional<StatusOr<Page>> page = listing_ ? listing_->take() : std::nullopt) {
    listing_.reset();
    RS_RETURN_IF_ERROR(page->status());
    RS_RETURN_IF_ERROR(take_page(**std::move(page)));
  }
  if (listing_ || queue_.current() < queue_.end() || has_unrecorded_splits_) return kNever;
  if (context_.clock->now_ns() < next_listing_ns_) return next_listing_ns_;
  listing_began_ns_ = context_.clock->now_ns();
  request_page("");
  return kNever;
}

void OrderedSource::request_page(std::string token) {
  RS_CHECK(!listing_, "one page is requested at a time");
  listing_.emplace(&client_, [query = pattern_.query(), token = std::move(token)](Bucket& bucket) {
    return bucket.list(query, token);
  });
}

Status OrderedSource::take_page(Page page) {
  for (const Object& object : page.objects)
    if (pattern_.matches(object.key) && filter_.keeps(object.key) &&
        queue_.add_listed(object) == ObjectQueue::Listed::kReplaced)
      context_.note(object_url(client_.url(), object.key) +
                    " was replaced after it had been read, and is not read again");
  if (queue_.listed() > kMaxFollowedObjects) return too_many_followed(client_.url());
  if (!page.next.empty()) {
    request_page(std::move(page.next));
    return Ok();
  }
  const bool has_more = queue_.end_listing(context_.clock->now_ns());
  listed_ns_ = has_more ? std::nullopt : std::optional(listing_began_ns_);
  next_listing_ns_ = context_.clock->now_ns() + (has_more ? 0 : interval_ns_);
  return Ok();
}

std::unique_ptr<OrderedLines> OrderedSource::open(const Object* object, uint64_t offset) {
  if (object == nullptr) return nullptr;
  return std::make_unique<OrderedLines>(open_object(&client_, *object), object_url(client_.url(), object->key), offset,
                                        rules_);
}

void OrderedSource::open_readers() {
  RS_CHECK(queue_.current() + readers_.size() <= queue_.end(), "each reader has an unread object");
  while (readers_.size() < Client::kConnections && queue_.current() + readers_.size() < queue_.end()) {
    const Object& object = queue_.at(queue_.current() + readers_.size());
    readers_.push_back(open(&object, readers_.empty() ? queue_.offset() : 0));
  }
}

bool OrderedSource::skips(const Status& status, uint32_t file) {
  if (!context_.graph.source.skip_missing || error_id(status) != ErrorId::kSourceVanished) return false;
  context_.note("skipped lines of " + name(file) + ", which was deleted, replaced or archived");
  return true;
}

StatusOr<Offer> OrderedSource::poll(const Demand& demand) {
  for (open_readers(); !readers_.empty(); open_readers()) {
    OrderedLines& reader = *readers_.front();
    const StatusOr<std::optional<std::string_view>> block = reader.peek();
    const uint32_t file = ObjectQueue::file_of(queue_.current());
    if (!block.ok() && !skips(block.status(), file)) return with_skip_hint(block.status());
    if (block.ok() && !*block) return Offer{.kind = Offer::Kind::kWait};
    const std::string_view lines = block.ok() ? first_lines(**block, demand.lines) : std::string_view();
    RS_CHECK(reader.offset() == queue_.offset(), "the reader is where the position says");
    const Offer offer{Offer::Kind::kSplit, file, reader.offset(), reader.offset() + lines.size(), lines};
    reader.consume(lines.size());
    if (!block.ok() || reader.at_end()) {
      queue_.finish_current();
      finished_ = std::move(readers_.front());
      readers_.pop_front();
      if (lines.empty()) context_.woken();  // No epoch will close, and a listing may be due.
    } else {
      queue_.advance(offer.end);
    }
    has_unrecorded_splits_ |= !lines.empty();
    if (!lines.empty()) return offer;
  }
  return Offer{.kind = follows_ ? Offer::Kind::kWait : Offer::Kind::kEnd};
}

// While a followed prefix has nothing new, the object that was read last stands for it.
void OrderedSource::partitions(const std::function<void(const PartitionInfo&)>& each) {
  for (uint64_t number = queue_.current(); number < queue_.end(); ++number)
    each({.id = ObjectQueue::file_of(number), .name = url_});
  if (!follows_ || queue_.current() < queue_.end() || queue_.end() == 0) return;
  each({.id = ObjectQueue::file_of(queue_.end() - 1),
        .state = listed_ns_ ? PartitionState::kCaughtUp : PartitionState::kBehind,
        .name = url_,
        .caught_up_ns = listed_ns_.value_or(0)});
}

Status OrderedSource::read(const Split& split, Purpose purpose, const Lines& lines) {
  const StatusOr<std::string_view> text = replays_.text(split);
  if (text.ok()) return lines(split.begin, *text);
  return purpose == Purpose::kProcess && skips(text.status(), split.file) ? Ok() : with_skip_hint(text.status());
}

const std::string& OrderedSource::name(uint32_t file) {
  const Object* const object = queue_.find(file);
  name_ = object != nullptr ? object_url(client_.url(), object->key) : url_;
  return name_;
}
}  // namespace rs::s3
