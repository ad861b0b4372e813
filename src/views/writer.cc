#include "views/writer.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "base/hash.h"
#include "base/variants.h"

namespace rs::views {
namespace {
constexpr size_t kChangePieceBytes = 64u << 10, kSwapStepBytes = 1u << 20;
// LMDB holds the pages of an open transaction in memory. While nobody can read the rows, it need not be an epoch.
// Changes in the order of their keys return to no page, so they are saved sooner, and their memory is used again.
constexpr uint64_t kUnsavedBytes = 16u << 20, kUnsavedSortedBytes = 1u << 20;
constexpr size_t kMostPendingBytes = 32u << 20;  // It has room for the rows of an epoch of a first load.

Status file_failure(const Status& cause) {
  if (cause.ok()) return cause;
  return make_error(ErrorId::kViewFile, absl::StrCat("could not write the file of the views: ", cause.message()),
                    {{"next", "free some space there, and start the job again"}});
}

Status malformed_update() { return make_error(ErrorId::kStateDamaged, "a change of the views is malformed"); }

template <class Int>
bool take_number(std::string_view* line, Int* number) {
  const auto [end, error] = std::from_chars(line->data(), line->data() + line->size(), *number);
  line->remove_prefix(static_cast<size_t>(end - line->data()));
  if (error != std::errc() || !line->starts_with(' ')) return false;
  line->remove_prefix(1);
  return true;
}

// GCC would drop a call that only prefetches.
[[gnu::always_inline]] inline void prefetch_start(const char* bytes) {
  for (const size_t offset : {0, 64, 128, 192}) __builtin_prefetch(bytes + offset);
}
}  // namespace

void put_update(const Update& update, std::string* out) {
  put_varint(out, update.identity);
  put_varint(out, update.job_id);
  put_varint(out, update.epoch);
  put_fixed(out, update.time_ns);
  out->push_back(
      static_cast<char>((update.is_filled ? 1 : 0) | (update.is_snapshot ? 2 : 0) | (update.is_fill ? 4 : 0)));
  put_varint(out, update.ids.size());
  for (const uint64_t id : update.ids) put_fixed(out, id);
  out->append(update.lines);
}

StatusOr<Update> read_update(std::string_view bytes) {
  ByteReader in(bytes);
  Update update{.identity = in.varint(), .job_id = in.varint(), .epoch = in.varint(), .time_ns = in.fixed<int64_t>()};
  const auto flags = in.fixed<uint8_t>();
  update.is_filled = (flags & 1) != 0;
  update.is_snapshot = (flags & 2) != 0;
  update.is_fill = (flags & 4) != 0;
  for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) update.ids.push_back(in.fixed<uint64_t>());
  update.lines = in.raw(in.remaining());
  if (!in.ok() || flags > 7) return malformed_update();
  return update;
}

Writer::Writer(const std::vector<Definition>& views, std::unique_ptr<io::SortedFile> file) : file_(std::move(file)) {
  redefine(views, "");
  former_.reset();
  for (size_t place = 0; place < views.size(); ++place) {
    if (views[place].replaces == 0) continue;
    View& old = *views_.emplace_back(std::make_unique<View>(views[place]));
    old.definition.id = views[place].replaces;
    old.tables = {new_table(views[place].order())};
    old.successor = views_[place].get();
  }
}

Status Writer::file_status() const { return file_failure(file_->status()); }

Writer::Pending Writer::Pending::of(std::string_view key, std::string_view row, uint32_t view, int64_t weight,
                                    rows::Arena* arena) {
  std::array<uint64_t, 2> words;
  RS_CHECK(key.size() >= sizeof words, "a key ends with the hash of its row");
  std::memcpy(words.data(), key.data(), sizeof words);
  char* const bytes = arena->reserve(key.size() + row.size());
  arena->commit(std::copy_n(row.data(), row.size(), std::copy_n(key.data(), key.size(), bytes)));
  return {.head = static_cast<unsigned __int128>(__builtin_bswap64(words[0])) << 64 | __builtin_bswap64(words[1]),
          .bytes = bytes,
          .key_bytes = static_cast<uint32_t>(key.size()),
          .row_bytes = static_cast<uint32_t>(row.size()),
          .view = view,
          .weight = weight};
}

