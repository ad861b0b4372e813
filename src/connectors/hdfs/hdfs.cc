// The descriptors of hdfs://. Only Spark has a client for it (spark/ends/storage.h), so every other engine refuses it.
#include "base/error.h"
#include "connectors/external/external.h"
#include "connectors/registry.h"
#include "connectors/s3/settings.h"

namespace rs::hdfs {
namespace {
Status check_url(std::string_view name) {
  RS_ASSIGN_OR_RETURN(url, parse_url("hdfs", name));
  if (url.user.empty() && !url.path.empty() && url.host.find(',') == std::string::npos) return Ok();
  return make_error(ErrorId::kBadUrl, "an HDFS URL has one name node or name service, no user, and a path",
                    {{"next", "write hdfs://HOST:PORT/PATH, or hdfs:///PATH for Hadoop's default file system"}});
}

Status needs_spark() {
  return make_error(ErrorId::kBadScheme, "only Spark can read and write hdfs://",
                    {{"next", "use rainstorm run --engine spark; RainStorm's own file system is hydfs:"}});
}

bool is_linked(const Libraries&) { return true; }

constexpr ExternalSource kRefusedSource = {
    .is_linked = is_linked, .resolve = [](const ExternalRequest&) -> StatusOr<ExternalInput> { return needs_spark(); }};
constexpr ExternalSink kRefusedSink = {
    .is_linked = is_linked, .resolve = [](const ExternalRequest&) -> StatusOr<std::string> { return needs_spark(); }};
constexpr Setting kSinkSettings[] = {{"compress", "gzip|zstd", "compress each file", s3::check_compress}};
}  // namespace
}  // namespace rs::hdfs

namespace rs {
const SourceConnector kHdfsSource = {
    .scheme = "hdfs",
    .argument = "//HOST/PATH",
    .summary = "files in Hadoop's HDFS; only with --engine spark",
    .location = Location::kExternal,
    .names = SourceConnector::Names::kOne,
    .patterns = true,
    .check_name = hdfs::check_url,
    .external = &hdfs::kRefusedSource,
};

const SinkConnector kHdfsSink = {
    .scheme = "hdfs",
    .argument = "//HOST/DIR/",
    .summary = "a directory in Hadoop's HDFS; only with --engine spark",
    .location = Location::kExternal,
    .partitions = true,
    .settings = hdfs::kSinkSettings,
    .check_name = hdfs::check_url,
    .external = &hdfs::kRefusedSink,
};
}  // namespace rs
