#include "codecs/parquet/read_rows.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "codecs/parquet/fields.h"
#include "codecs/parquet/print_value.h"
#include "format/line_limit.h"
#include "rows/value/convert.h"

namespace rs::codecs {
namespace {
constexpr size_t kOutputBytes = size_t{256} << 10;

// Replaces the name of each member by the JSON text that precedes its value.
void prepare_keys(Field* field) {
  for (Field& child : field->children) {
    std::string key = &child == field->children.data() ? "{" : ",";
    rows::put_json_string(child.type.name, &key);
    child.type.name = key + ':';
    prepare_keys(&child);
  }
}

class RowAssembler {
 public:
  RowAssembler(ColumnReader* file, Field row) : file_(*file), row_(std::move(row)), cursors_(row_.end_column) {
    prepare_keys(&row_);
  }

  Status read_group(size_t group, const Output& output) {
    RS_ASSIGN_OR_RETURN(rows, file_.open_row_group(group));
    for (int64_t row = 0; row < rows; ++row) {
      row_begin_ = text_.size();
      print(row_);
      if (text_.size() - row_begin_ > kLargestLineLimitBytes) return absl::DataLossError("a row has more than 16 MiB");
      RS_RETURN_IF_ERROR(status_);
      text_ += '\n';
      if (text_.size() >= kOutputBytes) RS_RETURN_IF_ERROR(flush(output));
    }
    for (size_t column = 0; column < cursors_.size(); ++column)
      if (has_entry(column)) return absl::DataLossError("a column has more values than its row group has rows");
    RS_RETURN_IF_ERROR(status_);
    return flush(output);
  }

 private:
  struct Cursor {
    ColumnBatch batch;
    size_t entry = 0, value = 0;
  };

  Status flush(const Output& output) {
    if (!text_.empty()) RS_RETURN_IF_ERROR(output(text_));
    text_.clear();
    return Ok();
  }

  bool has_entry(size_t column) {
    Cursor& cursor = cursors_[column];
    if (cursor.entry < cursor.batch.definitions.size()) return true;
    cursor.batch.clear();
    cursor.entry = cursor.value = 0;
    if (status_.ok()) status_ = file_.read(column, &cursor.batch);
    RS_CHECK(!status_.ok() || cursor.batch.definitions.size() == cursor.batch.repetitions.size(),
             "an entry has two levels");
    if (!status_.ok()) cursor.batch.clear();
    return !cursor.batch.definitions.empty();
  }

  void disagree() { status_.Update(absl::DataLossError("its columns do not form whole rows")); }

  // Returns -1 after an error.
  int definition(size_t column) {
    if (has_entry(column)) return cursors_[column].batch.definitions[cursors_[column].entry];
    disagree();
    return -1;
  }

  // A null or an empty list has one entry in each of its columns.
  void skip(const Field& field, int level, const char* text) {
    for (size_t column = field.first_column; column < field.end_column; ++column) {
      if (definition(column) != level || level < 0) return disagree();
      ++cursors_[column].entry;
    }
    text_ += text;
  }

  void print(const Field& field) {
    const int level = definition(field.first_column);
    if (level < field.defined) return skip(field, level, "null");
    if (field.leaf != nullptr) return print_leaf(field);
    if (field.type.kind != Kind::kStruct) return print_entries(field, level);
    for (const Field& member : field.children) {
      text_ += member.type.name;
      print(member);
    }
    text_ += '}';
  }

  void print_leaf(const Field& field) {
    Cursor& cursor = cursors_[field.first_column];
    if (cursor.value >= std::max(cursor.batch.integers.size(), cursor.batch.reals.size())) return disagree();
    print_value(*field.leaf, cursor.batch, cursor.value++, &text_);
    ++cursor.entry;
  }

  void print_entries(const Field& field, int level) {
    const bool is_map = field.type.kind == Kind::kMap;
    if (level == field.defined) return skip(field, level, is_map ? "{}" : "[]");
    const Cursor& first = cursors_[field.first_column];
    text_ += is_map ? '{' : '[';
    do {
      if (is_map) print_key(field.children[0]);
      print(field.children.back());
      text_ += ',';
    } while (status_.ok() && text_.size() - row_begin_ <= kLargestLineLimitBytes && has_entry(field.first_column) &&
             first.batch.repetitions[first.entry] == field.repeated);
    text_.back() = is_map ? '}' : ']';
  }

  void print_key(const Field& key) {
    const size_t begin = text_.size();
    print(key);
    if (text_[begin] != '"') {
      const std::string spelling = text_.substr(begin);
      text_.resize(begin);
      rows::put_json_string(spelling, &text_);
    }
    text_ += ':';
  }

  ColumnReader& file_;
  Field row_;
  std::vector<Cursor> cursors_;
  std::string text_;
  size_t row_begin_ = 0;
  Status status_;
};
}  // namespace

Status read_rows(ColumnReader* file, const Output& output) {
  RS_ASSIGN_OR_RETURN(row, fields_of(file->schema()));
  RowAssembler assembler(file, std::move(row));
  for (size_t group = 0; group < file->row_groups(); ++group) RS_RETURN_IF_ERROR(assembler.read_group(group, output));
  return Ok();
}
}  // namespace rs::codecs
