// Reads the values of one field, which may be a whole row, from its columns. Errors go to the PageSource.
#pragma once
#include <cstdint>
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

  void print_row(std::string* text);  // Appends the next value as JSON.
  // Makes the next value that row of nested_rows(), and returns the size of its text in the arena.
  size_t read_row(size_t row, rows::Arena* arena);
  rows::Vector nested_rows() const { return {.values = values_.data()}; }

  // For a flat field: how many values read_flat() can return next. It is at least 1 unless there is an error.
  size_t flat_rows_at_hand();
  rows::Vector read_flat(size_t rows, rows::Arena* arena);  // The result is valid until the next call of a method.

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
  void convert_dictionary();
  size_t collect_present(size_t rows);
  template <class Element>
  const Element* spread(std::vector<Element>* elements, size_t present, Element for_null,
                        std::vector<Element>* result) const;

  PageSource& source_;
  Field field_;  // The name of each member is replaced by the JSON text that precedes its value.
  const bool is_flat_;
  std::vector<ChunkReader> columns_;
  std::string* text_ = nullptr;  // These two are valid during print_row().
  size_t row_begin_ = 0;

  ValueMaker maker_;
  std::string json_;
  const rows::WordForm form_;
  rows::Dictionary dictionary_;            // It is converted when a flat field first needs it. Its last entry is null.
  std::vector<int64_t> dictionary_words_;  // It is empty unless each entry has a word.
  size_t longest_entry_ = 0;               // It is 0 until the dictionary has been converted.

  // These hold the rows that were read last.
  PlainValues present_;
  std::vector<uint8_t> nulls_;
  std::vector<uint32_t> codes_, spread_codes_;
  std::vector<int64_t> words_, spread_words_;
  rows::Column values_, spread_values_;
};
}  // namespace rs::codecs
