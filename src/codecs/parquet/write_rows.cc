#include "codecs/parquet/write_rows.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "codecs/infer_types.h"
#include "rows/parquet/parse_value.h"

namespace rs::codecs {
namespace {
// Bytes are those of the JSON. A row group stays in memory, compressed, until it ends.
constexpr size_t kBatchRows = 2048, kBatchBytes = size_t{4} << 20;
constexpr size_t kGroupRows = 60 * kBatchRows, kGroupBytes = size_t{128} << 20;

Status misfit(const std::string& path, const Field& field, std::string_view value) {
  constexpr size_t kShownBytes = 80;
  return absl::InvalidArgumentError(absl::StrCat("the column ", path, " has the type ", data_type_text(type_of(field)),
                                                 ", which cannot hold ", std::string(value.substr(0, kShownBytes))));
}
}  // namespace

RowWriter::RowWriter(const SchemaNode& schema, ColumnWriter* file)
    : file_(*file), row_(fields_of(schema).value()), root_(place_of(row_, "")), columns_(row_.end_column) {}

RowWriter::Place RowWriter::place_of(const Field& field, std::string path) {
  Place place{&field, std::move(path)};
  const bool is_struct = field.type.kind == Kind::kStruct;
  for (const Field& child : field.children) {
    if (is_struct) place.index.add(child.type.name);
    const std::string step = !is_struct ? "[]" : (place.path.empty() ? "" : ".") + child.type.name;
    place.children.push_back(place_of(child, place.path + step));
  }
  return place;
}

void RowWriter::add_levels(const Field& field, int definition, int16_t repetition) {
  RS_CHECK(definition >= 0, "a row is never null");
  for (size_t column = field.first_column; column < field.end_column; ++column) {
    columns_[column].definitions.push_back(static_cast<int16_t>(definition));
    columns_[column].repetitions.push_back(repetition);
  }
}

void RowWriter::add_more_column(std::string_view key, std::string_view value) {
  more_columns_.append(more_columns_.empty() ? "{" : ",").append(key).append(":").append(value);
}

// Of equal keys the last one counts, as everywhere in a job.
Status RowWriter::add_members(std::span<const JsonValue> members, int16_t repetition, size_t depth, Place* place) {
  place->values.assign(place->children.size(), {});
  size_t likely = 0;
  for (size_t i = 0; i < members.size(); i += 2) {
    const std::optional<size_t> position = place->index.find(members[i].content(&key_), likely);
    if (!position && depth == 0 && place->index.find(kMoreColumns, 0)) {
      add_more_column(members[i].text, members[i + 1].text);
      continue;
    }
    if (!position) return misfit(place->path, *place->field, "the member " + std::string(members[i].text));
    place->values[*position] = members[i + 1];
    likely = *position + 1;
  }
  if (depth == 0 && !more_columns_.empty()) {
    JsonValue& more = place->values[place->index.find(kMoreColumns, 0).value()];
    if (!more.is_null()) add_more_column("\"" + std::string(kMoreColumns) + "\"", more.text);
    more = {JsonValue::Kind::kObject, more_columns_ += '}'};
  }
  for (size_t i = 0; i < place->children.size(); ++i)
    RS_RETURN_IF_ERROR(add(place->values[i], repetition, depth + 1, &place->children[i]));
  return Ok();
}

Status RowWriter::add(const JsonValue& value, int16_t repetition, size_t depth, Place* place) {
  const Field& field = *place->field;
  if (value.is_null()) {
    add_levels(field, field.defined - 1, repetition);
    return Ok();
  }
  if (field.leaf != nullptr) {
    add_levels(field, field.defined, repetition);
    return parse_value(field.type, value, &columns_[field.first_column]) ? Ok()
                                                                         : misfit(place->path, field, value.text);
  }
  if (field.type.kind == Kind::kList ? !value.is_array() : !value.is_object())
    return misfit(place->path, field, value.text);
  const std::span<const JsonValue> children = json_.children(value, depth);
  if (field.type.kind == Kind::kStruct) return add_members(children, repetition, depth, place);
  if (children.empty()) add_levels(field, field.defined, repetition);
  const size_t width = place->children.size();  // An entry of a map has a key and a value.
  for (size_t i = 0; i < children.size(); ++i)
    RS_RETURN_IF_ERROR(
        add(children[i], i < width ? repetition : field.repeated, depth + 1, &place->children[i % width]));
  return Ok();
}

Status RowWriter::add_row(std::string_view line) {
  const std::vector<JsonValue>* members = json_.members_of_row(line);
  if (members == nullptr) return absl::InvalidArgumentError("a row is not a JSON object");
  more_columns_.clear();
  RS_RETURN_IF_ERROR(add_members(*members, 0, 0, &root_));
  batch_bytes_ += line.size() + columns_.size() * 4;  // Absent values have levels too.
  if (++batch_rows_ < kBatchRows && batch_bytes_ < kBatchBytes) return Ok();
  RS_RETURN_IF_ERROR(flush());
  if (group_rows_ < kGroupRows && group_bytes_ < kGroupBytes) return Ok();
  group_rows_ = group_bytes_ = 0;
  return file_.end_row_group();
}

Status RowWriter::flush() {
  if (batch_rows_ > 0) RS_RETURN_IF_ERROR(file_.write(columns_));
  std::ranges::for_each(columns_, &ColumnBatch::clear);
  group_rows_ += std::exchange(batch_rows_, 0);
  group_bytes_ += std::exchange(batch_bytes_, 0);
  return Ok();
}

Status RowWriter::close() {
  RS_RETURN_IF_ERROR(flush());
  return file_.close();
}
}  // namespace rs::codecs
