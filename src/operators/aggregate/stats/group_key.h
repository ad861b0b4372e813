// The key of a group is the text of its columns, as a row of kResultDialect. So 7 and "7" are one key.
//
// Two additions make the row lossless. Null is a pair of quotes. Line feeds and vertical tabs are exchanged, except in
// a cell of CSV, whose line feeds have already become vertical tabs.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "operators/aggregate/key.h"
#include "operators/aggregate/stats/accumulator.h"
#include "rows/value/spelling.h"

namespace rs::stats {
// No row has this key. Its entries count the rows that were left out for a missing number.
constexpr std::string_view kMissingNumbersKey = "\"";

class KeyBuilder {
 public:
  KeyBuilder(std::vector<rows::Slot> slots, bool null_is_empty)
      : slots_(std::move(slots)), null_is_empty_(null_is_empty) {}
  // Writes one key for each row. A long key refers to a value or to the arena. Values that lie in `input` are faster.
  void build(const rows::Columns& batch, rows::Selected selected, std::string_view input, rows::Arena* arena,
             aggregate::StagedKey* keys);
  size_t longest_key() const { return longest_key_; }

 private:
  struct ShortKey {
    char bytes[aggregate::kReadable] = {};
    size_t size = 0;  // With a separator after each column.
  };

  struct SpelledWord {
    char bytes[kSpellingBytes] = {};
    size_t size = 0;
  };

  bool build_integers(const rows::Vector& vector, rows::Selected selected, aggregate::StagedKey* keys);
  void build_joined(std::span<const rows::Column> columns, rows::Selected selected, rows::Arena* arena,
                    aggregate::StagedKey* keys);
  std::optional<aggregate::StagedKey> joined_plain(std::span<const rows::Column> columns, uint32_t row,
                                                   rows::Arena* arena);
  aggregate::StagedKey joined(std::span<const rows::Column> columns, uint32_t row, rows::Arena* arena);

  const std::vector<rows::Slot> slots_;
  const bool null_is_empty_;
  size_t longest_key_ = aggregate::kInlineKeyBytes;
  std::string row_;
  std::vector<ShortKey> short_keys_;
  std::vector<SpelledWord> spelled_;
};

// The code of a value's type. Of two codes, the greater one stands for both.
uint8_t key_type_of(const rows::Value& value);
// Removes the first column from *key, and returns its value, which refers to the key or to the arena.
rows::Value take_key_column(uint8_t type_code, std::string_view* key, rows::Arena* arena);

// Remembers the type of one column of the key. If a key has had several types, text wins.
class KeyType final : public PerGroup<uint8_t, Accumulator> {
 public:
  explicit KeyType(rows::Slot slot) : slot_(slot) {}
  void add(const GroupedRows& in) override;
  void write(GroupId group, PartWriter& out) const override;
  bool merge(GroupId group, ByteReader& in) override;
  rows::Value take_column(GroupId group, std::string_view* key, rows::Arena* arena) const {
    return take_key_column(states_[group], key, arena);
  }

 private:
  const rows::Slot slot_;
};
}  // namespace rs::stats
