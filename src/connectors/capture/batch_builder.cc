#include "connectors/capture/batch_builder.h"

#include <utility>

#include "connectors/changes.h"
#include "format/text/scan.h"
#include "rows/value/convert.h"

namespace rs::postgres {
BatchBuilder::BatchBuilder(const std::vector<SourceInput>& inputs, bool is_holding) : is_holding_(is_holding) {
  for (const SourceInput& input : inputs)
    parts_.push_back({input.is_dropped, input.has_deletion_times && input.table.follows_truncate});
}

void BatchBuilder::add(size_t place, std::string_view lines) {
  parts_.at(place).lines.append(lines);
  bytes_ += lines.size();
  has_versions_ |= parts_[place].keeps_versions;
}

// Control lines take effect before the rows of their epoch, so the earlier rows of this batch are dropped here.
void BatchBuilder::clear(size_t place, const std::string& prefix) {
  Part& part = parts_.at(place);
  std::string key = "\"key\":";
  rows::put_json_string(prefix, &key);
  part.controls.insert(prefix.empty() ? std::string(kDiscardLine).append(kClearLine)
                                      : R"({"control":"clear",)" + key + "}\n");
  key.pop_back();
  bytes_ -= part.lines.size();
  const std::string earlier = std::exchange(part.lines, {});
  for_each_line(earlier, [&](std::string_view line) {
    if (!line.substr(1).starts_with(key)) part.lines.append(line).push_back('\n');
  });
  bytes_ += part.lines.size();
}

// The rows of a batch that releases are held too, or the older ones that it releases would replace them.
LineBatch BatchBuilder::take(bool holds, ReadPosition position) {
  LineBatch batch{.position = std::move(position)};
  for (Part& part : parts_) {
    std::string& lines = batch.lines.emplace_back(std::exchange(part.lines, {}));
    const size_t row_bytes = lines.size();
    const bool clears = !part.controls.empty();
    for (const std::string& control : std::exchange(part.controls, {})) lines.append(control);
    if ((holds || is_holding_) && !lines.empty()) lines.append(kHoldLine);
    if (!holds && (is_holding_ || clears) && !part.is_dropped) lines.append(kReleaseLine);
    batch.has_controls |= lines.size() > row_bytes;
  }
  bytes_ = 0;
  has_versions_ = false;
  is_holding_ = holds;
  releases_ += holds ? 0 : 1;
  return batch;
}
}  // namespace rs::postgres
