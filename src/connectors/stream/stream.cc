// The descriptors of `stream:` as a source and as a sink.
#include "base/bytes.h"
#include "base/error.h"
#include "connectors/registry.h"
#include "connectors/storage_sink.h"
#include "connectors/stream/shipper.h"
#include "connectors/stream/stream_source.h"
#include "storage/start.h"

namespace rs {
namespace {
constexpr Setting kStreamSettings[] = {
    {"from", "oldest|latest|TIME|10m", "where to start (default: the oldest line)",
     [](std::string_view value) { return storage::parse_start(value).status(); }},
    {"until", "end", "stop where the stream ended when the job first started",
     [](std::string_view value) {
       if (value == "end") return Ok();
       return make_error(ErrorId::kBadValue, "until=" + std::string(value) + ": invalid value",
                         {{"next", "use until=end, or omit it for a job that never ends"}});
     }},
};

bool follows_stream(const SourceAddress& source) { return !source.settings.contains("until"); }

StatusOr<ResolvedSource> resolve_extent(const SourceAddress& source, Resolver* resolver) {
  const auto from = source.settings.find("from");
  RS_ASSIGN_OR_RETURN(start, storage::parse_start(from == source.settings.end() ? "oldest" : from->second));
  const storage::Target target{.name = source.paths.at(0).text};
  RS_ASSIGN_OR_RETURN(info, resolver->ask<storage::Info>(storage::Stat{target, start.owner_time_ns()}));
  StreamExtent extent{.id = info.id, .begin = start.offset_in(info)};
  if (!follows_stream(source)) extent.end = info.range.end;
  return ResolvedSource{.config = encode_extent(extent), .bytes = extent.end ? *extent.end - extent.begin : 0};
}

// The config is the stream's id.
StatusOr<std::string> create_stream(const SinkAddress& sink, Resolver* resolver) {
  const storage::Create create{.target = {.name = sink.path, .id = resolver->fresh_id()}, .may_exist = true};
  RS_ASSIGN_OR_RETURN(info, resolver->ask<storage::Info>(create));
  std::string config;
  put_uuid(&config, info.id);
  return config;
}
}  // namespace

const SourceConnector kStreamSource = {
    .scheme = "stream",
    .argument = "NAME",
    .summary = "a stream on the cluster; never ends unless until=end is given",
    .location = Location::kCluster,
    .names = SourceConnector::Names::kOne,
    .repeatable = false,
    .names_logs = false,
    .settings = kStreamSettings,
    .check_name = storage::check_stream_name,
    .is_endless = follows_stream,
    .reads =
        [](const SourceAddress& source, const SinkAddress& sink) {
          return follows_stream(source) && sink.scheme == source.scheme && sink.path == source.paths.at(0).text;
        },
    .resolve = resolve_extent,
    .open = [](const SourceContext& context, StorageClient* storage) -> std::unique_ptr<Source> {
      return std::make_unique<StreamSource>(context, storage);
    },
};

const SinkConnector kStreamSink = {
    .scheme = "stream",
    .argument = "NAME",
    .summary = "appends to a stream on the cluster, creating it if necessary",
    .location = Location::kCluster,
    .epoch_bytes = storage::kMaxAppendBytes / 4,
    .keeps_logs = true,
    .check_name = storage::check_stream_name,
    .resolve = create_stream,
    .open = [](const SinkContext& context) -> std::unique_ptr<Sink> {
      return std::make_unique<StorageSink>(context, output_stream(context.spec));
    },
    .close = [](const SinkSpecPhysical& sink, const storage::WriterId& writer) -> storage::Request {
      return storage::CloseWriter{output_stream(sink), writer};
    },
};
}  // namespace rs
