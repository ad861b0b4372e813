// Revisions of the rules by which jobs are planned. A job keeps the revision with which it first started, also in an
// update, because its replays and its stored state depend on it (docs/formats/plan.md).
#pragma once
#include <cstdint>

namespace rs {
// From this revision on, partitions keep their clocks through all stages, a pause moves time only as far as needed, and
// ambiguous times are refused.
constexpr uint32_t kTimeRevision = 1;
// From this revision on, all sources treat formats alike, and columnar files are read by rows and columns.
constexpr uint32_t kFormatRevision = 1;
// From this revision on, rows carry weights wherever later stages must see them change.
constexpr uint32_t kChangesRevision = 2;
// From this revision on, an operator holds its watermark back by as much as it can delay a row, and a declared
// watermark is the only event time of its table.
constexpr uint32_t kWatermarkRevision = 3;
// From this revision on, the columns of Parquet and Avro keep the order that they have in the file.
constexpr uint32_t kColumnOrderRevision = 3;
// From this revision on, a sink compresses a file whose name ends in .gz or .zst.
constexpr uint32_t kCompressionRevision = 3;
constexpr uint32_t kCurrentRevision = 3;
}  // namespace rs
