// Reads and writes the lines in which rows travel between tasks: values of put_typed() or put_packed(), separated by
// tabs.
#include "rows/value/typed.h"

#include <bit>

#include "base/error.h"
#include "format/text/byte_vector.h"
#include "format/text/field.h"
#include "rows/formats/parse_step.h"
#include "rows/vector/packed.h"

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

// It reads each line from left to right, and up to kBytesAhead beyond its end. A column whose cells are all packed in
// the same way, or null, becomes a vector of words.
class TypedParser final : public FormatStep {
 public:
  explicit TypedParser(const Parse& parse) : from_(parse.from), width_(parse.format.width) {
    for (const ParsedColumn& column : parse.columns) cells_.push_back({column.position, column.slot});
    std::ranges::stable_sort(cells_, {}, &Cells::position);
  }

  void run(std::span<Column> slots, Selected rows, Arena* arena, Refusals* refusals) override {
    vectors_.clear();
    if (rows.empty()) return;
    for (Cells& cells : cells_) {
      RS_CHECK(rows.back() < slots[cells.slot].size(), "each slot has room for all rows");
      cells.values = slots[cells.slot].data();
      cells.tags = room_in(&cells.tag_buffer, rows.back() + size_t{1});
      cells.words = room_in(&cells.word_buffer, rows.back() + size_t{1});
    }
    const Value* const lines = slots[from_].data();
    for (size_t i = 0; i < rows.size();) {
      size_t end = i + 1;
      while (end < rows.size() && follows(lines[rows[end]], lines[rows[end - 1]])) ++end;
      const Value& last = lines[rows[end - 1]];
      for (; i < end; ++i) {
        const Value& line = lines[rows[i]];
        const bool has_room = (last.data - line.data) + last.size - line.size >= kBytesAhead;
        const std::string_view text = has_room ? line.text() : padded_copy(to_text(line, arena), arena);
        if (line.is_null() || !read_line(text, rows[i], arena)) [[unlikely]]
          reject(line.is_null(), text, rows[i], refusals);
      }
    }
    for (Cells& cells : cells_) finish(rows, arena, &cells);
  }
  std::span<const std::pair<Slot, Vector>> vectors() const override { return vectors_; }

 private:
  static constexpr ptrdiff_t kBytesAhead = sizeof(ByteVector);
  static constexpr uint8_t kNullCell = 0, kOtherCell = 1;
  // One wanted column. Each row has a tag, and a word if its cell is packed. Otherwise it has a value.
  struct Cells {
    uint32_t position = 0;
    Slot slot = 0;
    Value* values = nullptr;
    uint8_t* tags = nullptr;
    int64_t* words = nullptr;
    std::vector<uint8_t> tag_buffer = {}, nulls = {};
    std::vector<int64_t> word_buffer = {};
  };

  static bool follows(const Value& line, const Value& previous) {
    return previous.data != nullptr && line.data != nullptr &&
           reinterpret_cast<uintptr_t>(line.data) == reinterpret_cast<uintptr_t>(previous.data) + previous.size + 1 &&
           previous.data[previous.size] == '\n';
  }

  [[gnu::noinline]] static std::string_view padded_copy(std::string_view text, Arena* arena) {
    char* const end = std::copy_n(text.data(), text.size(), arena->reserve(text.size() + kBytesAhead));
    std::fill_n(end, kBytesAhead, '\n');
    return arena->commit(end + kBytesAhead).substr(0, text.size());
  }

  // Returns the end of the cell. It may also report a backslash that lies after the cell.
  [[gnu::always_inline]] static const char* end_of_cell(const char* at, const char* end, bool* has_escapes) {
    for (;; at += kBytesAhead) {
      const ByteVector bytes = load_bytes(at);
      const uint32_t tabs = bits_of(bytes == each_byte('\t'));
      *has_escapes |= (bits_of(bytes == each_byte('\\')) & (tabs - 1)) != 0;
      if (tabs != 0 || end - at <= kBytesAhead) return at + std::min<ptrdiff_t>(std::countr_zero(tabs), end - at);
    }
  }

  // Returns the end of the cell, or null if it is malformed.
  [[gnu::always_inline]] static const char* read_cell(const char* at, const char* end, uint32_t row, const Cells& to,
                                                      Arena* arena) {
    const auto tag = static_cast<uint8_t>(*at);
    if (const size_t size = tag >= kPackedExact ? read_short_packed(at, &to.words[row]) : 0; size > 0) {
      to.tags[row] = tag;
      return at + size == end || at[size] == '\t' ? at + size : nullptr;
    }
    bool has_escapes = false;
    const std::string_view cell(at, end_of_cell(at, end, &has_escapes));
    to.tags[row] = cell.empty() ? kNullCell : tag >= kPackedExact ? tag : kOtherCell;
    if (read_common_cell(cell, has_escapes, &to.values[row])) return cell.end();
    return read_other_cell(cell, row, to, arena) ? cell.end() : nullptr;
  }

