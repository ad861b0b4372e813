// Binary rows with weights, which row programs read as vectors. Each column is decoded once for all of them.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "format/typed_rows.h"
#include "rows/formats/binary_row.h"
#include "rows/vector/vector.h"

namespace rs::rows {
class BinaryBlock final : public TypedRows {
 public:
  // `places` are those of the members that the programs parse. The layout must outlive the block.
  BinaryBlock(const RowLayout& layout, const std::vector<size_t>& places);

  void add(std::string_view binary_row, int64_t weight);  // It copies the row.
  bool empty() const { return rows_.empty(); }
  bool is_full() const { return rows_.size() == capacity_ || bytes_ >= kFullBytes; }
  size_t bytes() const { return bytes_; }
  // Makes the vectors, and returns the empty lines that stand for the rows. No row may be added until clear().
  std::string_view finish();
  void clear();

  const char* first_line() const override { return lines_.data(); }
  const Vector& column(const JsonPath& path) const override;
  const Vector* weights() const override { return &weight_vector_; }
  // Both return the typed line with the row's JSON and its weight.
  std::string json(size_t row) const override;
  StatusOr<std::string> whole_row(size_t row) const override { return json(row); }

 private:
  static constexpr size_t kFullBytes = size_t{256} << 10;
  // Each row has a tag, and a word or a value according to it.
  struct Member {
    std::vector<uint8_t> tags = {}, nulls = {};
    std::vector<int64_t> words = {};
    Column values = {};
    Vector vector = {};
  };
  void make_room();
  void make_vector(Member* member);

  const RowLayout& layout_;
  const size_t capacity_;
  const std::string lines_;
  std::vector<Member> members_;
  std::vector<Member*> by_place_;  // Null if no program parses that member.
  std::vector<std::string_view> rows_;
  std::vector<int64_t> weights_;
  Vector weight_vector_;
  size_t room_ = 0, bytes_ = 0;
  Arena arena_;
};
}  // namespace rs::rows
