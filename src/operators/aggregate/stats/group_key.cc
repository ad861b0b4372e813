#include "operators/aggregate/stats/group_key.h"

#include <algorithm>
#include <charconv>

#include "base/check.h"
#include "format/table/cells.h"
#include "format/text/field.h"
#include "format/text/short_copy.h"
#include "rows/value/convert.h"
#include "rows/value/distant_times.h"
#include "rows/value/typed.h"

namespace rs::stats {
namespace {
using aggregate::StagedKey;
using rows::Type;
using rows::Value;

constexpr std::string_view kNullCell = "\"\"";
constexpr int kMarkBits = 2;

// A plain text has the code 0. The function is its own inverse.
int text_mark_code(DecimalMark mark) { return static_cast<int>(mark) ^ static_cast<int>(DecimalMark::kPlain); }

// True if a byte lies between 8 and 11, as tab, line feed and vertical tab do.
[[gnu::always_inline]] inline bool has_break(uint64_t word) {
  constexpr uint64_t kOnes = 0x0101010101010101;
  const uint64_t masked = (word ^ 8 * kOnes) & 0xfc * kOnes;
  return ((masked - kOnes) & ~masked & 0x80 * kOnes) != 0;
}

[[gnu::always_inline]] inline bool has_plain_ends(std::string_view text) {
  return text.empty() || (text.front() != '"' && text.front() != ' ' && text.back() != ' ');
}

// True only if the text is its own cell.
bool is_plain(std::string_view text) {
  if (!has_plain_ends(text)) return false;
  if (text.size() < 8) return std::ranges::none_of(text, [](char c) { return (c & 0xfc) == 8; });
  bool found = has_break(aggregate::load_word(text.data() + text.size() - 8));
  for (size_t at = 0; at + 8 < text.size(); at += 8) found |= has_break(aggregate::load_word(text.data() + at));
  return !found;
}

void exchange_breaks(char* begin, char* end) {
  for (char* at = begin; at != end; ++at) *at = *at == '\n' ? kCellBreak : *at == kCellBreak ? '\n' : *at;
}

void put_key_cell(const Value& value, rows::Arena* arena, std::string* out) {
  const std::string_view text = value.data != nullptr ? value.text() : rows::to_text(value, arena);
  const size_t begin = out->size();
  if (is_plain(text)) {
    *out += text;
    return;
  }
  put_cell(text, kResultDialect, out);
  if (value.type == Type::kCell)
    std::replace(out->data() + begin, out->data() + out->size(), '\n', kCellBreak);
  else
    exchange_breaks(out->data() + begin, out->data() + out->size());
}

// The value of this type that is spelled so. A text that does not read as that type stays text.
Value typed_as(Type type, DecimalMark mark, std::string_view text) {
  Value plain = Value::of_text(text);
  if (type == Type::kText) plain.mark = static_cast<DecimalMark>(text_mark_code(mark));
  std::optional<Value> value;
  if (type == Type::kNull) return {};
  if (type == Type::kCell) return Value::of_cell(text, mark);
  if (type == Type::kJson) return Value::of_json(text);
  if (type == Type::kBoolean) value = rows::as_boolean(plain);
  if (type == Type::kInteger || type == Type::kDecimal) value = rows::as_number(plain);
  if (type == Type::kTime) value = rows::as_any_time(plain);
  if (type == Type::kDuration) value = rows::as_duration(plain);
  if (type == Type::kFloat) {
    double real = 0;
    const bool read = std::from_chars(text.data(), text.data() + text.size(), real).ec == std::errc();
    value = read ? Value::of_float(real).spelled(text) : rows::as_number(plain);
  }
  return value && !value->is_null() ? *value : plain;
}
}  // namespace

// Most keys of several columns are a few short values that need no quotes.
std::optional<StagedKey> KeyBuilder::joined_plain(std::span<const rows::Column> columns, uint32_t row,
                                                  rows::Arena* arena) {
  constexpr size_t kLongestKey = 1024;
  const auto is_break = [](ByteVector bytes) { return (bytes & 0xfc) == 8; };
  char* const begin = arena->reserve(kLongestKey + rows::kMaxNumberText + aggregate::kReadable);
  char* end = begin;
  for (const rows::Slot slot : slots_) {
    const Value& value = columns[slot][row];
    if (static_cast<size_t>(end - begin) + value.size >= kLongestKey) return std::nullopt;
    if (value.is_null()) {
      if (!null_is_empty_) end = std::ranges::copy(kNullCell, end).out;
    } else if (value.data == nullptr) {
      if (value.type != Type::kInteger && value.type != Type::kDecimal) return std::nullopt;
      end = rows::print_number(value, end);
    } else {
      if (!has_plain_ends(value.text()) || copy_and_find(value.text(), end, is_break)) return std::nullopt;
      end += value.size;
    }
    *end++ = kResultDialect.separator;
  }
  const auto size = static_cast<size_t>(end - begin) - 1;
  if (size <= aggregate::kInlineKeyBytes) return aggregate::stage_short(begin, size);
  longest_key_ = std::max(longest_key_, size);
  return aggregate::stage_long(arena->commit(end - 1));
}

StagedKey KeyBuilder::joined(std::span<const rows::Column> columns, uint32_t row, rows::Arena* arena) {
  if (const std::optional<StagedKey> key = joined_plain(columns, row, arena)) return *key;
  row_.clear();
  for (size_t i = 0; i < slots_.size(); ++i) {
    if (i > 0) row_ += kResultDialect.separator;
    const Value& value = columns[slots_[i]][row];
    if (!value.is_null())
      put_key_cell(value, arena, &row_);
    else if (!null_is_empty_)
      row_ += kNullCell;
  }
  if (row_.size() <= aggregate::kInlineKeyBytes) return aggregate::stage_at_end(row_);
  longest_key_ = std::max(longest_key_, row_.size());
  return aggregate::stage_long(arena->copy(row_));
}

// Keys that fit into a slot of the table are joined a column at a time. Reading a key right after writing its parts
// would stall the processor.
void KeyBuilder::build_joined(std::span<const rows::Column> columns, rows::Selected selected, rows::Arena* arena,
                              StagedKey* keys) {
  constexpr size_t kNotShort = sizeof(aggregate::Key) + 1;
  const auto is_break = [](ByteVector bytes) { return (bytes & 0xfc) == 8; };
  short_keys_.assign(selected.size(), {});
  for (const rows::Slot slot : slots_) {
    const Value* const values = columns[slot].data();
    ShortKey* next = short_keys_.data();
    for (const uint32_t row : selected) {
      ShortKey& key = *next++;
      const Value& value = values[row];
      const std::string_view text = value.text();
      const size_t end = key.size + text.size();
      const bool is_short = !value.is_null() && value.data != nullptr && end <= aggregate::kInlineKeyBytes &&
                            has_plain_ends(text) && !copy_and_find(text, key.bytes + key.size, is_break);
      if (is_short) key.bytes[end] = kResultDialect.separator;
      key.size = is_short ? end + 1 : kNotShort;
    }
  }
  for (size_t i = 0; i < selected.size(); ++i) {
    const ShortKey& key = short_keys_[i];
    if (key.size == kNotShort)
      keys[i] = joined(columns, selected[i], arena);
    else
      keys[i] = aggregate::stage_short(key.bytes, key.size - 1);
  }
}

// Returns false, and writes no key, unless the vector has only integers with their usual spelling.
bool KeyBuilder::build_integers(const rows::Vector& vector, rows::Selected selected, StagedKey* keys) {
  const rows::WordForm form = vector.form;
  if (form.type != rows::WordType::kExact || form.scale != 0 ||
      (form.spell != nullptr && form.spell != spell_integer) ||
      std::ranges::any_of(selected, [&](uint32_t row) { return vector.has_null_word(row); }))
    return false;
  SpelledWord* const spelled = rows::room_in(&spelled_, selected.size());
  for (size_t i = 0; i < selected.size(); ++i)
    spelled[i].size =
        static_cast<size_t>(spell_integer(vector.words[selected[i]], spelled[i].bytes) - spelled[i].bytes);
  for (size_t i = 0; i < selected.size(); ++i) keys[i] = aggregate::stage_short(spelled[i].bytes, spelled[i].size);
  return true;
}

void KeyBuilder::build(const rows::Columns& batch, rows::Selected selected, std::string_view input, rows::Arena* arena,
                       StagedKey* keys) {
  RS_CHECK(!slots_.empty(), "rows without a key need no table");
  if (slots_.size() == 1 && build_integers(batch.vector(slots_[0]), selected, keys)) return;
  const std::span<const rows::Column> columns = batch.values_of(slots_, selected);
  if (slots_.size() > 1) return build_joined(columns, selected, arena, keys);
  const Value* const values = columns[slots_[0]].data();
  const std::string_view readable =
      input.substr(0, input.size() - std::min<size_t>(input.size(), aggregate::kReadable));
  for (const uint32_t row : selected) {
    const Value& value = values[row];
    const std::string_view text = value.text();
    StagedKey& staged = *keys++;
    const bool is_spelled = !value.is_null() && !text.empty();
    if (is_spelled && text.size() <= aggregate::kInlineKeyBytes && lies_in(text, readable)) {
      staged = aggregate::stage_short(text.data(), text.size());
      const auto& [head, middle, tail] = staged.key;
      if (!has_break(head) && !has_break(middle) && !has_break(tail << 8) && has_plain_ends(text)) continue;
    } else if (is_spelled && is_plain(text)) {
      staged = aggregate::stage_key(text, text.data() + text.size());
      longest_key_ = std::max(longest_key_, text.size());
      continue;
    }
    staged = joined(columns, row, arena);
  }
}

uint8_t key_type_of(const Value& value) {
  const int mark = value.type == Type::kCell   ? static_cast<int>(value.mark)
                   : value.type == Type::kText ? text_mark_code(value.mark)
                                               : 0;
  return static_cast<uint8_t>(static_cast<int>(value.type) << kMarkBits | mark);
}

[[gnu::flatten]] void KeyType::add(const GroupedRows& in) {
  const rows::Vector vector = in.slots.vector(slot_);
  if (vector.has_words() && vector.form.type != rows::WordType::kShortestDecimal) {  // All words have one type.
    Value example;
    rows::set_from_word(vector.form, 0, in.arena, &example);
    return for_each_word(in, vector, [seen = key_type_of(example)](uint8_t& code, int64_t) {
      if (seen > code) code = seen;
    });
  }
  for_each_value(in, slot_, [](uint8_t& code, const Value& value) {
    if (const uint8_t seen = key_type_of(value); seen > code) code = seen;
  });
}

void KeyType::write(GroupId group, PartWriter& out) const {
  if (states_[group] != 0)
    out.put_short_part([&](char* to) { return std::fill_n(to, 1, static_cast<char>(states_[group])); });
}

bool KeyType::merge(GroupId group, ByteReader& in) {
  const auto code = in.fixed<uint8_t>();
  if (!in.ok() || code >> kMarkBits > static_cast<int>(Type::kJson)) return false;
  states_[group] = std::max(states_[group], code);
  return true;
}

Value take_key_column(uint8_t type_code, std::string_view* key, rows::Arena* arena) {
  const auto type = static_cast<Type>(type_code >> kMarkBits);
  const auto mark = static_cast<DecimalMark>(type_code & ((1 << kMarkBits) - 1));
  if (const std::string_view cell = key->substr(0, key->find(kResultDialect.separator)); is_plain(cell)) {
    key->remove_prefix(std::min(key->size(), cell.size() + 1));
    const int64_t number = type == Type::kInteger ? rows::value_of_digits(cell) : -1;
    return number >= 0 ? Value::of_integer(number).spelled(cell) : typed_as(type, mark, cell);
  }
  char* const begin = arena->reserve(key->size());
  char* end = begin;
  bool quoted = key->starts_with('"');
  size_t at = quoted ? 1 : 0;
  for (const bool has_quotes = quoted; at < key->size(); ++at) {
    const char c = (*key)[at];
    if (c == kResultDialect.separator && !quoted) break;
    if (c == '"' && has_quotes) quoted = !quoted;
    // Of a doubled quote, the first ends the quoting, and the second resumes it and is kept.
    if (c != '"' || !has_quotes || quoted) *end++ = c;
  }
  key->remove_prefix(std::min(key->size(), at + 1));
  if (type != Type::kCell) exchange_breaks(begin, end);
  return typed_as(type, mark, arena->commit(end));
}
}  // namespace rs::stats
