#include "connectors/s3/find_input.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/s3/key_pattern.h"
#include "connectors/s3/object_queue.h"
#include "connectors/s3/settings.h"
#include "format/file_view.h"
#include "format/packed_file.h"

namespace rs::s3 {
namespace {
constexpr size_t kMaxConfigBytes = 8'000'000;  // A job stores its list of objects.
constexpr size_t kTableSampleBytes = 64u << 10;
constexpr size_t kSniffedObjects = 16;

// Each read is a blocking request.
class BlockingObject final : public FileView {
 public:
  BlockingObject(Bucket* bucket, Object object) : FileView(nullptr), bucket_(*bucket), object_(std::move(object)) {}
  void await_data(int64_t) override {}
  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    if (offset >= object_.size) return io::ReadResult{};
    RS_ASSIGN_OR_RETURN(bytes, bucket_.read(object_, offset, std::min<uint64_t>(to.size(), object_.size - offset)));
    return io::ReadResult{io::ReadResult::Kind::kData, bytes.copy(to.data(), to.size())};
  }

 private:
  Bucket& bucket_;
  const Object object_;
};

StatusOr<std::string> sample_text(Bucket* bucket, const Url& url, const Object& object) {
  const auto text = as_text(std::make_unique<BlockingObject>(bucket, object), object_url(url, object.key));
  std::string sample(kTableSampleBytes, '\0');
  for (size_t held = 0; held < sample.size();) {
    RS_ASSIGN_OR_RETURN(got, text->read(held, {sample.data() + held, sample.size() - held}));
    held += got.size;
    if (got.kind == io::ReadResult::Kind::kEof) sample.resize(held);
    if (got.kind == io::ReadResult::Kind::kEof && !sample.ends_with('\n') && held > 0) return sample + "\n";
  }
  return sample;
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
StatusOr<bool> suits_ranges(Bucket* bucket, const std::vector<Object>& objects, uint64_t bytes) {
  const auto seems_packed = [](const Object& object) {
    return std::ranges::any_of(std::array{".gz", ".gzip", ".zst", ".zstd", ".parquet"},
                               [&object](const char* suffix) { return object.key.ends_with(suffix); });
  };
  if (objects.empty() || bytes / objects.size() < kSplitBytes || std::ranges::any_of(objects, seems_packed))
    return false;
  const size_t sniffed = std::min(kSniffedObjects, objects.size());
  for (size_t i = 0; i < sniffed; ++i) {
    const Object& object = objects[i * objects.size() / sniffed];
    RS_ASSIGN_OR_RETURN(head, bucket->read(object, 0, std::min<uint64_t>(kSignatureBytes, object.size)));
    if (packing_of(head) != Packing::kNone) return false;
  }
  return true;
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
}  // namespace

StatusOr<ExternalInput> find_objects(const ExternalRequest& request) {
  const ExternalEnd& end = request.end;
  Bucket bucket(request.access, end.url, kServerPatienceNs);
  RS_ASSIGN_OR_RETURN(objects, list_input(&bucket, end));
  std::erase_if(objects, [](const Object& object) { return object.size == 0; });
  ExternalInput input;
  uint64_t bytes = 0;
  for (Object& object : objects) {
    bytes += object.size;
    object.modified_ns = 0;  // A finite job does not need it, and stores every object.
  }
  if (!objects.empty() && (request.wants_sample || request.only_checks)) {
    RS_ASSIGN_OR_RETURN(sample, sample_text(&bucket, end.url, objects.front()));
    input.sample = std::move(sample);
  }
  RS_ASSIGN_OR_RETURN(in_ranges, end.settings.contains("read") ? false : suits_ranges(&bucket, objects, bytes));
  for (size_t i = 0; in_ranges && i < objects.size(); ++i)
    input.files.push_back({.path = object_url(end.url, objects[i].key),
                           .at_start = {.type = io::FileStat::Type::kRegular, .size = objects[i].size}});
  input.bytes = in_ranges ? bytes : 0;  // Progress counts the bytes of the text.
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
  Bucket bucket(request.access, end.url, kServerPatienceNs);
  const storage::Start start = start_of(end.settings);
  SourceConfig config{.mode = SourceConfig::Mode::kFollow, .from_ns = start.time_ns(request.wall_ns).value_or(0)};
  ExternalInput input{.partitions = 1};
  if (start.kind == storage::Start::Kind::kLatest) RS_RETURN_IF_ERROR(skip_existing(&bucket, pattern, &config));
  if (config.objects.size() > kMaxObjects) return too_many_objects(end.url, kMaxObjects);
  std::optional<Object> first;
  RS_RETURN_IF_ERROR(for_each_match(&bucket, pattern, [&first](Object object) {
    if (object.size > 0) first = std::move(object);
    return !first;
  }));
  if (first && (request.wants_sample || request.only_checks)) {
    RS_ASSIGN_OR_RETURN(sample, sample_text(&bucket, end.url, *first));
    input.sample = std::move(sample);
  }
  input.config = encode_config(std::move(config));
  if (input.config.size() > kMaxConfigBytes) return too_many_objects(end.url, kMaxObjects);
  return input;
}
}  // namespace rs::s3
