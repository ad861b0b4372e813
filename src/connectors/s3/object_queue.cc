#include "connectors/s3/object_queue.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/fields.h"
#include "base/hash.h"
#include "base/time.h"
#include "base/variants.h"

namespace rs::s3 {
namespace {
constexpr std::string_view kConfigMark = "S3C1";
constexpr std::string_view kPositionMark = "S3P1";  // Complete or not is the byte after it.
constexpr size_t kEntriesPerChange = 256;           // A complete position is due after one change for so many entries.

// A server that is starting may list too little. Forgetting those keys at once would read their objects again.
constexpr int64_t kForgetNs = 3600 * kSecond;

uint32_t version_hash(const Object& object) {
  return static_cast<uint32_t>(hash64(object.etag, static_cast<uint64_t>(object.modified_ns)));
}
}  // namespace

template <class Fields>
void fields_of(SourceConfig& config, Fields& f) {
  f(choice(config.mode, SourceConfig::Mode::kFollow), config.from_ns, config.objects);
  f.tail(config, &SourceConfig::overlap_ns, &SourceConfig::existing);
}

uint64_t upload_hash(const Object& object) { return hash64(object.key, static_cast<uint64_t>(object.modified_ns)); }

std::string encode_config(SourceConfig config) { return std::string(kConfigMark) + write_fields(std::move(config)); }

std::optional<SourceConfig> decode_config(std::string_view bytes) {
  SourceConfig config;
  if (!bytes.starts_with(kConfigMark) || !read_fields(bytes.substr(kConfigMark.size()), &config)) return std::nullopt;
  return config;
}

// The lists are empty for a finite input, whose objects are in the config.
struct ObjectQueue::Position {
  bool complete = true;
  uint64_t current = 0, offset = 0;
  uint64_t first = 0;                                     // The number of the first of `objects`.
  std::vector<Object> objects = {};                       // All that are queued, or those that were added.
  std::vector<std::pair<uint64_t, uint32_t>> known = {};  // Only if it is complete.
  std::vector<uint64_t> forgotten = {};                   // Only if it is not.

