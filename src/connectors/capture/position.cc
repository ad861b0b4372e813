#include "connectors/capture/position.h"

#include <algorithm>
#include <ranges>

#include "base/fields.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
template <class Fields>
void fields_of(SourceColumn& column, Fields& f) {
  f(column.name, column.base_type, column.modifier, column.type, column.number, column.element_type, column.delimiter);
  f(column.is_not_null, column.version);
}
template <class Fields>
void fields_of(FollowedTable& followed, Fields& f) {
  SourceTable& table = followed.table;
  f(followed.place, table.name.schema, table.name.name, table.oid, table.columns, table.key, table.is_partitioned);
  f(choice(followed.stage, FollowedTable::Stage::kLeftOut), followed.has_rows, followed.copied_at, followed.snapshot);
  f(followed.files, followed.links, followed.membership, followed.is_partial);
}

template <class Fields>
void fields_of(TableNotes& notes, Fields& f) {
  f(notes.spellings, notes.last_number, notes.first_added, notes.edition, notes.recopies, notes.has_lost_column);
}

template <class Fields>
void fields_of(GtidProgress& gtids, Fields& f) {
  f(gtids.finished, gtids.last, gtids.taken);
}

namespace {
using Version = StoredPosition::Version;
constexpr uint32_t kUnreadable = UINT32_MAX;               // As `copied_tables`, it makes earlier releases stop.
const TableFiles kMarkOfWholePosition = {{0, 0}, {0, 0}};  // No table has these files.
const TableFiles kMarkOfNotes = {{0, 0}, {0, 0}, {0, 0}};

struct WholePosition {
  ReadPosition position = {};
  std::optional<FollowedTableList> tables = {};
  uint32_t places = 0;  // The number of inputs that the subscription had.
};
template <class Fields>
void fields_of(WholePosition& whole, Fields& f) {
  ReadPosition& position = whole.position;
  f(whole.tables, whole.places, position.partial, position.last_key, position.lsn, position.held_until);
  f(position.taken_changes, position.history.last, position.history.start, position.history.server_start);
}

// It is an entry of its own, which earlier releases ignore.
struct PositionNotes {
  uint32_t horizon = 0;
  std::vector<TableNotes> tables = {};  // For each of WholePosition::tables.
  GtidProgress gtids = {};
};
template <class Fields>
void fields_of(PositionNotes& notes, Fields& f) {
  f(notes.horizon, notes.tables);
  f.tail(notes, &PositionNotes::gtids);
}

// Releases of the levels 11 and 12 keep this in the last entry of `versions`.
struct FormerHistory {
  History history = {};
  Lsn snapshot = 0;
  int64_t publication = 0;  // Unless it is zero, `links` are known.
  std::vector<int64_t> links = {};
};
template <class Fields>
void fields_of(FormerHistory& former, Fields& f) {
  f(former.history.last, former.history.start, former.snapshot, former.history.server_start);
  f(former.publication, former.links);
}

template <class Value>
std::vector<uint32_t> packed(Value value) {
  std::vector<uint32_t> numbers;
  for (const char byte : write_fields(std::move(value))) numbers.push_back(static_cast<unsigned char>(byte));
  return numbers;
}

template <class Value>
std::optional<Value> unpacked(const Version& version) {
  if (std::ranges::any_of(version.columns, [](uint32_t byte) { return byte > UINT8_MAX; })) return std::nullopt;
  Value value;
  if (!read_fields(std::string(version.columns.begin(), version.columns.end()), &value)) return std::nullopt;
  return value;
}

bool is_as_planned(const SourceTable& now, const SourceTable& planned) {
  const auto identity = [](const SourceColumn& column) { return std::pair(column.number, column.type); };
  return now.oid == planned.oid && std::ranges::equal(now.columns, planned.columns, {}, identity, identity);
}

// An earlier release copies the tables once, in order, before it reads the stream.
void describe_to_earlier_releases(const ReadPosition& position, const Subscription& subscription,
                                  StoredPosition* stored) {
  const bool has_streamed = position.history.last != CommitMark();
  bool is_readable = true;
  stored->copied_tables = static_cast<uint32_t>(subscription.inputs.size());
  stored->versions.resize(subscription.inputs.size());
  for (size_t i = 0; i < position.tables->size(); ++i) {
    const FollowedTable& followed = (*position.tables)[i];
    const SourceTable& planned = subscription.inputs[followed.place].table;
    is_readable &= !planned.needs_capture_level() && is_as_planned(followed.table, planned);
    if (followed.is_pending()) {
      const bool continues = !position.last_key.empty() && position.partial == i;
      is_readable &= !has_streamed && (!followed.has_rows || (continues && followed.place < stored->copied_tables));
      stored->copied_tables = std::min(stored->copied_tables, followed.place);
    } else {
      is_readable &= followed.place < stored->copied_tables && (followed.copied_at <= position.lsn || !has_streamed);
    }
    if (!is_readable) break;
    Version& version = stored->versions[followed.place];
    for (const SourceColumn& column : followed.table.columns) version.columns.push_back(column.version);
    version.files = followed.files.value_or(TableFiles());
  }
  if (!is_readable) stored->copied_tables = kUnreadable;
}

FollowedTable former_table(const StoredPosition& stored, const FormerHistory& former, uint32_t place,
                           const SourceTable& planned) {
  FollowedTable followed{.place = place, .table = planned, .snapshot = former.snapshot};
  followed.has_rows = place < stored.copied_tables || (place == stored.copied_tables && !stored.last_key.empty());
  if (place < stored.copied_tables) followed.stage = FollowedTable::Stage::kCopied;
  if (followed.has_rows) followed.copied_at = 1;
  const Version& version = stored.versions[place];
  if (version.columns.size() != planned.columns.size()) return followed;
  for (size_t i = 0; i < version.columns.size(); ++i) followed.table.columns[i].version = version.columns[i];
  followed.files = version.files;
  if (former.publication != 0) followed.links = former.links;
  return followed;
}

std::optional<WholePosition> from_earlier_release(const StoredPosition& stored, const Subscription& subscription) {
  const std::optional<FormerHistory> former = stored.versions.empty() || !stored.versions.back().files.empty()
                                                  ? std::nullopt
                                                  : unpacked<FormerHistory>(stored.versions.back());
  WholePosition whole{.position = {.last_key = stored.last_key, .lsn = stored.lsn, .held_until = stored.held_until},
                      .tables = FollowedTableList(),
                      .places = static_cast<uint32_t>(stored.versions.size() - (former ? 1 : 0))};
  if (whole.places > subscription.inputs.size() || stored.copied_tables > subscription.inputs.size())
    return std::nullopt;
  if (former) whole.position.history = former->history;
  whole.position.partial = stored.copied_tables;
  for (uint32_t place = 0; place < whole.places; ++place)
    whole.tables->push_back(
        former_table(stored, former.value_or(FormerHistory()), place, subscription.inputs[place].table));
  return whole;
}

std::optional<WholePosition> read_position(const StoredPosition& stored, const Subscription& subscription) {
  const auto entry = std::ranges::find(stored.versions, kMarkOfWholePosition, &Version::files);
  if (entry == stored.versions.end()) return from_earlier_release(stored, subscription);
  std::optional<WholePosition> whole = unpacked<WholePosition>(*entry);
  const auto notes_entry = std::ranges::find(stored.versions, kMarkOfNotes, &Version::files);
  if (!whole || notes_entry == stored.versions.end()) return whole;
  std::optional<PositionNotes> notes = unpacked<PositionNotes>(*notes_entry);
  if (!notes || notes->tables.size() != (whole->tables ? whole->tables->size() : 0)) return std::nullopt;
  whole->position.horizon = notes->horizon;
  whole->position.gtids = std::move(notes->gtids);
  for (size_t i = 0; i < notes->tables.size(); ++i) whole->tables.value()[i].notes = std::move(notes->tables[i]);
  return whole;
}

bool is_sound(const WholePosition& whole, const Subscription& subscription) {
  if (!whole.tables || whole.places > subscription.inputs.size()) return false;
  const ReadPosition& position = whole.position;
  const auto fits = [&](const FollowedTable& followed) {
    const TableName& name = followed.table.name;
    return followed.place < whole.places && is_valid_name(name.schema) && is_valid_name(name.name) &&
           has_valid_columns(followed.table) && (position.lsn != 0 || !followed.has_rows);
  };
  return std::ranges::all_of(*whole.tables, fits) &&
         (position.last_key.empty() ||
          (position.partial < whole.tables->size() &&
           position.last_key.size() == (*whole.tables)[position.partial].table.key.size()));
}

// The job drops its slot with its last table, so a table that an update adds after that begins anew.
ReadPosition for_present_inputs(WholePosition whole, const Subscription& subscription, uint64_t reused) {
  const std::vector<SourceInput>& inputs = subscription.inputs;
  const auto is_new = [&](uint32_t place) { return place >= whole.places || (reused >> place & 1) != 0; };
  const auto is_gone = [&](uint32_t place) { return inputs[place].is_dropped || is_new(place); };
  if (std::ranges::all_of(std::views::iota(0U, whole.places), is_gone)) whole = {.tables = FollowedTableList()};
  ReadPosition position = whole.position;
  FollowedTableList tables;
  for (size_t i = 0; i < whole.tables.value().size(); ++i) {
    FollowedTable& followed = (*whole.tables)[i];
    const SourceInput& input = inputs[followed.place];
    if (i == whole.position.partial) position.partial = static_cast<uint32_t>(tables.size());
    if (i == whole.position.partial && is_gone(followed.place)) position.last_key.clear();
    followed.table.database = input.table.database;
    followed.table.is_mysql = input.table.is_mysql;
    followed.table.has_types = input.table.has_types;
    followed.table.is_copied_exactly = input.table.is_copied_exactly;
    if (!is_gone(followed.place)) tables.push_back(std::move(followed));
  }
  for (uint32_t place = 0; place < inputs.size(); ++place)
    if (is_new(place) && !inputs[place].is_dropped && !inputs[place].table.capture.is_pattern)
      tables.push_back({.place = place, .table = inputs[place].table});
  position.tables = std::make_shared<const FollowedTableList>(std::move(tables));
  return position;
}
}  // namespace