  [[gnu::noinline]] static bool read_other_cell(std::string_view cell, uint32_t row, const Cells& to, Arena* arena) {
    if (is_packed(cell)) return read_packed(cell, &to.words[row]);
    const std::optional<Value> value = cell.empty() ? Value() : read_typed(cell, arena);
    to.values[row] = value.value_or(Value());
    return value.has_value();
  }

  [[gnu::always_inline]] bool read_line(std::string_view line, uint32_t row, Arena* arena) const {
    const char* at = line.data();
    const char* const end = at + line.size();
    const Cells* wanted = cells_.data();
    const Cells* const last = wanted + cells_.size();
    for (uint32_t position = 0;; ++position) {
      bool has_escapes = false;
      const char* cell_end = wanted != last && wanted->position == position ? at : end_of_cell(at, end, &has_escapes);
      for (; wanted != last && wanted->position == position; ++wanted) {
        cell_end = read_cell(at, end, row, *wanted, arena);
        if (cell_end == nullptr) return false;
      }
      if (cell_end == end) {
        for (; wanted != last; ++wanted) set_null(*wanted, row);
        return width_ == 0 || position + 1 == width_;
      }
      at = cell_end + 1;
    }
  }

  static void set_null(const Cells& cells, uint32_t row) {
    cells.tags[row] = kNullCell;
    cells.values[row] = {};
  }

  // A blank input line is no row at all, whereas a blank column leaves its row with nulls.
  [[gnu::noinline]] void reject(bool is_null, std::string_view text, uint32_t row, Refusals* refusals) const {
    for (const Cells& cells : cells_) set_null(cells, row);
    if (is_null || (is_blank_line(text) && from_ != 0)) return;
    refusals->push_back({row, is_blank_line(text)
                                  ? Ok()
                                  : make_error(ErrorId::kNoMatch, "a row from an earlier stage is malformed",
                                               {{"tuple", shown_line(text)}})});
  }

  void finish(Selected rows, Arena* arena, Cells* cells) {
    const uint8_t* const tags = cells->tags;
    uint8_t least = UINT8_MAX, greatest = 0;
    bool has_nulls = false;
    for (const uint32_t row : rows) {
      least = std::min<uint8_t>(least, tags[row] - 1);  // That of a null wraps around.
      greatest = std::max(greatest, tags[row]);
      has_nulls |= tags[row] == kNullCell;
    }
    if (greatest < kPackedExact) return;
    if (least + 1 != greatest) {
      for (const uint32_t row : rows)
        if (tags[row] >= kPackedExact)
          set_from_word(form_of_tag(tags[row]), cells->words[row], arena, &cells->values[row]);
      return;
    }
    uint8_t* const nulls = has_nulls ? room_in(&cells->nulls, rows.back() + size_t{1}) : nullptr;
    for (const uint32_t row : has_nulls ? rows : Selected()) {
      nulls[row] = tags[row] == kNullCell ? 1 : 0;
      cells->words[row] = tags[row] == kNullCell ? 0 : cells->words[row];
    }
    vectors_.emplace_back(cells->slot, Vector{.form = form_of_tag(greatest), .words = cells->words, .nulls = nulls});
  }

  const Slot from_;
  const uint32_t width_;
  std::vector<Cells> cells_;  // In the order of their positions.
  std::vector<std::pair<Slot, Vector>> vectors_;
};

class TypedWriter final : public FormatStep {
 public:
  explicit TypedWriter(const Write& write) : result_(write.slot), encoder_(write.kind == Write::Kind::kPacked) {
    for (const WrittenColumn& column : write.columns) slots_.push_back(column.slot);
  }

  void run(std::span<Column> slots, Selected rows, Arena* arena, Refusals*) override {
    for (const uint32_t row : rows) {
      char* const line = arena->reserve(most_typed_bytes(slots, slots_, row));
      slots[result_][row] = Value::of_text(arena->commit(put_typed(slots, slots_, row, line)));
    }
  }

  bool run_on_vectors(Columns* slots, Selected rows, Arena* arena) override {
    encoder_.begin_batch(*slots, slots_, rows);
    Value* const lines = slots->writable()[result_].data();
    for (const uint32_t row : rows) {
      set_exact(0, 0, arena->commit(encoder_.put(row, arena->reserve(encoder_.most_bytes(row) + 1))), &lines[row]);
      lines[row].type = Type::kText;
    }
    return true;
  }

 private:
  const Slot result_;
  std::vector<Slot> slots_;
  RowEncoder encoder_;
};
}  // namespace

std::unique_ptr<FormatStep> make_typed_parser(const Parse& parse) { return std::make_unique<TypedParser>(parse); }
std::unique_ptr<FormatStep> make_typed_writer(const Write& write) { return std::make_unique<TypedWriter>(write); }
}  // namespace rs::rows
