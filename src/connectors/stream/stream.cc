// The descriptors of `stream:` as a source and as a sink.
#include "base/bytes.h"
#include "base/error.h"
#include "connectors/changes.h"
#include "connectors/registry.h"
#include "connectors/storage_sink.h"
#include "connectors/stream/keyed_sink.h"
#include "connectors/stream/partitioned_source.h"
#include "connectors/stream/shipper.h"
#include "connectors/stream/stream_source.h"
#include "storage/partitions.h"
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

constexpr Setting kStreamSinkSettings[] = {
    {"key", "COLUMNS|none", "what chooses a row's partition (default: `by`)", [](std::string_view) { return Ok(); }},
};

bool follows_stream(const SourceAddress& source) { return !source.settings.contains("until"); }

Status lost_changes(const std::string& name) {
  return make_error(
      ErrorId::kStreamExpired,
      "retention has deleted the first changes in stream:" + name + ", so they do not add up to the table",
      {{"next",
        "let the writer serve the table with submit --serve, and read view:JOB/NAME; "
        "to read only the remaining changes, add from=oldest"}});
}

StatusOr<ResolvedSource> resolve_extent(const SourceAddress& source, Resolver* resolver) {
  const auto from = source.settings.find("from");
  RS_ASSIGN_OR_RETURN(start, storage::parse_start(from == source.settings.end() ? "oldest" : from->second));
  const storage::Target target{.name = source.paths.at(0).text};
  RS_ASSIGN_OR_RETURN(info, resolver->ask<storage::Info>(storage::Stat{target, start.owner_time_ns()}));
  const bool has_changes = change_format_of(source.settings) == ChangeFormat::kWeights;
  std::vector<StreamExtent> extents;
  uint64_t bytes = 0;
  for (const storage::Partition& partition : storage::partitions_of(target, info)) {
    if (has_changes && from == source.settings.end() && partition.info.range.first > 0)
      return lost_changes(target.name);
    StreamExtent& extent = extents.emplace_back(StreamExtent{.id = info.id, .begin = start.offset_in(partition.info)});
    if (!follows_stream(source)) extent.end = partition.info.range.end;
    bytes += extent.end.value_or(extent.begin) - extent.begin;
  }
  return ResolvedSource{.config = extents.size() == 1 ? encode_extent(extents[0]) : encode_extents(extents),
                        .bytes = bytes};
}

StatusOr<std::string> create_stream(const SinkAddress& sink, Resolver* resolver) {
  const storage::Create create{.target = {.name = sink.path, .id = resolver->fresh_id()}, .may_exist = true};
  RS_ASSIGN_OR_RETURN(info, resolver->ask<storage::Info>(create));
  return stream_sink_config(sink, info, resolver->fresh_id());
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
      if (decode_extents(context.graph.source.config).empty()) return std::make_unique<StreamSource>(context, storage);
      return std::make_unique<PartitionedStreamSource>(context, storage);
    },
};

const SinkConnector kStreamSink = {
    .scheme = "stream",
    .argument = "NAME",
    .summary = "appends to a stream on the cluster, creating it if necessary",
    .location = Location::kCluster,
    .epoch_bytes = storage::kMaxAppendBytes / 4,
    .keeps_logs = true,
    .settings = kStreamSinkSettings,
    .check_name = storage::check_stream_name,
    .resolve = create_stream,
    .open = open_stream_sink,
    .close = [](const SinkSpecPhysical& sink, const storage::WriterId& writer) -> storage::Request {
      return storage::CloseWriter{output_stream(sink), writer};
    },
};
}  // namespace rs