// Sets key_ to the key of the row, without its hash.
void Writer::begin_key(View* view, size_t table, std::string_view row) {
  key_ = table_prefix(view->tables[table].number);
  view->keys.put_parts(view->tables[table].order, row, &key_);
}

Status Writer::read_lines(const Update& update) {
  std::vector<uint32_t> views;
  const auto id_of = [](const std::unique_ptr<View>& view) { return view->definition.id; };
  for (const uint64_t id : update.ids)
    views.push_back(static_cast<uint32_t>(std::ranges::find(views_, id, id_of) - views_.begin()));
  for (std::string_view lines = update.lines; !lines.empty();) {
    const size_t end = lines.find('\n');
    std::string_view row = lines.substr(0, end);
    uint32_t number = 0;
    int64_t weight = 0;
    if (end == lines.npos || !take_number(&row, &number) || number >= views.size() || !take_number(&row, &weight))
      return malformed_update();
    lines.remove_prefix(end + 1);
    if (views[number] == views_.size()) continue;
    begin_key(views_[views[number]].get(), 0, row);
    put_row_hash(row, &key_);
    pending_.push_back(Pending::of(key_, row, views[number], weight, &pending_arena_));
    pending_bytes_ += sizeof(Pending) + key_.size() + row.size();
  }
  return Ok();
}

// The keys of a first load often ascend from epoch to epoch, so the pending changes are best written between two.
Status Writer::apply(const Update& update) {
  if (update.epoch != header_.epoch || update.is_snapshot || update.is_fill) {
    const bool is_epoch = !update.is_snapshot && !update.is_fill;
    if (is_epoch && (header_.is_filled || pending_bytes_ >= kMostPendingBytes / 4)) RS_RETURN_IF_ERROR(write_pending());
    keeps_changes_ = header_.is_filled && is_epoch;
    for (const std::unique_ptr<View>& view : views_) view->pieces = 0;
  }
  if (!update.is_fill) {
    header_.identity = update.identity;
    header_.job_id = update.job_id;
    header_.epoch = update.epoch;
    header_.time_ns = update.time_ns;
    header_.is_filled |= update.is_filled;
    if (!keeps_changes_) header_.changes_after = update.epoch;
  }
  has_changed_ = true;
  RS_RETURN_IF_ERROR(read_lines(update));
  if (!is_published_ && broken(Variant::kViewsShownInRecovery)) return show();
  return keeps_changes_ || pending_bytes_ >= kMostPendingBytes ? write_pending() : file_failure(file_->status());
}

Status Writer::write_pending() {
  RS_RETURN_IF_ERROR(write_entries(&pending_, &Writer::change_row));
  store_piece();
  const auto has_no_index = [this](const Pending& change) {
    return change.weight == 0 || views_[change.view]->tables.size() == 1;
  };
  std::erase_if(pending_, has_no_index);
  for (size_t index = 1; index <= 2 * kMaxIndexes && !pending_.empty(); ++index)  // As many again may be staged.
    RS_RETURN_IF_ERROR(write_index(index));
  pending_.clear();
  pending_arena_.clear();
  pending_bytes_ = 0;
  return file_failure(file_->status());
}

Status Writer::write_index(size_t index) {
  std::vector<Pending> entries;
  rows::Arena arena;
  for (const Pending& change : pending_) {
    if (index >= views_[change.view]->tables.size()) continue;
    begin_key(views_[change.view].get(), index, change.row());
    key_.append(change.key().substr(change.key_bytes - kRowHashBytes));
    entries.push_back(Pending::of(key_, change.key(), change.view, change.weight, &arena));
  }
  return write_entries(&entries, &Writer::change_index);
}

