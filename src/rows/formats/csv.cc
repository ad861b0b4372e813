// Reads and writes rows of CSV. Plain rows take a fast path; CellReader and put_cell() define all others.
#include <bit>

#include "base/error.h"
#include "format/table/cells.h"
#include "format/table/row_errors.h"
#include "format/text/byte_vector.h"
#include "format/text/field.h"
#include "rows/formats/parse_step.h"

namespace rs::rows {
namespace {
class CsvFormat {
 public:
  explicit CsvFormat(const Parse& parse) : dialect_(parse.format.dialect), width_(parse.format.width) {
    for (uint32_t i = 0; i < parse.columns.size(); ++i)
      wanted_.push_back({parse.columns[i].position, i, parse.columns[i].mark});
    std::ranges::sort(wanted_, {}, &Wanted::position);
  }

  bool read(std::string_view text, ParsedRow row, Arena* arena) {
    const bool is_plain = find_plain_cells(text);
    const uint32_t* const starts = starts_.data();
    const size_t plain_cells = cells_;
    auto next = wanted_.cbegin();
    for (const auto last = wanted_.cend(); next != last && next->position < plain_cells; ++next) {
      const uint32_t begin = starts[next->position], end = starts[next->position + 1] - 1;
      row[next->column] = cell_or_null(without_spaces({text.data() + begin, end - begin}), next->mark);
    }
    is_broken_ = false;
    if (!is_plain) {
      CellReader reader(text.substr(starts_[cells_]), dialect_);
      for (std::string_view cell; next != wanted_.end(); ++next) {
        if (next->position >= cells_) {
          cells_ += reader.skip(next->position - cells_, &scratch_);
          if (!reader.next(&scratch_, &cell)) break;
          ++cells_;
          cell = with_line_feeds(cell.data() == scratch_.data() ? arena->copy(cell) : cell, arena);
        }
        row[next->column] = cell_or_null(cell, next->mark);
      }
      cells_ += reader.skip(SIZE_MAX, &scratch_);
      is_broken_ = reader.broken();
    }
    for (; next != wanted_.end(); ++next) row[next->column] = {};
    return !is_broken_ && (cells_ == width_ || width_ == 0);
  }

  Status refusal(std::string_view text) const {
    return is_broken_ ? broken_quotes(text) : wrong_row_width(text, cells_, width_);
  }

 private:
  struct Wanted {
    uint32_t position, column;
    DecimalMark mark;
  };

  // Finds the cells that end before the first block with a quote or a kCellBreak, and the start of the next cell.
  // Returns true if that covers the whole row.
  bool find_plain_cells(std::string_view text) {
    const size_t size = text.size();
    if (starts_.size() < size + 2) starts_.resize(2 * size + 2);
    const ByteVector separator = each_byte(dialect_.separator);
    const ByteVector quote = each_byte(dialect_.quote != '\0' ? dialect_.quote : kCellBreak);
    uint32_t* last = starts_.data();
    bool is_plain = size >= sizeof(ByteVector);
    for (size_t block = 0; is_plain && block < size; block += 64) {
      uint64_t ends = 0;
      ByteTests stops = {};
#pragma GCC unroll 4
      for (size_t i = 0; i < 64; i += 16) {
        if (block + i >= size) break;
        const size_t at = std::min(block + i, size - 16);  // The last part overlaps the one before it.
        const ByteVector part = load_bytes(text.data() + at);
        ends |= uint64_t{bits_of(part == separator)} >> (block + i - at) << i;
        stops |= (part == quote) | (part == kCellBreak);
      }
      is_plain = bits_of(stops) == 0;
      for (; is_plain && ends != 0; ends &= ends - 1)
        *++last = static_cast<uint32_t>(block + std::countr_zero(ends) + 1);
    }
    if (is_plain) *++last = static_cast<uint32_t>(size) + 1;
    cells_ = static_cast<size_t>(last - starts_.data());
    return is_plain;
  }

