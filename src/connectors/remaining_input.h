// Tells whether a source still has the rows that a job has read from it, and whether another spelling of a source reads
// the same data (docs/internals/design/updates.md#jobs-with-weights-or-views). Local files and logs have
// file/input_digest.h and tail/missing_lines.h. Pure.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "connectors/connector.h"
#include "engine/graph.h"

namespace rs {

// What a job would find if it read an input again.
struct RemainingInput {
  std::string missing = {};       // A sentence about the rows that are gone or have changed. It is empty if none are.
  bool has_current_rows = false;  // The input is a table, and lacks only the earlier versions of its rows.
  std::string config = {};        // Unless it is empty, the replay needs this config, which begins at the oldest row.
  bool has_other_files = false;   // The replay must list the files again, as a first start does.
};

// Resolves the source again. If has_retention(), it does so without settings, and therefore finds the oldest offsets.
using ResolveAgain = std::function<StatusOr<ResolvedSource>()>;
bool has_retention(const SourceAddress& source);
bool has_history(const SourceBinding& source);  // See SplitEnumerator::history_config().
// These return the config of a finite source that ends at these offsets, one for each partition.
StatusOr<std::string> topic_config_until(const std::string& config, const std::vector<int64_t>& ends);
std::string stream_config_until(const std::string& config, const std::vector<uint64_t>& ends);

// `first` is what the source resolved to when the job began to read it. REQUIRES: source.on_cluster().
StatusOr<RemainingInput> remaining_input(const SourceAddress& source, const ResolvedSource& first,
                                         const ResolveAgain& resolve);

// True if adding or removing NAME=VALUE changes neither the rows that were read nor the meaning of a position.
bool is_harmless_setting(std::string_view setting);
// Returns `config` with the harmless settings and the brokers of `source`, or nothing if those have other topics.
StatusOr<std::optional<std::string>> respelled_config(const SourceAddress& source, const std::string& config,
                                                      const ResolveAgain& resolve);
// Returns `config` with the address and the harmless settings of `respelled`. It keeps what the planner has added, such
// as the layout of a table.
std::string respelled_like(const std::string& respelled, const std::string& config);

}  // namespace rs