// Except at the end of the file, a page that overflows is split in the middle, so ascending keys would leave each page
// half empty. Of each period, the entries at odd places therefore come in a second pass, which nearly fills the pages.
// A shorter period leaves more room for large entries. Changes for subscribers keep their order.
size_t Writer::period_of_passes(std::span<const Pending> entries) {
  constexpr size_t kBytesOfPeriod = 800, kNodeBytes = 10;  // The first is a fifth of a page.
  if (keeps_changes_) return 1;
  bool is_at_end = true;
  file_->scan(entries.front().key(), [&](std::string_view, std::string_view) {
    is_at_end = false;
    return false;
  });
  size_t bytes = 0;
  for (const Pending& entry : entries) bytes += kNodeBytes + entry.key_bytes + entry.row_bytes;
  return is_at_end ? 1 : (kBytesOfPeriod * entries.size() / bytes) | 1;
}

// In the order of their keys, the changes of a row are adjacent, and so are those that fall into one page of the file.
Status Writer::write_entries(std::vector<Pending>* entries, void (Writer::*write)(Pending*)) {
  constexpr size_t kEntriesOfPass = 1024, kEntriesAhead = 8;
  const auto precedes = [](const Pending& a, const Pending& b) {
    return a.head != b.head ? a.head < b.head : a.key() < b.key();
  };
  std::ranges::sort(*entries, precedes);
  for (size_t i = 1; i < entries->size(); ++i) {
    Pending &previous = (*entries)[i - 1], &entry = (*entries)[i];
    if (previous.head == entry.head && previous.key() == entry.key()) entry.weight += std::exchange(previous.weight, 0);
  }
  for (size_t first = 0; first < entries->size(); first += kEntriesOfPass) {
    const std::span<Pending> part(entries->data() + first, std::min(kEntriesOfPass, entries->size() - first));
    const size_t period = period_of_passes(part);
    for (size_t pass = 0; pass < 2; ++pass) {
      for (size_t i = 0; i < part.size(); ++i) {
        if (pass == 0 && i + kEntriesAhead < part.size()) prefetch_start(part[i + kEntriesAhead].bytes);
        Pending& entry = part[i];
        if (i % period % 2 != pass || entry.weight == 0) continue;
        unsaved_bytes_ += entry.key_bytes + entry.row_bytes;
        (this->*write)(&entry);
      }
    }
    RS_RETURN_IF_ERROR(commit_if_large());
  }
  return Ok();
}

// Leaves the weight 1 in the change if the indexes gain the row, -1 if they lose it, and otherwise 0.
void Writer::change_row(Pending* change) {
  const std::optional<std::string_view> stored = file_->get(change->key());
  const int64_t before = stored ? read_counted_row(*stored).count : 0, after = before + change->weight;
  value_.clear();
  put_counted_row({after, change->row()}, &value_);
  after == 0 ? file_->erase(change->key()) : file_->put(change->key(), value_);
  note_for_copies(change->key(), change->row(), change->weight);
  for (Comparison& comparison : comparisons_) comparison.note_change(change->key(), change->row_bytes);
  View& view = *views_[change->view];
  const Change counts{before, after, change->row()};
  if (view.successor != nullptr) {
    keep_change(view.successor, counts);
    change->weight = 0;
    return;
  }
  view.negative_rows += (after < 0 ? 1 : 0) - (before < 0 ? 1 : 0);
  view.rows += change->weight;
  const bool has_fraction = view.fractions.count(change->row(), change->weight);
  if (change->view < header_.rows.size()) {
    if (!is_replacing_ || view.definition.replaces == 0) keep_change(&view, counts);
    header_.rows[change->view] = view.rows;
    if (has_fraction) report_fractions(change->view);
  }
  change->weight = (before == 0 ? 1 : 0) - (after == 0 ? 1 : 0);
}

void Writer::note_for_copies(std::string_view key, std::string_view row, int64_t weight) {
  for (Copy* const copy : copies_) copy->note_change(key, row, weight);
}

void Writer::report_fractions(size_t place) {
  header_.type_errors.resize(header_.rows.size());
  header_.type_errors[place] = views_[place]->fractions.message();
  if (std::ranges::all_of(header_.type_errors, &std::string::empty)) header_.type_errors.clear();
}

void Writer::change_index(Pending* change) {
  change->weight < 0 ? file_->erase(change->key()) : file_->put(change->key(), change->row());
}

