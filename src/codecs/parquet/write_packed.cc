#include "codecs/parquet/write_packed.h"

#include <algorithm>
#include <bit>
#include <cstdint>

#include "rows/parquet/packed_row.h"

namespace rs::codecs {
namespace {
Status malformed_row() { return absl::InvalidArgumentError("a staged row does not have the columns of the file"); }

// The column with index i gets the slot i + 1, which is also its position.
rows::Program reader_of_packed_rows(const DataType& columns) {
  const auto width = static_cast<uint32_t>(columns.children.size() + 1);
  rows::Parse parse{.format = {.kind = rows::InputFormat::Kind::kTyped, .width = width}};
  for (uint32_t position = 1; position < width; ++position)
    parse.columns.push_back({.position = position, .slot = position});
  return {width, {parse}};
}

void add_word(bool is_double, int64_t word, ColumnBatch* to) {
  if (is_double)
    to->reals.push_back(std::bit_cast<double>(word));
  else
    to->integers.push_back(word);
}
}  // namespace

PackedWriter::PackedWriter(const DataType& columns, std::vector<ColumnBatch>* to)
    : columns_(columns), batches_(*to), program_(reader_of_packed_rows(columns)), runner_(program_) {}

Status PackedWriter::add(std::string_view row) {
  constexpr size_t kMostHeldBytes = size_t{64} << 10;
  rows_.append(row).push_back('\n');
  return rows_.size() < kMostHeldBytes ? Ok() : flush();
}

Status PackedWriter::flush() {
  if (rows_.empty()) return Ok();
  if (!std::ranges::all_of(columns_.children, rows::has_packed_form)) return malformed_row();
  RS_RETURN_IF_ERROR(runner_.add(rows_, *this));
  RS_RETURN_IF_ERROR(runner_.flush(*this));
  rows_.clear();
  return Ok();
}

Status PackedWriter::take(const rows::RowBatch& batch) {
  for (rows::Slot slot = 1; slot < program_.slots; ++slot) {
    ColumnBatch& to = batches_[slot - 1];
    const DataType::Kind kind = columns_.children[slot - 1].kind;
    const bool is_text = kind == DataType::Kind::kText, is_double = kind == DataType::Kind::kDouble;
    const size_t first = to.definitions.size();
    to.definitions.resize(first + batch.rows.size());
    int16_t* definition = &to.definitions[first];
    if (const rows::Vector vector = batch.slots.vector(slot); !is_text && vector.has_words()) {
      for (const uint32_t row : batch.rows) {
        *definition++ = vector.has_null_word(row) ? 0 : 1;
        if (!vector.has_null_word(row)) add_word(is_double, vector.words[row], &to);
      }
      continue;
    }
    const rows::Column& values = batch.slots[slot];
    for (const uint32_t row : batch.rows) {
      const rows::Value& value = values[row];
      *definition++ = value.is_null() ? 0 : 1;
      if (value.is_null()) continue;
      if (value.type != (is_text ? rows::Type::kText : rows::Type::kInteger)) return malformed_row();
      is_text ? to.add_bytes(value.text()) : add_word(is_double, value.integer, &to);
    }
  }
  return Ok();
}

Status PackedWriter::refuse(std::string_view /*line*/, const Status& /*why*/) { return malformed_row(); }
}  // namespace rs::codecs
