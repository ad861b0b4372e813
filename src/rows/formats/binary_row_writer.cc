// Writes the binary row that RowLayout::put_binary() would make of the row's JSON. Words are never printed on the way.
#include <cstdlib>

#include "format/json/json_null.h"
#include "format/json/text.h"
#include "rows/formats/binary_row.h"
#include "rows/formats/json_columns_writer.h"
#include "rows/value/spelling.h"
#include "rows/value/times.h"

namespace rs::rows {
namespace {
std::vector<std::string> written_names(const Write& write) {
  std::vector<std::string> names;
  for (const WrittenColumn& column : write.columns) names.push_back(column.name);
  return names;
}

class BinaryObjectWriter final : public FormatStep {
 public:
  explicit BinaryObjectWriter(const Write& write)
      : layout_(written_names(write)), from_(write.objects.at(0)), slot_(write.slot) {}

  void run(std::span<Column> slots, Selected rows, Arena* arena, Refusals*) override {
    for (const uint32_t row : rows) {
      const std::string_view json = slots[from_][row].text();
      const char* const end = layout_.put_binary(json, arena->reserve(RowLayout::most_bytes(json)));
      slots[slot_][row] = Value::of_text(end != nullptr ? arena->commit(end) : json);
    }
  }

 private:
  const RowLayout layout_;
  const Slot from_, slot_;
};

class BinaryColumnsWriter final : public FormatStep {
 public:
  explicit BinaryColumnsWriter(const Write& write) : slot_(write.slot) {
    for (const WrittenColumn& column : write.columns) sources_.push_back({column.slot});
  }

  void run(std::span<Column>, Selected, Arena*, Refusals*) override { RS_CHECK(false, "this step takes vectors"); }

  bool run_on_vectors(Columns* slots, Selected rows, Arena* arena) override {
    for (Source& source : sources_) {
      source.vector = slots->vector(source.slot);
      source.tag = tag_of_words(source.vector, rows);
      if (source.tag == 0) source.values = slots->values_of({&source.slot, 1}, rows)[source.slot].data();
    }
    Value* const lines = slots->writable()[slot_].data();
    for (const uint32_t row : rows) {
      row_.clear();
      row_.push_back(kCompactRow);
      for (const Source& source : sources_) source.tag == 0 ? put_value(source.values[row]) : put_word(source, row);
      lines[row] = Value::of_text(arena->copy(row_.view()));
    }
    return true;
  }

 private:
  struct Source {
    Slot slot = 0;
    uint8_t tag = 0;  // It is 0 if the column is read from its values.
    Vector vector = {};
    const Value* values = nullptr;
  };

  // The text of such a number is short enough for put_token_cell() to make a word of it.
  static bool is_short(__int128 digits, int scale) {
    constexpr int64_t kLimit = 100'000'000'000'000;
    constexpr int kMostScale = 13;
    return digits > -kLimit && digits < kLimit && scale <= kMostScale;
  }

  static uint8_t tag_of_words(const Vector& vector, Selected rows) {
    const WordForm& form = vector.form;
    if (vector.has_times() && form.spell == spell_midnight) return kDateCell;
    if (form.type != WordType::kExact || (form.spell != nullptr && form.spell != spell_integer)) return 0;
    const auto fits = [&](uint32_t row) {
      return vector.has_null_word(row) || is_short(vector.words[row], form.scale);
    };
    return std::ranges::all_of(rows, fits) ? kNumberCell + form.scale : 0;
  }

  template <class Put>
  void put_cell(size_t text_bytes, Put put) {
    char* const begin = row_.room(text_bytes + kMostCellHeadBytes);
    row_.added(static_cast<size_t>(put(begin) - begin));
  }

  void put_word(const Source& source, uint32_t row) {
    if (source.vector.has_null_word(row)) return row_.push_back(static_cast<char>(kNullValueCell));
    const int64_t word = source.vector.words[row];
    put_cell(
        0, [&](char* to) { return put_word_cell(source.tag, source.tag == kDateCell ? word / kDayMicros : word, to); });
  }

  void put_value(const Value& value) {
    if (value.type == Type::kText && copy_if_unescaped(value.text(), row_.room(value.size)))
      return put_cell(value.size, [&](char* to) { return put_string_cell(value.text(), to); });
    const bool is_exact = value.type == Type::kInteger || value.type == Type::kDecimal;
    const int scale = value.type == Type::kDecimal ? value.scale : 0;
    if (is_exact && value.data == nullptr &&
        is_short(value.type == Type::kDecimal ? value.mantissa : value.integer, scale))
      return put_cell(0, [&](char* to) { return put_word_cell(kNumberCell + scale, value.integer, to); });
    put_printed(value);
  }

  // Only a value with too many levels fails the scan.
  [[gnu::noinline]] void put_printed(const Value& value) {
    json_.clear();
    if (value.type == Type::kJson)
      put_strict_json(value.text(), &json_, true);
    else
      put_json_member(value, Write::Kind::kJsonWithNan, &json_);
    const bool is_valid = scanner_.scan(json_);
    const JsonSpan::Kind kind = is_valid ? scanner_.whole().kind : JsonSpan::Kind::kArray;
    const std::string_view token = is_valid && json_ != kJsonNull ? scanner_.whole().in(json_) : json_;
    put_cell(token.size(), [&](char* to) { return put_token_cell(kind, token, to); });
  }

  const Slot slot_;
  std::vector<Source> sources_;
  TextBuffer row_;
  std::string json_;
  JsonScanner scanner_{{}};
};
}  // namespace

std::unique_ptr<FormatStep> make_binary_row_writer(const Write& write) {
  if (!write.objects.empty()) return std::make_unique<BinaryObjectWriter>(write);
  return std::make_unique<BinaryColumnsWriter>(write);
}
}  // namespace rs::rows
