// `hydfs:` as a finite source and as a sink, and their descriptors.
#include <algorithm>
#include <deque>
#include <map>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/columnar/columnar_source.h"
#include "connectors/file/file_source.h"
#include "connectors/hydfs/lookup.h"
#include "connectors/hydfs/ordered_files.h"
#include "connectors/hydfs/remote_files.h"
#include "connectors/partitioned/partitioned_sink.h"
#include "connectors/registry.h"
#include "connectors/storage_sink.h"
#include "format/packer.h"

namespace rs {
namespace {
constexpr uint64_t kWindowBytes = uint64_t{1} << 20;  // Under a rate a file is fetched in windows of this size.

class HydfsSource final : public FileSource {
 public:
  HydfsSource(const SourceContext& context, std::unique_ptr<RemoteFiles> files,
              std::unique_ptr<StorageClient> own_client = nullptr)
      : FileSource(context.graph, files.get(), context.sequential),
        inputs_(context.graph.files),
        own_client_(std::move(own_client)),
        files_(std::move(files)),
        most_windows_(clock_of_input(context.graph) == nullptr ? 2 : 16) {}

  SourceTraits traits() const override { return {.sequential = FileSource::traits().sequential, .remote = true}; }

  // A split needs the byte before it, and the entries of an uploaded file are verified whole. So splits end one byte
  // after an entry.
  StatusOr<Offer> poll(const Demand& demand) override {
    constexpr uint64_t kEntryBytes = storage::kMaxTextBytes;
    Demand aligned = demand;
    if (demand.bytes >= kEntryBytes)
      aligned.bytes += (kEntryBytes - (next_begin_ + demand.bytes - 1) % kEntryBytes) % kEntryBytes;
    RS_ASSIGN_OR_RETURN(offer, FileSource::poll(aligned));
    if (offer.kind == Offer::Kind::kSplit) next_begin_ = offer.end < inputs_[offer.file].at_start.size ? offer.end : 0;
    return offer;
  }

  bool fetch(const Split& split) override { return files_->ready(split.file, split.begin, split.end); }
  // A direct read ahead of its turn would only push the current split out of the processor's cache.
  void prefetch(const Split& split) override {
    if (!files_->reads_directly(split.file)) fetch(split);
  }
  void release(const Split& split) override { files_->release(split.file, split.begin, split.end); }

 private:
  // The next window is requested before it is needed. The first one starts where a restart continues, which may be
  // inside a line.
  bool fetch_ahead(uint32_t file, uint64_t offset) override {
    const uint64_t size = inputs_[file].at_start.size, begin = offset - offset % kWindowBytes;
    const auto window = [&](uint64_t first) { return Split{0, file, first, std::min(first + kWindowBytes, size)}; };
    const bool ready = hold(window(begin));
    if (offset > 0 && begin + kWindowBytes < size) hold(window(begin + kWindowBytes));
    return ready;
  }

  bool hold(const Split& window) {
    std::erase(windows_, window);
    windows_.push_back(window);
    if (windows_.size() > most_windows_) {
      release(windows_.front());
      windows_.pop_front();
    }
    return fetch(window);
  }

