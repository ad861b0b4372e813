// Reads and writes rows of CSV. Plain rows take a fast path; CellReader and put_cell() define all others.
#include <bit>

#include "base/error.h"
#include "format/table/cells.h"
#include "format/table/row_errors.h"
#include "format/text/bit_masks.h"
#include "format/text/byte_vector.h"
#include "format/text/field.h"
#include "format/text/short_copy.h"
#include "rows/formats/parse_step.h"

namespace rs::rows {
namespace {
class CsvFormat {
 public:
  explicit CsvFormat(const Parse& parse) : dialect_(parse.format.dialect), width_(parse.format.width) {
    for (uint32_t i = 0; i < parse.columns.size(); ++i) {
      const bool is_text = parse.columns[i].mark == DecimalMark::kText;
      wanted_.push_back({parse.columns[i].position, i, is_text ? DecimalMark::kPlain : parse.columns[i].mark, is_text});
    }
    std::ranges::sort(wanted_, {}, &Wanted::position);
    needed_cells_ = wanted_.empty() ? 0 : size_t{wanted_.back().position} + 1;
  }

  bool read(std::string_view text, ParsedRow row, Arena* arena) {
    const bool is_plain = find_plain_cells(text);
    const uint32_t* const starts = starts_.data();
    const size_t plain_cells = cells_;
    auto next = wanted_.cbegin();
    for (const auto last = wanted_.cend(); next != last && next->position < plain_cells; ++next) {
      const uint32_t begin = starts[next->position], end = starts[next->position + 1] - 1;
      const std::string_view cell(text.data() + begin, end - begin);
      const bool is_quoted = cell.starts_with(quote_);
      row[next->column] = cell_or_null(is_quoted            ? cell.substr(1, cell.size() - 2)
                                       : next->keeps_spaces ? cell
                                                            : without_spaces(cell),
                                       next->mark);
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
        row[next->column] = cell_or_null(next->keeps_spaces ? with_spaces(cell, text) : cell, next->mark);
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
    bool keeps_spaces;
  };

  // Restores what CellReader has trimmed. A cell that is in quotes, or has been copied, is complete.
  static std::string_view with_spaces(std::string_view cell, std::string_view row) {
    if (std::less()(cell.data(), row.data()) || std::less()(row.data() + row.size(), cell.data())) return cell;
    size_t begin = static_cast<size_t>(cell.data() - row.data()), end = begin + cell.size();
    while (begin > 0 && row[begin - 1] == ' ') --begin;
    while (end < row.size() && row[end] == ' ') ++end;
    return row.substr(begin, end - begin);
  }

  struct BlockMasks {
    uint64_t separators = 0, quotes = 0;
    bool has_break = false;
  };

  // Tests up to 64 bytes from `block` on. REQUIRES: the text has at least 16 bytes.
  BlockMasks masks_at(std::string_view text, size_t block) const {
    const ByteVector separator = each_byte(dialect_.separator), quote = each_byte(quote_);
    BlockMasks masks;
    ByteTests breaks = {};
    const auto test = [&](size_t at, size_t shift) {
      const ByteVector part = load_bytes(text.data() + at);
      masks.separators |= uint64_t{bits_of(part == separator)} << shift;
      masks.quotes |= uint64_t{bits_of(part == quote)} << shift;
      breaks |= part == kCellBreak;
    };
    // The last block, or the last part of a short text, overlaps the one before it.
    if (text.size() >= 64) {
      const size_t at = std::min(block, text.size() - 64);
#pragma GCC unroll 4
      for (size_t i = 0; i < 64; i += 16) test(at + i, i);
      masks.separators >>= block - at;
      masks.quotes >>= block - at;
    } else {
      for (size_t i = 0; i + 16 < text.size(); i += 16) test(i, i);
      test(text.size() - 16, text.size() - 16);
    }
    masks.has_break = bits_of(breaks) != 0;
    return masks;
  }

  // A row is plain if it has no kCellBreak, and quotes only as the first and last bytes of cells. Returns true for such
  // a row, after counting its cells and finding the needed ones. Otherwise it finds some leading cells, and the start
  // of the next one.
  bool find_plain_cells(std::string_view text) {
    const size_t size = text.size(), most = std::min(needed_cells_, size + 1);
    if (starts_.size() < most + 2) starts_.resize(most + 2);
    uint32_t* const starts = starts_.data();
    size_t found = 0, skipped = 0;
    uint64_t quoted = 0, starts_cell = 1, follows_quote = 0;  // Carried from block to block.
    bool is_plain = size >= sizeof(ByteVector);
    for (size_t block = 0; is_plain && block < size; block += 64) {
      const BlockMasks masks = masks_at(text, block);
      uint64_t ends = masks.separators, misplaced = 0;
      if ((masks.quotes | quoted | follows_quote) != 0) {
        quoted = quoted_bits(masks.quotes, quoted);
        ends &= ~quoted;
        const uint64_t closing = masks.quotes & ~quoted,
                       in_row = UINT64_MAX >> (64 - std::min<size_t>(size - block, 64));
        misplaced =
            (masks.quotes & quoted & ~(ends << 1 | starts_cell)) | ((closing << 1 | follows_quote) & ~ends & in_row);
        follows_quote = closing >> 63;
      }
      starts_cell = ends >> 63;
      is_plain = !masks.has_break && misplaced == 0;
      for (; is_plain && found < most && ends != 0; ends &= ends - 1)
        starts[++found] = static_cast<uint32_t>(block + std::countr_zero(ends) + 1);
      skipped += count_mask_bits(ends);
    }
    is_plain &= quoted >> 63 == 0;
    starts[found + 1] = static_cast<uint32_t>(size) + 1;
    cells_ = is_plain ? found + skipped + 1 : found;
    return is_plain;
  }

  const CsvDialect dialect_;
  const char quote_ = dialect_.quote != '\0' ? dialect_.quote : kCellBreak;
  const uint32_t width_;
  size_t needed_cells_ = 0;       // Up to the last wanted one.
  std::vector<Wanted> wanted_;    // By position.
  std::vector<uint32_t> starts_;  // The offset of each cell. The first is always 0.
  size_t cells_ = 0;
  bool is_broken_ = false;
  std::string scratch_;
};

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
    const auto is_special = [separator](ByteVector bytes) { return (bytes == each_byte(separator)) | (bytes == '\n'); };
    bool is_plain = true;
    for (const std::string_view cell : cells_) {
      if (!cell.empty()) is_plain &= cell.front() != quote && cell.front() != ' ' && cell.back() != ' ';
      is_plain &= !copy_and_find(cell, to, is_special);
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
