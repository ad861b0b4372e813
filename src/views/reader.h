// Reads the file of a job's views, in any process. An object belongs to one thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/sorted_file.h"
#include "views/definition.h"
#include "views/layout.h"

namespace rs::views {
// Entries of the rows of a view, or of one of its indexes. The bounds are concatenated key parts (put_key_part).
struct KeyRange {
  size_t index = 0;          // See table_prefix().
  std::string from = {};     // The keys that are not lower than this,
  std::string through = {};  // and that begin with this or with anything lower.
  bool is_descending = false;
};

// All views of a job at one durable epoch. Keep it only briefly, because the file grows meanwhile.
class Snapshot {
 public:
  // Errors: kViewsAway, kViewFile.
  static StatusOr<Snapshot> take(io::SortedFileReader* file);

  const Header& header() const { return header_; }
  StatusOr<std::vector<Definition>> definitions();
  std::string_view description() { return entries_->get(kDescriptionKey).value_or(""); }  // See describe_script().
  Status check_filled() const;  // Errors: kViewFilling. The functions below make this check too (V3).

  Status check_has_result(size_t view);  // The same, and kViewError.

  // Visits rows until `visit` returns false. `key` is that of the entry, without its table_prefix().
  using VisitRow = std::function<bool(std::string_view key, const CountedRow& counted)>;
  Status scan(size_t view, const KeyRange& range, const VisitRow& visit);

  // True if the file has the changes of the view from this place on, and the view had a result after each epoch.
  bool has_changes_from(size_t view, const ChangePlace& place) const {
    return place.epoch > std::max(header_.changes_after, header_.failed_until.at(view));
  }
  // Visits the changes of a view from *place on, and advances that. It stops after about `most_bytes`, and otherwise at
  // the beginning of the epoch after header().epoch. REQUIRES: has_changes_from(view, *place).
  using VisitChange = std::function<void(uint64_t epoch, const Change& change)>;
  Status read_changes(size_t view, size_t most_bytes, ChangePlace* place, const VisitChange& visit);

 private:
  explicit Snapshot(std::unique_ptr<io::SortedEntries> entries) : entries_(std::move(entries)) {}
  Status status() const;

  std::unique_ptr<io::SortedEntries> entries_;
  Header header_;
};

// Prefers the exact name, and otherwise ignores the case.
std::optional<size_t> find_view(const std::vector<Definition>& views, std::string_view name);
}  // namespace rs::views