  const std::vector<InputFile>& inputs_;
  const std::unique_ptr<StorageClient> own_client_;  // Null if the client belongs to the process.
  const std::unique_ptr<RemoteFiles> files_;
  const size_t most_windows_;  // With clocks several files take turns.
  uint64_t next_begin_ = 0;    // Of the next split, unless the task has restarted or follows clocks.
  std::deque<Split> windows_;  // Those that are held, the most recent one last.
};

// A file that is named twice may grow between the two lookups. It is read twice as it was at the first.
StatusOr<ResolvedSource> resolve_files(const SourceAddress& source, Resolver* resolver) {
  ResolvedSource resolved;
  std::map<std::string, storage::FileChange> first;
  for (const PathPattern& path : source.paths) {
    RS_ASSIGN_OR_RETURN(found, look_up_files(path.text, resolver));
    drop_leftovers(path.text, &found);
    if (found.empty()) return no_such_input(path.text);
    for (const storage::FileChange& each : found) {
      const storage::FileChange& file = first.try_emplace(each.name, each).first->second;
      resolved.files.push_back(
          {.path = file.name, .at_start = {.type = io::FileStat::Type::kRegular, .size = file.size}, .id = file.id});
      resolved.bytes += file.size;
    }
  }
  return resolved;
}

// The config is the file's id, followed by a newline if the file's last line lacks one. The planner sets
// `compress` if the sink will append members instead of lines.
StatusOr<std::string> resolve_output(const SinkAddress& sink, Resolver* resolver) {
  if (!sink.partitions.empty()) return "";
  storage::Target target{storage::Target::Kind::kFile, sink.path, resolver->fresh_id()};
  RS_ASSIGN_OR_RETURN(file, resolver->ask<storage::Info>(storage::Create{.target = target, .may_exist = true}));
  target.id = file.id;
  std::string config;
  put_uuid(&config, file.id);
  if (file.range.end == 0) return config;
  if (sink.settings.contains("compress")) {
    const auto length = static_cast<uint32_t>(std::min<uint64_t>(file.range.end, kSignatureBytes));
    RS_ASSIGN_OR_RETURN(head, resolver->ask<storage::Bytes>(storage::Read{target, 0, length}));
    if (packing_of(head.text) == packing_of_name(sink.path)) return config;
    return other_packing("hydfs:" + sink.path, packing_of_name(sink.path));
  }
  RS_ASSIGN_OR_RETURN(last, resolver->ask<storage::Bytes>(storage::Read{target, file.range.end - 1, 1}));
  return last.text == "\n" ? config : config + "\n";
}

storage::Target output_file(const SinkSpecPhysical& sink) {
  ByteReader config(sink.config);
  return {storage::Target::Kind::kFile, sink.path, take_uuid(&config)};
}

std::unique_ptr<Sink> open_output(const SinkContext& context) {
  if (!context.spec.partitioning.empty()) return open_partitioned_sink(context);
  RS_CHECK(context.spec.config.size() >= kUuidBytes, "the output was resolved");
  return std::make_unique<StorageSink>(context, output_file(context.spec), context.spec.config.substr(kUuidBytes));
}
}  // namespace

std::unique_ptr<Source> open_remote_files(const SourceContext& context, std::unique_ptr<StorageClient> client) {
  auto files = std::make_unique<RemoteFiles>(context.graph, client.get(), context.woken);
  return std::make_unique<HydfsSource>(context, std::move(files), std::move(client));
}

const SourceConnector kHydfsSource = {
    .scheme = "hydfs",
    .argument = "NAME",
    .summary = "a HyDFS file or, with a trailing slash, all files under that prefix",
    .location = Location::kCluster,
    .settings = kMultilineSettings,
    .resolve = resolve_files,
    .open = [](const SourceContext& context, StorageClient* storage) -> std::unique_ptr<Source> {
      if (!context.graph.source.columnar.empty()) return open_columnar_source(context, storage);
      if (context.graph.source.packed) return open_ordered_files(context, storage);
      return std::make_unique<HydfsSource>(context,
                                           std::make_unique<RemoteFiles>(context.graph, storage, context.woken));
    },
};

const SinkConnector kHydfsSink = {
    .scheme = "hydfs",
    .argument = "NAME",
    .summary = "appends to a HyDFS file, creating it if necessary",
    .location = Location::kCluster,
    .folders = true,
    .resolve = resolve_output,
    .open = open_output,
    .close = [](const SinkSpecPhysical& sink, const storage::WriterId& writer) -> storage::Request {
      return storage::CloseWriter{output_file(sink), writer};
    },
};
}  // namespace rs
