// Each copy of a row is a message with a key of its own, so it is harmless to send one twice. The reader holds all
// messages back until they add up to an epoch. While it copies the rows, it also gets every change, and so has the
// last epoch when the copy ends.
#include "views/follow.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/fields.h"
#include "base/hash.h"
#include "base/variants.h"
#include "format/change_lines.h"
#include "views/reader.h"

namespace rs::views {
namespace {
struct FollowCursor {
  uint64_t identity = 0, catalog = 0, view = 0;  // See Header, and rows_id().
  ChangePlace place = {};
  uint64_t sent = 0;  // The messages of the piece at `place` that have been sent.
  bool is_copying = true, is_holding = true;
  std::string row_key = {};  // The copy continues with this row,
  int64_t copies = 0;        // of which it has sent so many.
};
template <class Fields>
void fields_of(FollowCursor& cursor, Fields& f) {
  f(cursor.identity, cursor.catalog, cursor.view, cursor.place.epoch, cursor.place.piece, cursor.sent,
    cursor.is_copying, cursor.is_holding, cursor.row_key, cursor.copies);
}

// The messages have the names of the columns, which may change while the id of the view stays.
uint64_t rows_id(const Definition& view, uint64_t id) { return hash64(view.schema, id); }

class PageWriter {
 public:
  PageWriter(Snapshot* snapshot, size_t view, rows::RowLayout layout, size_t page_bytes, FollowCursor cursor)
      : snapshot_(*snapshot),
        layout_(std::move(layout)),
        view_(view),
        page_bytes_(page_bytes),
        cursor_(std::move(cursor)) {}

  Status write(const Definition& view, storage::ViewPage* page) {
    const Header& header = snapshot_.header();
    const bool is_other_job = header.identity != cursor_.identity;
    if (is_other_job ? header.identity < cursor_.identity : header.epoch + 1 < cursor_.place.epoch)
      return make_error(ErrorId::kViewsAway, "the views are older than the rows that were read from them before");
    // After an update, the changes of an epoch lie in other pieces, and the rows may have other keys.
    const bool is_between_epochs = cursor_.place.piece == 0 && cursor_.sent == 0 && !cursor_.is_copying;
    const bool continues =
        cursor_.catalog == header.catalog ||
        (is_between_epochs && (cursor_.view == rows_id(view, view.id) || cursor_.view == rows_id(view, view.replaces)));
    const bool starts_over = is_other_job || !continues || !snapshot_.has_changes_from(view_, cursor_.place);
    if (starts_over) cursor_ = {.identity = header.identity, .place = {header.epoch + 1}};
    cursor_.catalog = header.catalog;
    cursor_.view = rows_id(view, view.id);
    RS_ASSIGN_OR_RETURN(ends_at_epoch, add_changes());
    const bool is_caught_up = cursor_.place.epoch > header.epoch;
    if (is_caught_up && cursor_.is_copying) RS_RETURN_IF_ERROR(add_rows());
    const bool holds = (cursor_.is_copying || !ends_at_epoch) && !broken(Variant::kViewReadInParts);
    const bool was_holding = std::exchange(cursor_.is_holding, holds);
    if (starts_over) lines_.append(kDiscardLine).append(kClearLine);
    if ((holds || was_holding) && !lines_.empty()) lines_.append(kHoldLine);
    if (!holds && was_holding) lines_.append(kReleaseLine);
    page->lines = std::move(lines_);
    page->cursor = write_fields(cursor_);
    page->is_current = is_caught_up && !cursor_.is_copying;
    return Ok();
  }

 private:
  void add_message(std::string_view stored_row, int64_t copy, bool exists) {
    const std::string row = layout_.json_of(stored_row);
    std::string hash;
    put_row_hash(row, &hash);
    absl::StrAppend(&lines_, R"({"key":")", absl::WebSafeBase64Escape(hash), copy, R"(","value":)");
    lines_.append(exists ? row : "null").append("}\n");
  }

  // Returns true if the changes so far end with an epoch.
  StatusOr<bool> add_changes() {
    while (cursor_.place.epoch <= snapshot_.header().epoch) {
      ChangePlace next = cursor_.place;
      uint64_t skipped = cursor_.sent, epoch = 0;
      bool is_full = false;
      RS_RETURN_IF_ERROR(snapshot_.read_changes(view_, 1, &next, [&](uint64_t of_change, const Change& change) {
        epoch = of_change;
        const int64_t last = std::max<int64_t>({change.before, change.after, 0});
        int64_t copy = std::max<int64_t>(std::min(change.before, change.after), 0);
        const uint64_t passed = std::min(skipped, static_cast<uint64_t>(last - copy));
        skipped -= passed;
        for (copy += static_cast<int64_t>(passed); copy < last && !is_full; ++copy, ++cursor_.sent) {
          add_message(change.row, copy, change.after > change.before);
          is_full = lines_.size() >= 2 * page_bytes_;
        }
      }));
      if (is_full) return false;
      cursor_.sent = 0;
      cursor_.place = next;
      if (next.epoch > epoch && lines_.size() >= page_bytes_) break;
    }
    return true;
  }

  Status add_rows() {
    cursor_.is_copying = false;
    const std::string first = cursor_.row_key;
    return snapshot_.scan(view_, {.from = first}, [&](std::string_view key, const CountedRow& counted) {
      int64_t copy = key == first ? cursor_.copies : 0;
      for (; copy < counted.count && lines_.size() < page_bytes_; ++copy) add_message(counted.row, copy, true);
      if (copy >= counted.count) return true;
      cursor_.is_copying = true;
      cursor_.row_key = key;
      cursor_.copies = copy;
      return false;
    });
  }

  Snapshot& snapshot_;
  const rows::RowLayout layout_;
  const size_t view_, page_bytes_;
  FollowCursor cursor_;
  std::string lines_;
};
}  // namespace

StatusOr<storage::ViewPage> read_view_page(io::SortedFileReader* file, const storage::ReadView& request,
                                           size_t page_bytes) {
  RS_ASSIGN_OR_RETURN(snapshot, Snapshot::take(file));
  storage::ViewPage page;
  if (request.view.empty()) return page;
  RS_ASSIGN_OR_RETURN(views, snapshot.definitions());
  const std::optional<size_t> view = find_view(views, request.view);
  if (!view) {
    const auto name_of = [](std::string* out, const Definition& each) { out->append(each.name); };
    return make_error(ErrorId::kNoView, "the job has no view " + request.view,
                      {{"next", "name one of " + absl::StrJoin(views, ", ", name_of)}});
  }
  RS_ASSIGN_OR_RETURN(columns, columns_of(views[*view]));
  page.schema = views[*view].schema;
  for (const uint32_t column : views[*view].key) page.key.push_back(columns[column].name);
  if (!request.cursor) return page;
  FollowCursor cursor;
  if (!request.cursor->empty() && (!read_fields(*request.cursor, &cursor) || cursor.copies < 0 ||
                                   cursor.row_key.size() + kTablePrefixBytes > io::kMaxSortedKeyBytes))
    return make_error(ErrorId::kApiRequest, "the cursor in the view " + request.view + " is malformed");
  RS_RETURN_IF_ERROR(snapshot.check_has_result(*view));
  RS_RETURN_IF_ERROR(
      PageWriter(&snapshot, *view, layout_of(columns), page_bytes, std::move(cursor)).write(views[*view], &page));
  return page;
}
}  // namespace rs::views
