// The settings by which the planner tells the source of a database how its job reads it. Users cannot write them.
#pragma once
#include <cstdint>
#include <string_view>

namespace rs {
// True for the schemes of the sources that read or follow the tables of a database.
inline bool reads_database(std::string_view scheme) { return scheme == "postgres" || scheme == "mysql"; }
}  // namespace rs

namespace rs::postgres {
constexpr char kWithTypes[] = "with types";      // See SourceTable::has_types.
constexpr char kCopiedWhole[] = "copied whole";  // See SourceTable::is_copied_whole.
constexpr char kRowsFor[] = "rows for";          // Its value is the digit of a RowsFor.

// With this one, the rows of a named table describe it even if it has a key (described_rows.h).
constexpr char kAlwaysDescribed[] = "always described";
constexpr char kCopiedExactly[] = "copied exactly";  // See SourceTable::is_copied_exactly.
// The sink of a job that reads Debezium's messages has this one. It is `rows` for Target::gets_base64.
constexpr char kReadsDebezium[] = "reads debezium";
// A sink is opened with this one if all inputs of its job are in PostgreSQL. With one input, it holds that end.
constexpr char kOnlySources[] = "only sources";

// A sink is opened with this one if the only input of its job has events. Its value is that of replay=, or is empty.
constexpr char kEventReplay[] = "event replay";

// Except for the first, each row names its table (described_rows.h). The numbers are stored.
enum class RowsFor : uint8_t { kAnySink, kTables, kTopics, kDirectories, kDebezium };
}  // namespace rs::postgres
