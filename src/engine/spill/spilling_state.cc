#include "engine/spill/spilling_state.h"

#include <algorithm>

#include "base/check.h"
#include "base/variants.h"

namespace rs {
namespace {
using spill::Record;
using spill::RunSet;

// How much of the runs one step reads.
size_t visit_step_bytes(const Scratch& scratch) {
  return std::clamp<uint64_t>(scratch.state_bytes() / 16, 1, 2u << 20);
}

// The memory for reordering records. The table is empty meanwhile.
size_t reorder_bytes(const Scratch& scratch) { return std::clamp<uint64_t>(scratch.state_bytes() / 2, 256, 32u << 20); }

// A table takes several times the bytes of its records. Appended parts may repeat each other, so a key that approaches
// the limit for one key is loaded again, which merges them.
bool favours_appends(const spill::Merger& changes, const Scratch& scratch) {
  return changes.returned_bytes() > scratch.state_bytes() / 16 && scratch.check_value(2 * changes.largest_bytes()).ok();
}

template <class Step>
void run_all_steps(Step step) {
  StatusOr<bool> done = false;
  while (done.ok() && !*done) done = step();
  RS_CHECK(done.ok(), "a caller that may meet disk errors uses the steps");
}
}  // namespace

struct SpillingState::Visit {
  Visit(const RunSet& runs, spill::Combine combine, Scratch* scratch)
      : records(runs.runs(), std::move(combine)),
        sorter(scratch, reorder_bytes(*scratch)),
        by_group(scratch, RunSet::Use::kScans) {}

  spill::Merger records;
  spill::Sorter sorter;

