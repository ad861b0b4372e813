#include "rows/formats/binary_block.h"

#include <algorithm>

#include "base/check.h"
#include "rows/value/convert.h"
#include "rows/value/short_number.h"
#include "rows/value/times.h"
#include "rows/vector/packed.h"

namespace rs::rows {
namespace {
constexpr size_t kMostBlockRows = 512, kFewestBlockRows = 8, kBlockValues = size_t{32} << 10;
}  // namespace

BinaryBlock::BinaryBlock(const RowLayout& layout, const std::vector<size_t>& places)
    : layout_(layout),
      capacity_(std::clamp(kBlockValues / (places.size() + 1), kFewestBlockRows, kMostBlockRows)),
      lines_(capacity_, '\n'),
      members_(places.size()),
      by_place_(layout.size()) {
  for (size_t i = 0; i < places.size(); ++i) by_place_.at(places[i]) = &members_[i];
}

// The columns grow with the largest epoch, so a table that rarely changes needs little memory.
void BinaryBlock::make_room() {
  room_ = std::min(capacity_, std::max(2 * room_, kFewestBlockRows));
  for (Member& member : members_) {
    member.tags.resize(room_);
    member.nulls.resize(room_);
    member.words.resize(room_);
    member.values.resize(room_);
  }
}

void BinaryBlock::add(std::string_view binary_row, int64_t weight) {
  const size_t row = rows_.size();
  RS_CHECK(row < capacity_ && is_binary_row(binary_row), "the block has room for a binary row");
  if (row == room_) make_room();
  weights_.push_back(weight);
  bytes_ += binary_row.size();
  for (Member& member : members_) member.tags[row] = kNullValueCell;
  BinaryCell cell;
  size_t unread = members_.size();  // No place occurs twice in a row.
  for (BinaryCellReader reader(rows_.emplace_back(arena_.copy(binary_row))); unread > 0 && reader.next(&cell);) {
    Member* const member = cell.place < by_place_.size() ? by_place_[cell.place] : nullptr;
    if (member == nullptr) continue;
    --unread;
    member->tags[row] = cell.tag == kFalseCell ? uint8_t{kTrueCell} : cell.tag;
    if (cell.tag == kStringCell) {
      set_exact(0, 0, cell.text, &member->values[row]);
      member->values[row].type = Type::kText;
    } else if (cell.tag == kNumberCell || cell.tag == kDateCell) {
      member->words[row] = cell.tag == kDateCell ? cell.word * kDayMicros : cell.word;
    } else if (cell.tag == kFalseCell || cell.tag == kTrueCell) {
      member->words[row] = cell.tag == kTrueCell ? 1 : 0;
    } else {
      member->values[row] = value_of_cell(cell, &arena_);
    }
  }
}

// A column becomes words if all its values are integers, or dates, or booleans.
void BinaryBlock::make_vector(Member* member) {
  const auto form_of = [](uint8_t tag) {
    if (tag != kNumberCell && tag != kDateCell && tag != kTrueCell) return WordForm();
    return form_of_tag(tag == kNumberCell ? kPackedSpelledInteger
                       : tag == kDateCell ? kPackedDate
                                          : kPackedSpelledBoolean);
  };
  const std::span<const uint8_t> tags(member->tags.data(), rows_.size());
  uint8_t common = kNullValueCell;
  bool is_mixed = false, has_nulls = false;
  for (const uint8_t tag : tags) {
    has_nulls |= tag == kNullValueCell;
    if (tag == kNullValueCell || tag == common) continue;
    is_mixed |= common != kNullValueCell;
    common = tag;
  }
  const WordForm form = is_mixed ? WordForm() : form_of(common);
  const bool has_words = form.type != WordType::kNone;
  for (size_t row = 0; row < tags.size() && (is_mixed || has_nulls); ++row) {
    member->nulls[row] = tags[row] == kNullValueCell ? 1 : 0;
    if (tags[row] == kNullValueCell) {
      member->words[row] = 0;
      member->values[row] = {};
    } else if (const WordForm own = is_mixed ? form_of(tags[row]) : WordForm(); own.type != WordType::kNone) {
      set_from_word(own, member->words[row], &arena_, &member->values[row]);
    }
  }
  member->vector = has_words ? Vector{form, member->words.data(), has_nulls ? member->nulls.data() : nullptr}
                             : Vector{.values = member->values.data()};
}

std::string_view BinaryBlock::finish() {
  for (Member& member : members_) make_vector(&member);
  weight_vector_ = {.form = {WordType::kExact}, .words = weights_.data()};
  return std::string_view(lines_).substr(0, rows_.size());
}

void BinaryBlock::clear() {
  rows_.clear();
  weights_.clear();
  bytes_ = 0;
  arena_.clear();
}

const Vector& BinaryBlock::column(const JsonPath& path) const {
  const Member* const member = by_place_.at(layout_.place_of(path.at(0).name).value());
  RS_CHECK(member != nullptr && path.size() == 1, "the block was made for the members that are parsed");
  return member->vector;
}

std::string BinaryBlock::json(size_t row) const {
  std::string line;
  put_typed(Value::of_text(layout_.json_of(rows_.at(row))), &line);
  put_typed(Value::of_integer(weights_[row]), &line.append(1, '\t'));
  return line;
}
}  // namespace rs::rows
