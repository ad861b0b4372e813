#include "engine/framed/keyed_state.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/variants.h"
#include "engine/log/group_payloads.h"
#include "engine/spill/earliest_due.h"

namespace rs::framed {
struct KeyedState::Item {
  std::optional<std::string_view> value = {};
  std::optional<int64_t> timer_ms = {};
  int64_t used_ms = 0;
  std::optional<int64_t> hold_ms = {};  // Only a timer has one.

  bool exists() const { return value || timer_ms; }
  std::optional<int64_t> unused_since_ms() const { return value && !timer_ms ? std::optional(used_ms) : std::nullopt; }
};

namespace {
using Item = KeyedState::Item;
constexpr uint8_t kHasValue = 1, kHasTimer = 2, kHasHold = 4;
constexpr int64_t kLatestHoldMs = INT64_MAX / 1000;  // It is converted to microseconds.
constexpr std::string_view kHistoryKey = "\n";       // No line has this key.

void put_item(const Item& item, std::string* out) {
  RS_CHECK(item.used_ms >= 0 && item.timer_ms.value_or(0) >= 0, "times are not negative");
  const bool has_hold = item.timer_ms && item.hold_ms;
  out->push_back(
      static_cast<char>((item.value ? kHasValue : 0) | (item.timer_ms ? kHasTimer : 0) | (has_hold ? kHasHold : 0)));
  if (item.exists()) put_varint(out, static_cast<uint64_t>(item.used_ms));
  if (item.timer_ms) put_varint(out, static_cast<uint64_t>(*item.timer_ms));
  if (has_hold) put_varint(out, static_cast<uint64_t>(*item.hold_ms));
  if (item.value) put_string(out, *item.value);
}

void put_keyed_item(std::string_view key, const Item& item, std::string* out) {
  put_string(out, key);
  put_item(item, out);
}

// Returns nothing if the item is malformed.
std::optional<Item> take_item(ByteReader* in) {
  Item item;
  const auto flags = in->fixed<uint8_t>();
  if (flags != 0) item.used_ms = static_cast<int64_t>(in->varint());
  if (flags & kHasTimer) item.timer_ms = static_cast<int64_t>(in->varint());
  if (flags & kHasHold) item.hold_ms = static_cast<int64_t>(in->varint());
  if (flags & kHasValue) item.value = in->string();
  const bool has_valid_hold = !item.hold_ms || (item.timer_ms && *item.hold_ms >= 0 && *item.hold_ms <= kLatestHoldMs);
  const bool is_valid = flags <= (kHasValue | kHasTimer | kHasHold) && has_valid_hold && item.used_ms >= 0 &&
                        item.timer_ms.value_or(0) >= 0;
  return in->ok() && is_valid ? std::optional(item) : std::nullopt;
}

Item stored_item(const StateStore::Entry& entry) {
  ByteReader in(entry.value);
  const std::optional<Item> item = take_item(&in);
  RS_CHECK(item.has_value(), "the store holds only items that this process has written");
  return *item;
}
}  // namespace

Status KeyedState::make_room() {
  if (scratch_ == nullptr) return status_;
  status_.Update(items_.make_room());
  status_.Update(timers_.make_room());
  status_.Update(holds_.make_room());
  if (uses_) status_.Update(uses_->make_room());
  return status_;
}

Item KeyedState::find(const StateStore::Key& key) {
  make_room().IgnoreError();
  const std::optional<StateStore::Entry> entry = items_.get(key);
  return entry ? stored_item(*entry) : Item();
}

void KeyedState::replace(const StateStore::Key& key, const Item& before, const Item& after) {
  timers_.move(key.bytes, before.timer_ms, after.timer_ms);
  if (after.hold_ms && after.hold_ms != before.hold_ms) holds_.put(key, "", *after.hold_ms);
  if (before.hold_ms && !after.hold_ms) holds_.erase(key);
  if (uses_) uses_->move(key.bytes, before.unused_since_ms(), after.unused_since_ms());
  if (!after.exists()) return items_.erase(key);
  encoded_.clear();
  put_item(after, &encoded_);
  items_.put(key, encoded_);
}

void KeyedState::replace_and_log(const StateStore::Key& key, const Item& before, const Item& after) {
  put_keyed_item(key.bytes, after, &changes_);
  replace(key, before, after);
}

void KeyedState::set_value(std::string_view key, std::optional<std::string_view> value, int64_t now_ms) {
  const StateStore::Key hashed(key);
  const Item before = find(hashed);
  replace_and_log(hashed, before, {value, before.timer_ms, now_ms, before.hold_ms});
}

void KeyedState::set_timer(std::string_view key, std::optional<int64_t> time_ms, int64_t now_ms,
                           std::optional<int64_t> hold_ms) {
  RS_CHECK(time_ms || !hold_ms, "only a timer has a hold");
  const StateStore::Key hashed(key);
  const Item before = find(hashed);
  replace_and_log(hashed, before, {before.value, time_ms, now_ms, hold_ms});
}

StatusOr<int64_t> KeyedState::first_hold_ms() { return earliest_due(&holds_); }

void KeyedState::touch(std::string_view key, int64_t now_ms) {
  const StateStore::Key hashed(key);
  const Item before = find(hashed);
  if (before.exists() && before.used_ms < now_ms)
    replace_and_log(hashed, before, {before.value, before.timer_ms, now_ms, before.hold_ms});
}

void KeyedState::set_history(std::string_view history) {
  if (history != history_) put_keyed_item(kHistoryKey, {history}, &changes_);
  history_ = history;
}

Status KeyedState::fold(std::string_view payload) {
  for (ByteReader in(payload); !in.done();) {
    const StateStore::Key key(in.string());
    const std::optional<Item> item = take_item(&in);
    if (!item) return absl::DataLossError("the state of an operator is malformed");
    if (key.bytes == kHistoryKey)
      history_ = item->value.value_or("");
    else
      replace(key, find(key), *item);
  }
  return make_room();
}

size_t KeyedState::entry_bytes(std::string_view payload) const {
  ByteReader in(payload);
  in.string();
  return take_item(&in) ? payload.size() - in.remaining() : 0;
}

StatusOr<bool> KeyedState::visit_step(const Groups& sink) const {
  RS_CHECK(changes_.empty(), "a snapshot holds only changes that the log has too");
  GroupPayloads groups(sink);
  RS_ASSIGN_OR_RETURN(done, items_.scan_step([&groups](const StateStore::Entry& entry) {
    Item item = stored_item(entry);
    if (broken(Variant::kTimersNotInSnapshot)) item.timer_ms.reset();
    put_keyed_item(entry.key.bytes, item, groups.of(entry.key.bytes));
  }));
  if (done && !history_.empty()) put_keyed_item(kHistoryKey, {history_}, groups.of(kHistoryKey));
  return done;
}

void KeyedState::snapshot(const Groups& sink) const {
  StatusOr<bool> done = false;
  while (done.ok() && !*done) done = visit_step(sink);
  RS_CHECK(done.ok(), "only a state in memory is visited in one step");
}

bool KeyedState::share_with(AggregateState* empty) {
  auto& copy = dynamic_cast<KeyedState&>(*empty);
  RS_CHECK(changes_.empty(), "the copy holds only changes that the log has too");
  items_.share_with(&copy.items_);
  copy.history_ = history_;
  return true;
}

std::optional<std::string_view> KeyedState::value(std::string_view key) { return find(key).value; }

bool KeyedState::visit_values_step(const std::function<void(std::string_view, std::string_view)>& visit) {
  const StatusOr<bool> done = items_.scan_step([&visit](const StateStore::Entry& entry) {
    if (const Item item = stored_item(entry); item.value) visit(entry.key.bytes, *item.value);
  });
  status_.Update(done.status());
  return done.value_or(true);
}

TimeIndex& KeyedState::uses() {
  if (uses_) return *uses_;
  uses_.emplace(scratch_);
  for (StatusOr<bool> done = false; !done.value_or(true);) {
    done = items_.scan_step([this](const StateStore::Entry& entry) {
      uses_->move(entry.key.bytes, std::nullopt, stored_item(entry).unused_since_ms());
    });
    status_.Update(done.ok() ? uses_->make_room() : done.status());
  }
  return *uses_;
}

std::vector<std::string> KeyedState::unused_since(int64_t time_ms) {
  std::vector<std::string> keys;
  for (Timer& use : uses().until(time_ms)) keys.push_back(std::move(use.key));
  return keys;
}
}  // namespace rs::framed
