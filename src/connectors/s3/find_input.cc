#include "connectors/s3/find_input.h"

#include <algorithm>
#include <functional>
#include <queue>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "codecs/codec.h"
#include "codecs/file_codec.h"
#include "codecs/packed_file.h"
#include "connectors/external/guards.h"
#include "connectors/external/table_inspector.h"
#include "connectors/s3/key_pattern.h"
#include "connectors/s3/object_queue.h"
#include "connectors/s3/settings.h"
#include "format/file_view.h"

namespace rs::s3 {
namespace {
constexpr size_t kMaxConfigBytes = 8'000'000;  // A job stores its list of objects.
constexpr size_t kBlockingBytes = 256u << 10;  // One request of this size gets the sample of a table.
constexpr size_t kHeadBytes = 16u << 10;       // The first request may only show that the schema is in a footer.
constexpr size_t kSniffedObjects = 16;
constexpr size_t kTriedObjects = 16;  // So many unreadable objects may precede the one that is tried.

// Its reads block. The bytes of the last request are kept.
class BlockingObject final : public FileView {
 public:
  BlockingObject(Bucket* bucket, Object object) : FileView(nullptr), bucket_(*bucket), object_(std::move(object)) {}
  void await_data(int64_t) override {}
  StatusOr<uint64_t> size() override { return object_.size; }
  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    if (offset >= object_.size) return io::ReadResult{};
    if (offset < begin_ || offset >= begin_ + held_.size()) {
      const size_t least = held_.empty() ? kHeadBytes : kBlockingBytes;
      const uint64_t length = std::min<uint64_t>(std::max(to.size(), least), object_.size - offset);
      RS_ASSIGN_OR_RETURN(bytes, bucket_.read(object_, offset, length));
      held_ = std::move(bytes);
      begin_ = offset;
    }
    return io::ReadResult{io::ReadResult::Kind::kData, held_.copy(to.data(), to.size(), offset - begin_)};
  }