  const CsvDialect dialect_;
  const uint32_t width_;
  std::vector<Wanted> wanted_;    // By position.
  std::vector<uint32_t> starts_;  // The offset of each cell. The first is always 0.
  size_t cells_ = 0;
  bool is_broken_ = false;
  std::string scratch_;
};

// Copies the text, and returns whether it contains `a` or `b`, neither of which is zero. Short texts are moved in two
// overlapping words, so that no byte outside them is touched.
inline bool copy_and_find(std::string_view text, char* to, char a, char b) {
  using Words = uint64_t __attribute__((vector_size(16)));
  const char* const from = text.data();
  const size_t size = text.size();
  const auto move = [&](auto word, size_t at) {
    std::memcpy(&word, from + at, sizeof word);
    std::memcpy(to + at, &word, sizeof word);
    return word;
  };
  const auto test = [&](ByteVector bytes) { return (bytes == each_byte(a)) | (bytes == each_byte(b)); };
  Words words = {};
  if (size > 16) {
    ByteTests found = test(move(ByteVector{}, size - 16));
    for (size_t at = 0; at + 16 < size; at += 16) found |= test(move(ByteVector{}, at));
    return bits_of(found) != 0;
  }
  if (size >= 8)
    words = Words{move(uint64_t{}, 0), move(uint64_t{}, size - 8)};
  else if (size >= 4)
    words = Words{move(uint32_t{}, 0), move(uint32_t{}, size - 4)};
  else if (size > 0)
    words = Words{move(uint8_t{}, 0) | uint64_t{move(uint8_t{}, size / 2)} << 8, move(uint8_t{}, size - 1)};
  return bits_of(test(std::bit_cast<ByteVector>(words))) != 0;
}

class CsvWriter final : public FormatStep {
 public:
  explicit CsvWriter(const Write& write) : write_(write), cells_(write.columns.size()) {}

  [[gnu::flatten]] void run(std::span<Column> slots, Selected rows, Arena* arena, Refusals* refusals) override {
    for (const uint32_t row : rows) {
      size_t size = 0;
      for (size_t i = 0; i < cells_.size(); ++i) {
        const Value& value = slots[write_.columns[i].slot][row];
        cells_[i] = value.data != nullptr ? value.text() : to_text(value, arena);
        size += cells_[i].size() + 1;
      }
      char* const begin = arena->reserve(size + 1);
      const char* const end = write_plain(begin);
      slots[write_.slot][row] =
          end != nullptr ? Value::of_text(arena->commit(end)) : write_quoted(row, arena, refusals);
    }
  }

 private:
  // Joins the cells, and returns the end of the line, or null if a cell needs more than that.
  char* write_plain(char* to) const {
    const char separator = write_.dialect.separator, quote = write_.dialect.quote;
    char* const begin = to;
    bool is_plain = true;
    for (const std::string_view cell : cells_) {
      if (!cell.empty()) is_plain &= cell.front() != quote && cell.front() != ' ' && cell.back() != ' ';
      is_plain &= !copy_and_find(cell, to, separator, '\n');
      to += cell.size();
      *to++ = separator;
    }
    return !is_plain ? nullptr : to == begin ? to : to - 1;
  }

  [[gnu::noinline]] Value write_quoted(uint32_t row, Arena* arena, Refusals* refusals) {
    const CsvDialect dialect = write_.dialect;
    line_.clear();
    for (size_t i = 0; i < cells_.size(); ++i) {
      // Tabs without quotes are how plain lines are written, and those have no columns to shift.
      if (dialect.quote == '\0' && dialect.separator != '\t' && cells_[i].find(dialect.separator) != line_.npos) {
        refusals->push_back(
            {row, make_error(ErrorId::kRowWidth, "the column " + write_.columns[i].name + " contains the separator",
                             {{"tuple", shown_line(cells_[i])},
                              {"next", "remove quote=none, or remove the separator from the value with replace()"}})});
        return {};
      }
      if (i > 0) line_ += dialect.separator;
      put_cell(cells_[i], dialect, &line_);
    }
    std::ranges::replace(line_, '\n', kCellBreak);
    return Value::of_text(arena->copy(line_));
  }

  const Write write_;
  std::vector<std::string_view> cells_;
  std::string line_;
};
}  // namespace

std::unique_ptr<FormatStep> make_csv_parser(const Parse& parse) {
  return std::make_unique<ParseStep<CsvFormat>>(parse);
}
std::unique_ptr<FormatStep> make_csv_writer(const Write& write) { return std::make_unique<CsvWriter>(write); }
}  // namespace rs::rows
