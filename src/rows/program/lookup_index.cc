// The table of a Lookup step as columns, and the search for its rows.
#include <algorithm>
#include <array>
#include <map>
#include <mutex>  // tidy-allow(sharing): the tasks of one process read the same index.
#include <ranges>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"
#include "format/text/scan.h"
#include "rows/program/lookup_table.h"
#include "rows/program/rows_by_word.h"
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
    bool is_key = false;     // Its words are the keys of their rows.
    Dictionary dictionary;
    std::vector<uint32_t> codes;
  };
  std::vector<Column> columns;

  bool has_integer_keys = false;  // Each key is one integer.
  // If those lie close together, `by_integer` has the row of each from `least` on.
  int64_t least = 0;
  std::vector<uint32_t> by_integer;
  // Otherwise a word is the integer itself, or the hash of another key. `keys` has those others, each after its size.
  RowsByWord by_word;
  std::string keys;

  uint32_t row_of_close_integer(int64_t key) const {
    const uint64_t place = static_cast<uint64_t>(key) - static_cast<uint64_t>(least);
    return place < by_integer.size() ? by_integer[place] : 0;
  }
  std::string_view key_at(size_t offset) const {
    uint32_t size = 0;
    std::memcpy(&size, &keys[offset], sizeof size);
    return {keys.data() + offset + sizeof size, size};
  }
};

namespace {
constexpr size_t kKeysAtOnce = 64;  // Their entries are prefetched together.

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

// Returns an entry for each row whose key can match, or nothing unless each such key is one integer.
std::vector<RowsByWord::Entry> integer_entries(const Lookup& lookup, size_t count) {
  if (lookup.keys.size() != 1) return {};
  std::vector<RowsByWord::Entry> entries;
  entries.reserve(count);
  bool are_integers = true;
  Arena arena;
  std::string key;
  uint32_t row = 0;
  for_each_line(lookup.table, [&](std::string_view line) {
    const std::string_view cell(line.begin(), std::ranges::find(line, '\t'));
    ++row;
    if (int64_t word = 0; cell.starts_with(static_cast<char>(kPackedSpelledInteger)) && read_packed(cell, &word)) {
      entries.push_back({static_cast<uint64_t>(word), row});
    } else if (key.clear(); are_integers && put_lookup_key(value_of_table_cell(cell, &arena), &key)) {
      are_integers = integer_of_key(key).has_value();
      entries.push_back({static_cast<uint64_t>(integer_of_key(key).value_or(0)), row});
    }
  });
  if (!are_integers) return {};
  return entries;
}

// Appends the keys to those of the index.
std::vector<RowsByWord::Entry> hashed_entries(const Lookup& lookup, size_t count, LookupIndex* index) {
  std::vector<RowsByWord::Entry> entries;
  entries.reserve(count);
  for_each_key(lookup, [&](uint32_t row, const std::string& key) {
    RS_CHECK(index->keys.size() + key.size() <= UINT32_MAX, "the size of a table is limited");
    entries.push_back({hash64(key), row, static_cast<uint32_t>(index->keys.size())});
    put_fixed(&index->keys, static_cast<uint32_t>(key.size()));
    index->keys += key;
  });
  return entries;
}

// Returns false unless the integers lie close together.
bool index_by_integer(std::span<const RowsByWord::Entry> entries, LookupIndex* index) {
  constexpr uint64_t kSmallSpan = uint64_t{1} << 18, kMostSpanOfKey = 16;
  const auto [first, last] =
      std::ranges::minmax(entries, {}, [](const RowsByWord::Entry& entry) { return static_cast<int64_t>(entry.word); });
  if (last.word - first.word >= std::max(kSmallSpan, kMostSpanOfKey * entries.size())) return false;
  index->least = static_cast<int64_t>(first.word);
  index->by_integer.resize(last.word - first.word + 1);
  for (const RowsByWord::Entry& entry : std::views::reverse(entries))
    index->by_integer[entry.word - first.word] = entry.row;
  return true;
}

void index_by_word(std::span<const RowsByWord::Entry> entries, LookupIndex* index) {
  RowsByWord& table = index->by_word = RowsByWord(entries.size());
  for (size_t i = 0; i < entries.size(); ++i) {
    if (i + kKeysAtOnce < entries.size()) table.prefetch(entries[i + kKeysAtOnce].word);
    const RowsByWord::Entry& entry = entries[i];
    table.add(entry, [&](const RowsByWord::Entry& earlier) {
      return index->has_integer_keys || index->key_at(earlier.key_offset) == index->key_at(entry.key_offset);
    });
  }
}

LookupIndex index_of_table(const Lookup& lookup) {
  LookupIndex index;
  const size_t rows = count_newlines(lookup.table);
  std::vector<RowsByWord::Entry> entries = integer_entries(lookup, rows);
  index.has_integer_keys = !entries.empty();
  if (!index.has_integer_keys) entries = hashed_entries(lookup, rows, &index);
  if (!index.has_integer_keys || !index_by_integer(entries, &index)) index_by_word(entries, &index);
  index.columns.resize(lookup.slots.size());
  read_table_columns(lookup, rows, &index.columns);
  for (LookupIndex::Column& column : index.columns) {
    column.is_key = index.has_integer_keys && !column.has_nulls && has_integers(column.form) &&
                    std::ranges::all_of(entries, [&column](const RowsByWord::Entry& entry) {
                      return static_cast<uint64_t>(column.words[entry.row]) == entry.word;
                    });
  }
  return index;
}

// Each function named find_* sets found[row] for each of the rows.
void find_integers(const LookupIndex& index, const Vector& keys, Selected rows, uint32_t* found) {
  if (!index.by_integer.empty()) {
    for (const uint32_t row : rows)
      found[row] = keys.has_null_word(row) ? 0 : index.row_of_close_integer(keys.words[row]);
    return;
  }
  for (const uint32_t row : rows) index.by_word.prefetch(static_cast<uint64_t>(keys.words[row]));
  for (const uint32_t row : rows)
    found[row] = keys.has_null_word(row) ? 0 : index.by_word.find(static_cast<uint64_t>(keys.words[row])).row;
}

// The keys of up to kKeysAtOnce rows, back to back. A row that can match nothing has an empty one.
class PackedKeys {
 public:
  // A column either has integer words, or values.
  PackedKeys(std::span<const Vector> columns, Selected rows, std::string* bytes) : bytes_(*bytes) {
    bytes->clear();
    for (size_t i = 0; i < rows.size(); ++i) {
      const auto put = [bytes, row = rows[i]](const Vector& column) {
        if (!column.has_words()) return put_lookup_key(column.values[row], bytes);
        char key[kIntegerKeyBytes];
        put_integer_key(column.words[row], key);
        bytes->append(key, sizeof key);
        return !column.has_null_word(row);
      };
      if (!std::ranges::all_of(columns, put)) bytes->resize(offsets_[i]);
      offsets_[i + 1] = bytes->size();
    }
  }
  std::string_view operator[](size_t i) const { return {bytes_.data() + offsets_[i], offsets_[i + 1] - offsets_[i]}; }

