// Reads and writes the lines in which rows travel between tasks: values of put_typed(), separated by tabs.
#include "rows/value/typed.h"

#include <bit>

#include "base/error.h"
#include "format/text/byte_vector.h"
#include "format/text/field.h"
#include "rows/formats/parse_step.h"

namespace rs::rows {
namespace {
// Reads the two most common forms, a text without escapes and a short integer, as read_typed() would.
[[gnu::always_inline]] inline bool read_common_cell(std::string_view cell, bool has_escapes, Value* value) {
  if (cell.size() < 3) return false;
  const std::string_view payload(cell.data() + 2, cell.size() - 2);
  if (cell[0] == 's' && cell[1] == ':' && !has_escapes) {
    set_exact(0, 0, payload, value);  // Building a Value and copying it would stall on the partial stores.
    value->type = Type::kText;
    return true;
  }
  const int64_t integer = cell[0] == 'i' && (cell[1] == '=' || cell[1] == ':') ? value_of_digits(payload) : -1;
  if (integer < 0) return false;
  set_exact(integer, 0, cell[1] == '=' ? payload : std::string_view(), value);
  return true;
}

class TypedFormat {
 public:
  explicit TypedFormat(const Parse& parse) : parse_(parse) {}

  bool read(std::string_view text, ParsedRow row, Arena* arena) {
    const bool has_escapes = split(text);
    if (parse_.format.width != 0 && cells_.size() != parse_.format.width) return false;
    for (size_t i = 0; i < parse_.columns.size(); ++i) {
      const uint32_t position = parse_.columns[i].position;
      const std::string_view cell = position < cells_.size() ? cells_[position] : std::string_view();
      if (read_common_cell(cell, has_escapes, &row[i])) continue;
      const std::optional<Value> value = read_typed(cell, arena);
      if (!value) return false;
      row[i] = *value;
    }
    return true;
  }

  static Status refusal(std::string_view text) {
    return make_error(ErrorId::kNoMatch, "a row from an earlier stage is malformed", {{"tuple", shown_line(text)}});
  }

 private:
  // Fills cells_, and returns true if the text has a backslash.
  bool split(std::string_view text) {
    cells_.clear();
    const char* begin = text.data();
    const char* const end = begin + text.size();
    const auto end_cell = [&](const char* tab) {
      cells_.emplace_back(begin, static_cast<size_t>(tab - begin));
      begin = tab + 1;
    };
    uint32_t backslashes = 0;
    const char* at = begin;
    // The first `seen` of the bytes lie before `at`.
    const auto scan = [&](ByteVector bytes, int seen) {
      backslashes |= bits_of(bytes == each_byte('\\'));
      for (uint32_t tabs = bits_of(bytes == each_byte('\t')) >> seen; tabs != 0; tabs &= tabs - 1)
        end_cell(at + std::countr_zero(tabs));
    };
    for (; end - at >= 16; at += 16) scan(load_bytes(at), 0);
    if (text.size() >= 16) {
      scan(load_bytes(end - 16), static_cast<int>(16 - (end - at)));
      at = end;
    }
    for (; at < end; ++at) {
      backslashes |= *at == '\\';
      if (*at == '\t') end_cell(at);
    }
    cells_.emplace_back(begin, static_cast<size_t>(end - begin));
    return backslashes != 0;
  }

  const Parse& parse_;
  std::vector<std::string_view> cells_;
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
