// Every key that has a due time has a timer at or before that time: in a heap if its node set the time, and otherwise
// in runs of timers. Timers are never removed when a key changes. One that no longer matches its key is skipped.
#include "engine/spill/state_store.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/variants.h"
#include "engine/spill/copy_cursor.h"
#include "engine/spill/node_table.h"
#include "engine/spill/run_set.h"

namespace rs {
namespace {
constexpr uint64_t kTimeSignBit = uint64_t{1} << 63;  // Flipping it keeps the order of times as unsigned ranks.
constexpr size_t kScanStepBytes = 2u << 20;
constexpr size_t kCopyStepBytes = 512U << 10;  // Epochs wait while a copy is scanned, so its steps are shorter.
constexpr size_t kNodesAhead = 8;              // Nodes are prefetched so many places ahead.
}  // namespace

class StateStore::Body final : private Scratch::Holder {
 public:
  explicit Body(Scratch* scratch)
      : Holder(scratch),
        runs_(scratch, spill::RunSet::Use::kLookups),
        timer_runs_(scratch, spill::RunSet::Use::kScans) {}
  ~Body() override {
    complete_copies();
    leave_original();
  }

  void prefetch(std::span<const Key> keys) const;
  std::optional<Entry> get(const Key& key);
  void append(const Key& key, std::string_view bytes, int64_t due);
  void put(const Key& key, std::string_view value, int64_t due);
  std::span<char> edit(const Key& key, size_t bytes);
  void erase(const Key& key);
  void clear();
  std::optional<Entry> take_due(int64_t time);
  StatusOr<bool> scan_step(const std::function<void(const Entry&)>& visit);
  int64_t next_due() const { return std::min(spilled_timer_.time, timers_.empty() ? kNeverDue : timers_.front().time); }
  bool has_spilled() const { return !runs_.empty(); }
  void visit_keys(const std::function<void(const Key&)>& visit) const;
  void share_with(Body* empty) {
    RS_CHECK(!scan_ && scratch() != nullptr && empty->keys() == 0, "an idle store shares its runs with an empty one");
    empty->status_ = write_table();
    runs_.share_with(&empty->runs_);
  }
  void copy_to(Body* empty);
  Status make_room();
  size_t keys() const { return table_.size() + runs_.records(); }
  size_t bytes() const { return table_.bytes() + timers_.capacity() * sizeof(Timer) + runs_.index_bytes(); }

 private:
  using Slot = spill::NodeTable::Slot;
  using Kind = spill::Record::Kind;
  struct Timer {
    int64_t time = kNeverDue;
    uint64_t hash = 0;
    bool operator>(const Timer& other) const { return time != other.time ? time > other.time : hash > other.hash; }
  };
  struct Scan {
    std::vector<Slot> slots;  // If the store has not spilled.
    size_t next = 0;
    std::optional<spill::Merger> records;  // Otherwise.
  };

  static Entry entry_of(const Slot& slot) {
    return {{slot.node->key(), slot.hash}, slot.node->value(), slot.node->due};
  }
  Slot* find_whole(const Key& key);
  Slot* read_key(const Key& key, Slot* partial);
  void set_due(const Slot& slot, int64_t due);
  Slot* take_timer();
  Slot* take_spilled_timer();
  void read_spilled_timer();
  Status spill() override;
  Status write_table();
  Status write_timers(std::vector<Slot> slots);
  void save_for_copies(const Key& key) {
    if (!copies_.empty()) [[unlikely]]
      save(key);
  }
  void save(const Key& key);
  void complete_copies();
  void leave_original();
  bool has_passed(uint64_t hash) const { return cursor_ && cursor_->has_passed(hash); }
  bool scan_original_step(const std::function<void(const Entry&)>& visit);
  void report_bytes() { hold(bytes() + table_.reserve_bytes()); }