 private:
  Bucket& bucket_;
  const Object object_;
  std::string held_;
  uint64_t begin_ = 0;
};

// Removes the objects that a job on a table does not need. Returns true if the others must be read in order.
StatusOr<bool> inspect_table(Bucket* bucket, const ExternalRequest& request, std::vector<Object>* objects) {
  if (request.inspector == nullptr) return false;
  TableInspector::Files files{.open = [&](size_t i) { return std::make_unique<BlockingObject>(bucket, (*objects)[i]); },
                              .most_samples = sampled_objects(request.end.settings)};
  for (const Object& object : *objects) files.names.push_back(object_url(request.end.url, object.key));
  RS_ASSIGN_OR_RETURN(choice, request.inspector->inspect(files));
  RS_CHECK(std::ranges::is_sorted(choice.files), "the objects keep their order");
  std::vector<Object> needed;
  for (const size_t i : choice.files) needed.push_back(std::move(objects->at(i)));
  *objects = std::move(needed);
  return choice.in_order;
}

// Reads from the first of the objects that can be read. An archived or deleted one is left to the running job, which
// may have --skip-missing. Returns false if no object was read.
StatusOr<bool> read_first(Bucket* bucket, const ExternalRequest& request, std::vector<Object> objects) {
  std::ranges::stable_sort(objects, {}, &Object::in_archive);
  objects.resize(std::min(objects.size(), kTriedObjects));
  for (const Object& object : objects) {
    char byte = 0;
    const auto text =
        as_text(std::make_unique<BlockingObject>(bucket, object), object_url(request.end.url, object.key));
    const Status status =
        request.only_checks ? text->read(0, {&byte, 1}).status() : bucket->read(object, 0, 1).status();
    if (error_id(status) == ErrorId::kSourceVanished) continue;
    RS_RETURN_IF_ERROR(status);
    return true;
  }
  return false;
}

// Fails if the job would stop at its first object, or at one in an archive class that has not been restored.
Status check_restored(Bucket* bucket, const std::vector<Object>& objects) {
  for (size_t i = 0; i < objects.size(); ++i)
    if (objects[i].in_archive || i == 0) RS_RETURN_IF_ERROR(bucket->read(objects[i], 0, 1).status());
  return Ok();
}

// For a check of a prefix that has nothing to read yet. A server reports a missing key only to those who may read it.
Status check_missing_key(Bucket* bucket, const KeyPattern& pattern) {
  const Status status = bucket->find(pattern.query().prefix + "rainstorm-probe").status();
  if (error_id(status) != ErrorId::kServerDenied) return status;
  return make_error(ErrorId::kServerDenied, report_of(status).message,
                    {{"next", "grant s3:GetObject; if it is granted, put an object under the prefix and check again"}});
}

// The listing stops early if `each` returns false.
Status for_each_match(Bucket* bucket, const KeyPattern& pattern, const std::function<bool(Object)>& each) {
  std::string token;
  do {
    RS_ASSIGN_OR_RETURN(page, bucket->list(pattern.query(), token));
    for (Object& object : page.objects)
      if (pattern.matches(object.key) && !each(std::move(object))) return Ok();
    token = std::move(page.next);
  } while (!token.empty());
  return Ok();
}

Status too_many_objects(const Url& url, size_t most) {
  return make_error(ErrorId::kBadSource, absl::StrCat(object_url(url, url.path), " has too many objects for one job"),
                    {{"limit", absl::StrCat(most, " objects, whose keys and ETags take at most 8 MB")},
                     {"next", "narrow the pattern, or follow the prefix with tail:s3://"}});
}

// Returns the objects in the order of their keys. A single key needs no permission to list the bucket.
StatusOr<std::vector<Object>> list_input(Bucket* bucket, const ExternalEnd& end) {
  const KeyPattern pattern(end.url.path, end.glob);
  const std::string url = object_url(end.url, end.url.path);
  if (pattern.is_one_key()) {
    RS_ASSIGN_OR_RETURN(object, bucket->find(pattern.query().prefix));
    if (object) return std::vector{*std::move(object)};
    return make_error(ErrorId::kNoInput, url + " does not exist",
                      {{"next", "to read all objects under a prefix, end it with a slash: " + url + "/"}});
  }
  std::vector<Object> objects;
  RS_RETURN_IF_ERROR(for_each_match(bucket, pattern, [&objects](Object object) {
    objects.push_back(std::move(object));
    return objects.size() <= kMaxObjects;
  }));
  if (objects.size() > kMaxObjects) return too_many_objects(end.url, kMaxObjects);
  if (objects.empty())
    return make_error(ErrorId::kNoInput, "no object matches " + url,
                      {{"next", "* does not match a slash, but **/ matches any number of directories"}});
  std::ranges::sort(objects, {}, &Object::key);
  objects.erase(std::ranges::unique(objects, {}, &Object::key).begin(), objects.end());
  return objects;
}

// Ranges suit large objects of plain text. Small objects are read faster in order, where several are fetched at once.
// An archived object can be skipped only there.
StatusOr<bool> suits_ranges(Bucket* bucket, const std::vector<Object>& objects, uint64_t bytes) {
  const auto seems_packed = [](const Object& object) {
    return std::ranges::any_of(std::array{".gz", ".gzip", ".zst", ".zstd", ".parquet"},
                               [&object](const char* suffix) { return object.key.ends_with(suffix); });
  };
  if (objects.empty() || bytes / objects.size() < kSplitBytes || std::ranges::any_of(objects, seems_packed) ||
      std::ranges::any_of(objects, &Object::in_archive))
    return false;
  const size_t sniffed = std::min(kSniffedObjects, objects.size());
  for (size_t i = 0; i < sniffed; ++i) {
    const Object& object = objects[i * objects.size() / sniffed];
    const StatusOr<std::string> head = bucket->read(object, 0, std::min<uint64_t>(kSignatureBytes, object.size));
    if (error_id(head.status()) == ErrorId::kSourceVanished) return false;
    RS_RETURN_IF_ERROR(head.status());
    if (packing_of(*head) != Packing::kNone) return false;
  }
  return true;
}

// Columns and row groups are worth requests of their own unless the objects are small. Only a job with
// Rules::has_message_formats has ExternalEnd::codec.
bool suits_columns(const ExternalEnd& end, const std::vector<Object>& objects, uint64_t bytes) {
  const Codec* const codec = find_codec(end.codec);
  if (codec == nullptr || codec->files == nullptr || !codec->files->has_footer || objects.empty()) return false;
  return std::ranges::none_of(objects, &Object::in_archive) &&
         (bytes / objects.size() >= kReadBytes || end.settings.contains("read"));
}

// Times in a listing may be whole seconds, so the objects of the last one are named one by one.
Status skip_existing(Bucket* bucket, const KeyPattern& pattern, SourceConfig* config) {
  return for_each_match(bucket, pattern, [config](Object object) {
    if (object.modified_ns > config->from_ns) config->objects.clear();
    config->from_ns = std::max(config->from_ns, object.modified_ns);
    if (object.modified_ns == config->from_ns) config->objects.push_back(std::move(object));
    return config->objects.size() <= kMaxObjects;
  });
}

// Sets the overlap to a day, or to as much of it as has few enough objects.
Status find_overlap(Bucket* bucket, const KeyPattern& pattern, SourceConfig* config) {
  constexpr int64_t kLongestUploadNs = int64_t{24} * 3600 * kSecond;
  constexpr size_t kMostExisting = 20'000;
  std::priority_queue<std::pair<int64_t, uint64_t>> existing;  // The age and the hash of each, with the oldest on top.
  config->overlap_ns = kLongestUploadNs;
  RS_RETURN_IF_ERROR(for_each_match(bucket, pattern, [&](const Object& object) {
    if (object.modified_ns >= config->from_ns || object.modified_ns < config->from_ns - config->overlap_ns) return true;
    existing.emplace(config->from_ns - object.modified_ns, upload_hash(object));
    if (existing.size() > kMostExisting) config->overlap_ns = existing.top().first - 1;
    while (!existing.empty() && existing.top().first > config->overlap_ns) existing.pop();
    return true;
  }));
  for (; !existing.empty(); existing.pop()) config->existing.push_back(existing.top().second);
  std::ranges::sort(config->existing);
  return Ok();
}

// Reads from an object that the job will read. If there is none yet, the newest ignored one gives the header of a
// table.
Status try_followed(Bucket* bucket, const ExternalRequest& request, const SourceConfig& config) {
  const KeyPattern pattern(request.end.url.path, request.end.glob);
  const bool ignores_all = start_of(request.end.settings).kind == storage::Start::Kind::kLatest;
  std::vector<Object> wanted, ignored;
  RS_RETURN_IF_ERROR(for_each_match(bucket, pattern, [&](Object object) {
    if (object.size == 0) return true;
    if (!ignores_all && object.modified_ns >= config.from_ns) {
      wanted.push_back(std::move(object));
    } else if (!object.in_archive && (ignored.empty() || object.modified_ns > ignored[0].modified_ns)) {
      ignored = {std::move(object)};
    }
    return wanted.size() <= kMaxFollowedObjects && (request.only_checks || request.inspector != nullptr);
  }));
  if (wanted.size() > kMaxFollowedObjects) return too_many_followed(request.end.url);
  const bool samples_ignored = std::ranges::all_of(wanted, &Object::in_archive) && !ignored.empty();
  RS_RETURN_IF_ERROR(inspect_table(bucket, request, samples_ignored ? &ignored : &wanted).status());
  if (request.only_checks) RS_RETURN_IF_ERROR(check_restored(bucket, wanted));
  RS_ASSIGN_OR_RETURN(has_read, read_first(bucket, request, std::move(wanted)));
  if (has_read || !request.only_checks) return Ok();
  if (ignored.empty()) return check_missing_key(bucket, pattern);
  const Status status = bucket->read(ignored[0], 0, 1).status();
  return error_id(status) == ErrorId::kSourceVanished ? Ok() : status;
}
}  // namespace

