#include "codecs/widened_file.h"

#include <algorithm>
#include <bit>
#include <cfloat>
#include <cmath>
#include <utility>

#include "codecs/parquet/typed_value.h"
#include "codecs/widening.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"

namespace rs::codecs {
namespace {
// Where a file has the values at a path of its table.
struct StoredPath {
  JsonPath path = {};
  const Widening* widening = nullptr;  // Of the values there.
  JsonPath within = {};                // The rest of the table's path, which applies to the converted values.
};

// Follows the path through structs. A name such as "a.b" can stand for two steps. Returns nothing if all values are
// null.
std::optional<StoredPath> stored_path(const Widening& row, const JsonPath& path) {
  StoredPath found{.widening = &row};
  auto step = path.begin();
  while (step != path.end() && found.widening->kind == Widening::Kind::kStruct) {
    const std::vector<Widening>& members = found.widening->children;
    auto member = members.end();
    for (std::string name; member == members.end() && step != path.end() && step->index < 0; name += '.')
      member = std::ranges::find(members, name.append((step++)->name), &Widening::name);
    if (member == members.end() || !member->stored_place) return std::nullopt;
    found.path.push_back({member->stored_name});
    found.widening = &*member;
  }
  JsonPath& rest = found.widening->changes_values() ? found.within : found.path;
  rest.insert(rest.end(), step, path.end());
  return found;
}

// Gives the values that parsing the converted lines would give.
class ColumnWidener {
 public:
  explicit ColumnWidener(const StoredPath& stored)
      : widening_(*stored.widening), is_whole_(stored.within.empty()), maker_(stored.within) {}

  rows::Value widen(const rows::Value& value, rows::Arena* arena) {
    if (value.is_null() || (is_whole_ && value.type == rows::Type::kFloat && !std::isfinite(value.real))) return value;
    json_.clear();
    widener_.put_value(widening_, rows::to_text(value, arena), &json_);
    return maker_.of_json(json_, arena);
  }

  rows::Vector widen(const rows::Vector& from, size_t count, rows::Arena* arena) {
    if (const std::optional<rows::Vector> words = is_whole_ ? widen_words(from, count) : std::nullopt) return *words;
    rows::Value* const values = rows::room_in(&values_, count);
    for (uint32_t row = 0; row < count; ++row) values[row] = widen(rows::value_at(from, row, arena), arena);
    return {.values = values};
  }

 private:
  std::optional<rows::Vector> widen_words(const rows::Vector& from, size_t count) {
    using enum Widening::Kind;
    if (widening_.kind == kTimestamp && from.form.type == rows::WordType::kTimeText)
      return from.read_as(word_form_of(
          {.name = "", .physical = Physical::kInt64, .logical = Logical::kTimestamp, .is_utc = widening_.has_zone}));
    const bool adds_places =
        widening_.kind == kDecimal && widening_.scale > from.form.scale && widening_.scale <= rows::kMostWordScale;
    if (from.form.type != rows::WordType::kExact || (!adds_places && widening_.kind != kDouble)) return std::nullopt;
    const auto factor =
        static_cast<int64_t>(rows::power_of_ten(adds_places ? widening_.scale - from.form.scale : from.form.scale));
    const int64_t limit = adds_places ? INT64_MAX / factor : static_cast<int64_t>(rows::power_of_ten(DBL_DIG));
    int64_t* const words = rows::room_in(&words_, count);
    for (size_t row = 0; row < count; ++row) {
      const int64_t word = from.has_null_word(row) ? 0 : from.words[row];
      if (word > limit || word < -limit) return std::nullopt;
      words[row] =
          adds_places ? word * factor : std::bit_cast<int64_t>(static_cast<double>(word) / static_cast<double>(factor));
    }
    const rows::WordForm form = adds_places
                                    ? rows::WordForm{rows::WordType::kExact, static_cast<uint8_t>(widening_.scale)}
                                    : word_form_of({.name = "", .physical = Physical::kDouble});
    return rows::Vector{.form = form, .words = words, .nulls = from.nulls};
  }

  const Widening& widening_;
  const bool is_whole_;
  Widener widener_;
  ValueMaker maker_;
  std::string json_;
  std::vector<int64_t> words_;
  std::vector<rows::Value> values_;
};

class WidenedFile final : public ColumnarFile {
 public:
  WidenedFile(std::unique_ptr<ColumnarFile> file, DataType columns)
      : file_(std::move(file)), columns_(std::move(columns)) {}

