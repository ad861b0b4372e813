// Reads the values of one field, which may be a whole row, from its columns. Errors go to the PageSource.
#pragma once
#include <span>
#include <string>
#include <vector>

#include "codecs/parquet/chunk_reader.h"
#include "codecs/parquet/typed_value.h"

namespace rs::codecs {
class FieldReader {
 public:
  // The field does not lie within a list or a map. `within` leads from its value to the one that is wanted.
  FieldReader(PageSource* source, Field field, const JsonPath& within);
  FieldReader(const FieldReader&) = delete;
  const Field& field() const { return field_; }
  bool is_flat() const { return is_flat_; }  // True if the values of a single column are wanted as they are.

  void open(const GroupMetadata& group);
  void skip_rows(uint64_t rows);
  void expect_end();

  void print_row(std::string* text);                        // Appends the next value as JSON.
  size_t read_row(rows::Value* value, rows::Arena* arena);  // Returns the size of its text in the arena.

  // For a flat field: how many values read_flat() can return next. It is at least 1 unless there is an error.
  size_t flat_rows_at_hand();
  void read_flat(std::span<rows::Value> values, rows::Arena* arena);

 private:
  void add_columns(Field* field);
  ChunkReader& column(size_t number) { return columns_[number - field_.first_column]; }
  void disagree() { source_.fail("its columns do not form whole rows"); }
  bool is_too_long() const;
  int definition(size_t number);
  void skip(const Field& field, int level, const char* text);
  void print(const Field& field);
  void print_leaf(const Field& field);
  void print_entries(const Field& field, int level);
  void print_key(const Field& key);

  PageSource& source_;
  Field field_;  // The name of each member is replaced by the JSON text that precedes its value.
  const bool is_flat_;
  std::vector<ChunkReader> columns_;
  std::string* text_ = nullptr;  // These two are valid during print_row().
  size_t row_begin_ = 0;

  ValueMaker maker_;
  std::string json_;
  rows::Column dictionary_;  // It is converted when a flat field first needs it.
  rows::Arena dictionary_texts_;
  size_t longest_entry_ = 0;
};
}  // namespace rs::codecs
