// A copy reads the rows from the file in the order of their keys, and subtracts the changes that they have had since it
// was made. A snapshot of the file would instead keep all pages that those changes replace.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/variants.h"
#include "views/writer.h"

namespace rs::views {
Writer::Copy::Copy(Writer* writer, const std::optional<std::vector<uint64_t>>& ids) : writer_(*writer) {
  const Status written = writer->write_pending();
  RS_CHECK(written.ok() || !writer->file_status().ok(), "the first step reports the error");
  const Header& header = writer->header_;
  head_ = {header.identity, header.job_id, header.epoch, header.time_ns, header.is_filled, true};
  const size_t views = writer->staging_ ? writer->staging_->first_view : writer->views_.size();
  for (const std::unique_ptr<View>& view : std::span(writer->views_).first(views)) {
    if (ids && std::ranges::count(*ids, view->definition.id) == 0) continue;
    tables_[table_prefix(view->tables[0].number)] = head_.ids.size();
    head_.ids.push_back(view->definition.id);
  }
  writer->copies_.push_back(this);
}

Writer::Copy::~Copy() { std::erase(writer_.copies_, this); }

void Writer::Copy::note_change(std::string_view key, std::string_view row, int64_t weight) {
  if (key < from_ || !tables_.contains(key.substr(0, kTablePrefixBytes)) || broken(Variant::kViewCopySeesChanges))
    return;
  const auto change = changes_.try_emplace(std::string(key), 0, std::string(row)).first;
  if ((change->second.weight += weight) == 0) changes_.erase(change);
}

// Returns true at the end of the table.
bool Writer::Copy::scan_table(const std::string& prefix, size_t number, std::string* lines) {
  constexpr size_t kStepBytes = 480U << 10;  // The lines then fit into one section of a circuit's log.
  const std::string start = absl::StrCat(number, " ");
  const auto put = [&](int64_t count, std::string_view row) {
    if (count != 0) lines->append(start).append(std::to_string(count)).append(" ").append(row).push_back('\n');
  };
  const auto put_deleted_rows = [&](std::string_view before) {
    for (; !changes_.empty() && changes_.begin()->first < before; changes_.erase(changes_.begin()))
      put(-changes_.begin()->second.weight, changes_.begin()->second.row);
  };
  size_t bytes = 0;
  bool is_done = true;
  writer_.file_->scan(std::max(prefix, from_), [&](std::string_view key, std::string_view value) {
    if (!key.starts_with(prefix)) return false;
    put_deleted_rows(key);
    if (bytes + lines->size() >= kStepBytes) {
      from_ = key;
      return is_done = false;
    }
    CountedRow counted = read_counted_row(value);
    if (!changes_.empty() && changes_.begin()->first == key) {
      counted.count -= changes_.extract(changes_.begin()).mapped().weight;
      bytes += value.size();
    }
    put(counted.count, counted.row);
    return true;
  });
  if (is_done) put_deleted_rows(prefix + std::string(io::kMaxSortedKeyBytes, '\xff'));
  return is_done;
}

StatusOr<bool> Writer::Copy::step(const std::function<void(const Update&)>& take) {
  std::string lines;
  if (!tables_.empty() && scan_table(tables_.begin()->first, tables_.begin()->second, &lines))
    tables_.erase(tables_.begin());
  RS_RETURN_IF_ERROR(writer_.file_status());
  Update update = head_;
  update.lines = lines;
  take(update);
  return tables_.empty();
}
}  // namespace rs::views