bool ReadPosition::has_pending_table() const {
  return tables != nullptr && std::ranges::any_of(*tables, &FollowedTable::is_pending);
}

StoredPosition store_position(const ReadPosition& position, const Subscription& subscription, bool has_tables) {
  if (position.lsn == 0) return {.copied_tables = position.is_complete ? 1U : 0U};
  StoredPosition stored{.last_key = position.last_key, .lsn = position.lsn, .held_until = position.held_until};
  describe_to_earlier_releases(position, subscription, &stored);
  WholePosition whole{.position = position, .places = static_cast<uint32_t>(subscription.inputs.size())};
  if (has_tables) whole.tables = *position.tables;
  stored.versions.push_back({packed(std::move(whole)), kMarkOfWholePosition});
  PositionNotes notes{.horizon = position.horizon, .gtids = position.gtids};
  if (has_tables) std::ranges::transform(*position.tables, std::back_inserter(notes.tables), &FollowedTable::notes);
  stored.versions.push_back({packed(std::move(notes)), kMarkOfNotes});
  FormerHistory former{position.history};
  for (const FollowedTable& followed : *position.tables) former.snapshot = std::max(former.snapshot, followed.snapshot);
  stored.versions.push_back({packed(std::move(former))});
  return stored;
}

std::optional<ReadPosition> restore_position(std::span<const StoredPosition> stored, const Subscription& subscription,
                                             uint64_t reused) {
  if (subscription.slot.empty()) return ReadPosition{.is_complete = !stored.empty() && stored.back().copied_tables > 0};
  WholePosition last{.tables = FollowedTableList()};
  if (!stored.empty()) {
    std::optional<WholePosition> whole = read_position(stored.back(), subscription);
    for (size_t i = stored.size() - 1; whole && !whole->tables && i-- > 0;)
      whole->tables = read_position(stored[i], subscription).value_or(WholePosition()).tables;
    if (!whole || !is_sound(*whole, subscription)) return std::nullopt;
    last = *std::move(whole);
  }
  return for_present_inputs(std::move(last), subscription, reused);
}
}  // namespace rs::postgres