  // A snapshot is not written in the order of the records, because a table that is filled in the order of its own ranks
  // takes quadratic time. Its entries are first divided by key group.
  std::vector<std::string> payloads;  // One for each key group.
  size_t payload_bytes = 0;
  uint32_t flushes = 0;
  RunSet by_group;
  std::optional<spill::Merger> groups;
};

SpillingState::SpillingState(std::unique_ptr<SpillableState> table, Scratch* scratch, RunSet::Use use)
    : Holder(scratch),
      table_(std::move(table)),
      runs_(scratch, use, [this](std::string_view key, std::string* value) { return table_->combine(key, value); }),
      changed_(scratch, RunSet::Use::kScans) {
  RS_CHECK(table_->keys() == 0, "the table starts empty");
}

SpillingState::~SpillingState() = default;

Status SpillingState::fold(std::string_view payload) {
  RS_CHECK(!visit_, "the state does not change between the steps of a visit");
  const bool needs_whole_keys = tracking_ ? !appends_changes_ : table_->moves_large_parts();
  if (has_spilled() && table_->keys() == 0 && !needs_whole_keys) is_table_whole_ = false;
  if (is_table_whole_ || needs_whole_keys) RS_RETURN_IF_ERROR(load_keys(payload));
  RS_RETURN_IF_ERROR(table_->fold(payload));
  if (is_table_whole_) RS_RETURN_IF_ERROR(table_->move_large_parts(payload));
  return make_room();
}

Status SpillingState::load_keys(std::string_view payload) {
  if (!is_table_whole_) RS_RETURN_IF_ERROR(write_table());
  if (!has_spilled()) return Ok();
  absent_.clear();
  table_->find_absent(payload, &absent_);
  constexpr size_t kAhead = 16;
  size_t kept = 0;
  for (size_t i = 0; i < absent_.size(); ++i) {
    if (i + kAhead < absent_.size()) runs_.prefetch(absent_[i + kAhead].rank);
    if (runs_.may_contain(absent_[i].rank)) absent_[kept++] = absent_[i];
  }
  absent_.resize(kept);
  // A key that the payload repeats must be loaded only once.
  std::ranges::sort(absent_, {}, &Record::key);
  std::string value;
  for (size_t i = 0; i < absent_.size(); ++i) {
    if (i > 0 && absent_[i].key == absent_[i - 1].key) continue;
    int64_t due = 0;
    RS_ASSIGN_OR_RETURN(exists, runs_.find(absent_[i].rank, absent_[i].key, &value, &due));
    if (exists) RS_RETURN_IF_ERROR(table_->load(absent_[i].key, value));
  }
  return Ok();
}

void SpillingState::report_bytes() { hold(bytes() + table_->next_growth_bytes()); }

Status SpillingState::make_room() {
  if (scratch() == nullptr) return Ok();
  report_bytes();
  return scratch()->make_room();
}

Status SpillingState::spill() {
  if (runs_.index_bytes() > table_->bytes() + table_->next_growth_bytes()) runs_.shrink_indexes();
  return write_table();
}

Status SpillingState::write_table() {
  const size_t keys = table_->keys();
  const Record::Kind kind = is_table_whole_ ? Record::Kind::kPut : Record::Kind::kAppend;
  RS_CHECK(keys == 0 || !visit_, "the table is empty during a visit");
  if (tracking_ && (is_table_whole_ || appends_changes_))
    RS_RETURN_IF_ERROR(changed_.add(keys, [&](spill::SortedRun& run) { table_->write_records(true, kind, run); }));
  RS_RETURN_IF_ERROR(runs_.add(keys, [&](spill::SortedRun& run) {
    table_->write_records(false, kind, run);
    table_->clear();  // The merge that may follow needs it empty.
  }));
  is_table_whole_ = true;
  report_bytes();
  return Ok();
}

void SpillingState::track_changes(bool on) {
  RS_CHECK(!visit_, "the state does not change between the steps of a visit");
  tracking_ = on;
  appends_changes_ = false;
  changed_.clear();
  table_->track_changes(on);
}

// A table emits everything in one step. The receiver, which may be a combiner, is given as much memory for that.
bool SpillingState::fits_one_step() const {
  return !has_spilled() && (scratch() == nullptr || table_->keys() == 0 || scratch()->has_room(table_->bytes()));
}

StatusOr<bool> SpillingState::finals_step(const Lines& sink) {
  return fits_one_step() ? table_->finals_step(sink) : print_step(runs_, sink);
}

StatusOr<bool> SpillingState::take_changed_step(const Lines& sink) {
  if (changed_.empty() && !appends_changes_) {
    const StatusOr<bool> done = table_->take_changed_step(sink);
    report_bytes();
    return done;
  }
  RS_ASSIGN_OR_RETURN(done, print_step(changed_, sink));
  if (done) changed_.clear();
  return done;
}

StatusOr<bool> SpillingState::print_step(const RunSet& runs, const Lines& sink) {
  if (!visit_) {
    RS_RETURN_IF_ERROR(write_table());
    visit_ = std::make_unique<Visit>(runs, nullptr, scratch());
    if (&runs == &changed_) visit_->records.complete_from(&runs_);
  }
  spill::Merger& records = visit_->records;
  records.pause_after(visit_step_bytes(*scratch()));
  RS_RETURN_IF_ERROR(table_->print_records(records, sink, visit_->sorter));
  RS_RETURN_IF_ERROR(records.status());
  if (!records.done()) return false;
  RS_ASSIGN_OR_RETURN(done, visit_->sorter.emit_step(visit_step_bytes(*scratch()), sink));
  if (!done) return false;
  if (&runs == &changed_) appends_changes_ = table_->every_fold_is_a_change() && favours_appends(records, *scratch());
  visit_.reset();
  return true;
}

bool SpillingState::share_with(AggregateState* empty) {
  auto& copy = dynamic_cast<SpillingState&>(*empty);
  RS_CHECK(copy.runs_.empty() && !visit_, "a state that is not being visited shares its runs with an empty one");
  copy.shared_ = write_table();
  runs_.share_with(&copy.runs_);
  table_->share_moved(copy.table_.get());
  // Only the count of missing numbers is left in the table.
  table_->snapshot([&copy](KeyGroup, std::string_view payload) { copy.shared_.Update(copy.table_->fold(payload)); });
  return true;
}

StatusOr<bool> SpillingState::snapshot_step(const Groups& sink) {
  RS_RETURN_IF_ERROR(shared_);
  if (!has_written_moved_) {
    RS_ASSIGN_OR_RETURN(is_written, table_->snapshot_moved_step(sink));
    if (!is_written) return false;
  }
  RS_ASSIGN_OR_RETURN(done, snapshot_keys_step(sink));
  has_written_moved_ = !done;
  return done;
}

StatusOr<bool> SpillingState::snapshot_keys_step(const Groups& sink) {
  if (fits_one_step() || broken(Variant::kSnapshotOmitsSpilled)) return table_->snapshot_step(sink);
  if (!visit_) {
    RS_RETURN_IF_ERROR(write_table());
    table_->snapshot(sink);  // Only the count of missing numbers is left in it.
    const auto combine = [this](std::string_view key, std::string* value) { return table_->combine(key, value); };
    visit_ = std::make_unique<Visit>(runs_, combine, scratch());
    visit_->payloads.resize(kKeyGroups);
  }
  if (!visit_->groups) {
    RS_RETURN_IF_ERROR(partition_step());
    return false;
  }
  spill::Merger& groups = *visit_->groups;
  groups.pause_after(visit_step_bytes(*scratch()));
  while (const Record* record = groups.next()) sink(KeyGroup(static_cast<uint16_t>(record->rank >> 32)), record->value);
  RS_RETURN_IF_ERROR(groups.status());
  if (!groups.done()) return false;
  visit_.reset();
  return true;
}

// Moves the next records into the payloads of their key groups, and these into a run when they are large.
Status SpillingState::partition_step() {
  Visit& visit = *visit_;
  RS_CHECK(visit.payloads.size() == kKeyGroups, "the visit is that of a snapshot");
  visit.records.pause_after(visit_step_bytes(*scratch()));
  while (const Record* record = visit.records.next()) {
    std::string& payload = visit.payloads[table_->group_of_record(record->key).value];
    const size_t before = payload.size();
    table_->put_entries(record->key, record->value, &payload);
    visit.payload_bytes += payload.size() - before;
  }
  RS_RETURN_IF_ERROR(visit.records.status());
  if (!visit.records.done() && visit.payload_bytes < reorder_bytes(*scratch()) / 2) return Ok();
  RS_RETURN_IF_ERROR(visit.by_group.add(kKeyGroups, [&](spill::SortedRun& run) {
    for (uint64_t group = 0; group < kKeyGroups; ++group) {
      std::string& payload = visit.payloads[group];
      if (!payload.empty()) run.add({.rank = group << 32 | visit.flushes, .value = payload});
      payload.clear();
    }
  }));
  ++visit.flushes;
  visit.payload_bytes = 0;
  if (!visit.records.done()) return Ok();
  visit.payloads.clear();
  visit.groups.emplace(visit.by_group.runs());
  return Ok();
}

void SpillingState::finals(const Lines& sink) {
  run_all_steps([&] { return finals_step(sink); });
}

void SpillingState::take_changed(const Lines& sink) {
  run_all_steps([&] { return take_changed_step(sink); });
}

// The steps move keys to the disk, which changes nothing that the state means.
void SpillingState::snapshot(const Groups& sink) const {
  run_all_steps([&] { return const_cast<SpillingState*>(this)->snapshot_step(sink); });
}
}  // namespace rs
