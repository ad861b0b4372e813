// The table of a Lookup step as columns, and the search for its rows.
#include <algorithm>
#include <map>
#include <mutex>  // tidy-allow(sharing): the tasks of one process read the same index.
#include <ranges>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/check.h"
#include "format/text/scan.h"
#include "rows/program/lookup_table.h"
#include "rows/value/convert.h"
#include "rows/vector/packed.h"

namespace rs::rows {
// Rows are numbered from 1. The row 0 has only nulls, and stands for every key that the table lacks.
struct LookupIndex {
  // It has either words and nulls, or codes into the dictionary. Each of those has an element for each row.
  struct Column {
    WordForm form;
    std::vector<int64_t> words;
    std::vector<uint8_t> nulls;
    bool has_nulls = false;  // In another row than 0.
    bool is_key = false;     // Its words are those that `by_integer` finds.
    Dictionary dictionary;
    std::vector<uint32_t> codes;
  };
  std::vector<Column> columns;

  // If the keys are single integers that lie close together, `by_integer` has the row of each from `least` on.
  int64_t least = 0;
  std::vector<uint32_t> by_integer;
  absl::flat_hash_map<std::string, uint32_t> by_key;

  uint32_t row_of_integer(int64_t key) const {
    const uint64_t place = static_cast<uint64_t>(key) - static_cast<uint64_t>(least);
    return place < by_integer.size() ? by_integer[place] : 0;
  }
  uint32_t row_of_key(const std::string& key) const {
    if (!by_integer.empty()) {
      const std::optional<int64_t> number = integer_of_key(key);
      return number ? row_of_integer(*number) : 0;
    }
    const auto found = by_key.find(key);
    return found == by_key.end() ? 0 : found->second;
  }
};

namespace {
bool has_integers(const WordForm& form) { return form.type == WordType::kExact && form.scale == 0; }

Value value_of_table_cell(std::string_view cell, Arena* arena) {
  const std::optional<Value> value = read_typed(cell, arena);
  RS_CHECK(value.has_value(), "the table has been checked");
  return *value;
}

// The tag is 0 unless the value has a word.
[[gnu::always_inline]] inline TaggedWord word_of_cell(std::string_view cell, Arena* arena) {
  if (int64_t word = 0; is_packed(cell) && read_packed(cell, &word)) [[likely]]
    return {static_cast<uint8_t>(cell[0]), word};
  return word_of_value(value_of_table_cell(cell, arena)).value_or(TaggedWord());
}

// Calls visit(position, cell) for the cells of each row in turn.
template <class Visit>
void for_each_cell(const Lookup& lookup, Visit visit) {
  const size_t width = lookup.keys.size() + lookup.slots.size();
  const char* at = lookup.table.data();
  for (const char* const end = at + lookup.table.size(); at != end;) {
    for (size_t position = 0; position < width; ++position) {
      const char* const begin = at;
      while (*at != '\t' && *at != '\n') ++at;
      visit(position, std::string_view(begin, at++));
    }
  }
}

// A column has words for as long as all its values have words of one form. Otherwise the table is read again.
void read_table_columns(const Lookup& lookup, size_t rows, std::vector<LookupIndex::Column>* columns) {
  constexpr uint8_t kOnlyNulls = 1, kNoWords = 0;
  const size_t keys = lookup.keys.size();
  std::vector<uint8_t> tags(columns->size(), kOnlyNulls);
  Arena arena;
  for (LookupIndex::Column& column : *columns) {
    column.words.reserve(rows + 1);
    column.words.push_back(0);
    column.nulls.reserve(rows + 1);
    column.nulls.push_back(1);
  }
  for_each_cell(lookup, [&](size_t position, std::string_view cell) {
    if (position < keys || tags[position - keys] == kNoWords) return;
    uint8_t& tag = tags[position - keys];
    const TaggedWord word = cell.empty() ? TaggedWord{tag} : word_of_cell(cell, &arena);
    tag = tag == kOnlyNulls || tag == word.tag ? word.tag : kNoWords;
    (*columns)[position - keys].words.push_back(word.word);
    (*columns)[position - keys].nulls.push_back(cell.empty() ? 1 : 0);
  });
  std::vector<absl::flat_hash_map<absl::string_view, uint32_t>> codes(columns->size());
  for (size_t i = 0; i < columns->size(); ++i) {
    LookupIndex::Column& column = (*columns)[i];
    if (tags[i] >= kPackedExact) {
      column.form = form_of_tag(tags[i]);
      column.has_nulls = std::ranges::count(column.nulls, 1) > 1;
      continue;
    }
    column = {};
    column.codes = {0};
    column.dictionary.reset(1);
    codes[i].emplace("", 0);
  }
  if (std::ranges::all_of(codes, [](const auto& of_column) { return of_column.empty(); })) return;
  for_each_cell(lookup, [&](size_t position, std::string_view cell) {
    if (position < keys || codes[position - keys].empty()) return;
    LookupIndex::Column& column = (*columns)[position - keys];
    const auto next = static_cast<uint32_t>(column.dictionary.values.size());
    const auto [entry, is_new] = codes[position - keys].try_emplace({cell.data(), cell.size()}, next);
    if (is_new) column.dictionary.values.push_back(value_of_table_cell(cell, &column.dictionary.texts));
    column.codes.push_back(entry->second);
  });
}

// Calls visit(row, key) for each row whose key can match.
template <class Visit>
void for_each_key(const Lookup& lookup, Visit visit) {
  Arena arena;
  std::string key;
  uint32_t row = 0;
  bool is_complete = true;
  for_each_cell(lookup, [&](size_t position, std::string_view cell) {
    if (position >= lookup.keys.size()) return;
    if (position == 0) key.clear();
    if (position == 0) is_complete = true;
    if (int64_t word = 0; cell.starts_with(static_cast<char>(kPackedSpelledInteger)) && read_packed(cell, &word)) {
      char bytes[kIntegerKeyBytes];
      put_integer_key(word, bytes);
      key.append(bytes, sizeof bytes);
    } else {
      is_complete &= put_lookup_key(value_of_table_cell(cell, &arena), &key);
    }
    if (position + 1 < lookup.keys.size()) return;
    if (++row; is_complete) visit(row, key);
  });
}

// Returns false unless each key is one integer, and they lie close together.
bool index_by_integer(const Lookup& lookup, size_t count, LookupIndex* index) {
  constexpr uint64_t kSmallSpan = uint64_t{1} << 18, kMostSpanOfKey = 16;
  if (lookup.keys.size() != 1) return false;
  std::vector<std::pair<int64_t, uint32_t>> rows;
  rows.reserve(count);
  bool are_integers = true;
  Arena arena;
  std::string key;
  uint32_t number = 0;
  for_each_line(lookup.table, [&](std::string_view line) {
    const std::string_view cell(line.begin(), std::ranges::find(line, '\t'));
    ++number;
    if (int64_t word = 0; cell.starts_with(static_cast<char>(kPackedSpelledInteger)) && read_packed(cell, &word)) {
      rows.emplace_back(word, number);
    } else if (key.clear(); are_integers && put_lookup_key(value_of_table_cell(cell, &arena), &key)) {
      are_integers = integer_of_key(key).has_value();
      rows.emplace_back(integer_of_key(key).value_or(0), number);
    }
  });
  if (!are_integers || rows.empty()) return false;
  const auto [first, last] = std::ranges::minmax(rows);
  const auto place_of = [least = first.first](int64_t key) {
    return static_cast<uint64_t>(key) - static_cast<uint64_t>(least);
  };
  if (place_of(last.first) >= std::max(kSmallSpan, kMostSpanOfKey * rows.size())) return false;
  index->least = first.first;
  index->by_integer.resize(place_of(last.first) + 1);
  for (const auto& [key, row] : std::views::reverse(rows)) index->by_integer[place_of(key)] = row;
  return true;
}

LookupIndex index_of_table(const Lookup& lookup) {
  LookupIndex index;
  const size_t rows = count_newlines(lookup.table);
  if (!index_by_integer(lookup, rows, &index)) {
    index.by_key.reserve(rows);
    for_each_key(lookup, [&](uint32_t row, const std::string& key) { index.by_key.try_emplace(key, row); });
  }
  index.columns.resize(lookup.slots.size());
  read_table_columns(lookup, rows, &index.columns);
  for (LookupIndex::Column& column : index.columns) {
    column.is_key = !index.by_integer.empty() && !column.has_nulls && has_integers(column.form);
    for (uint32_t row = 1; row <= rows && column.is_key; ++row)
      column.is_key = index.row_of_integer(column.words[row]) == row;
  }
  return index;
}

// A step outlives its index, so no other step can have its address while the entry is alive.
std::shared_ptr<const LookupIndex> shared_index(const Lookup& lookup) {
  static std::mutex mutex;  // tidy-allow(sharing): it guards the map.
  static auto& indexes = *new std::map<const Lookup*, std::weak_ptr<const LookupIndex>>();
  const std::lock_guard lock(mutex);
  std::erase_if(indexes, [](const auto& entry) { return entry.second.expired(); });
  std::shared_ptr<const LookupIndex> index = indexes[&lookup].lock();
  if (index == nullptr) indexes[&lookup] = index = std::make_shared<const LookupIndex>(index_of_table(lookup));
  return index;
}

template <class Element>
const Element* gathered(const std::vector<Element>& of_table, const uint32_t* found, Selected rows,
                        std::vector<Element>* buffer) {
  const Element* const from = of_table.data();
  Element* const to = room_in(buffer, rows.back() + size_t{1});
  for (const uint32_t row : rows) to[row] = from[found[row]];
  return to;
}
}  // namespace

LookupTable::LookupTable(const Lookup& lookup)
    : lookup_(lookup), index_(shared_index(lookup)), buffers_(lookup.slots.size()) {
  RS_CHECK(!lookup.keys.empty(), "a lookup has a key");
}

std::optional<std::pair<int64_t, int64_t>> LookupTable::integer_range() const {
  if (index_->by_integer.empty()) return std::nullopt;
  return std::pair(index_->least, index_->least + (std::ssize(index_->by_integer) - 1));
}

void LookupTable::find_rows(const Columns& slots, Selected rows) {
  uint32_t* const found = room_in(&found_, rows.back() + size_t{1});
  const LookupIndex& index = *index_;
  const Vector first = slots.vector(lookup_.keys[0]);
  if (!index.by_integer.empty() && has_integers(first.form)) {
    for (const uint32_t row : rows) found[row] = first.has_null_word(row) ? 0 : index.row_of_integer(first.words[row]);
    return;
  }
  const std::span<const Column> values = slots.values_of(lookup_.keys, rows);
  for (const uint32_t row : rows) {
    key_.clear();
    const auto put = [&](Slot key) { return put_lookup_key(values[key][row], &key_); };
    found[row] = std::ranges::all_of(lookup_.keys, put) ? index.row_of_key(key_) : 0;
  }
}

// A large table misses the caches, so nothing is read from it that the keys tell.
void LookupTable::run(Columns* slots, Selected rows) {
  find_rows(*slots, rows);
  const Vector key = slots->vector(lookup_.keys[0]);
  const uint32_t* const found = found_.data();
  uint8_t* const is_absent = room_in(&is_absent_, rows.back() + size_t{1});
  for (const uint32_t row : rows) is_absent[row] = found[row] == 0 ? 1 : 0;
  for (size_t i = 0; i < buffers_.size(); ++i) {
    const LookupIndex::Column& column = index_->columns[i];
    Buffers& to = buffers_[i];
    Vector vector{.form = column.form};
    if (!vector.has_words()) {
      vector = {.dictionary = &column.dictionary, .codes = gathered(column.codes, found, rows, &to.codes)};
    } else if (column.is_key && has_integers(key.form)) {
      int64_t* const words = room_in(&to.words, rows.back() + size_t{1});
      for (const uint32_t row : rows) words[row] = key.words[row] & (int64_t{is_absent[row]} - 1);
      vector.words = words;
    } else {
      vector.words = gathered(column.words, found, rows, &to.words);
    }
    if (vector.has_words())
      vector.nulls = column.has_nulls ? gathered(column.nulls, found, rows, &to.nulls) : is_absent;
    slots->set(lookup_.slots[i], vector);
  }
}
}  // namespace rs::rows
