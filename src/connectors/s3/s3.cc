// The descriptors of s3:// as a source and as a sink, and of tail:s3://.
#include <algorithm>

#include "base/error.h"
#include "codecs/codec.h"
#include "connectors/registry.h"
#include "connectors/s3/find_input.h"
#include "connectors/s3/object_sink.h"
#include "connectors/s3/ordered_source.h"
#include "connectors/s3/range_reads.h"
#include "connectors/s3/settings.h"
#include "connectors/s3/sink_task.h"

namespace rs::s3 {
namespace {
bool is_linked(const Libraries& libraries) { return libraries.s3 != nullptr; }

Status check_url(std::string_view name) {
  RS_ASSIGN_OR_RETURN(url, parse_url("s3", name));
  if (url.user.empty() && !url.host.empty() && url.host.find_first_of(":,") == std::string::npos) return Ok();
  return make_error(ErrorId::kBadUrl, "an S3 URL must start with the name of a bucket or of a connection",
                    {{"next", "write s3://BUCKET/KEY; the server's address belongs in AWS_ENDPOINT_URL"}});
}

std::unique_ptr<Source> open_source(const SourceContext& context, const ExternalEnd& end,
                                    const ExternalAccess& access) {
  std::optional<SourceConfig> config = decode_config(end.config);
  if (config && config->mode == SourceConfig::Mode::kRanges) {
    if (config->objects.size() == context.graph.files.size())
      return open_ranges(context, end, access, std::move(config->objects));
    config.reset();
  }
  return std::make_unique<OrderedSource>(context, end, access, std::move(config));
}

bool follows_own_output(const SourceAddress& source, const SinkAddress& sink) {
  const StatusOr<Url> input = parse_url("s3", source.paths.at(0).text), output = parse_url("s3", sink.path);
  if (sink.scheme != "s3" || !input.ok() || !output.ok() || input->host != output->host) return false;
  const KeyPattern pattern(input->path, source.paths[0].glob);
  std::string directory = root_of(*output);
  for (auto depth = std::ranges::count(sink.partitions, '/'); depth > 0; --depth) directory += "0/";
  const auto compress = sink.settings.find("compress");
  const char* const packing = compress == sink.settings.end() ? "" : compress->second == "gzip" ? ".gz" : ".zst";
  std::vector<std::string> extensions = {"txt", "csv", "jsonl"};
  for (const Codec* codec : all_codecs())
    if (codec->files != nullptr) extensions.emplace_back(codec->name);
  return std::ranges::any_of(extensions, [&](const std::string& extension) {
    return pattern.matches(directory + "part-0." + extension + packing);
  });
}

StatusOr<std::string> prepare_output(const ExternalRequest& request) {
  constexpr size_t kMaxRootBytes = 512;  // A key has at most 1,024 bytes, and a partition needs some of them.
  const ExternalEnd& end = request.end;
  const std::string root = root_of(end.url);
  if (root != end.url.path && request.content.partitioning.empty())
    return make_error(ErrorId::kBadSink, "an S3 sink writes several objects under a prefix, which ends in a slash",
                      {{"next", "write " + object_url(end.url, root)}});
  if (root.size() > kMaxRootBytes) return make_error(ErrorId::kBadSink, "the prefix is longer than 512 bytes");
  if (!request.content.parquet.empty() && compression_of(end.settings) != Compression::kNone)
    return make_error(ErrorId::kBadSink, "compress= does not apply to a format that compresses its own data",
                      {{"next", "omit it, or use compression="}});
  RS_RETURN_IF_ERROR(Bucket(request.access, end.url, Bucket::Phase::kFirstStart)
                         .probe(root + "_rainstorm-probe-" + uuid_text(end.job)));
  return "";
}

StatusOr<uint64_t> sum_of_sizes(const ExternalEnd& end, const ExternalAccess& access) {
  RS_ASSIGN_OR_RETURN(objects, Bucket(access, end.url, Bucket::Phase::kFirstStart).list_all(root_of(end.url)));
  uint64_t bytes = 0;
  for (const Object& object : objects) bytes += object.size;
  return bytes;
}

constexpr ExternalSource kObjects = {.is_linked = is_linked, .resolve = find_objects, .open = open_source};
constexpr ExternalSource kFollowedPrefix = {.is_linked = is_linked, .resolve = find_followed, .open = open_source};
constexpr ExternalSink kRolledObjects = {
    .is_linked = is_linked,
    .resolve = prepare_output,
    .open = open_object_sink,
    .make_task = [](const Graph& graph, TaskId id, const TaskWorld& world, const ExternalSinkContext& context)
        -> std::unique_ptr<Task> { return std::make_unique<ObjectSinkTask>(graph, id, world, context); },
    .rolling = rolling_of,
    .measure = sum_of_sizes,
};
}  // namespace
}  // namespace rs::s3

namespace rs {
const SourceConnector kS3Source = {
    .scheme = "s3",
    .argument = "//BUCKET/KEY",
    .summary = "objects in S3: a key, a pattern, or a prefix with a trailing slash",
    .location = Location::kExternal,
    .names = SourceConnector::Names::kOne,
    .patterns = true,
    .settings = s3::kSourceSettings,
    .check_name = s3::check_url,
    .external = &s3::kObjects,
};

const SourceConnector kS3TailSource = {
    .scheme = "tail:s3",
    .argument = "//BUCKET/PREFIX/",
    .summary = "the same, and every object that appears later; never ends",
    .location = Location::kExternal,
    .names = SourceConnector::Names::kOne,
    .patterns = true,
    .parallel = false,
    .repeatable = false,
    .names_logs = false,
    .settings = s3::kFollowSettings,
    .check_name = s3::check_url,
    .is_endless = [](const SourceAddress&) { return true; },
    .reads = s3::follows_own_output,
    .external = &s3::kFollowedPrefix,
};

const SinkConnector kS3Sink = {
    .scheme = "s3",
    .argument = "//BUCKET/PREFIX/",
    .summary = "new objects in S3, rolled by size and age",
    .location = Location::kExternal,
    .partitions = true,
    .settings = s3::kSinkSettings,
    .check_name = s3::check_url,
    .external = &s3::kRolledObjects,
};
}  // namespace rs
