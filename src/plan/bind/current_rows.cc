#include "plan/bind/current_rows.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/check.h"
#include "connectors/alert.h"
#include "connectors/changes.h"
#include "format/table/cells.h"
#include "rows/value/convert.h"

namespace rs {
namespace {
constexpr uint64_t kCurrentRowOverheadBytes = 100;
constexpr int64_t kMostShownCount = int64_t{1} << 40;  // It keeps all sums far from an overflow.

uint64_t shown_count(int64_t count) { return static_cast<uint64_t>(std::clamp<int64_t>(count, 0, kMostShownCount)); }
}  // namespace

bool writes_weights(const SinkSpec& sink, const RowShape& shape) {
  return change_format_of(sink.settings) == ChangeFormat::kWeights && !is_alert(sink) &&
         shape.format != RowShape::Format::kLines;
}

CurrentRows::CurrentRows(const RowShape& shape, bool has_line_feeds)
    : is_json_(shape.format == RowShape::Format::kJson),
      dialect_(shape.dialect),
      has_line_feeds_(has_line_feeds),
      scanner_({}) {
  RS_CHECK(is_json_ || !shape.columns.empty(), "a row has a column");
}

void CurrentRows::add(std::string_view bytes) {
  constexpr size_t kLongestRecordBytes = size_t{1} << 20;
  for (size_t end = bytes.find('\n'); end != bytes.npos; end = bytes.find('\n')) {
    partial_ += bytes.substr(0, end);
    bytes.remove_prefix(end + 1);
    if (has_line_feeds_ && partial_.size() < kLongestRecordBytes && split_cells(partial_, dialect_).empty())
      partial_ += '\n';
    else
      add_line(std::exchange(partial_, {}));
  }
  partial_ += bytes;
}

// The weight is the last cell or the last member.
void CurrentRows::add_line(std::string_view line) {
  if (is_json_ && !line.ends_with('}')) return;
  if (is_json_) line.remove_suffix(1);
  const size_t before = line.rfind(is_json_ ? ':' : dialect_.separator);
  const size_t end = is_json_ ? line.find_last_of(",{", before) : before;
  if (before == line.npos || end == line.npos) return;
  int64_t weight = 0;
  const std::from_chars_result read = std::from_chars(line.data() + before + 1, line.data() + line.size(), weight);
  if (read.ec != std::errc() || read.ptr != line.data() + line.size()) return;

  std::string row(line.substr(0, end));
  if (is_json_) row += line[end] == '{' ? "{}" : "}";
  const std::string order = order_of(row);
  const auto [entry, is_new] = rows_.try_emplace(order + row, Row{order.size()});
  const uint64_t bytes = entry->first.size() + kCurrentRowOverheadBytes;
  int64_t& count = entry->second.count;
  if (is_new) bytes_ += bytes;
  size_ -= shown_count(count);
  count = static_cast<int64_t>(static_cast<uint64_t>(count) + static_cast<uint64_t>(weight));
  size_ += shown_count(count);
  if (count != 0) return;
  RS_CHECK(bytes_ >= bytes, "the row has been counted");
  bytes_ -= bytes;
  rows_.erase(entry);
}

std::string CurrentRows::order_of(std::string_view row) {
  std::string order, scratch;
  const auto put = [&order](std::string_view cell) { rows::put_order_key(rows::Value::of_cell(cell), false, &order); };
  if (is_json_) {
    members_.clear();
    if (!scanner_.scan_children(row, &members_)) return order;
    for (size_t i = 1; i < members_.size(); i += 2) {
      const std::string_view text = members_[i].in(row);
      put(text.starts_with('"') ? text.substr(1, text.size() - 2) : text);
    }
    return order;
  }
  CellReader reader(row, dialect_);
  for (std::string_view cell; reader.next(&scratch, &cell);) put(cell);
  return order;
}

std::string CurrentRows::lines(uint64_t most) const {
  std::string text;
  for (auto entry = rows_.begin(); entry != rows_.end() && most > 0; ++entry) {
    const auto& [key, row] = *entry;
    for (uint64_t copies = std::min(shown_count(row.count), most); copies > 0; --copies, --most)
      text.append(key, row.begin).push_back('\n');
  }
  return text;
}
}  // namespace rs
