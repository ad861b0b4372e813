#include "rows/parquet/packed_row.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "rows/parquet/parse_value.h"
#include "rows/value/characters.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"
#include "rows/value/times.h"

namespace rs::rows {
namespace {
using ColumnKind = DataType::Kind;

bool is_microsecond_timestamp(const DataType& type) {
  return type.kind == ColumnKind::kTimestamp || type.kind == ColumnKind::kTimestampUtc;
}

// The least and the greatest digits of an integer or a decimal that has a packed form.
std::optional<std::pair<int64_t, int64_t>> range_of_digits(const DataType& type) {
  using enum ColumnKind;
  if (type.kind == kDecimal && !type.is_numeric() && type.precision <= kMostWordScale) {
    const auto end = static_cast<int64_t>(power_of_ten(type.precision));
    return {{1 - end, end - 1}};
  }
  if (type.kind == kInt8) return {{INT8_MIN, INT8_MAX}};
  if (type.kind == kInt16) return {{INT16_MIN, INT16_MAX}};
  if (type.kind == kInt32) return {{INT32_MIN, INT32_MAX}};
  if (type.kind == kInt64) return {{INT64_MIN, INT64_MAX}};
  if (type.kind == kUint8) return {{0, UINT8_MAX}};
  if (type.kind == kUint16) return {{0, UINT16_MAX}};
  if (type.kind == kUint32) return {{0, UINT32_MAX}};
  return std::nullopt;
}

class PackedRowWriter final : public FormatStep {
 public:
  explicit PackedRowWriter(const Write& write)
      : result_(write.slot), cells_(std::vector<Column>(write.columns.size() + 1)), cell_slots_(cells_.size()) {
    Write as_json = write;
    as_json.packed_schema.clear();
    json_ = make_writer(as_json);
    const DataType schema = parse_schema(write.packed_schema).value();
    RS_CHECK(schema.children.size() == write.columns.size(), "each column has a type");
    for (size_t i = 0; i < write.columns.size(); ++i) {
      slots_.push_back(write.columns[i].slot);
      columns_.push_back({schema.children[i], range_of_digits(schema.children[i])});
    }
    std::iota(cell_slots_.begin(), cell_slots_.end(), 0);
  }

  void run(std::span<Column> slots, Selected rows, Arena* arena, Refusals* refusals) override {
    json_->run(slots, rows, arena, refusals);
  }

  bool run_on_vectors(Columns* slots, Selected rows, Arena* arena) override {
    const size_t size = rows.back() + size_t{1};
    selected_.assign(rows.begin(), rows.end());
    is_misfit_.assign(size, 0);
    cells_.begin_batch(&selected_, arena);
    cells_.set(0, {.form = {WordType::kExact}, .words = room_in(&zeros_, size)});
    for (size_t i = 0; i < columns_.size(); ++i) {
      if (columns_[i].type.kind == ColumnKind::kText)
        set_texts((*slots)[slots_[i]], rows, &cells_.writable()[i + 1]);
      else
        cells_.set(cell_slots_[i + 1], stored_words(*slots, slots_[i], rows, &columns_[i]));
    }
    encoder_.begin_batch(cells_, cell_slots_, rows);
    misfits_.clear();
    Value* const lines = slots->writable()[result_].data();
    for (const uint32_t row : rows) {
      if (is_misfit_[row] != 0)
        misfits_.push_back(row);
      else
        lines[row] = Value::of_text(arena->commit(encoder_.put(row, arena->reserve(encoder_.most_bytes(row) + 1))));
    }
    if (misfits_.empty()) return true;
    slots->values_of(slots_, misfits_);
    run(slots->writable(), misfits_, arena, nullptr);
    return true;
  }

 private:
  struct StoredColumn {
    DataType type;
    std::optional<std::pair<int64_t, int64_t>> digits;
    std::vector<int64_t> words = {};
    std::vector<uint8_t> nulls = {};
  };

