#include "connectors/columnar/file_scan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "codecs/container.h"
#include "codecs/container_reading.h"
#include "codecs/widened_file.h"
#include "format/table/directory_columns.h"
#include "format/text/scan.h"
#include "rows/value/convert.h"

namespace rs::columnar {
namespace {
constexpr uint64_t kLeastStride = 8, kMostStride = 1u << 20;  // Stored offsets depend on these.
// The values of a block fit into the second-level cache. The borders of chunks in a replay may depend on these.
constexpr size_t kBlockRows = 512, kBlockValues = 16u << 10;

uint64_t divided_up(uint64_t number, uint64_t by) { return number / by + (number % by != 0 ? 1 : 0); }

std::string dotted_name(const JsonPath& path) {
  std::string name;
  for (const JsonStep& step : path)
    name += step.index >= 0 ? absl::StrCat("[", step.index, "]") : (&step == path.data() ? "" : ".") + step.name;
  return name;
}

std::unique_ptr<ColumnarFile> new_reader(const ScanPlan& plan, const Codec& codec, io::File* bytes) {
  std::unique_ptr<ColumnarFile> file = codec.files->open_columns(bytes);
  if (plan.keeps_json_nulls) file->keep_json_nulls();
  file->set_reading(plan.reading);
  return widened_file(std::move(file), columns_of_reading(plan.reading));
}
}  // namespace

FileScan::FileScan(const ScanPlan& plan, const Codec& codec, std::string path, uint32_t number,
                   std::unique_ptr<InputBytes> bytes)
    : plan_(plan),
      codec_(codec),
      path_(std::move(path)),
      number_(number),
      bytes_(std::move(bytes)),
      file_(new_reader(plan, codec, bytes_.get())),
      columns_(plan.paths ? plan.paths->size() : 0) {}

StatusOr<bool> FileScan::open() {
  if (is_open_.value_or(true)) return is_open_;
  is_open_ = file_->open();
  if (is_open_.value_or(false) && plan_.paths && plan_.has_quarantine) {
    whole_ = new_reader(plan_, codec_, bytes_.get());
    is_open_ = whole_->open();
  }
  if (!is_open_.ok()) is_open_ = container_error(is_open_.status(), codec_, path_);
  if (!is_open_.value_or(false)) return is_open_;
  uint64_t offset = 0, row = 0;
  for (const ColumnarFile::Group& group : file_->groups()) {
    RS_CHECK(group.rows > 0, "empty groups are not listed");
    const uint64_t stride = std::clamp(divided_up(group.plain_bytes, group.rows), kLeastStride, kMostStride);
    offset = groups_.emplace_back(Group{offset, offset + stride * group.rows, stride, row}).end;
    row += group.rows;
  }
  if (plan_.paths) file_->select(*plan_.paths);
  if (!plan_.directories.children.empty()) find_directory_values();
  if (!plan_.totals.empty()) find_totals();
  return true;
}

void FileScan::find_totals() {
  const DataType own = file_->schema();
  const auto is_total = [](const DataType& column) { return footer_column_named(column.name).has_value(); };
  if (std::ranges::any_of(own.children, is_total)) return;
  for (size_t group = 0; group < groups_.size(); ++group, texts_.clear())
    groups_[group].has_totals = totals_of(group, &texts_).has_value();
}

std::optional<rows::Column> FileScan::totals_of(size_t group, rows::Arena* arena) const {
  const uint64_t count = file_->groups()[group].rows;
  rows::Column values;
  for (const std::optional<FooterColumn>& wanted : plan_.totals) {
    using enum FooterColumn::Kind;
    rows::Value& value = values.emplace_back();
    if (!wanted) continue;
    ColumnarFile::Totals totals{.values = count};
    const bool wants_text = wanted->kind == kMinText || wanted->kind == kMaxText;
    if (const rows::Value* const constant = directory_value({{.name = wanted->column}}))
      totals = {constant->is_null() ? 0 : count, *constant, *constant, wants_text};
    else if (wanted->kind != kRows)
      totals = file_->totals_of(group, wanted->column, arena);
    if (wanted->kind == kRows || wanted->kind == kCount) {
      if (!totals.values) return std::nullopt;
      value = rows::Value::of_integer(static_cast<int64_t>(*totals.values));
    } else if (totals.values != 0) {
      value = wanted->kind == kMin || wanted->kind == kMinText ? totals.least : totals.greatest;
      if (value.is_null() || totals.is_text != wants_text) return std::nullopt;
    }
  }
  return values;
}

// It depends on the split alone, so a replay gives the same rows.
bool FileScan::is_replaced_by_totals(size_t group, uint64_t begin, uint64_t end) const {
  return groups_[group].has_totals && begin <= groups_[group].begin && groups_[group].end <= end;
}

void FileScan::find_directory_values() {
  const DataType own = file_->schema();
  rows::JsonReader first_element(JsonPath{{.name = "", .index = 0}});
  for (const DirectoryColumn& column : directory_columns(path_, plan_.directories, number_)) {
    if (own.member(column.name) != nullptr) continue;
    const rows::Value array = rows::Value::of_json(directory_texts_.copy("[" + column.json + "]"));
    RS_CHECK(first_element.member(array, &directory_texts_, &directory_values_[column.name]), "the value is JSON");
  }
}

const rows::Value* FileScan::directory_value(const JsonPath& path) const {
  if (directory_values_.empty()) return nullptr;
  const auto found = directory_values_.find(dotted_name(path));
  return found == directory_values_.end() ? nullptr : &found->second;
}

size_t FileScan::group_at(uint64_t offset) const {
  return static_cast<size_t>(std::ranges::upper_bound(groups_, offset, {}, &Group::end) - groups_.begin());
}

// Tasks that share a group each decode its dictionaries, and the pages at the borders of their splits. Typed rows cost
// so little that this would matter, so their splits are longer.
std::optional<FileScan::Range> FileScan::next_range(uint64_t offset, uint64_t bytes, uint64_t most_rows) {
  constexpr uint64_t kTypedFactor = 16, kLeastRowBytes = 128;
  rows::Arena arena;
  for (size_t index = group_at(offset); index < groups_.size(); ++index, arena.clear()) {
    const Group& group = groups_[index];
    if (offset <= group.begin && group.has_totals) {
      size_t end = index + 1;
      while (end < groups_.size() && end - index < most_rows && groups_[end].has_totals) ++end;
      return Range{group.begin, groups_[end - 1].end, end - index};
    }
    const auto range_of = [&](const JsonPath& path) {
      return directory_value(path) ? rows::ValueRange() : file_->range_of(index, path, &arena);
    };
    if (offset <= group.begin && !plan_.may_select(range_of)) continue;
    uint64_t row_bytes = 0;
    for (const ColumnarFile::Extent& extent : file_->extents(index))
      row_bytes += std::max(kLeastStride, extent.plain_bytes / file_->groups()[index].rows);
    const uint64_t wanted = divided_up(bytes * (plan_.paths ? kTypedFactor : 1), std::max(row_bytes, kLeastRowBytes));
    const uint64_t begin = std::max(offset, group.begin), left = divided_up(group.end - begin, group.stride);
    const uint64_t rows = std::min(most_rows, divided_up(left, divided_up(left, wanted)));
    return Range{begin, begin + rows * group.stride, rows};
  }
  return std::nullopt;
}

bool FileScan::fetch(Holder holder, uint64_t begin, uint64_t end) {
  RS_CHECK(begin < end, "a split has rows");
  holders_[holder] = {begin, end};
  const StatusOr<bool> is_open = open();
  if (!is_open.value_or(false)) return !is_open.ok();
  release_unused();
  bool is_ready = true;
  for (size_t group = group_at(begin); group < groups_.size() && groups_[group].begin < end; ++group)
    if (!is_replaced_by_totals(group, begin, end))
      is_ready &= bytes_->fetch(group, (whole_ ? whole_ : file_)->extents(group));
  return is_ready;
}

void FileScan::release(Holder holder) {
  if (holders_.erase(holder) > 0) release_unused();
}

void FileScan::release_unused() {
  bytes_->release_groups([this](size_t group) {
    return std::ranges::none_of(holders_, [&](const auto& holder) {
      return holder.second.begin < groups_[group].end && groups_[group].begin < holder.second.end;
    });
  });
}

void FileScan::read_totals(size_t group) {
  texts_.clear();
  totals_ = totals_of(group, &texts_).value();
  for (size_t i = 0; i < columns_.size(); ++i) columns_[i] = {.values = &totals_[i], .is_constant = true};
  typed_rows_ = {};
  block_ = "\n";
}

StatusOr<size_t> FileScan::read_block(size_t group, uint64_t row, uint64_t rows) {
  block_.clear();
  if (!plan_.paths) return file_->read_lines({group, row, rows}, &block_);
  texts_.clear();
  const size_t most = std::min({rows, kBlockRows, divided_up(kBlockValues, columns_.size() + 1)});
  RS_ASSIGN_OR_RETURN(count, file_->read_values({group, row, most}, columns_, &texts_));
  for (size_t i = 0; i < columns_.size(); ++i)
    if (const rows::Value* const value = directory_value((*plan_.paths)[i]))
      columns_[i] = {.values = value, .is_constant = true};
  typed_rows_ = {group, row, count};
  whole_rows_.clear();
  block_.assign(count, '\n');
  return count;
}

// The offsets of lines only have to grow within a split, so they count the bytes of its blocks.
Status FileScan::read(const Split& split, SplitReading::Purpose purpose, const SplitReading::Lines& lines) {
  block_offset_ = split.begin;
  for (uint64_t offset = split.begin; offset < split.end; block_offset_ += block_.size()) {
    const size_t index = group_at(offset);
    if (index == groups_.size() || (offset - groups_[index].begin) % groups_[index].stride != 0)
      return make_error(ErrorId::kInputChanged, path_ + " has other row groups than when the job started");
    const Group& group = groups_[index];
    const uint64_t left = divided_up(std::min(split.end, group.end) - offset, group.stride);
    block_row_ = row_at(offset);
    if (is_replaced_by_totals(index, offset, split.end)) {
      read_totals(index);
      RS_RETURN_IF_ERROR(lines(block_offset_, block_));
      offset = group.end;
      continue;
    }
    const StatusOr<size_t> rows = purpose == SplitReading::Purpose::kCount
                                      ? block_.assign(std::min(left, kReadBytes), '\n').size()
                                      : read_block(index, (offset - group.begin) / group.stride, left);
    if (!rows.ok()) return container_error(rows.status(), codec_, path_);
    RS_CHECK(*rows > 0, "each block has rows");
    RS_RETURN_IF_ERROR(lines(block_offset_, block_));
    offset += *rows * group.stride;
  }
  return Ok();
}

uint64_t FileScan::row_at(uint64_t offset) const {
  if (groups_.empty()) return 1;
  const Group& group = groups_[std::min(group_at(offset), groups_.size() - 1)];
  return group.first_row + (offset - group.begin) / group.stride + 1;
}

uint64_t FileScan::row_of_line(uint64_t offset) const {
  RS_CHECK(offset >= block_offset_, "the line belongs to the last block");
  return block_row_ + count_newlines(std::string_view(block_).substr(0, offset - block_offset_));
}

const rows::Vector& FileScan::column(const JsonPath& path) const {
  for (size_t tried = 0;; ++tried) {
    RS_CHECK(tried < columns_.size(), "the scan has each path that a program parses");
    const size_t index = next_column_++ % columns_.size();
    if ((*plan_.paths)[index] == path) return columns_[index];
  }
}

// Refusals do not come in the order of the rows, and going back in a file is slow, so a block is read from its start.
StatusOr<std::string> FileScan::whole_row(size_t row) const {
  if (typed_rows_.count == 0) return json(row);  // It is a row of totals.
  RS_CHECK(whole_ != nullptr && row < typed_rows_.count, "the job has a quarantine, and the row is in the block");
  if (whole_rows_.empty() || row < first_whole_) {
    whole_rows_.clear();
    first_whole_ = 0;
  }
  while (row >= first_whole_ + whole_rows_.size()) {
    first_whole_ += std::exchange(whole_rows_, {}).size();
    const ColumnarFile::Rows rest{typed_rows_.group, typed_rows_.first + first_whole_,
                                  typed_rows_.count - first_whole_};
    std::string lines;
    RS_RETURN_IF_ERROR(container_error(whole_->read_lines(rest, &lines).status(), codec_, path_));
    whole_rows_ = absl::StrSplit(lines, '\n', absl::SkipEmpty());
  }
  std::string text = whole_rows_[row - first_whole_];
  for (const auto& [name, value] : directory_values_) {
    text.back() = ',';
    rows::put_json_string(name, &text);
    rows::put_json(value, &text.append(":"));
    text += '}';
  }
  return text;
}

std::string FileScan::json(size_t row) const {
  RS_CHECK(plan_.paths && row < block_.size(), "the row belongs to a typed block");
  std::string text = "{";
  rows::Arena arena;
  for (size_t i = 0; i < columns_.size(); ++i) {
    rows::put_json_string(dotted_name((*plan_.paths)[i]), &text.append(i > 0 ? "," : ""));
    rows::put_json(rows::value_at(columns_[i], static_cast<uint32_t>(row), &arena), &text.append(":"));
  }
  return text + "}";
}
}  // namespace rs::columnar
