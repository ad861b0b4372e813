#include "views/reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "base/variants.h"

namespace rs::views {
namespace {
Status unreadable_file(absl::string_view why) {
  return make_error(ErrorId::kViewFile, absl::StrCat("could not read the file of the views: ", why),
                    {{"next", "restart the job, which rebuilds the file"}});
}
}  // namespace

StatusOr<Snapshot> Snapshot::take(io::SortedFileReader* file) {
  StatusOr<std::unique_ptr<io::SortedEntries>> entries = file->snapshot();
  if (absl::IsUnavailable(entries.status()))
    return make_error(ErrorId::kViewsAway,
                      "the views of this job are not available, because it is starting or has stopped",
                      {{"next", "connect again in a moment"}});
  if (absl::IsAlreadyExists(entries.status()))
    return make_error(ErrorId::kViewsAway, "a process with the same pid in another container keeps the views open",
                      {{"next", "resume or end that process, or let the containers share a pid namespace"}});
  if (!entries.ok()) return unreadable_file(entries.status().message());
  Snapshot snapshot(*std::move(entries));
  if (!read_fields(snapshot.entries_->get(kHeaderKey).value_or(""), &snapshot.header_) ||
      snapshot.header_.tables.size() != snapshot.header_.rows.size() ||
      snapshot.header_.errors.size() != snapshot.header_.rows.size() ||
      snapshot.header_.failed_until.size() != snapshot.header_.rows.size())
    return unreadable_file("its header is malformed");
  return snapshot;
}

Status Snapshot::status() const {
  const Status read = entries_->status();
  return read.ok() ? read : unreadable_file(read.message());
}

StatusOr<std::vector<Definition>> Snapshot::definitions() {
  std::vector<Definition> views;
  if (!read_fields(entries_->get(kDefinitionsKey).value_or(""), &views) || views.size() != header_.rows.size())
    return unreadable_file("its definitions are malformed");
  return views;
}

Status Snapshot::check_filled() const {
  if (header_.is_filled || broken(Variant::kViewsShownUnfilled)) return Ok();
  return make_error(ErrorId::kViewFilling,
                    "the views are still being filled with the input that the job found at its start",
                    {{"next", "try again later; SELECT * FROM rainstorm_views shows the progress"}});
}

Status Snapshot::check_has_result(size_t view) {
  RS_RETURN_IF_ERROR(check_filled());
  const bool is_unfilled = std::ranges::count(header_.unfilled, view) > 0;
  if (header_.errors.at(view).empty() && !is_unfilled) return Ok();
  RS_ASSIGN_OR_RETURN(views, definitions());
  if (is_unfilled)
    return make_error(
        ErrorId::kViewFilling, "the view " + views[view].name + " is not filled yet, because one of its tables is not",
        {{"next", "SELECT name, status, cause FROM rainstorm_views shows whether that table has stopped"}});
  return make_error(
      ErrorId::kViewError, "the view " + views[view].name + " has no result: " + header_.errors[view],
      {{"next",
        "replace the view with one that accepts that row, as try_cast and nullif(divisor, 0) do; or, in a table with "
        "changes=, change or delete the row"}});
}

Status Snapshot::scan(size_t view, const KeyRange& range, const VisitRow& visit) {
  RS_RETURN_IF_ERROR(check_has_result(view));
  const std::string prefix = table_prefix(header_.tables.at(view).at(range.index)), last = prefix + range.through;
  bool has_lost_row = false;
  const std::string first = prefix + range.from;
  const auto visit_entry = [&](std::string_view key, std::string_view value) {
    if (range.is_descending ? key < first : key.substr(0, last.size()) > last) return false;
    const std::optional<std::string_view> row = range.index == 0 ? value : entries_->get(value);
    has_lost_row = !row;
    return row && visit(key.substr(prefix.size()), read_counted_row(*row));
  };
  if (range.is_descending) {
    std::string after = last.substr(0, last.find_last_not_of('\xff') + 1);  // The lowest key beyond the range.
    ++after.back();
    entries_->scan_back(after, visit_entry);
  } else {
    entries_->scan(first, visit_entry);
  }
  return has_lost_row ? unreadable_file("an index names a row that does not exist") : status();
}

Status Snapshot::read_changes(size_t view, size_t most_bytes, ChangePlace* place, const VisitChange& visit) {
  RS_RETURN_IF_ERROR(check_has_result(view));
  RS_CHECK(has_changes_from(view, *place), "the caller has asked for that");
  ChangePlace next = std::max(*place, ChangePlace{header_.epoch + 1});
  const uint32_t number = header_.change_numbers.at(view);
  size_t bytes = 0;
  entries_->scan(change_key(*place, 0), [&](std::string_view key, std::string_view piece) {
    const std::optional<ChangeKey> found = read_change_key(key);
    if (!found || found->number != number) return found.has_value();
    if (bytes > 0 && bytes >= most_bytes) {
      next = found->place;
      return false;
    }
    bytes += piece.size();
    for (Change change; take_change(&piece, &change);) visit(found->place.epoch, change);
    return true;
  });
  *place = next;
  return status();
}

std::optional<size_t> find_view(const std::vector<Definition>& views, std::string_view name) {
  auto found = std::ranges::find(views, name, &Definition::name);
  const auto has_name = [name](const Definition& view) { return absl::EqualsIgnoreCase(view.name, std::string(name)); };
  if (found == views.end()) found = std::ranges::find_if(views, has_name);
  return found == views.end() ? std::nullopt : std::optional(static_cast<size_t>(found - views.begin()));
}
}  // namespace rs::views