  template <class Fields>
  friend void fields_of(Position& p, Fields& f) {
    f(p.complete, p.current, p.offset, p.first, p.objects, p.known, p.forgotten);
  }
};

ObjectQueue::ObjectQueue(SourceConfig config)
    : follows_(config.mode == SourceConfig::Mode::kFollow),
      from_ns_(config.from_ns),
      overlap_ns_(config.overlap_ns),
      existing_(std::move(config.existing)) {
  for (Object& object : config.objects) {
    if (follows_)
      remember(object);
    else
      objects_.push_back(std::move(object));
  }
}

void ObjectQueue::remember(const Object& object) { known_[hash64(object.key)] = version_hash(object); }

// The log may start with changes whose complete position has been trimmed. Their splits are all acknowledged unless a
// later complete position has their objects.
bool ObjectQueue::restore(std::span<const LoggedSource> records) {
  RS_CHECK(current_ == 0 && offset_ == 0 && unread_bytes_ == 0, "nothing has been read or restored yet");
  bool has_complete = false;
  for (const LoggedSource& logged : records) {
    const std::string_view bytes = logged.record.position;
    Position position;
    if (!bytes.starts_with(kPositionMark) || !read_fields(bytes.substr(kPositionMark.size()), &position)) return false;
    const bool is_first = position.complete && !std::exchange(has_complete, true);
    if (has_complete && !apply(std::move(position), is_first)) return false;
  }
  if ((!records.empty() && !has_complete) || current_ < first_ || current_ > end()) return false;
  recorded_end_ = end();
  for (uint64_t number = current_; number < end(); ++number) unread_bytes_ += at(number).size;
  return true;
}

bool ObjectQueue::apply(Position position, bool is_first) {
  current_ = position.current;
  offset_ = position.offset;
  if (!follows_) return true;
  if (is_first) first_ = position.first;
  if (position.first > end()) return false;
  if (position.complete) known_ = {position.known.begin(), position.known.end()};
  for (uint64_t number = position.first; Object & object : position.objects) {
    if (object.size > kMaxObjectBytes) return false;
    if (!position.complete) remember(object);
    if (number++ == end()) objects_.push_back(std::move(object));
  }
  for (const uint64_t key : position.forgotten) known_.erase(key);
  return true;
}

std::string ObjectQueue::position() {
  Position position{.current = current_, .offset = offset_};
  if (follows_) {
    const size_t changed = end() - recorded_end_ + forgotten_.size();
    position.complete = cycle_.next_is_complete(changed, (known_.size() + objects_.size()) / kEntriesPerChange);
    position.first = position.complete ? first_ : recorded_end_;
    RS_CHECK(position.first >= first_, "an object is recorded before it is acknowledged");
    position.objects.assign(objects_.begin() + static_cast<ptrdiff_t>(position.first - first_), objects_.end());
    if (position.complete) position.known.assign(known_.begin(), known_.end());
    // A key may have come back since it was forgotten.
    for (const uint64_t key : std::exchange(forgotten_, {}))
      if (!position.complete && !known_.contains(key)) position.forgotten.push_back(key);
    recorded_end_ = end();
  }
  return std::string(kPositionMark) + write_fields(std::move(position));
}

bool ObjectQueue::is_complete(std::string_view position) {
  return position.size() > kPositionMark.size() && position[kPositionMark.size()] != 0;
}

const Object& ObjectQueue::at(uint64_t number) const {
  RS_CHECK(number >= first_ && number < end(), "the object is queued");
  return objects_[number - first_];
}

const Object* ObjectQueue::find(uint32_t file) const {
  const size_t index = file_in_input(file - file_of(first_));
  return index < objects_.size() ? &objects_[index] : nullptr;
}

void ObjectQueue::advance(uint64_t offset) {
  RS_CHECK(current_ < end() && offset > offset_, "an object is read from front to back");
  offset_ = offset;
}

void ObjectQueue::finish_current() {
  RS_CHECK(unread_bytes_ >= at(current_).size, "the current object counts as unread");
  unread_bytes_ -= at(current_++).size;
  offset_ = 0;
}

void ObjectQueue::acknowledge(const Split& split) {
  if (find(split.file) == nullptr) return;
  for (; file_of(first_) != split.file; ++first_) objects_.pop_front();
  RS_CHECK(first_ <= current_, "an acknowledged split has been offered");
}

bool ObjectQueue::precedes_start(const Object& object) const {
  if (object.modified_ns >= from_ns_) return false;
  return object.modified_ns < from_ns_ - overlap_ns_ || std::ranges::binary_search(existing_, upload_hash(object));
}

ObjectQueue::Listed ObjectQueue::add_listed(Object object) {
  RS_CHECK(follows_ && current_ == end(), "a listing begins when all known objects have been read");
  const uint64_t key = hash64(object.key);
  if (object.size == 0 || precedes_start(object) || !listed_.insert(key).second) return Listed::kKnown;
  if (const auto known = known_.find(key); known != known_.end()) {
    const bool was_missing = missing_.erase(key) > 0;
    if (std::exchange(known->second, version_hash(object)) == version_hash(object)) return Listed::kKnown;
    if (!was_missing) return Listed::kReplaced;
    known_.erase(known);
    forgotten_.push_back(key);
  }
  if (broken(Variant::kS3FollowByLastKey) && end() > first_ && object.key < objects_.back().key) return Listed::kKnown;
  found_.push_back(std::move(object));
  if (found_.size() == 2 * kMaxObjects) keep_lowest_found();
  return Listed::kNew;
}

void ObjectQueue::keep_lowest_found() {
  std::ranges::sort(found_, {}, &Object::key);
  has_more_ |= found_.size() > kMaxObjects;
  found_.resize(std::min(found_.size(), kMaxObjects));
}

bool ObjectQueue::end_listing(int64_t now_ns) {
  RS_CHECK(follows_ && current_ == end(), "nothing is read during a listing");
  std::erase_if(known_, [&](const auto& entry) {
    const uint64_t key = entry.first;
    if (listed_.contains(key) || now_ns - missing_.try_emplace(key, now_ns).first->second < kForgetNs) return false;
    missing_.erase(key);
    forgotten_.push_back(key);
    return true;
  });
  listed_.clear();
  keep_lowest_found();
  for (Object& object : std::exchange(found_, {})) {
    remember(object);
    unread_bytes_ += object.size;
    objects_.push_back(std::move(object));
  }
  return std::exchange(has_more_, false);
}
}  // namespace rs::s3
