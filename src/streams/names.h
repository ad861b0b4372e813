// The names and ids of the HyDFS files that hold a stream (docs/internals/formats/stream.md).
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/uuid.h"
#include "hydfs/types.h"

namespace rs::streams {
constexpr std::string_view kDefinitionFolder = ".streams/";
constexpr std::string_view kDataFolder = ".stream-data/";

struct Identity {
  std::string name;
  Uuid id;  // Also the id of the definition file.
  hydfs::GroupId group;
};

// The lines of one journal, or of the segment that replaces it.
struct Bounds {
  uint64_t first = 0, end = 0;
  uint64_t first_line = 0, end_line = 0;
  int64_t oldest_ns = 0, newest_ns = 0;  // Append times; zero if there are no lines.
  uint64_t bytes() const { return end - first; }
  bool operator==(const Bounds&) const = default;
};

// What the name of a file below kDataFolder says.
struct DataName {
  Uuid stream;
  uint64_t number = 0;                 // Of the journal, from 1.
  std::optional<Bounds> segment = {};  // Empty for a journal.
  bool operator==(const DataName&) const = default;
};

std::string definition_name(std::string_view stream);
std::string data_prefix(const Uuid& stream);
// Ends with the lowest salt that places the file in `group`.
std::string data_name(const DataName& name, hydfs::GroupId group);
std::optional<DataName> parse_data_name(std::string_view name);
Uuid journal_id(const Uuid& stream, uint64_t number);  // S4

Status missing_stream(const std::string& name);  // kStreamMissing
}  // namespace rs::streams
