// A file from which single columns and ranges of rows can be read. Errors are those of a FileDecoder, and are final.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "codecs/file_codec.h"
#include "format/field_spec.h"
#include "rows/program/value_range.h"
#include "rows/value/arena.h"
#include "rows/vector/vector.h"

namespace rs {
class ColumnarFile {
 public:
  struct Group {
    uint64_t rows = 0;         // It is never zero.
    uint64_t plain_bytes = 0;  // The size of all its columns without compression.
  };
  struct Extent {
    uint64_t begin = 0, end = 0;
    uint64_t plain_bytes = 0;
  };
  struct Rows {  // Consecutive rows of one group.
    size_t group = 0;
    uint64_t first = 0, count = 0;
  };
  struct Totals {                         // Of one column in one group. Each is exact, or absent.
    std::optional<uint64_t> values = {};  // The number of those that are not null.
    rows::Value least = {}, greatest = {};
    bool is_text = false;  // The extremes are those in the order of bytes.
  };
  virtual ~ColumnarFile() = default;

  // JSON's null then differs from SQL's (format/json/json_null.h). REQUIRES: the file is not open yet.
  void keep_json_nulls() { keeps_json_nulls_ = true; }
  // See container_reading.h. REQUIRES: the file is not open yet.
  virtual void set_reading(const std::string& /*word*/) {}
  // Reads the metadata, which all other functions need. Returns false if a read has to wait, and is then called again.
  virtual StatusOr<bool> open() = 0;
  virtual DataType schema() const = 0;
  std::span<const Group> groups() const { return groups_; }
  // What the statistics say about the values at a path. Texts are put into the arena.
  virtual rows::ValueRange range_of(size_t group, const JsonPath& path, rows::Arena* arena) const = 0;
  // The same for a whole column, but its extremes are values that read_values() would give.
  virtual Totals totals_of(size_t /*group*/, const std::string& /*column*/, rows::Arena* /*arena*/) const { return {}; }
  // The number of distinct values at a path, as a dictionary tells it. It is 0 if there is no complete one.
  virtual uint64_t distinct_values(size_t /*group*/, const JsonPath& /*path*/) { return 0; }

  // Chooses the values that read_values() returns. Until then, whole rows are chosen.
  virtual void select(std::span<const JsonPath> paths) = 0;
  // The bytes that hold the chosen values of a group. The next two functions read no others, and cannot wait for
  // them.
  virtual std::vector<Extent> extents(size_t group) const = 0;

  // Each reads at least the first of the rows, and returns how many. That number depends only on the arguments. Moving
  // forwards within a group decodes nothing twice. read_lines() appends JSON Lines, and requires that whole rows are
  // chosen.
  virtual StatusOr<size_t> read_lines(const Rows& rows, std::string* lines) = 0;
  // Sets one vector for each path to the values that parsing those lines would give. They are valid until the next
  // call, or until the arena is cleared.
  virtual StatusOr<size_t> read_values(const Rows& rows, std::span<rows::Vector> columns, rows::Arena* arena) = 0;

 protected:
  std::vector<Group> groups_;
  bool keeps_json_nulls_ = false;
};

// Reads all rows of a columnar file. Unless the file is on a disk, the bytes of one group are held in memory.
std::unique_ptr<FileDecoder> open_columnar_decoder(const FileCodec& codec, io::File* file);

// Fails with kDataLoss if the extents of one group are too large to be held in memory.
Status check_held_size(std::span<const ColumnarFile::Extent> extents);

// Continues to fill `bytes` up to `size` with the file's bytes from `offset` on. Returns false if a read has to wait.
StatusOr<bool> fill_from(io::File& file, uint64_t offset, size_t size, std::string* bytes);
}  // namespace rs
