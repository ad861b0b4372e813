// Tables in the files and streams of a cluster, for `run` and `submit`: how they are sampled, and how a CSV sink gets
// its header.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "format/packing.h"
#include "plan/sample/recognize.h"
#include "storage/protocol.h"

namespace rs {
using StorageCall = std::function<StatusOr<storage::Reply>(storage::Request)>;  // It waits for the reply.

// Returns fewer bytes only if the target ends before `end`.
StatusOr<std::string> read_stored(const storage::Target& target, uint64_t begin, uint64_t end, const StorageCall& call);

StatusOr<Packing> packing_of_stored(const std::string& name, const StorageCall& call);  // By the first bytes of a file.

// The files that the names of a hydfs: or tail:hydfs: source stand for now, in the order in which they are read.
StatusOr<std::vector<InputFile>> list_cluster_files(const SourceSpec& source, const StorageCall& call);
StatusOr<TableSample> sample_cluster_file(const InputFile& file, const StorageCall& call);

// As recognize_table(), for the files with these names. `sample` returns their first bytes as they are stored.
StatusOr<SourceTable> recognize_in_place(const JobSpec& job, std::span<const std::string> names,
                                         const std::function<StatusOr<TableSample>(size_t)>& sample,
                                         const StorageCall& call);
StatusOr<SourceTable> recognize_followed(const JobSpec& job, const std::vector<TableSample>& samples);

StatusOr<SourceTable> recognize_view(const JobSpec& job, const StorageCall& call);  // Of a view: source.

// The samples of a stream: or tail:hydfs: source. Errors: also kTableUnclear if retention has deleted a needed header.
StatusOr<std::vector<TableSample>> sample_live_source(const JobSpec& job, const StorageCall& call);

// Creates the output of a csv: sink, and writes the header unless it is there. A stream may have rows already, but a
// file may not. `fresh_id` is random. Errors: kFileExists, or kBadSink if the stream starts with another line.
// With `continues`, a file may already have rows after that header. `rules` are those of the job.
Status write_cluster_header(const SinkSpec& sink, const std::string& header, Uuid fresh_id, const StorageCall& call,
                            bool continues = false, const Rules& rules = current_rules());
Status table_exists(const std::string& name);  // kFileExists
}  // namespace rs