  StatusOr<bool> open() override {
    if (row_) return true;
    RS_ASSIGN_OR_RETURN(is_open, file_->open());
    if (!is_open) return false;
    groups_.assign(file_->groups().begin(), file_->groups().end());
    row_ = widening_of_rows(file_->schema(), columns_);
    return true;
  }

  DataType schema() const override { return columns_; }
  std::vector<Extent> extents(size_t group) const override { return file_->extents(group); }

  // Each conversion but that to Base64 keeps the order of the values, so it also applies to their bounds.
  rows::ValueRange range_of(size_t group, const JsonPath& path, rows::Arena* arena) const override {
    const std::optional<StoredPath> stored = stored_path(row_.value(), path);
    if (!stored) return {.may_have_values = false};
    if (!stored->within.empty() || stored->widening->kind == Widening::Kind::kBlob) return {};
    rows::ValueRange range = file_->range_of(group, stored->path, arena);
    if (!stored->widening->changes_values()) return range;
    ColumnWidener widener(*stored);
    range.least = widener.widen(range.least, arena);
    range.greatest = widener.widen(range.greatest, arena);
    return range;
  }

  Totals totals_of(size_t group, const std::string& column, rows::Arena* arena) const override {
    const std::optional<StoredPath> stored = stored_path(row_.value(), {{.name = column}});
    if (!stored) return {.values = 0};
    if (stored->path.size() != 1 || !stored->within.empty() || stored->widening->is_nested()) return {};
    Totals totals = file_->totals_of(group, stored->path[0].name, arena);
    if (!stored->widening->changes_values()) return totals;
    if (stored->widening->kind == Widening::Kind::kBlob) return {.values = totals.values};
    ColumnWidener widener(*stored);
    totals.least = widener.widen(totals.least, arena);
    totals.greatest = widener.widen(totals.greatest, arena);
    return totals;
  }

  void select(std::span<const JsonPath> paths) override {
    std::vector<JsonPath> stored_paths;
    for (const JsonPath& path : paths) {
      Chosen& chosen = chosen_.emplace_back();
      const std::optional<StoredPath> stored = stored_path(row_.value(), path);
      if (!stored) continue;
      chosen.place = static_cast<size_t>(std::ranges::find(stored_paths, stored->path) - stored_paths.begin());
      if (chosen.place == stored_paths.size()) stored_paths.push_back(stored->path);
      if (stored->widening->changes_values()) chosen.widener = std::make_unique<ColumnWidener>(*stored);
    }
    vectors_.resize(stored_paths.size());
    file_->select(stored_paths);
  }

  StatusOr<size_t> read_lines(const Rows& rows, std::string* lines) override {
    if (!row_.value().changes_values()) return file_->read_lines(rows, lines);
    lines_.clear();
    RS_ASSIGN_OR_RETURN(count, file_->read_lines(rows, &lines_));
    widener_.put_lines(*row_, lines_, lines);
    return count;
  }

  StatusOr<size_t> read_values(const Rows& wanted, std::span<rows::Vector> columns, rows::Arena* arena) override {
    static const rows::Value null = rows::Value();
    RS_CHECK(columns.size() == chosen_.size(), "each path has a column");
    RS_ASSIGN_OR_RETURN(count, file_->read_values(wanted, vectors_, arena));
    for (size_t i = 0; i < chosen_.size(); ++i) {
      const auto& [place, widener] = chosen_[i];
      columns[i] = place ? vectors_[*place] : rows::Vector{.values = &null, .is_constant = true};
      if (widener) columns[i] = widener->widen(columns[i], count, arena);
    }
    return count;
  }

 private:
  struct Chosen {
    std::optional<size_t> place;             // In `vectors_`, unless all values are null.
    std::unique_ptr<ColumnWidener> widener;  // It is null if the values stay as they are.
  };

  const std::unique_ptr<ColumnarFile> file_;
  const DataType columns_;
  std::optional<Widening> row_;  // It is set once the file is open.
  std::vector<Chosen> chosen_;
  std::vector<rows::Vector> vectors_;
  Widener widener_;
  std::string lines_;
};
}  // namespace
}  // namespace rs::codecs

namespace rs {
std::unique_ptr<ColumnarFile> widened_file(std::unique_ptr<ColumnarFile> file, DataType columns) {
  if (columns.children.empty()) return file;
  return std::make_unique<codecs::WidenedFile>(std::move(file), std::move(columns));
}
}  // namespace rs
