// How the file of the views passes to the next layout (design.md V9, V10): new tables are built while readers still see
// the old ones, and unused tables are erased afterwards.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/fields.h"
#include "base/hash.h"
#include "views/writer.h"

namespace rs::views {
namespace {
// Pieces of changes were once numbered for all views together. A reader that is within an epoch of such a file finds
// another catalog, and starts over.
constexpr uint64_t kCatalogSeed = 1;

std::string types_of(const Definition& view) {
  DataType row{.kind = DataType::Kind::kStruct, .children = columns_of(view).value()};
  for (DataType& column : row.children) column.name = "c";
  return schema_text(row);
}
}  // namespace

bool can_redefine(const std::vector<Definition>& before, const std::vector<Definition>& after, bool awaits_input) {
  return std::ranges::all_of(after, [&](const Definition& view) {
    const auto old = std::ranges::find(before, view.id, &Definition::id);
    if (old == before.end()) return true;
    return old->order() == view.order() && types_of(*old) == types_of(view) &&
           (!awaits_input || old->indexes == view.indexes);
  });
}

Writer::Table Writer::new_table(std::vector<uint32_t> order) {
  const auto number = static_cast<uint32_t>(std::ranges::find(is_table_used_, false) - is_table_used_.begin());
  if (number == is_table_used_.size()) is_table_used_.emplace_back();
  is_table_used_[number] = true;
  return {std::move(order), number};
}

void Writer::drop_tables(std::span<const Table> tables) {
  for (const Table& table : tables) unused_tables_.push_back(table.number);
}

// A copy may still need the rows of a replaced view.
bool Writer::erase_step() {
  constexpr size_t kKeysOfStep = 4096;
  if (unused_tables_.empty() || !copies_.empty()) return false;
  const std::string prefix = table_prefix(unused_tables_.front());
  std::vector<std::string> keys;
  file_->scan(prefix, [&](std::string_view key, std::string_view) {
    if (key.starts_with(prefix)) keys.emplace_back(key);
    return key.starts_with(prefix) && keys.size() < kKeysOfStep;
  });
  for (const std::string& key : keys) file_->erase(key);
  if (keys.size() < kKeysOfStep) {
    is_table_used_[unused_tables_.front()] = false;
    unused_tables_.pop_front();
  }
  has_changed_ = true;
  return true;
}

void Writer::stage(const std::vector<Definition>& next) {
  drop_staged();
  staging_ = {.views = next, .first_view = views_.size()};
  for (const Definition& definition : next) {
    const auto has_id = [&definition](const auto& view) { return view->definition.id == definition.id; };
    if (std::ranges::any_of(views_, has_id)) continue;
    views_.push_back(std::make_unique<View>(definition));
    views_.back()->tables = {new_table(definition.order())};
  }
}

void Writer::drop_staged() {
  if (!staging_) return;
  comparisons_.clear();
  for (; views_.size() > staging_->first_view; views_.pop_back()) drop_tables(views_.back()->tables);
  for (const std::unique_ptr<View>& view : std::span(views_).first(header_.rows.size())) {
    const size_t shown = 1 + view->definition.indexes.size();
    drop_tables(std::span(view->tables).subspan(shown));
    view->tables.resize(shown);
  }
  staging_.reset();
}

Status Writer::add_staged_rows(const Update& fill) {
  keeps_changes_ = false;  // The next epoch decides that anew.
  RS_RETURN_IF_ERROR(read_lines(fill));
  RS_RETURN_IF_ERROR(write_pending());
  return commit();
}

// From now on, each change of a row also changes these indexes.
void Writer::begin_indexes() {
  for (const Definition& next : staging_.value().views) {
    const auto view = std::ranges::find(views_, next.id, [](const auto& each) { return each->definition.id; });
    std::vector<Table>& tables = (*view)->tables;
    for (const std::unique_ptr<View>& old : std::span(views_).first(header_.rows.size()))
      if (old->definition.id == next.replaces && old->tables[0].order == tables[0].order)
        comparisons_.emplace_back(old->tables[0].number, tables[0].number);
    size_t number = 0;
    for (const Index& index : next.indexes) {
      const auto equal = std::ranges::count(std::span(next.indexes).first(++number), index.columns, &Index::columns);
      if (std::ranges::count(std::span(tables).subspan(1), index.columns, &Table::order) >= equal) continue;
      tables.push_back(new_table(index.columns));
      tables.back().is_complete = false;
    }
  }
}

// Entries are collected over several steps and then sorted, because each page that a commit changes is written whole.
StatusOr<bool> Writer::index_step() {
  Staging& staging = staging_.value();
  if (!std::exchange(staging.has_begun_indexes, true)) begin_indexes();
  for (const std::unique_ptr<View>& view : views_) {
    const auto table = std::ranges::find(view->tables, false, &Table::is_complete);
    if (table == view->tables.end()) continue;
    if (!staging.is_sorted) {
      RS_RETURN_IF_ERROR(scan_for_index(view.get(), static_cast<size_t>(table - view->tables.begin())));
      return false;
    }
    write_staged_entries();
    table->is_complete = !staging.is_sorted && std::exchange(staging.is_scanned, false);
    RS_RETURN_IF_ERROR(commit());
    return false;
  }
  return std::ranges::all_of(comparisons_, [this](Comparison& each) { return each.scan_step(file_.get()); });
}

Status Writer::scan_for_index(View* view, size_t table) {
  constexpr size_t kRowsOfStep = 8192, kSortedEntries = 128U << 10;
  Staging& staging = staging_.value();
  const std::string prefix = table_prefix(view->tables[0].number);
  size_t rows = 0;
  file_->scan(std::max(prefix, std::exchange(staging.scan_from, {})),
              [&](std::string_view key, std::string_view value) {
                if (!key.starts_with(prefix)) return false;
                if (++rows > kRowsOfStep) {
                  staging.scan_from = key;
                  return false;
                }
                begin_key(view, table, read_counted_row(value).row);
                staging.entries.emplace_back(key_.append(key.substr(key.size() - kRowHashBytes)), key);
                return true;
              });
  staging.is_scanned = staging.scan_from.empty();
  staging.is_sorted = staging.is_scanned || staging.entries.size() >= kSortedEntries;
  if (staging.is_sorted) std::ranges::sort(staging.entries, std::greater());
  return file_status();
}

// A row may have been deleted since the scan.
void Writer::write_staged_entries() {
  constexpr size_t kEntriesOfStep = 2048;
  Staging& staging = staging_.value();
  for (size_t count = 0; count < kEntriesOfStep && !staging.entries.empty(); ++count, staging.entries.pop_back())
    if (const auto& [key, row] = staging.entries.back(); file_->get(row)) file_->put(key, row);
  staging.is_sorted = !staging.entries.empty();
}

void Writer::redefine(const std::vector<Definition>& views, std::string description) {
  RS_CHECK(copies_.empty() && pending_.empty() && piece_.empty(), "nothing refers to the present views");
  std::vector<std::unique_ptr<View>> former = std::exchange(views_, {});
  const auto place_of = [&former](uint64_t id) {
    const auto id_of = [](const std::unique_ptr<View>& view) { return view->definition.id; };
    return static_cast<size_t>(std::ranges::find(former, id, id_of) - former.begin());
  };
  const Header old = header_;
  header_.errors.assign(views.size(), "");
  header_.failed_until.assign(views.size(), 0);
  header_.unfilled.clear();
  for (size_t place = 0; place < views.size(); ++place) {
    View& view = *views_.emplace_back(std::make_unique<View>(views[place]));
    const size_t old_place = place_of(views[place].id);
    const size_t replaced = views[place].replaces != 0 ? place_of(views[place].replaces) : former.size();
    if (old_place >= old.rows.size() && replaced < old.rows.size()) {
      former[replaced]->successor = &view;
      view.change_number = former[replaced]->change_number;
      const bool has_result = old.errors[replaced].empty() && old.has_filled(replaced);
      header_.failed_until[place] = has_result ? old.failed_until[replaced] : old.epoch;
    } else if (old_place >= old.rows.size()) {
      view.change_number = ++last_change_number_;
    } else {
      view.change_number = former[old_place]->change_number;
      header_.errors[place] = old.errors[old_place];
      header_.failed_until[place] = old.failed_until[old_place];
      if (std::ranges::count(old.unfilled, old_place) > 0) header_.unfilled.push_back(static_cast<uint32_t>(place));
    }
    take_tables(old_place < former.size() ? former[old_place].get() : nullptr, &view);
  }
  staging_.reset();
  description_ = std::move(description);
  describe_views();
  former_ = {old, {}};
  for (std::unique_ptr<View>& view : former) {
    const uint64_t id = view->definition.id;
    const bool was_shown = former_->ids.size() < old.rows.size();
    if (was_shown) former_->ids.push_back(id);
    if (was_shown && std::ranges::count(views, id, &Definition::id) == 0)
      views_.push_back(std::move(view));
    else
      drop_tables(view->tables);
  }
}

Header Writer::former_header() const {
  const Header& old = former_.value().header;
  Header shown{header_.identity,  header_.job_id,        header_.epoch, header_.time_ns,
               header_.is_filled, header_.changes_after, old.catalog,   old.rows,
               old.tables,        old.change_numbers,    old.errors,    old.failed_until,
               old.unfilled,      old.type_errors};
  for (size_t place = 0; place < header_.rows.size(); ++place) {
    const auto found = std::ranges::find(former_->ids, views_[place]->definition.id);
    if (found == former_->ids.end()) continue;
    const auto old_place = static_cast<size_t>(found - former_->ids.begin());
    shown.rows[old_place] = header_.rows[place];
    shown.errors[old_place] = header_.errors[place];
    shown.failed_until[old_place] = header_.failed_until[place];
  }
  return shown;
}

void Writer::drop_former_views() {
  for (; views_.size() > header_.rows.size(); views_.pop_back()) drop_tables(views_.back()->tables);
  former_.reset();
}

// `former` is null for a view without rows. It keeps the tables that are not needed.
void Writer::take_tables(View* former, View* view) {
  if (former != nullptr) {
    view->rows = former->rows;
    view->negative_rows = former->negative_rows;
    view->fractions.take_counts(former->fractions);
  }
  const auto take = [&](const std::vector<uint32_t>& order) {
    if (former == nullptr) return new_table(order);
    const auto found = std::ranges::find(former->tables, order, &Table::order);
    RS_CHECK(found != former->tables.end() && found->is_complete, "each new table has been built");
    Table table = std::move(*found);
    former->tables.erase(found);
    return table;
  };
  view->tables.push_back(take(view->definition.order()));
  for (const Index& index : view->definition.indexes) view->tables.push_back(take(index.columns));
}

void Writer::describe_views() {
  std::vector<Definition> definitions;
  header_.rows.clear();
  header_.tables.clear();
  header_.change_numbers.clear();
  header_.type_errors.clear();
  for (const std::unique_ptr<View>& view : views_) {
    definitions.push_back(view->definition);
    header_.rows.push_back(view->rows);
    header_.change_numbers.push_back(view->change_number);
    header_.tables.emplace_back();
    for (const Table& table : view->tables) header_.tables.back().push_back(table.number);
  }
  for (size_t place = 0; place < views_.size(); ++place)
    if (!views_[place]->fractions.message().empty()) report_fractions(place);
  definitions_ = write_fields(definitions);
  header_.catalog = hash64(definitions_, kCatalogSeed);
  has_changed_ = true;
}
}  // namespace rs::views
