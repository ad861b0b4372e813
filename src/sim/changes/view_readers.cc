#include "sim/changes/view_readers.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/variants.h"
#include "format/change_lines.h"
#include "sim/compare.h"
#include "views/follow.h"
#include "views/reader.h"

namespace rs::sim {
ViewReaders::ViewReaders(uint64_t seed, Compare compare, Verdict* verdict)
    : random_(seed, "view readers"), compare_(std::move(compare)), verdict_(*verdict) {}

void ViewReaders::look() {
  read_as_statement();
  if (is_filled_ && random_.below(16) == 0) read_page();
}

void ViewReaders::read_as_statement() {
  StatusOr<views::Snapshot> snapshot = views::Snapshot::take(&files_);
  const bool is_filled = snapshot.ok() && snapshot->check_filled().ok();
  if (is_filled_ && (!is_filled || snapshot->header().epoch < epoch_))
    return verdict_.breach(Invariant::kViewsAdvance, absl::StrCat("the views have gone back from epoch ", epoch_));
  if (!is_filled || (is_filled_ && snapshot->header().epoch == epoch_)) return;
  is_filled_ = true;
  epoch_ = snapshot->header().epoch;
  const std::vector<views::Definition> definitions = snapshot->definitions().value();
  std::map<size_t, ViewRows> all;
  for (size_t view = 0; view < definitions.size(); ++view) {
    if (!snapshot->header().errors[view].empty() ||
        !(snapshot->header().has_filled(view) || broken(Variant::kViewsShownUnfilled)))
      continue;
    ViewRows& rows = all[static_cast<size_t>(definitions[view].name.back() - '0')];
    const rows::RowLayout layout = views::layout_of(views::columns_of(definitions[view]).value());
    const Status scanned = snapshot->scan(view, {}, [&](std::string_view, const views::CountedRow& counted) {
      rows[layout.json_of(counted.row)] += counted.count;
      return true;
    });
    if (!scanned.ok()) return verdict_.breach(Invariant::kReason, scanned.ToString());
    if (view == 0) versions_.push_back(rows);
  }
  name_ = definitions.at(0).name;
  compare_(epoch_, all);
}

bool ViewReaders::read_page() {
  const StatusOr<storage::ViewPage> page =
      views::read_view_page(&files_, {"job", name_, cursor_}, random_.between(1, 300));
  if (error_id(page.status()) == ErrorId::kViewError || error_id(page.status()) == ErrorId::kViewFilling) return true;
  if (!page.ok()) {
    verdict_.breach(Invariant::kViewsAdvance, page.status().ToString());
    return true;
  }
  if (random_.below(8) == 0) return false;  // The reply is lost.
  cursor_ = page->cursor;
  apply_page(page->lines);
  return page->is_current;
}

void ViewReaders::apply_page(const std::string& lines) {
  constexpr std::string_view kValue = R"(","value":)";
  const auto has = [&lines](std::string_view control) { return lines.find(control) != std::string::npos; };
  if (has(kDiscardLine)) held_.reset();
  if (has(kClearLine)) held_.emplace();
  if (has(kHoldLine) && !held_) held_ = applied_;
  std::map<std::string, std::string>& target = has(kHoldLine) ? *held_ : applied_;
  for (const std::string& line : lines_of(lines)) {
    const size_t value = line.find(kValue);
    if (value == std::string::npos) continue;
    const std::string row = line.substr(value + kValue.size(), line.rfind('}') - value - kValue.size());
    target[line.substr(0, value)] = row;
    if (row == "null") target.erase(line.substr(0, value));
  }
  if (has(kReleaseLine) && held_) applied_ = *std::exchange(held_, std::nullopt);
  if (lines.empty() || held_) return;
  ViewRows rows;
  for (const auto& [key, row] : applied_) ++rows[row];
  const auto version = std::ranges::find(versions_, rows);
  if (version == versions_.end() && is_hidden_version && is_hidden_version(rows)) return;
  if (version == versions_.end())
    return verdict_.breach(Invariant::kViewReadWhole,
                           absl::StrCat("its ", applied_.size(), " rows are those of no epoch up to ", epoch_));
  versions_.erase(versions_.begin(), version);
}

void ViewReaders::finish() {
  read_as_statement();
  if (!is_filled_) return verdict_.breach(Invariant::kViewsFilled, "the job has ended, and its views are not shown");
  while (!read_page() && !verdict_.first()) continue;
  ViewRows rows;
  for (const auto& [key, row] : applied_) ++rows[row];
  if (rows != versions_.back())
    verdict_.breach(Invariant::kViewReadWhole, "it does not end with the last rows of the view");
}
}  // namespace rs::sim
