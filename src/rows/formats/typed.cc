// Reads and writes the lines in which rows travel between tasks: values of put_typed(), separated by tabs.
#include "rows/value/typed.h"

#include <bit>

#include "base/error.h"
#include "format/text/byte_vector.h"
#include "format/text/field.h"
#include "rows/formats/parse_step.h"

namespace rs::rows {
namespace {
// Reads the most common forms, a text or cell without escapes and a short number, as read_typed() would.
[[gnu::always_inline]] inline bool read_common_cell(std::string_view cell, bool has_escapes, Value* value) {
  if (cell.size() < 3) return false;
  const std::string_view payload(cell.data() + 2, cell.size() - 2);
  if ((cell[0] == 's' || cell[0] == 'c') && !has_escapes) {
    const bool has_mark = cell[1] >= '0' && cell[1] < '0' + static_cast<int>(DecimalMark::kPlain);
    if (cell[has_mark ? 2 : 1] != ':') return false;
    // Building a Value and copying it would stall on the partial stores.
    set_exact(0, 0, payload.substr(has_mark ? 1 : 0), value);
    value->type = cell[0] == 's' ? Type::kText : Type::kCell;
    if (has_mark) value->mark = static_cast<DecimalMark>(cell[1] - '0');
    return true;
  }
  if (cell[0] == 'd' && cell[1] == ':')
    return parse_short_number(payload, DecimalMark::kPlain, value) && value->type == Type::kDecimal;
  const int64_t integer = cell[0] == 'i' && (cell[1] == '=' || cell[1] == ':') ? value_of_digits(payload) : -1;
  if (integer < 0) return false;
  set_exact(integer, 0, cell[1] == '=' ? payload : std::string_view(), value);
  return true;
}

class TypedFormat {
 public:
  explicit TypedFormat(const Parse& parse) : parse_(parse) {
    for (const ParsedColumn& column : parse.columns)
      needed_cells_ = std::max(needed_cells_, size_t{column.position} + 1);
  }

  bool read(std::string_view text, ParsedRow row, Arena* arena) {
    const auto [cells, has_escapes] = split(text);
    if (parse_.format.width != 0 && cells != parse_.format.width) return false;
    const uint32_t* const starts = starts_.data();
    for (size_t i = 0; const ParsedColumn& column : parse_.columns) {
      const uint32_t position = column.position;
      std::string_view cell;
      if (position < cells) cell = {text.data() + starts[position], starts[position + 1] - starts[position] - 1};
      Value& result = row[i++];
      if (read_common_cell(cell, has_escapes, &result)) continue;
      const std::optional<Value> value = read_typed(cell, arena);
      if (!value) return false;
      result = *value;
    }
    return true;
  }

  static Status refusal(std::string_view text) {
    return make_error(ErrorId::kNoMatch, "a row from an earlier stage is malformed", {{"tuple", shown_line(text)}});
  }

 private:
  // Fills starts_. Returns the number of cells, and whether the text has a backslash.
  std::pair<size_t, bool> split(std::string_view text) {
    const size_t size = text.size(), room = std::min(needed_cells_, size + 1) + 2;
    if (starts_.size() < room) starts_.resize(room);
    size_t count = 0;
    uint32_t backslashes = 0;
    const auto tabs_in = [&](ByteVector bytes) {
      backslashes |= bits_of(bytes == each_byte('\\'));
      return bits_of(bytes == each_byte('\t'));
    };
    uint32_t* const starts = starts_.data();
    const size_t spare = starts_.size() - 1;
    const auto end_cells = [&](size_t at, uint32_t tabs) {
      for (; tabs != 0; tabs &= tabs - 1)
        starts[std::min(++count, spare)] = static_cast<uint32_t>(at + std::countr_zero(tabs) + 1);
    };
    // The last part of the text overlaps the one before it.
    if (size >= 16) {
      size_t at = 0;
      for (; at + 16 < size; at += 16) end_cells(at, tabs_in(load_bytes(text.data() + at)));
      end_cells(at, tabs_in(load_bytes(text.data() + size - 16)) >> (at + 16 - size));
    } else if (size >= 8) {
      using Words = uint64_t __attribute__((vector_size(16)));
      uint64_t first = 0, last = 0;
      std::memcpy(&first, text.data(), 8);
      std::memcpy(&last, text.data() + size - 8, 8);
      const uint32_t tabs = tabs_in(std::bit_cast<ByteVector>(Words{first, last}));
      end_cells(0, (tabs & 0xff) | tabs >> 8 << (size - 8));
    } else {
      for (size_t at = 0; at < size; ++at) {
        backslashes |= text[at] == '\\';
        end_cells(at, text[at] == '\t');
      }
    }
    end_cells(size, 1);
    return {count, backslashes != 0};
  }

  const Parse& parse_;
  size_t needed_cells_ = 0;
  // The offset of each cell, up to the one after the last wanted cell. All later cells share the last element.
  std::vector<uint32_t> starts_;
};

class TypedWriter final : public FormatStep {
 public:
  explicit TypedWriter(const Write& write) : result_(write.slot) {
    for (const WrittenColumn& column : write.columns) slots_.push_back(column.slot);
  }

  void run(std::span<Column> slots, Selected rows, Arena* arena, Refusals*) override {
    for (const uint32_t row : rows) {
      char* const line = arena->reserve(most_typed_bytes(slots, slots_, row));
      slots[result_][row] = Value::of_text(arena->commit(put_typed(slots, slots_, row, line)));
    }
  }

 private:
  const Slot result_;
  std::vector<Slot> slots_;
};
}  // namespace

std::unique_ptr<FormatStep> make_typed_parser(const Parse& parse) {
  return std::make_unique<ParseStep<TypedFormat>>(parse);
}
std::unique_ptr<FormatStep> make_typed_writer(const Write& write) { return std::make_unique<TypedWriter>(write); }
}  // namespace rs::rows
