#include "codecs/parquet/field_reader.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "codecs/parquet/print_value.h"
#include "format/line_limit.h"
#include "rows/value/convert.h"

namespace rs::codecs {
namespace {
constexpr char kRowTooLong[] = "a row has more than 16 MiB";

bool has_overlong_value(const PlainValues& values) {
  return std::ranges::any_of(values.bytes,
                             [](std::string_view bytes) { return bytes.size() > kLargestLineLimitBytes; });
}
}  // namespace

FieldReader::FieldReader(PageSource* source, Field field, const JsonPath& within)
    : source_(*source), field_(std::move(field)), is_flat_(field_.leaf != nullptr && within.empty()), maker_(within) {
  RS_CHECK(field_.repeated == 1, "the field occurs once in each row");
  add_columns(&field_);
}

void FieldReader::add_columns(Field* field) {
  if (field->leaf != nullptr) columns_.emplace_back(&source_, *field);
  for (Field& child : field->children) {
    std::string key = &child == field->children.data() ? "{" : ",";
    rows::put_json_string(child.type.name, &key);
    child.type.name = key + ':';
    add_columns(&child);
  }
}

void FieldReader::open(const GroupMetadata& group) {
  RS_CHECK(field_.end_column <= group.chunks.size(), "a row group has each column of the schema");
  for (size_t number = field_.first_column; number < field_.end_column; ++number)
    column(number).open(group.chunks[number]);
  dictionary_.clear();
  dictionary_texts_.clear();
}

void FieldReader::skip_rows(uint64_t rows) {
  for (ChunkReader& reader : columns_) reader.skip_rows(rows);
}

void FieldReader::expect_end() {
  if (std::ranges::any_of(columns_, &ChunkReader::has_entry))
    source_.fail("a column has more values than its row group has rows");
}

bool FieldReader::is_too_long() const { return text_->size() - row_begin_ > kLargestLineLimitBytes; }

void FieldReader::print_row(std::string* text) {
  text_ = text;
  row_begin_ = text->size();
  print(field_);
  if (is_too_long()) source_.fail(kRowTooLong);
}

// Returns -1 after an error.
int FieldReader::definition(size_t number) {
  if (ChunkReader& reader = column(number); reader.has_entry()) return reader.definition();
  disagree();
  return -1;
}

// A null or an empty list has one entry in each of its columns.
void FieldReader::skip(const Field& field, int level, const char* text) {
  for (size_t number = field.first_column; number < field.end_column; ++number) {
    if (definition(number) != level || level < 0) return disagree();
    ++column(number).entry;
  }
  *text_ += text;
}

void FieldReader::print(const Field& field) {
  const int level = definition(field.first_column);
  if (level < field.defined) return skip(field, level, "null");
  if (field.leaf != nullptr) return print_leaf(field);
  if (field.type.kind != Kind::kStruct) return print_entries(field, level);
  for (const Field& member : field.children) {
    *text_ += member.type.name;
    print(member);
  }
  *text_ += '}';
}

void FieldReader::print_leaf(const Field& field) {
  ChunkReader& reader = column(field.first_column);
  const PlainValues& values = reader.is_indexed ? reader.dictionary : reader.plain;
  const size_t index = reader.is_indexed ? reader.indexes[reader.value] : reader.value;
  if (is_too_long() || (!values.bytes.empty() && values.bytes[index].size() > kLargestLineLimitBytes))
    source_.fail(kRowTooLong);
  else
    print_value(*field.leaf, values, index, text_);
  ++reader.value;
  ++reader.entry;
}

void FieldReader::print_entries(const Field& field, int level) {
  const bool is_map = field.type.kind == Kind::kMap;
  if (level == field.defined) return skip(field, level, is_map ? "{}" : "[]");
  ChunkReader& first = column(field.first_column);
  *text_ += is_map ? '{' : '[';
  do {
    if (is_map) print_key(field.children[0]);
    print(field.children.back());
    *text_ += ',';
  } while (source_.status.ok() && !is_too_long() && first.has_entry() && first.repetition() == field.repeated);
  text_->back() = is_map ? '}' : ']';
}

void FieldReader::print_key(const Field& key) {
  const size_t begin = text_->size();
  print(key);
  if ((*text_)[begin] != '"') {
    const std::string spelling = text_->substr(begin);
    text_->resize(begin);
    rows::put_json_string(spelling, text_);
  }
  *text_ += ':';
}

size_t FieldReader::read_row(rows::Value* value, rows::Arena* arena) {
  json_.clear();
  print_row(&json_);
  *value = maker_.of_json(json_, arena);
  return json_.size();
}

size_t FieldReader::flat_rows_at_hand() {
  RS_CHECK(is_flat_ && columns_.size() == 1, "a flat field has one column");
  constexpr size_t kBatchTextBytes = size_t{1} << 20;  // A dictionary can repeat a long text for each row.
  ChunkReader& reader = columns_[0];
  if (definition(field_.first_column) < 0) return 0;
  if (!reader.is_indexed) return reader.left_in_page();
  if (dictionary_.empty()) {
    if (has_overlong_value(reader.dictionary)) source_.fail(kRowTooLong);
    dictionary_.resize(source_.status.ok() ? reader.dictionary.size() : 0);
    maker_.convert(*field_.leaf, reader.dictionary, 0, dictionary_, &dictionary_texts_);
    longest_entry_ = 1;
    for (const std::string_view bytes : reader.dictionary.bytes)
      longest_entry_ = std::max(longest_entry_, bytes.size());
  }
  return std::min(reader.left_in_page(), kBatchTextBytes / longest_entry_ + 1);
}

// The values that are not null are put at the front first, and are then moved to their rows from the back.
void FieldReader::read_flat(std::span<rows::Value> values, rows::Arena* arena) {
  ChunkReader& reader = columns_[0];
  RS_CHECK(values.size() <= reader.left_in_page(), "all values come from one page");
  const auto defined = static_cast<uint32_t>(field_.defined);
  while (!values.empty() && reader.has_entry()) {
    const size_t count = std::min(values.size(), reader.entries - reader.entry);
    const uint32_t* const levels = reader.is_dense ? nullptr : &reader.definitions[reader.entry];
    size_t present = reader.is_dense ? count : std::count(levels, levels + count, defined);
    rows::Value* const to = values.data();
    if (reader.is_indexed) {
      const rows::Value* const entries = dictionary_.data();
      const uint32_t* const indexes = reader.indexes.data() + reader.value;
      for (size_t i = 0; i < present; ++i) to[i] = entries[indexes[i]];
    } else if (!has_overlong_value(reader.plain) || source_.fail(kRowTooLong)) {
      maker_.convert(*field_.leaf, reader.plain, reader.value, values.first(present), arena);
    }
    reader.value += present;
    reader.entry += count;
    for (size_t row = count; row > present; --row)
      to[row - 1] = levels[row - 1] == defined ? to[--present] : rows::Value();
    values = values.subspan(count);
  }
}
}  // namespace rs::codecs