Status too_many_followed(const Url& url) {
  return make_error(
      ErrorId::kBadSource,
      absl::StrCat(object_url(url, url.path), " has more than ", kMaxFollowedObjects, " objects to follow"),
      {{"next", "delete or move objects that have been read, for example with a lifecycle rule"}});
}

StatusOr<ExternalInput> find_objects(const ExternalRequest& request) {
  const ExternalEnd& end = request.end;
  Bucket bucket(request.access, end.url, Bucket::Phase::kFirstStart);
  RS_ASSIGN_OR_RETURN(objects, list_input(&bucket, end));
  std::erase_if(objects, [](const Object& object) { return object.size == 0; });
  RS_ASSIGN_OR_RETURN(in_order, inspect_table(&bucket, request, &objects));
  ExternalInput input;
  uint64_t bytes = 0;
  for (Object& object : objects) {
    bytes += object.size;
    input.dates.push_back(object.modified_ns / kSecond);
    object.modified_ns = 0;  // A finite job does not need it, and stores every object.
  }
  if (request.only_checks) RS_RETURN_IF_ERROR(check_restored(&bucket, objects));
  if (!request.wants_sample) RS_RETURN_IF_ERROR(read_first(&bucket, request, objects).status());
  // A task that starts in the middle of a CSV object cannot tell whether it is within quotes.
  const bool allows_ranges = end.settings.contains("read") ? end.settings.at("read") == "ranges" : !end.is_csv;
  RS_ASSIGN_OR_RETURN(in_ranges, !allows_ranges || in_order ? false
                                 : end.codec.empty()        ? suits_ranges(&bucket, objects, bytes)
                                                            : suits_columns(end, objects, bytes));
  for (size_t i = 0; in_ranges && i < objects.size(); ++i)
    input.files.push_back({.path = object_url(end.url, objects[i].key),
                           .at_start = {.type = io::FileStat::Type::kRegular, .size = objects[i].size}});
  input.bytes = in_ranges && end.codec.empty() ? bytes : 0;  // Progress counts the bytes of the text.
  input.partitions = in_ranges ? 0 : 1;
  input.config = encode_config(
      {.mode = in_ranges ? SourceConfig::Mode::kRanges : SourceConfig::Mode::kInOrder, .objects = std::move(objects)});
  if (input.config.size() > kMaxConfigBytes) return too_many_objects(end.url, kMaxObjects);
  return input;
}

