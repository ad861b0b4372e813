// Output that is partitioned by columns or by time (docs/guides/partitions.md). The last stage puts the partition
// before each line, as "/2026-03-01/NO/" and one separating byte. The sink removes it again, and appends the rest of
// the line to the one file of that directory.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/status.h"
#include "format/packer.h"

namespace rs {
constexpr std::string_view kPartitionFiles[] = {"part-00001.jsonl", "part-00001.csv", "part-00001.txt"};

// The content of SinkSpecPhysical::partitioning.
struct Partitioning {
  std::string file_name;             // One of kPartitionFiles, with .gz or .zst if the files are compressed.
  std::string header = {};           // Each file starts with it.
  bool restores_line_feeds = false;  // kCellBreak stands for a line feed.
  bool replaces_all = false;         // A job without a state also removes the partitions that it has no rows for.
};
std::string encode_partitioning(const Partitioning& partitioning);
StatusOr<Partitioning> decode_partitioning(std::string_view bytes);  // Errors: kStateDamaged.
Packing packing_of_partitions(std::string_view partitioning);        // Takes the encoded form.

// The value of SinkAddress::partitions for a directory of Parquet files that is not divided any further.
constexpr std::string_view kSinglePartition = "./";

// A local directory has any number of container files, each named after its first epoch: part-0000000017.parquet.
std::string parquet_part_name(uint64_t epoch, std::string_view extension);
bool is_parquet_part(std::string_view name);

// True if `path` is that of a partition's file in the output whose directory is its first `root` bytes. A compressed
// file is one only if the name of a directory asks for that, since users compress old partitions themselves.
bool is_partition_file(std::string_view path, size_t root);
// True for the bytes that the name of a partition may contain. All others are escaped as %XX.
bool is_partition_byte(char c);

// Sorts lines into their partitions, and keeps their order within each.
class PartitionedLines {
 public:
  using Files = std::map<std::string, std::string, std::less<>>;  // By path below the output, with a leading slash.

  explicit PartitionedLines(Partitioning partitioning) : partitioning_(std::move(partitioning)) {}
  Status add(std::string_view text);  // A line may continue in the next call.
  size_t bytes() const { return bytes_; }
  Files take();  // The complete lines so far.
  // The same with a member for the lines of each file, and one for the header (docs/internals/formats/task-log.md).
  std::string take_packed(Packer* packer);
  // Takes results of take_packed(). take() and header() then return their members.
  Status add_packed(std::string_view packed);
  const std::string& header() const { return partitioning_.header; }

 private:
  void add_line(std::string_view line);

  Partitioning partitioning_;
  Files files_;
  std::string partition_;        // Of the last line.
  std::string* last_ = nullptr;  // Its entry in files_.
  std::string unfinished_;
  size_t bytes_ = 0;
};
}  // namespace rs
