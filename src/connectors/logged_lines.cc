#include "connectors/logged_lines.h"

#include <utility>

#include "base/check.h"
#include "base/error.h"

namespace rs {
bool LoggedLines::restore(Epoch epoch) {
  if (epoch.lines.size() > epoch.end) return false;
  end_ = recorded_end_ = epoch.end;
  if (!epoch.lines.empty()) kept_.emplace(epoch.end, std::move(epoch.lines));
  return true;
}

Offer LoggedLines::offer(std::string lines) {
  RS_CHECK(lines.ends_with('\n'), "a split has whole lines");
  const uint64_t begin = std::exchange(end_, end_ + lines.size());
  const std::string& kept = kept_.emplace(end_, std::move(lines)).first->second;
  return {Offer::Kind::kSplit, 0, begin, end_, kept};
}

LoggedLines::Epoch LoggedLines::close_epoch() {
  Epoch epoch{end_};
  for (auto piece = kept_.upper_bound(recorded_end_); piece != kept_.end(); ++piece) epoch.lines += piece->second;
  RS_CHECK(recorded_end_ + epoch.lines.size() == end_, "lines are not acknowledged before they are recorded");
  recorded_end_ = end_;
  return epoch;
}

Status LoggedLines::read(const Split& split, const std::string& source, const SplitReading::Lines& lines) const {
  const auto piece = kept_.lower_bound(split.end);
  if (piece == kept_.end() || piece->first - piece->second.size() > split.begin)
    return make_error(ErrorId::kStateDamaged, "the job's log lacks rows that it has read from " + source);
  const size_t from = piece->second.size() - (piece->first - split.begin);
  return lines(split.begin, std::string_view(piece->second).substr(from, split.end - split.begin));
}
}  // namespace rs