StatusOr<ExternalInput> find_followed(const ExternalRequest& request) {
  const ExternalEnd& end = request.end;
  const KeyPattern pattern(end.url.path, end.glob);
  if (pattern.is_one_key())
    return make_error(ErrorId::kBadSource, "an object cannot grow, so tail:s3:// needs a prefix or a pattern",
                      {{"next", "end the prefix with a slash: tail:" + object_url(end.url, end.url.path) + "/"}});
  Bucket bucket(request.access, end.url, Bucket::Phase::kFirstStart);
  const storage::Start start = start_of(end.settings);
  SourceConfig config{.mode = SourceConfig::Mode::kFollow, .from_ns = start.time_ns(request.wall_ns).value_or(0)};
  ExternalInput input{.partitions = 1};
  if (start.kind == storage::Start::Kind::kLatest) RS_RETURN_IF_ERROR(skip_existing(&bucket, pattern, &config));
  if (config.objects.size() > kMaxObjects) return too_many_objects(end.url, kMaxObjects);
  const bool has_begun = start.kind == storage::Start::Kind::kLatest || config.from_ns <= request.wall_ns;
  if (config.from_ns > 0 && has_begun && end.settings.contains(kGuardsData))
    RS_RETURN_IF_ERROR(find_overlap(&bucket, pattern, &config));
  RS_RETURN_IF_ERROR(try_followed(&bucket, request, config));
  input.config = encode_config(std::move(config));
  if (input.config.size() > kMaxConfigBytes) return too_many_objects(end.url, kMaxObjects);
  return input;
}
}  // namespace rs::s3
