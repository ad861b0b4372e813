// The descriptors of sources and sinks. Each folder of this module defines its own, and connectors.def lists them. The
// parser, job files, help, completion, --plan, `run` and `submit` learn everything about a connector from here.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/resolver.h"
#include "connectors/storage_client.h"
#include "engine/sink.h"
#include "engine/source/source.h"

namespace rs {
// A path or name of a source. In a pattern `*`, `?` and `[..]` match within one component of the path, and a
// backslash makes the next byte literal; what was quoted in the job arrives that way.
struct PathPattern {
  std::string text;
  bool glob = false;  // If false, `text` is the path itself.
  bool operator==(const PathPattern&) const = default;
};
using Settings = std::map<std::string, std::string>;  // The words NAME=VALUE after a source or sink, as typed.

struct SourceConnector;
struct SinkConnector;
struct ExternalSource;
struct ExternalSink;

// A source as the job names it.
struct SourceAddress {
  std::string scheme = "stdin";
  std::vector<PathPattern> paths = {};
  Settings settings = {};
  const SourceConnector& connector() const;
  bool unbounded() const;
  bool is_stdin() const { return scheme == "stdin"; }
  bool on_cluster() const;  // A job on a cluster can read it in place: it is in the cluster, external or generated.
  bool is_view() const { return scheme == kViewScheme; }
  bool is_external() const;
  bool is_generated() const;
};

// A sink as the job names it.
struct SinkAddress {
  std::string scheme = "stdout";
  std::string path = {};
  Settings settings = {};
  std::string partitions = {};  // What follows `path` and a slash if the output is partitioned, such as "{day}/".
  const SinkConnector& connector() const;
  bool is_stdout() const { return scheme == "stdout"; }
  bool is_local_file() const;
  bool is_view() const { return scheme == kViewScheme; }
  bool takes_changes() const { return is_view() || settings.contains("changes"); }  // It needs rows with weights.
  bool on_cluster() const;                                                          // See SourceAddress.
  bool is_external() const;
};

enum class Location {
  kStandardStream,
  kLocal,     // Paths of the machine on which the command runs.
  kCluster,   // Names that the storage protocol reaches, from `run` and from `submit`.
  kExternal,  // URLs of other systems (external/external.h). The name or path is what follows the colon: "//HOST/PATH".
  kGenerated,  // Nowhere: the source task computes the lines (range/, sample/), or gets them from clients (table/).
  kJob,        // In a task of the job itself. Only the sink view: has it.
};

struct Setting {
  std::string_view name, values, summary;  // For help: "from", "oldest|latest|TIME", "where to start".
  Status (*check)(std::string_view value) = nullptr;
};

// A local file that a source reads.
struct InputPath {
  std::string path;  // As the user gave it, with the pattern replaced.
  io::FileStat stat;
  bool packed = false;  // It is compressed, so it is read from its start.
};

// What a source in the cluster resolves to. A job keeps it, so every restart reads the same input.
struct ResolvedSource {
  std::vector<InputFile> files = {};
  std::string config = {};
  uint64_t bytes = 0;  // Of a finite input, for progress.
};

struct SourceConnector {
  enum class Names { kNone, kOne, kSeveral };
  std::string_view scheme;             // Without the last colon: "file", "tail:hydfs".
  std::string_view argument, summary;  // For help: "PATH", and what the source does.
  Location location = Location::kLocal;
  Names names = Names::kSeveral;
  bool patterns = false;      // Its paths may hold `*`, `?` and `[..]`.
  bool parallel = true;       // Several tasks can read it. Otherwise the pacer reads all of it.
  bool repeatable = true;     // A recorded split can be read again, so a local sink need not log its bytes (E12a).
  bool partitioned = false;   // Each source task reads its own partitions, also with clocks (SourceTraits).
  bool has_messages = false;  // Each record is a message of its own, and not a part of a file.
  bool gives_rows = false;    // It is a table without `json:` in front, and its lines are messages (changes.h).
  bool names_logs = true;     // Its partitions are files or logs whose names a sink may keep.
  std::span<const Setting> settings = {};
  Status (*check_name)(std::string_view name) = nullptr;  // Null: the parser accepts any name.
  bool (*is_endless)(const SourceAddress&) = nullptr;     // Null: it always ends.
  // True if the source would read what the job writes to this sink. Null: never. Local files: file/output.h.
  bool (*reads)(const SourceAddress&, const SinkAddress&) = nullptr;

  // A local source has `list`, and one in the cluster has `resolve`. Both run when a job first starts. A generated
  // source has a `resolve` that does not use its resolver.
  StatusOr<std::vector<InputPath>> (*list)(const SourceAddress&, io::Directory&) = nullptr;
  StatusOr<ResolvedSource> (*resolve)(const SourceAddress&, Resolver*) = nullptr;
  // `storage` is null unless the source is in the cluster.
  std::unique_ptr<Source> (*open)(const SourceContext&, StorageClient* storage) = nullptr;
  const ExternalSource* external = nullptr;  // An external source has this instead of the three functions above.
};

// What a sink with tokens is opened with (SinkStore::open). Everything outlives the sink.
struct SinkContext {
  const SinkSpecPhysical& spec;
  StorageClient* storage = nullptr;
  storage::WriterId writer = {};
  std::string label = {};  // Names the job to the readers of a stream.
  bool temporary = false;  // The job has no state, so nobody will ask for its token again.
  std::string* last_token = nullptr;
  std::function<void()> woken = nullptr;
  io::Clock* clock = nullptr;  // A sink of results in event time needs it.
};

struct SinkConnector {
  std::string_view scheme, argument, summary;
  Location location = Location::kLocal;
  bool folders = false;  // On a cluster, a name that ends in a slash gives each task of the last stage its own output.
  uint64_t epoch_bytes = UINT64_MAX;  // The most input of one epoch, for a sink that limits the size of a commit.
  bool keeps_logs = false;            // It stores which log each line came from.
  bool takes_rows = false;            // It gets JSON lines and their table shape, without `json:` in front.
  bool partitions = false;            // Of an external sink: its path may be partitioned, as in out/{day}/.
  bool has_messages = false;          // See SourceConnector.
  bool takes_deletions = false;       // It takes lines with signs (TableShape::has_signs).
  bool rejects_rows = false;          // Its server may refuse single rows, which Sink::take_rejected() reports.
  bool sends_requests = false;        // It gets only JSON lines, and may deliver them again after a failure.
  std::span<const Setting> settings = {};
  Status (*check_name)(std::string_view name) = nullptr;

  // The functions of a sink in the cluster, which keeps tokens (E12). A local sink is written by file/sink_task.h.
  // `resolve` creates what is missing when a job first starts, and returns SinkSpecPhysical::config.
  StatusOr<std::string> (*resolve)(const SinkAddress&, Resolver*) = nullptr;
  std::unique_ptr<Sink> (*open)(const SinkContext&) = nullptr;
  // The request that fences a writer for good once its job has ended.
  storage::Request (*close)(const SinkSpecPhysical&, const storage::WriterId&) = nullptr;
  const ExternalSink* external = nullptr;  // An external sink has this instead of the three functions above.
};

std::span<const SourceConnector* const> source_connectors();
std::span<const SinkConnector* const> sink_connectors();
const SourceConnector* find_source(std::string_view scheme);  // Null if there is none.
const SinkConnector* find_sink(std::string_view scheme);

// Fails with kOutputIsInput if the job would read its own output in the cluster.
Status check_no_feedback(const SourceAddress& source, const SinkAddress& sink);
}  // namespace rs