 private:
  const std::string& bytes_;
  std::array<size_t, kKeysAtOnce + 1> offsets_ = {};
};

void find_packed_integers(const LookupIndex& index, const PackedKeys& keys, Selected rows, uint32_t* found) {
  for (size_t i = 0; i < rows.size() && index.by_integer.empty(); ++i)
    index.by_word.prefetch(static_cast<uint64_t>(integer_of_key(keys[i]).value_or(0)));
  for (size_t i = 0; i < rows.size(); ++i) {
    const std::optional<int64_t> number = integer_of_key(keys[i]);
    found[rows[i]] = !number                    ? 0
                     : index.by_integer.empty() ? index.by_word.find(static_cast<uint64_t>(*number)).row
                                                : index.row_of_close_integer(*number);
  }
}

// No key of the table is empty.
void find_packed_keys(const LookupIndex& index, const PackedKeys& keys, Selected rows, uint32_t* found) {
  std::array<uint64_t, kKeysAtOnce> hashes = {};
  for (size_t i = 0; i < rows.size(); ++i) {
    hashes[i] = hash64(keys[i]);
    index.by_word.prefetch(hashes[i]);
  }
  for (size_t i = 0; i < rows.size(); ++i)
    __builtin_prefetch(index.keys.data() + index.by_word.find(hashes[i]).key_offset);
  for (size_t i = 0; i < rows.size(); ++i) {
    const auto has_key = [&](const RowsByWord::Entry& entry) { return index.key_at(entry.key_offset) == keys[i]; };
    found[rows[i]] = index.by_word.find(hashes[i], has_key).row;
  }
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
  std::vector<Vector> columns;
  columns.reserve(lookup_.keys.size());
  for (const Slot& key : lookup_.keys) {
    const Vector vector = slots.vector(key);
    columns.push_back(has_integers(vector.form) ? vector
                                                : Vector{.values = slots.values_of({&key, 1}, rows)[key].data()});
  }
  for (size_t first = 0; first < rows.size(); first += kKeysAtOnce) {
    const Selected some = rows.subspan(first, std::min(kKeysAtOnce, rows.size() - first));
    if (!index.has_integer_keys)
      find_packed_keys(index, PackedKeys(columns, some, &key_), some, found);
    else if (columns[0].has_words())
      find_integers(index, columns[0], some, found);
    else
      find_packed_integers(index, PackedKeys(columns, some, &key_), some, found);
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
