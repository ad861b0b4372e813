// Reads the tables of a job's `lookup` stages. Whoever plans a job first gives each such stage its StageSpec::table.
#pragma once
#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "base/status.h"
#include "io/file.h"
#include "plan/job.h"

namespace rs {
constexpr size_t kMostLookupBytes = size_t{32} << 20;  // Of the files of one table, after decompression.
constexpr size_t kMostEncodedLookupBytes = 4 * kMostLookupBytes;

bool is_lookup(const StageSpec& stage);

// Reads the local files of each table, and sets StageSpec::reads to its pin. Errors: kLookupTable, and those of a
// source.
Status read_lookup_tables(io::Directory* files, JobSpec* job);

// Gives a stage the table that was pinned earlier. Fails with kStateDamaged unless `encoded` has that pin.
Status restore_lookup_table(const std::string& pin, std::string_view encoded, StageSpec* stage);

// On the way to a node, a stage ends with its pin, and its table is a shipped file with this path followed by the pin.
constexpr std::string_view kShippedTablePath = ".rainstorm/table";
using PinnedTables = std::map<std::string, std::string>;  // Encoded tables, by their pins.
// A node decodes a plan in the loop that also answers probes, so large tables would make it look dead. `bytes` is the
// size of all encoded tables of a job. Errors: kLookupTable.
Status check_shipped_table_bytes(size_t bytes);
Status give_shipped_tables(const PinnedTables& tables, JobSpec* job);  // kLookupTable if one is missing.

// Each stage after a lookup would repeat its table, so a plan stores its stages for `tap` only if this is true.
inline bool has_small_tables(const PinnedTables& tables) {
  size_t bytes = 0;
  for (const auto& [pin, table] : tables) bytes += table.size();
  return bytes <= size_t{256} << 10;
}
}  // namespace rs
