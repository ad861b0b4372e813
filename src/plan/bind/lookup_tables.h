// Reads the tables of a job's `lookup` stages. Whoever plans a job first gives each such stage its StageSpec::table.
#pragma once
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/status.h"
#include "io/file.h"
#include "operators/join/lookup/lookup.h"
#include "plan/job.h"
#include "plan/sample/cluster_table.h"

namespace rs {
constexpr size_t kMostLookupBytes = size_t{32} << 20;  // Of the files of one table, after decompression.
constexpr size_t kMostEncodedLookupBytes = 4 * kMostLookupBytes;

bool is_lookup(const StageSpec& stage);
bool is_reloading_lookup(const StageSpec& stage);  // It has reload=.

StatusOr<SourceSpec> lookup_source(const LookupWords& words);
std::string stored_table_name(const LookupWords& words);  // Empty unless the table is one file in HyDFS.
Status check_lookup_file_bytes(const LookupWords& words, uint64_t bytes);

// Where tables may come from, besides local files. Both functions wait.
struct TableServers {
  // Returns the rows of a source that gives_rows as JSON lines, which may have at most so many bytes.
  std::function<StatusOr<std::string>(const SourceSpec&, size_t)> database = nullptr;
  StorageCall cluster = nullptr;  // Set only if a cluster will run the job. A table with reload= must then be there.
};

// Reads each table, and sets StageSpec::reads to its pin. Errors: kLookupTable, and those of a source.
Status read_lookup_tables(io::Directory* files, JobSpec* job, const TableServers& servers = {});

// Reads the table again, with the columns of `first`. Fails if one of them is missing, or if a CSV file ends within a
// line. For a table in HyDFS, `files` has a copy under its name.
StatusOr<LookupTable> read_later_version(const LookupWords& words, const LookupTable& first, uint32_t revision,
                                         io::Directory* files);

// Gives a stage the table that was pinned earlier. Fails with kStateDamaged unless `encoded` has that pin.
Status restore_lookup_table(const std::string& pin, std::string_view encoded, StageSpec* stage);

// On the way to a node, a stage ends with its pin, and its table is a shipped file with this path followed by the pin.
constexpr std::string_view kShippedTablePath = ".rainstorm/table";
using PinnedTables = std::map<std::string, std::string>;  // Encoded tables, by their pins.
// A node decodes a plan in the loop that also answers probes, so large tables would make it look dead. `bytes` is the
// size of all encoded tables of a job. Errors: kLookupTable.
Status check_shipped_table_bytes(size_t bytes);
Status give_shipped_tables(const PinnedTables& tables, JobSpec* job);  // kLookupTable if one is missing.

constexpr size_t kMostTappedLookupBytes = size_t{256} << 10;
// Each stage after a lookup would repeat its table, so a plan stores its stages for `tap` only if this is true.
inline bool has_small_tables(const PinnedTables& tables) {
  size_t bytes = 0;
  for (const auto& [pin, table] : tables) bytes += table.size();
  return bytes <= kMostTappedLookupBytes;
}
}  // namespace rs
