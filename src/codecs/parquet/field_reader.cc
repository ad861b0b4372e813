#include "codecs/parquet/field_reader.h"

#include <algorithm>
#include <cstring>
#include <type_traits>
#include <utility>

#include "base/check.h"
#include "codecs/parquet/print_value.h"
#include "format/line_limit.h"
#include "format/text/byte_vector.h"
#include "rows/value/convert.h"

namespace rs::codecs {
namespace {
constexpr char kRowTooLong[] = "a row has more than 16 MiB";

bool has_overlong_value(const PlainValues& values) {
  return std::ranges::any_of(values.bytes,
                             [](std::string_view bytes) { return bytes.size() > kLargestLineLimitBytes; });
}

// Sets each mark to 1 if its level is not this one, and otherwise to 0.
void mark_other_levels(std::span<const uint8_t> levels, uint8_t level, uint8_t* marks) {
  size_t at = 0;
  for (; at + sizeof(ByteVector) <= levels.size(); at += sizeof(ByteVector)) {
    const auto differs =
        (load_bytes(reinterpret_cast<const char*>(levels.data() + at)) != each_byte(static_cast<char>(level))) & 1;
    std::memcpy(marks + at, &differs, sizeof differs);
  }
  for (; at < levels.size(); ++at) marks[at] = levels[at] != level ? 1 : 0;
}
}  // namespace

FieldReader::FieldReader(PageSource* source, Field field, const JsonPath& within)
    : source_(*source),
      field_(std::move(field)),
      is_flat_(field_.leaf != nullptr && within.empty()),
      maker_(within),
      form_(is_flat_ ? word_form_of(*field_.leaf) : rows::WordForm()) {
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
  longest_entry_ = 0;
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

size_t FieldReader::read_row(size_t row, rows::Arena* arena) {
  json_.clear();
  print_row(&json_);
  rows::room_in(&values_, row + 1)[row] = maker_.of_json(json_, arena);
  return json_.size();
}

size_t FieldReader::flat_rows_at_hand() {
  RS_CHECK(is_flat_ && columns_.size() == 1, "a flat field has one column");
  constexpr size_t kBatchTextBytes = size_t{1} << 20;  // A dictionary can repeat a long text for each row.
  ChunkReader& reader = columns_[0];
  if (definition(field_.first_column) < 0) return 0;
  if (!reader.is_indexed) return reader.left_in_page();
  if (longest_entry_ == 0) convert_dictionary();
  return std::min(reader.left_in_page(), kBatchTextBytes / longest_entry_ + 1);
}

void FieldReader::convert_dictionary() {
  const PlainValues& entries = columns_[0].dictionary;
  longest_entry_ = 1;
  for (const std::string_view bytes : entries.bytes) longest_entry_ = std::max(longest_entry_, bytes.size());
  if (has_overlong_value(entries)) source_.fail(kRowTooLong);
  if (!source_.status.ok()) return;
  dictionary_.reset(entries.size() + 1);
  maker_.convert(*field_.leaf, entries, 0, std::span(dictionary_.values).first(entries.size()), &dictionary_.texts);
  dictionary_.values.back() = rows::Value();
  dictionary_words_.assign(form_.type != rows::WordType::kNone ? entries.size() + 1 : 0, 0);
  if (!dictionary_words_.empty() &&
      !read_words(*field_.leaf, entries, 0, std::span(dictionary_words_).first(entries.size())))
    dictionary_words_.clear();
}

// Marks the rows that are null, and puts the others into `codes_` or `present_` without gaps. Returns their number.
size_t FieldReader::collect_present(size_t rows) {
  ChunkReader& reader = columns_[0];
  RS_CHECK(rows <= reader.left_in_page(), "all values come from one page");
  const auto defined = static_cast<uint8_t>(field_.defined);
  codes_.clear();
  present_.numbers.clear();
  present_.bytes.clear();
  nulls_.assign(rows, 0);
  for (size_t row = 0; row < rows && reader.has_entry();) {
    const size_t count = std::min(rows - row, reader.entries - reader.entry);
    const size_t present = reader.values_among(count);
    if (present < count) mark_other_levels({&reader.definitions[reader.entry], count}, defined, &nulls_[row]);
    const auto append = [first = reader.value, present](const auto& from, auto* to) {
      if (!from.empty()) to->insert(to->end(), from.data() + first, from.data() + first + present);
    };
    if (reader.is_indexed) {
      append(reader.indexes, &codes_);
    } else if (!has_overlong_value(reader.plain) || source_.fail(kRowTooLong)) {
      append(reader.plain.numbers, &present_.numbers);
      append(reader.plain.bytes, &present_.bytes);
    }
    reader.value += present;
    reader.entry += count;
    row += count;
  }
  return codes_.size() + present_.size();
}

// Returns the first `present` elements in the rows that are not null.
template <class Element>
const Element* FieldReader::spread(std::vector<Element>* elements, size_t present, Element for_null,
                                   std::vector<Element>* result) const {
  const size_t rows = nulls_.size();
  if (present == rows) return elements->data();
  const Element* from = rows::room_in(elements, present + 1);
  Element* const to = rows::room_in(result, rows);
  const uint8_t* const nulls = nulls_.data();
  for (size_t row = 0; row < rows; ++row) {  // Nulls cannot be predicted, so numbers take no branch on them.
    if constexpr (std::is_integral_v<Element>) {
      const Element mask = Element{nulls[row]} - 1;
      to[row] = (*from & mask) | (for_null & ~mask);
    } else {
      to[row] = nulls[row] != 0 ? for_null : *from;
    }
    from += 1 - nulls[row];
  }
  return to;
}

rows::Vector FieldReader::read_flat(size_t rows, rows::Arena* arena) {
  const size_t present = collect_present(rows);
  if (!source_.status.ok()) return {};
  const uint8_t* const nulls = present < rows ? nulls_.data() : nullptr;
  if (columns_[0].is_indexed) {
    const uint32_t* const codes =
        spread(&codes_, present, static_cast<uint32_t>(dictionary_.values.size() - 1), &spread_codes_);
    if (dictionary_words_.empty()) return {.dictionary = &dictionary_, .codes = codes};
    int64_t* const words = rows::room_in(&words_, rows);
    const int64_t* const entries = dictionary_words_.data();
    for (size_t row = 0; row < rows; ++row) words[row] = entries[codes[row]];
    return {.form = form_, .words = words, .nulls = nulls, .dictionary = &dictionary_, .codes = codes};
  }
  if (form_.type != rows::WordType::kNone &&
      read_words(*field_.leaf, present_, 0, {rows::room_in(&words_, rows), present}))
    return {.form = form_, .words = spread(&words_, present, int64_t{0}, &spread_words_), .nulls = nulls};
  maker_.convert(*field_.leaf, present_, 0, {rows::room_in(&values_, rows), present}, arena);
  return {.values = spread(&values_, present, rows::Value(), &spread_values_)};
}
}  // namespace rs::codecs
