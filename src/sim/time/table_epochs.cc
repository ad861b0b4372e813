#include "sim/time/table_epochs.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "engine/source/source.h"

namespace rs::sim {
namespace {
size_t rows_within(const TimedPartition& rows, uint64_t bytes) {
  return static_cast<size_t>(std::ranges::count(text_of_partition(rows).substr(0, bytes), '\n'));
}
}  // namespace

TableEpochs::TableEpochs(TimedQuery query, uint64_t first_bytes)
    : query_(std::move(query)),
      events_(query_.inputs.at(0).at(0)),
      table_(query_.inputs.at(1).at(0)),
      first_rows_(rows_within(table_, first_bytes)) {
  RS_CHECK(query_.inputs[0].size() == 1 && query_.inputs[1].size() == 1, "an offset identifies the rows of an input");
}

// A successor repeats an epoch only if its predecessor's records from that epoch on were lost.
void TableEpochs::recorded(const SourceRecord& record) {
  epochs_.erase(epochs_.lower_bound(record.epoch), epochs_.end());
  Read read = epochs_.empty() ? Read() : epochs_.rbegin()->second;
  for (const SourceShare& share : record.shares) {
    for (const Split& split : share.splits) {
      const size_t input = input_of_file(split.file);
      read.rows.at(input) = std::max(read.rows.at(input), rows_within(query_.inputs[input][0], split.end));
    }
  }
  if (epochs_.empty() || read.rows != epochs_.rbegin()->second.rows) epochs_[record.epoch] = read;
}

// Returns the numbers of rows that the table may have for this event, in rising order.
std::vector<size_t> TableEpochs::table_sizes_for(size_t event) const {
  const auto passes_event = [&](const TimedRow& version) { return version.time - kQueryDelayMs > events_[event].time; };
  std::vector<size_t> sizes;
  for (const auto& [epoch, read] : epochs_) {
    const size_t size = read.rows[1];
    if (read.rows[0] <= event || size < first_rows_) continue;
    if (query_.has_versions() && size < table_.size() &&
        std::ranges::none_of(std::span(table_).first(size), passes_event))
      continue;
    if (sizes.empty() || size > sizes.back()) sizes.push_back(size);
    if (!query_.has_versions() && !may_wait_) break;
  }
  return sizes;
}

Expected TableEpochs::result(const LateIds& late, const std::string& output) const {
  std::map<std::string, std::vector<std::string>> written;  // By the id of the event.
  for (const std::string& line : lines_of(output)) written[line.substr(0, line.find(','))].push_back(line);
  for (auto& [id, lines] : written) std::ranges::sort(lines);
  std::map<int64_t, size_t> least_sizes;  // By key.
  Expected expected{.compare = Compare::kMultiset};
  for (size_t index = 0; index < events_.size(); ++index) {
    const TimedRow& event = events_[index];
    if (late.contains(event.id)) continue;
    const auto lines_with = [&](size_t size) {
      return query_.enriched(event, {table_.begin(), table_.begin() + static_cast<ptrdiff_t>(size)});
    };
    std::vector<size_t> sizes = table_sizes_for(index);
    std::erase_if(sizes, [&](size_t size) { return size < least_sizes[event.key]; });
    const auto met = std::ranges::find(sizes, written[absl::StrCat(event.id)], lines_with);
    if (met != sizes.end() && !query_.has_versions()) least_sizes[event.key] = *met;
    if (sizes.empty()) expected.lines.push_back(absl::StrCat(event.id, ", which no epoch has released"));
    if (!sizes.empty())
      std::ranges::move(lines_with(met != sizes.end() ? *met : sizes[0]), std::back_inserter(expected.lines));
  }
  std::ranges::sort(expected.lines);
  return expected;
}
}  // namespace rs::sim
