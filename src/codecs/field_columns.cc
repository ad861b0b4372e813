#include "codecs/field_columns.h"

#include <algorithm>

#include "rows/value/characters.h"

namespace rs::codecs {
void FlatColumn::begin_batch(size_t rows) {
  nulls_.resize(rows);
  if (leaf_.physical == Physical::kBytes)
    plain_.bytes.resize(rows);
  else
    plain_.numbers.resize(rows);
}

rows::Vector FlatColumn::end_batch(size_t rows, rows::Arena* arena) {
  const bool has_nulls = std::count(nulls_.data(), nulls_.data() + rows, 1) > 0;
  const rows::WordForm form = word_form_of(leaf_);
  if (form.type != rows::WordType::kNone && read_words(leaf_, plain_, 0, {rows::room_in(&words_, rows), rows}))
    return {.form = form, .words = words_.data(), .nulls = has_nulls ? nulls_.data() : nullptr};
  ValueMaker().convert(leaf_, plain_, 0, {rows::room_in(&values_, rows), rows}, arena);
  for (size_t row = 0; row < rows && has_nulls; ++row)
    if (nulls_[row] != 0) values_[row] = rows::Value();
  return {.values = values_.data()};
}

bool FieldColumns::can_find_fields(const MemberIndex& names) {
  return std::ranges::all_of(
      names.names(), [](const std::string& name) { return name.find('.') == name.npos && rows::is_strict_utf8(name); });
}

void FieldColumns::select(const MemberIndex* names, std::span<const JsonPath> paths) {
  for (const JsonPath& path : paths) {
    std::optional<size_t> field = 0;
    if (names != nullptr) field = path.at(0).index < 0 ? names->find(path[0].name, 0) : std::nullopt;
    chosen_.emplace_back(field, JsonPath(path.begin() + (names != nullptr ? 1 : 0), path.end()));
    if (!field) continue;
    if (path.size() > 1) fields_[*field].flat.reset();
    fields_[*field].readers.push_back(&chosen_.back());
  }
}

void FieldColumns::begin_batch(size_t rows) {
  json_bytes_ = 0;
  for (FieldState& field : fields_)
    if (field.flat && !field.readers.empty()) field.flat->begin_batch(rows);
}

void FieldColumns::take_json(const FieldState& field, size_t row, rows::Arena* arena) {
  for (Chosen* const chosen : field.readers)
    rows::room_in(&chosen->values, row + 1)[row] = chosen->maker.of_json(json_, arena);
  json_bytes_ += json_.size();
  json_.clear();
}

void FieldColumns::end_batch(size_t rows, std::span<rows::Vector> columns, rows::Arena* arena) {
  static const rows::Value null = rows::Value();
  for (size_t i = 0; i < chosen_.size(); ++i) {
    const Chosen& chosen = chosen_[i];
    if (!chosen.field) {
      columns[i] = {.values = &null, .is_constant = true};
      continue;
    }
    std::optional<FlatColumn>& flat = fields_[*chosen.field].flat;
    columns[i] = flat ? flat->end_batch(rows, arena) : rows::Vector{.values = chosen.values.data()};
  }
}
}  // namespace rs::codecs