  spill::NodeTable table_;
  std::vector<Timer> timers_;  // A heap with the earliest one in front.
  spill::RunSet runs_;
  // The rank of a record is its time, and its key is the big-endian hash followed by the store's key.
  spill::RunSet timer_runs_;
  std::optional<spill::Merger> timer_reader_;
  Timer spilled_timer_;  // The earliest one of timer_runs_, and its key.
  std::string spilled_timer_key_;
  std::optional<Scan> scan_;
  std::string value_;
  Status status_;
  // A copy reads the table of its original, except for the keys in its own table, which have changed since. If the
  // original spills, the copy shares that run instead.
  std::vector<Body*> copies_;
  Body* original_ = nullptr;
  std::optional<spill::CopyCursor> cursor_;
};

void StateStore::Body::copy_to(Body* empty) {
  scan_.reset();  // An operator that has stopped may have left one (I2).
  if (has_spilled()) return share_with(empty);
  RS_CHECK(empty->keys() == 0 && empty->scratch() == scratch(), "the copy is an empty store of the same task");
  copies_.push_back(empty);
  empty->original_ = this;
  empty->cursor_.emplace(table_);
}

void StateStore::Body::save(const Key& key) {
  for (Body* const copy : copies_) {
    if (copy->has_passed(key.hash) || copy->table_.find(key.hash, key.bytes) != nullptr) continue;
    if (broken(Variant::kCopySeesChanges)) continue;
    const Slot* const slot = table_.find(key.hash, key.bytes);
    spill::Node& saved = *copy->table_.insert(key.hash, key.bytes, slot != nullptr ? slot->node->value() : "")->node;
    saved.kind = slot != nullptr ? Kind::kPut : Kind::kErase;
    saved.due = slot != nullptr ? slot->node->due : kNeverDue;
    copy->report_bytes();
  }
}

// Gives the copies all that they still need of the table, which is about to be lost.
void StateStore::Body::complete_copies() {
  if (copies_.empty()) return;
  for (const Slot& slot : table_.slots())
    if (slot.node != nullptr) save({slot.node->key(), slot.hash});
  while (!copies_.empty()) copies_.back()->leave_original();
}

void StateStore::Body::leave_original() {
  if (original_ != nullptr) std::erase(std::exchange(original_, nullptr)->copies_, this);
}

bool StateStore::Body::scan_original_step(const std::function<void(const Entry&)>& visit) {
  constexpr size_t kSlotsAtOnce = 64;
  std::vector<Slot> saved, present;
  for (size_t bytes = 0; bytes < kCopyStepBytes && !cursor_->is_done();) {
    saved.clear();
    present.clear();
    for (; saved.size() + present.size() < kSlotsAtOnce && !cursor_->is_done(); cursor_->next()) {
      if (table_.size() > 0) cursor_->find_slots(table_, &saved);
      cursor_->find_slots(original_->table_, &present);
    }
    for (const Slot& slot : present) __builtin_prefetch(slot.node->data());
    if (!saved.empty())
      std::erase_if(present, [this](const Slot& slot) { return table_.find(slot.hash, slot.node->key()) != nullptr; });
    for (const std::vector<Slot>* const slots : {&saved, &present}) {
      for (const Slot& slot : *slots) {
        if (slot.node->kind != Kind::kErase) visit(entry_of(slot));
        bytes += sizeof(Slot) + slot.node->key_bytes + slot.node->value_bytes;
      }
    }
    // A simulation has small tables and a small budget, and must change them between the steps too.
    if (scratch() != nullptr && bytes > scratch()->state_bytes() / 16) break;
  }
  if (!cursor_->is_done()) return false;
  leave_original();
  clear();
  return true;
}

void StateStore::Body::prefetch(std::span<const Key> keys) const {
  for (const Key& key : keys) table_.prefetch_slot(key.hash);
  for (const Key& key : keys) table_.prefetch_node(key.hash);
  if (runs_.empty()) return;
  for (const Key& key : keys) runs_.prefetch(key.hash);
}

// Returns the slot of the key with its whole value, or null if the key has none.
StateStore::Body::Slot* StateStore::Body::find_whole(const Key& key) {
  RS_CHECK(!scan_, "the store is not used between the steps of a scan");
  Slot* const slot = table_.find(key.hash, key.bytes);
  if (slot != nullptr && slot->node->kind != Kind::kAppend) return slot->node->kind == Kind::kPut ? slot : nullptr;
  return slot == nullptr && runs_.empty() ? nullptr : read_key(key, slot);
}

StateStore::Body::Slot* StateStore::Body::read_key(const Key& key, Slot* partial) {
  int64_t due = kNeverDue;
  const StatusOr<bool> exists = runs_.find(key.hash, key.bytes, &value_, &due);
  if (!exists.ok()) status_.Update(exists.status());
  if (partial != nullptr) partial->node->kind = Kind::kPut;
  if (!exists.value_or(false)) return partial;
  if (partial != nullptr) {
    table_.assign(partial, value_.append(partial->node->value()));
    partial->node->due = std::min(partial->node->due, due);
    return partial;
  }
  Slot* const slot = table_.insert(key.hash, key.bytes, value_);
  slot->node->due = due;
  slot->node->is_dirty = false;
  return slot;
}

std::optional<StateStore::Entry> StateStore::Body::get(const Key& key) {
  const Slot* const slot = find_whole(key);
  return slot == nullptr ? std::nullopt : std::optional(entry_of(*slot));
}

void StateStore::Body::set_due(const Slot& slot, int64_t due) {
  spill::Node& node = *slot.node;
  node.is_dirty = true;
  node.due = due;
  if (due >= node.queued) return;
  node.queued = due;
  timers_.push_back({due, slot.hash});
  std::push_heap(timers_.begin(), timers_.end(), std::greater<>());
}

void StateStore::Body::append(const Key& key, std::string_view bytes, int64_t due) {
  RS_CHECK(!scan_, "the store is not used between the steps of a scan");
  save_for_copies(key);
  Slot* slot = table_.find(key.hash, key.bytes);
  if (slot == nullptr) {
    slot = table_.insert(key.hash, key.bytes, bytes);
    if (!runs_.empty()) slot->node->kind = Kind::kAppend;
  } else {
    table_.append(slot, bytes);
    if (slot->node->kind == Kind::kErase) slot->node->kind = Kind::kPut;
  }
  set_due(*slot, std::min(slot->node->due, due));
}

void StateStore::Body::put(const Key& key, std::string_view value, int64_t due) {
  RS_CHECK(!scan_, "the store is not used between the steps of a scan");
  save_for_copies(key);
  Slot* slot = table_.find(key.hash, key.bytes);
  if (slot == nullptr)
    slot = table_.insert(key.hash, key.bytes, value);
  else
    table_.assign(slot, value);
  slot->node->kind = Kind::kPut;
  set_due(*slot, due);
}

std::span<char> StateStore::Body::edit(const Key& key, size_t bytes) {
  save_for_copies(key);
  Slot* const slot = find_whole(key);
  RS_CHECK(slot != nullptr, "the key has a value");
  table_.resize_value(slot, bytes);
  slot->node->is_dirty = true;
  return {slot->node->data() + slot->node->key_bytes, bytes};
}

void StateStore::Body::erase(const Key& key) {
  RS_CHECK(!scan_, "the store is not used between the steps of a scan");
  save_for_copies(key);
  Slot* slot = table_.find(key.hash, key.bytes);
  if (!runs_.may_contain(key.hash)) {
    if (slot != nullptr) table_.remove(slot);
    return;
  }
  if (slot == nullptr) slot = table_.insert(key.hash, key.bytes, "");
  table_.assign(slot, "");
  slot->node->kind = Kind::kErase;
  set_due(*slot, kNeverDue);
}

void StateStore::Body::clear() {
  complete_copies();
  scan_.reset();
  timer_reader_.reset();
  spilled_timer_ = {};
  timer_runs_.clear();
  runs_.clear();
  timers_ = std::vector<Timer>();
  table_.clear();
  report_bytes();
}

std::optional<StateStore::Entry> StateStore::Body::take_due(int64_t time) {
  RS_CHECK(!scan_, "the store is not used between the steps of a scan");
  time = std::min(time, kNeverDue - 1);
  for (;;) {
    const bool is_in_memory = !timers_.empty() && spilled_timer_ > timers_.front();
    if ((is_in_memory ? timers_.front() : spilled_timer_).time > time) return std::nullopt;
    const Slot* const slot = is_in_memory ? take_timer() : take_spilled_timer();
    if (slot == nullptr) continue;
    const Entry entry = entry_of(*slot);
    save_for_copies(entry.key);
    set_due(*slot, kNeverDue);
    return entry;
  }
}

// These two remove the earliest timer, and return the slot of its key if that is due at the timer's time.
StateStore::Body::Slot* StateStore::Body::take_timer() {
  std::pop_heap(timers_.begin(), timers_.end(), std::greater<>());
  const Timer timer = timers_.back();
  timers_.pop_back();
  if (!timers_.empty()) table_.prefetch_slot(timers_.front().hash);
  Slot* slot = table_.find_if(timer.hash, [&](const spill::Node& node) { return node.queued == timer.time; });
  if (slot == nullptr) return nullptr;
  slot->node->queued = kNeverDue;
  if (slot->node->due > timer.time) {
    set_due(*slot, slot->node->due);
    return nullptr;
  }
  return slot->node->kind == Kind::kAppend ? read_key({slot->node->key(), slot->hash}, slot) : slot;
}

StateStore::Body::Slot* StateStore::Body::take_spilled_timer() {
  const int64_t time = spilled_timer_.time;
  const size_t nodes = table_.size();
  Slot* const slot = find_whole({spilled_timer_key_, spilled_timer_.hash});
  read_spilled_timer();
  if (slot == nullptr || slot->node->due == time) return slot;
  // A long series of outdated timers must not fill the table with copies.
  if (table_.size() > nodes) table_.remove(slot);
  return nullptr;
}

void StateStore::Body::read_spilled_timer() {
  const spill::Record* const record = timer_reader_->next();
  status_.Update(timer_reader_->status());
  spilled_timer_ = {};
  if (record == nullptr) return;
  RS_CHECK(record->key.size() >= sizeof(uint64_t), "the key of a timer begins with a hash");
  spilled_timer_ = {static_cast<int64_t>(record->rank ^ kTimeSignBit),
                    __builtin_bswap64(ByteReader(record->key).fixed<uint64_t>())};
  spilled_timer_key_ = record->key.substr(sizeof(uint64_t));
}

Status StateStore::Body::make_room() {
  RS_RETURN_IF_ERROR(status_);
  if (scratch() == nullptr) return Ok();
  report_bytes();
  return scratch()->make_room();
}

Status StateStore::Body::spill() {
  if (original_ != nullptr) RS_RETURN_IF_ERROR(original_->spill());
  if (scan_ || original_ != nullptr) return Ok();
  if (runs_.index_bytes() > table_.bytes()) runs_.shrink_indexes();
  return write_table();
}

Status StateStore::Body::write_table() {
  RS_RETURN_IF_ERROR(status_);
  timers_ = std::vector<Timer>();
  std::vector<Slot> slots = table_.sorted();
  Status timers_written;
  status_.Update(runs_.add(slots.size(), [&](spill::SortedRun& run) {
    size_t timed = 0;
    for (size_t i = 0; i < slots.size(); ++i) {
      if (i + kNodesAhead < slots.size()) __builtin_prefetch(slots[i + kNodesAhead].node);
      const spill::Node& node = *slots[i].node;
      if (!node.is_dirty) continue;
      run.add({slots[i].hash, node.key(), node.value(), node.kind, node.due});
      if (node.due != kNeverDue) slots[timed++] = slots[i];
    }
    slots.resize(timed);
    timers_written = write_timers(std::move(slots));
    table_.clear();  // A merge may follow, which needs memory.
  }));
  status_.Update(timers_written);
  for (; !copies_.empty(); copies_.back()->leave_original()) {
    runs_.share_with(&copies_.back()->runs_);
    copies_.back()->status_ = status_;
  }
  report_bytes();
  return status_;
}

Status StateStore::Body::write_timers(std::vector<Slot> slots) {
  if (slots.empty()) return Ok();
  std::string key;
  const auto add = [&key](const Timer& timer, std::string_view name, spill::SortedRun& run) {
    key.clear();
    put_fixed(&key, __builtin_bswap64(timer.hash));
    run.add({.rank = static_cast<uint64_t>(timer.time) ^ kTimeSignBit, .key = key.append(name)});
  };
  if (timer_reader_) timer_reader_->save_position(timer_runs_.runs());
  timer_reader_.reset();
  timer_runs_.remove_consumed();
  Timer waiting = std::exchange(spilled_timer_, {});  // The reader has already passed it.

  std::vector<std::pair<int64_t, size_t>> order(slots.size());  // The slots are in the order of their hashes.
  for (size_t i = 0; i < slots.size(); ++i) order[i] = {slots[i].node->due, i};
  std::sort(order.begin(), order.end());
  RS_RETURN_IF_ERROR(timer_runs_.add(order.size(), [&](spill::SortedRun& run) {
    for (size_t i = 0; i < order.size(); ++i) {
      if (i + kNodesAhead < order.size()) __builtin_prefetch(slots[order[i + kNodesAhead].second].node);
      const Slot& slot = slots[order[i].second];
      const Timer timer{order[i].first, slot.hash};
      if (timer > waiting) add(std::exchange(waiting, {}), spilled_timer_key_, run);
      add(timer, slot.node->key(), run);
    }
    if (waiting.time != kNeverDue) add(waiting, spilled_timer_key_, run);
  }));
  RS_RETURN_IF_ERROR(timer_runs_.finish_merges());
  timer_reader_.emplace(timer_runs_.runs());
  read_spilled_timer();
  return Ok();
}

StatusOr<bool> StateStore::Body::scan_step(const std::function<void(const Entry&)>& visit) {
  RS_RETURN_IF_ERROR(status_);
  if (original_ != nullptr) return scan_original_step(visit);
  if (!scan_ && (runs_.empty() || broken(Variant::kSnapshotOmitsSpilled))) {
    scan_.emplace(Scan()).slots = table_.sorted();
  } else if (!scan_) {
    RS_RETURN_IF_ERROR(write_table());
    scan_.emplace(Scan()).records.emplace(runs_.runs());
  }
  auto& [slots, next, records] = *scan_;
  for (size_t bytes = 0; next < slots.size() && bytes < kScanStepBytes; ++next) {
    if (next + kNodesAhead < slots.size()) __builtin_prefetch(slots[next + kNodesAhead].node);
    const spill::Node& node = *slots[next].node;
    if (node.kind != Kind::kErase && !has_passed(slots[next].hash)) visit(entry_of(slots[next]));
    bytes += sizeof(Slot) + node.key_bytes + node.value_bytes;
  }
  if (records) {
    records->pause_after(std::min<uint64_t>(kScanStepBytes, scratch()->state_bytes() / 16 + 1));
    while (const spill::Record* record = records->next())
      if (record->kind != Kind::kErase && !has_passed(record->rank))
        visit({{record->key, record->rank}, record->value, record->due});
    RS_RETURN_IF_ERROR(records->status());
  }
  if (records ? !records->done() : next < slots.size()) return false;
  scan_.reset();
  return true;
}

void StateStore::Body::visit_keys(const std::function<void(const Key&)>& visit) const {
  RS_CHECK(!has_spilled(), "all keys are in the table");
  const std::span<const Slot> slots = table_.slots();
  for (size_t i = 0; i < slots.size(); ++i) {
    if (i + 4 * kNodesAhead < slots.size() && slots[i + 4 * kNodesAhead].node != nullptr)
      __builtin_prefetch(slots[i + 4 * kNodesAhead].node->data());
    if (slots[i].node != nullptr) visit({slots[i].node->key(), slots[i].hash});
  }
}

StateStore::StateStore(Scratch* scratch) : body_(std::make_unique<Body>(scratch)) {}
StateStore::~StateStore() = default;
void StateStore::prefetch(std::span<const Key> keys) const { body_->prefetch(keys); }
std::optional<StateStore::Entry> StateStore::get(const Key& key) { return body_->get(key); }
void StateStore::append(const Key& key, std::string_view bytes, int64_t due) { body_->append(key, bytes, due); }
void StateStore::put(const Key& key, std::string_view value, int64_t due) { body_->put(key, value, due); }
std::span<char> StateStore::edit(const Key& key, size_t bytes) { return body_->edit(key, bytes); }
void StateStore::erase(const Key& key) { body_->erase(key); }
void StateStore::clear() { body_->clear(); }
std::optional<StateStore::Entry> StateStore::take_due(int64_t time) { return body_->take_due(time); }
StatusOr<bool> StateStore::scan_step(const std::function<void(const Entry&)>& visit) { return body_->scan_step(visit); }
int64_t StateStore::next_due() const { return body_->next_due(); }
void StateStore::share_with(StateStore* empty) { body_->share_with(empty->body_.get()); }
void StateStore::copy_to(StateStore* empty) { body_->copy_to(empty->body_.get()); }
bool StateStore::has_spilled() const { return body_->has_spilled(); }
void StateStore::visit_keys(const std::function<void(const Key&)>& visit) const { body_->visit_keys(visit); }
Status StateStore::make_room() { return body_->make_room(); }
size_t StateStore::keys() const { return body_->keys(); }
size_t StateStore::bytes() const { return body_->bytes(); }
}  // namespace rs