void Writer::keep_change(View* view, const Change& change) {
  if (!keeps_changes_) return;
  if (view != piece_view_ || piece_.size() >= kChangePieceBytes) store_piece();
  piece_view_ = view;
  put_change(change, &piece_);
}

void Writer::set_error(size_t view, std::string message, uint64_t epoch) {
  if (message.empty() && !header_.errors[view].empty()) header_.failed_until[view] = epoch;
  header_.errors[view] = std::move(message);
  has_changed_ = true;
}

// A reader that began before has had no result until now.
void Writer::set_unfilled(std::vector<uint32_t> views, uint64_t epoch) {
  for (const uint32_t view : header_.unfilled)
    if (std::ranges::count(views, view) == 0) header_.failed_until[view] = std::max(header_.failed_until[view], epoch);
  header_.unfilled = std::move(views);
  has_changed_ = true;
}

void Writer::forget_changes(uint64_t epoch) {
  header_.changes_after = std::max(header_.changes_after, epoch);
  is_replacing_ = false;
}

// The first phase finds the rows that only the new view has. The second compares each old row, and erases it, unless
// erase_step() will do that.
void Writer::swap_row(View* old, std::string_view key, std::string_view value) {
  const bool is_old = swap_phase_ == SwapPhase::kOldRows;
  View* const other_view = is_old ? old->successor : old;
  if (old->tables[0].order == old->successor->tables[0].order) {
    key_ = table_prefix(other_view->tables[0].number).append(key.substr(kTablePrefixBytes));
  } else {
    begin_key(other_view, 0, read_counted_row(value).row);
    key_.append(key.substr(key.size() - kRowHashBytes));
  }
  const std::optional<std::string_view> other = file_->get(key_);
  const CountedRow own = read_counted_row(value);
  const int64_t count = other ? read_counted_row(*other).count : 0;
  if ((is_old ? count != own.count : !other) && !broken(Variant::kSwapWithoutDifference))
    keep_change(old->successor, {is_old ? own.count : 0, is_old ? count : own.count, own.row});
  if (!is_old || former_) return;
  note_for_copies(key, own.row, -own.count);
  file_->erase(key);
}

// Returns true after the last of the rows. Only the subscribers of this view start over if those are too many.
bool Writer::swap_compared_rows(View* old, Comparison* comparison) {
  constexpr size_t kKeysOfSwapStep = 8192;
  if (comparison->is_too_large()) {
    const auto place = std::ranges::find(views_, old->successor, &std::unique_ptr<View>::get) - views_.begin();
    header_.failed_until.at(static_cast<size_t>(place)) = header_.epoch;
    return true;
  }
  const auto row_of = [this](const View& view, const std::string& key) {
    const std::optional<std::string_view> value = file_->get(table_prefix(view.tables[0].number) + key);
    return value ? read_counted_row(*value) : CountedRow();
  };
  for (size_t keys = 0; keys < kKeysOfSwapStep; ++keys) {
    const std::optional<std::string> key = comparison->take_key();
    if (!key) return true;
    const CountedRow before = row_of(*old, *key), after = row_of(*old->successor, *key);
    if (before.count == after.count || broken(Variant::kSwapWithoutDifference)) continue;
    const std::string row(before.count != 0 ? before.row : after.row);  // Keeping a change may write to the file.
    keep_change(old->successor, {before.count, after.count, row});
  }
  return false;
}

