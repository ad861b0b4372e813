// Cuts one columnar file into splits, and reads them. An offset stands for a row: the groups follow each other, and
// each row counts with the average size of its group's rows (docs/internals/formats/plan.md).
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "codecs/codec.h"
#include "connectors/columnar/input_bytes.h"
#include "connectors/columnar/scan_plan.h"
#include "engine/source/source.h"
#include "format/typed_rows.h"

namespace rs::columnar {
class FileScan final : public TypedRows {
 public:
  FileScan(const ScanPlan& plan, const Codec& codec, std::string path, uint32_t number,
           std::unique_ptr<InputBytes> bytes);
  StatusOr<bool> open();  // Returns false while the footer is on its way. Only fetch() and release() may precede it.

  struct Range {
    uint64_t begin = 0, end = 0, rows = 0;
  };
  // Returns the next rows from `offset` on that the job may select. They lie in one group, and take about `bytes` as
  // lines. A group for which a row of totals stands is not divided, and a range may have several of those.
  std::optional<Range> next_range(uint64_t offset, uint64_t bytes, uint64_t most_rows);

  // For a remote file; see SplitReading. A holder has one range at a time.
  using Holder = std::pair<uint64_t, uint64_t>;
  static constexpr Holder kLastRead{0, 0};  // It does not keep the file from being closed.
  bool fetch(Holder holder, uint64_t begin, uint64_t end);
  void release(Holder holder);
  bool is_held() const { return holders_.size() > holders_.count(kLastRead); }

  Status read(const Split& split, SplitReading::Purpose purpose, const SplitReading::Lines& lines);
  uint64_t row_at(uint64_t offset) const;       // The number of the row at the offset of a split, from 1.
  uint64_t row_of_line(uint64_t offset) const;  // The same for the offset of a line in the last block.

  const char* first_line() const override { return block_.data(); }
  const rows::Vector& column(const JsonPath& path) const override;
  std::string json(size_t row) const override;
  StatusOr<std::string> whole_row(size_t row) const override;

 private:
  struct Group {
    uint64_t begin = 0, end = 0, stride = 0, first_row = 0;
    bool has_totals = false;
  };
  size_t group_at(uint64_t offset) const;
  void find_directory_values();
  void find_totals();
  const rows::Value* directory_value(const JsonPath& path) const;  // Returns null if there is none.
  // Returns a value for each path, or nothing unless the footer states all totals that the plan asks for.
  std::optional<rows::Column> totals_of(size_t group, rows::Arena* arena) const;
  bool is_replaced_by_totals(size_t group, uint64_t begin, uint64_t end) const;  // Within this range of offsets.
  void read_totals(size_t group);
  StatusOr<size_t> read_block(size_t group, uint64_t row, uint64_t rows);
  void release_unused();

  const ScanPlan& plan_;
  const Codec& codec_;
  const std::string path_;
  const uint32_t number_;  // Among the files of the source.
  const std::unique_ptr<InputBytes> bytes_;
  const std::unique_ptr<ColumnarFile> file_;
  std::unique_ptr<ColumnarFile> whole_;  // A second reader, for the typed rows that go to a quarantine.
  StatusOr<bool> is_open_ = false;
  std::vector<Group> groups_;
  std::map<Holder, Range> holders_;
  std::map<std::string, rows::Value> directory_values_;  // Only of the columns that the file lacks.
  rows::Arena directory_texts_;

  // These describe the block that was read last.
  std::string block_;
  uint64_t block_offset_ = 0, block_row_ = 0;
  std::vector<rows::Vector> columns_;
  rows::Column totals_;
  mutable size_t next_column_ = 0;  // Programs ask for their columns in order, so the search starts here.
  rows::Arena texts_;
  ColumnarFile::Rows typed_rows_;
  mutable std::vector<std::string> whole_rows_;  // The text of some of them, from index `first_whole_` on.
  mutable size_t first_whole_ = 0;
};
}  // namespace rs::columnar
