#include "engine/framed/keyed_state.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/check.h"
#include "base/variants.h"

namespace rs::framed {
namespace {
constexpr uint8_t kHasValue = 1, kHasTimer = 2;
constexpr size_t kItemOverheadBytes = 128;      // An estimate of a node in the table.
constexpr std::string_view kHistoryKey = "\n";  // No line has this key.

struct Entry {
  std::string_view key;
  std::optional<std::string_view> value;
  std::optional<int64_t> timer_ms;
  int64_t used_ms = 0;
};

void put_entry(std::string* out, const Entry& entry) {
  RS_CHECK(entry.used_ms >= 0 && entry.timer_ms.value_or(0) >= 0, "times are not negative");
  put_string(out, entry.key);
  out->push_back(static_cast<char>((entry.value ? kHasValue : 0) | (entry.timer_ms ? kHasTimer : 0)));
  if (entry.value || entry.timer_ms) put_varint(out, static_cast<uint64_t>(entry.used_ms));
  if (entry.timer_ms) put_varint(out, static_cast<uint64_t>(*entry.timer_ms));
  if (entry.value) put_string(out, *entry.value);
}

// Returns false if the entry is malformed.
bool get_entry(ByteReader* in, Entry* entry) {
  *entry = {.key = in->string()};
  const auto flags = in->fixed<uint8_t>();
  if (flags != 0) entry->used_ms = static_cast<int64_t>(in->varint());
  if (flags & kHasTimer) entry->timer_ms = static_cast<int64_t>(in->varint());
  if (flags & kHasValue) entry->value = in->string();
  return in->ok() && flags <= (kHasValue | kHasTimer) && entry->used_ms >= 0 && entry->timer_ms.value_or(0) >= 0;
}
}  // namespace

// Finds or adds the key, and takes it out of the indexes and the size until close().
KeyedState::Items::iterator KeyedState::open(std::string_view key) {
  const auto found = items_.find(key);
  if (found == items_.end()) return items_.try_emplace(std::string(key)).first;
  const Item& item = found->second;
  bytes_ -= kItemOverheadBytes + key.size() + (item.value ? item.value->size() : 0);
  if (item.timer_ms) {
    const size_t erased = timers_.erase({*item.timer_ms, key});
    RS_CHECK(erased == 1, "every timer is in the index");
  } else if (uses_) {
    const size_t erased = uses_->erase({item.used_ms, key});
    RS_CHECK(erased == 1, "every key without a timer is in the index");
  }
  return found;
}

void KeyedState::close(Items::iterator item) {
  const auto& [key, now] = *item;
  if (!now.value && !now.timer_ms) {
    items_.erase(item);
    return;
  }
  bytes_ += kItemOverheadBytes + key.size() + (now.value ? now.value->size() : 0);
  if (now.timer_ms) {
    timers_.emplace(*now.timer_ms, key);
  } else if (uses_) {
    uses_->emplace(now.used_ms, key);
  }
}

void KeyedState::close_and_log(Items::iterator item, int64_t now_ms) {
  item->second.used_ms = now_ms;
  put_entry(&changes_, {item->first, item->second.value, item->second.timer_ms, now_ms});
  close(item);
}

void KeyedState::set_value(std::string_view key, std::optional<std::string_view> value, int64_t now_ms) {
  const auto item = open(key);
  item->second.value = value;
  close_and_log(item, now_ms);
}

void KeyedState::set_timer(std::string_view key, std::optional<int64_t> time_ms, int64_t now_ms) {
  const auto item = open(key);
  item->second.timer_ms = time_ms;
  close_and_log(item, now_ms);
}

void KeyedState::touch(std::string_view key, int64_t now_ms) {
  const auto found = items_.find(key);
  if (found != items_.end() && found->second.used_ms < now_ms) close_and_log(open(key), now_ms);
}

void KeyedState::set_history(std::string_view history) {
  if (history != history_) put_entry(&changes_, {.key = kHistoryKey, .value = history});
  history_ = history;
}

Status KeyedState::fold(std::string_view payload) {
  Entry entry;
  for (ByteReader in(payload); !in.done();) {
    if (!get_entry(&in, &entry)) return absl::DataLossError("the state of an operator is malformed");
    if (entry.key == kHistoryKey) {
      history_ = entry.value.value_or("");
      continue;
    }
    const auto item = open(entry.key);
    item->second.value = entry.value;
    item->second.timer_ms = entry.timer_ms;
    item->second.used_ms = entry.used_ms;
    close(item);
  }
  return Ok();
}

size_t KeyedState::entry_bytes(std::string_view payload) const {
  ByteReader in(payload);
  Entry entry;
  return get_entry(&in, &entry) ? payload.size() - in.remaining() : 0;
}

void KeyedState::snapshot(const std::function<void(KeyGroup, std::string_view payload)>& sink) const {
  RS_CHECK(changes_.empty(), "a snapshot holds only changes that the log has too");
  std::vector<std::string> groups(kKeyGroups);
  for (const auto& [key, item] : items_) {
    const std::optional<int64_t> timer_ms = broken(Variant::kTimersNotInSnapshot) ? std::nullopt : item.timer_ms;
    put_entry(&groups[key_group(hash64(key)).value], {key, item.value, timer_ms, item.used_ms});
  }
  if (!history_.empty())
    put_entry(&groups[key_group(hash64(kHistoryKey)).value], {.key = kHistoryKey, .value = history_});
  for (uint16_t group = 0; group < kKeyGroups; ++group) {
    if (!groups[group].empty()) sink(KeyGroup(group), std::exchange(groups[group], {}));
  }
}

std::optional<std::string_view> KeyedState::value(std::string_view key) const {
  const auto found = items_.find(key);
  if (found == items_.end()) return std::nullopt;
  return found->second.value;
}

void KeyedState::for_each_value(const std::function<void(std::string_view, std::string_view)>& visit) const {
  for (const auto& [key, item] : items_) {
    if (item.value) visit(key, *item.value);
  }
}

std::vector<Timer> KeyedState::timers_until(int64_t time_ms) const {
  std::vector<Timer> timers;
  for (auto timer = timers_.begin(); timer != timers_.end() && timer->first <= time_ms; ++timer)
    timers.push_back({std::string(timer->second), timer->first});
  return timers;
}

std::vector<std::string> KeyedState::unused_since(int64_t time_ms) {
  if (!uses_) {
    uses_.emplace();
    for (const auto& [key, item] : items_) {
      if (!item.timer_ms) uses_->emplace(item.used_ms, key);
    }
  }
  RS_CHECK(uses_->size() + timers_.size() == items_.size(), "each key is in exactly one index");
  std::vector<std::string> keys;
  for (auto use = uses_->begin(); use != uses_->end() && use->first <= time_ms; ++use) keys.emplace_back(use->second);
  return keys;
}
}  // namespace rs::framed