StatusOr<bool> Writer::swap_step() {
  RS_RETURN_IF_ERROR(write_pending());
  while (swapped_views_ < views_.size() && views_[swapped_views_]->successor == nullptr) ++swapped_views_;
  // A difference that is too large to be kept need not be completed.
  if (swapped_views_ == views_.size() || (former_ && !keeps_changes_)) {
    swapped_views_ = 0;
    swap_phase_ = SwapPhase::kNewRows;
    swap_from_.clear();
    comparisons_.clear();
    is_replacing_ = false;
    return true;
  }
  View* const old = views_[swapped_views_].get();
  for (Comparison& comparison : comparisons_) {
    if (!comparison.is_of(table_prefix(old->tables[0].number)) || !comparison.is_valid()) continue;
    if (swap_compared_rows(old, &comparison)) ++swapped_views_;
    store_piece();
    has_changed_ = true;
    RS_RETURN_IF_ERROR(file_status());
    return false;
  }
  const bool is_old = swap_phase_ == SwapPhase::kOldRows;
  const std::string prefix = table_prefix((is_old ? old : old->successor)->tables[0].number);
  std::vector<std::pair<std::string, std::string>> entries;
  size_t bytes = 0;
  file_->scan(std::max(prefix, std::exchange(swap_from_, {})), [&](std::string_view key, std::string_view value) {
    if (!key.starts_with(prefix)) return false;
    if (bytes >= kSwapStepBytes) swap_from_ = key;
    if (swap_from_.empty()) bytes += entries.emplace_back(key, value).second.size() + key.size();
    return swap_from_.empty();
  });
  for (const auto& [key, value] : entries) swap_row(old, key, value);
  store_piece();
  if (swap_from_.empty()) {
    swap_phase_ = is_old ? SwapPhase::kNewRows : SwapPhase::kOldRows;
    swapped_views_ += is_old ? 1 : 0;
  }
  has_changed_ = true;
  unsaved_bytes_ += bytes;
  RS_RETURN_IF_ERROR(unsaved_bytes_ >= kUnsavedBytes && !is_published_ ? commit() : file_failure(file_->status()));
  return false;
}

void Writer::store_piece() {
  if (!piece_.empty() && keeps_changes_) {
    file_->put(change_key({header_.epoch, piece_view_->pieces++}, piece_view_->change_number), piece_);
    change_bytes_ += piece_.size();
    drop_old_changes();
  }
  piece_.clear();
}

// An epoch that has lost one piece is of no use, so the others of its pieces follow when they are the oldest.
void Writer::drop_old_changes() {
  while (change_bytes_ > kKeptChangeBytes && file_->status().ok()) {
    std::string oldest;
    file_->scan({&kChangeMark, 1}, [&](std::string_view key, std::string_view piece) {
      oldest = key;
      change_bytes_ -= piece.size();
      return false;
    });
    if (oldest.empty()) return;
    header_.changes_after = std::max(header_.changes_after, read_change_key(oldest).value().place.epoch);
    keeps_changes_ &= header_.changes_after < header_.epoch;
    file_->erase(oldest);
  }
}

Status Writer::end_epoch(std::span<const size_t> stopped) {
  RS_RETURN_IF_ERROR(write_pending());
  for (size_t view = 0; view < header_.rows.size(); ++view)
    if (views_[view]->negative_rows != 0 && std::ranges::count(stopped, view) == 0)
      return make_error(ErrorId::kNegativeCount,
                        "a row was deleted from the view " + views_[view]->definition.name + ", which does not have it",
                        {{"next", "the source must insert each row before it deletes it, with the same values"}});
  return Ok();
}

Status Writer::commit() {
  unsaved_bytes_ = 0;
  if (former_ && is_replacing_) {
    file_->put(kHeaderKey, write_fields(former_header()));
    return file_failure(file_->commit());
  }
  if (former_) drop_former_views();
  if (!definitions_.empty()) file_->put(kDefinitionsKey, std::exchange(definitions_, {}));
  if (!description_.empty()) file_->put(kDescriptionKey, std::exchange(description_, {}));
  file_->put(kHeaderKey, write_fields(header_));
  return file_failure(file_->commit());
}

Status Writer::commit_if_large() {
  const bool is_large = unsaved_bytes_ >= (keeps_changes_ ? kUnsavedBytes : kUnsavedSortedBytes);
  return is_large && (!is_published_ || !header_.is_filled) ? commit() : Ok();
}

Status Writer::show() {
  RS_RETURN_IF_ERROR(write_pending());
  if (std::exchange(has_changed_, false)) RS_RETURN_IF_ERROR(commit());
  return std::exchange(is_published_, true) ? Ok() : file_failure(file_->publish());
}
}  // namespace rs::views