  void set_texts(const Column& values, Selected rows, Column* cells) {
    Value* const to = room_in(cells, rows.back() + size_t{1});
    for (const uint32_t row : rows) {
      const Value& value = values[row];
      const bool is_text = value.type == Type::kText && is_strict_utf8(value.text());
      to[row] = is_text ? Value::of_text(value.text()) : Value();
      if (!is_text && !value.is_null()) is_misfit_[row] = 1;
    }
  }

  // Words take a short cut only where their values would give the same result.
  Vector stored_words(const Columns& slots, Slot slot, Selected rows, StoredColumn* column) {
    const Vector from = slots.vector(slot);
    const DataType& type = column->type;
    const WordForm stored{WordType::kExact};
    const auto mark_unless = [&](auto fits) {
      for (const uint32_t row : rows)
        if (!fits(from.words[row]) && !from.has_null_word(row)) is_misfit_[row] = 1;
      return from.read_as(stored);
    };
    if (column->digits && from.form.type == WordType::kExact && from.form.scale == type.scale)
      return mark_unless(
          [range = *column->digits](int64_t word) { return word >= range.first && word <= range.second; });
    if (type.kind == ColumnKind::kDouble && from.has_doubles())
      return mark_unless([](int64_t bits) { return std::isfinite(std::bit_cast<double>(bits)); });
    if ((type.kind == ColumnKind::kBoolean && from.form.type == WordType::kBoolean) ||
        (is_microsecond_timestamp(type) && from.has_times()))
      return from.read_as(stored);
    if (type.kind == ColumnKind::kDate && from.form == form_of_tag(kPackedDate))
      return mapped_words(from, rows, stored, &column->words, [](int64_t micros) { return micros / kDayMicros; });

    const Column& values = slots[slot];
    int64_t* const words = room_in(&column->words, rows.back() + size_t{1});
    uint8_t* const nulls = room_in(&column->nulls, rows.back() + size_t{1});
    for (const uint32_t row : rows) {
      nulls[row] = values[row].is_null() ? 1 : 0;
      if (nulls[row] == 0 && !read_word(*column, values[row], &words[row])) is_misfit_[row] = 1;
    }
    return {.form = stored, .words = words, .nulls = nulls};
  }

  // Returns false unless the value would come through its JSON unchanged.
  bool read_word(const StoredColumn& column, const Value& value, int64_t* word) {
    const bool is_exact =
        value.type == Type::kInteger || (value.type == Type::kDecimal && value.mantissa == value.integer);
    if (column.digits && is_exact && value.scale == column.type.scale) {
      *word = value.integer;
      return *word >= column.digits->first && *word <= column.digits->second;
    }
    text_.assign(1, '[');
    put_json(value, &text_);
    const std::vector<codecs::JsonValue>* const json = levels_.children(text_ += ']', 0);
    parsed_.clear();
    if (json == nullptr || json->size() != 1 || json->front().is_null() || value.type == Type::kJson ||
        !codecs::parse_unchanged(column.type, json->front(), &parsed_))
      return false;
    *word = parsed_.reals.empty() ? parsed_.integers.at(0) : std::bit_cast<int64_t>(parsed_.reals[0]);
    return true;
  }

  const Slot result_;
  std::vector<Slot> slots_;
  std::vector<StoredColumn> columns_;
  std::unique_ptr<FormatStep> json_;
  Columns cells_;  // Those of the packed rows.
  std::vector<Slot> cell_slots_;
  RowEncoder encoder_{true};

  // These belong to the batch at hand.
  std::vector<uint32_t> selected_, misfits_;
  std::vector<uint8_t> is_misfit_;
  std::vector<int64_t> zeros_;
  std::string text_;
  codecs::JsonLevels levels_;
  codecs::ColumnBatch parsed_;
};
}  // namespace

bool has_packed_form(const DataType& column) {
  using enum ColumnKind;
  const bool is_plain =
      column.kind == kBoolean || column.kind == kDouble || column.kind == kText || column.kind == kDate;
  return column.is_final() && (is_plain || is_microsecond_timestamp(column) || range_of_digits(column));
}

std::unique_ptr<FormatStep> make_packed_row_writer(const Write& write) {
  return std::make_unique<PackedRowWriter>(write);
}
}  // namespace rs::rows
