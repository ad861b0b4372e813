#include <array>
#include <limits>

#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"
#include "operators/aggregate/absent_keys.h"
#include "operators/aggregate/by_key.h"
#include "operators/aggregate/folds.h"
#include "operators/aggregate/lines.h"
#include "operators/aggregate/upserter.h"

namespace rs::aggregate {
namespace {
template <class Fold>
class KeyState final : public SpillableState {
 public:
  explicit KeyState(const AggregateSpec& spec) : is_total_(spec.is_total()) {}

  Status fold(std::string_view payload) override {
    const bool sound = stage_all(payload);
    upserter_.drain();
    if (tracking_) toucher_.drain();
    const Status overflow = upserter_.take_status();
    return sound ? overflow : malformed_payload();
  }

  void track_changes(bool on) override {
    tracking_ = on;
    touched_.clear();
  }

  void take_changed(const Lines& sink) override {
    LineWriter writer(sink);
    touched_.for_each_sorted([&](const auto& slot) { add_line(slot.key, *table_.find(slot.key), &writer); });
    touched_.clear();
  }

  void finals(const Lines& sink) override {
    LineWriter writer(sink);
    RS_CHECK(!is_total_ || table_.size() <= 1, "a total has one key");
    if (is_total_ && table_.size() == 0 && std::is_same_v<Fold, CountFold>) writer.add("0");
    table_.for_each_sorted([&](const auto& slot) { add_line(slot.key, slot.value, &writer); });
  }

  void snapshot(const std::function<void(KeyGroup, std::string_view payload)>& sink) const override;

  size_t keys() const override { return table_.size(); }
  uint64_t missing_numbers() const override { return missing_; }
  size_t bytes() const override { return table_.bytes() + touched_.bytes(); }

  // The value of a record is a sequence of numbers, each as in an entry.
  void write_records(bool only_changed, spill::Record::Kind kind, spill::SortedRun& run) const override {
    const auto add = [&](const Key& key, const Value& value) {
      char number[kMaxNumber];
      run.add({table_.rank(key.place()), key.bytes(), {number, Fold::put(value, number)}, kind});
    };
    if (only_changed) return touched_.for_each_sorted([&](const auto& slot) { add(slot.key, *table_.find(slot.key)); });
    table_.for_each_sorted([&](const auto& slot) { add(slot.key, slot.value); });
  }

  void clear() override {
    table_.release();
    touched_.release();
  }

  void find_absent(std::string_view payload, std::vector<spill::Record>* absent) const override {
    find_absent_keys(table_, payload, aggregate::entry_bytes, absent);
  }

  Status load(std::string_view key, std::string_view numbers) override {
    Value value{};
    RS_RETURN_IF_ERROR(merge_numbers(key, numbers, &value));
    upserter_.stage(stage_key(key, key.data() + key.size()), value);
    upserter_.drain();
    return upserter_.take_status();
  }

  void put_entries(std::string_view key, std::string_view number, std::string* payload) const override {
    put_string(payload, key);
    payload->append(number);
  }

  Status combine(std::string_view key, std::string* numbers) override {
    Value value{};
    RS_RETURN_IF_ERROR(merge_numbers(key, *numbers, &value));
    char number[kMaxNumber];
    numbers->assign(number, Fold::put(value, number));
    return Ok();
  }

  Status print_records(spill::Merger& records, const Lines& sink, spill::Sorter&) override {
    LineWriter writer(sink);
    while (const spill::Record* record = records.next()) {
      Value value{};
      RS_RETURN_IF_ERROR(merge_numbers(record->key, record->value, &value));
      add_line(record->key, value, &writer);
    }
    return Ok();
  }

  size_t next_growth_bytes() const override { return table_.next_growth_bytes() + touched_.next_growth_bytes(); }

 private:
  using Value = typename Fold::Value;
  static constexpr bool kKeysAlone = std::is_same_v<Fold, SetFold>;
  static constexpr bool kReadsNumbers = !requires { Fold::kOne; };

  bool stage_all(std::string_view payload) {
    const char* const end = payload.data() + payload.size();
    for (const char* at = payload.data(); at != end;) {
      uint64_t length = 0;
      const char* bytes = get_varint(at, end, &length);
      if (bytes == nullptr || length > static_cast<size_t>(end - bytes)) return false;
      if (kReadsNumbers && std::string_view(bytes, length) == kMissingKey) {
        uint64_t lines = 0;
        at = CountFold::get(bytes + length, end, &lines);
        if (at == nullptr) return false;
        missing_ += lines;
        continue;
      }
      Value value;
      at = Fold::get(bytes + length, end, &value);
      if (at == nullptr) return false;
      const StagedKey key = stage_key({bytes, length}, end);
      if (tracking_ && (!kKeysAlone || table_.find(key.key) == nullptr)) toucher_.stage(key, {});
      upserter_.stage(key, value);  // may bring it into the table at once
    }
    return true;
  }

  static Status merge_numbers(std::string_view key, std::string_view numbers, Value* merged) {
    const char* const end = numbers.data() + numbers.size();
    for (const char* at = numbers.data(); at != end;) {
      const bool is_first = at == numbers.data();
      Value value;
      at = Fold::get(at, end, &value);
      RS_CHECK(at != nullptr, "a record holds the numbers that this class wrote");
      if (!Fold::merge(is_first, value, merged)) return number_overflow(key);
    }
    return Ok();
  }

  template <class KeyOrText>
  void add_line(const KeyOrText& key, const Value& value, LineWriter* writer) const {
    writer->add(key, [&](char* to) {
      if constexpr (!kKeysAlone) {
        if (!is_total_) *to++ = '\t';
        to += Fold::print(value, to);
      }
      return to;
    });
  }

  const bool is_total_;
  uint64_t missing_ = 0;
  Table<Value, Ranks::kScattered> table_;
  Upserter<Fold, Ranks::kScattered> upserter_{&table_};
  bool tracking_ = false;
  Table<SetFold::Value, Ranks::kScattered> touched_;  // keys since take_changed
  Upserter<SetFold, Ranks::kScattered> toucher_{&touched_};
};

// The slots in the order of their groups, then group by group: 6 bytes for each key instead of all payloads at once.
template <class Fold>
void KeyState<Fold>::snapshot(const std::function<void(KeyGroup, std::string_view payload)>& sink) const {
  RS_CHECK(table_.capacity() <= std::numeric_limits<uint32_t>::max(), "a slot's index has 32 bits");
  std::vector<uint16_t> groups;
  groups.reserve(table_.size());
  std::array<size_t, kKeyGroups + 1> begin{};
  table_.for_each([&](const auto& slot) {
    groups.push_back(key_group(slot.key.hash()).value);
    ++begin[groups.back() + 1];
  });
  for (size_t i = 1; i < begin.size(); ++i) begin[i] += begin[i - 1];

  std::vector<uint32_t> slots(groups.size());
  std::array<size_t, kKeyGroups + 1> next = begin;
  size_t at = 0;
  table_.for_each(
      [&](const auto& slot) { slots[next[groups[at++]]++] = static_cast<uint32_t>(table_.index_of(slot)); });

  constexpr size_t kAhead = 16;
  std::string payload;
  for (uint16_t group = 0; group < kKeyGroups; ++group) {
    const bool has_missing = missing_ > 0 && key_group(hash64(kMissingKey)).value == group;
    if (begin[group] == begin[group + 1] && !has_missing) continue;
    payload.clear();
    {
      EntryWriter writer(&payload);
      if (has_missing) writer.add(kMissingKey, [&](char* to) { return CountFold::put(missing_, to); });
      for (size_t i = begin[group]; i < begin[group + 1]; ++i) {
        if (i + kAhead < slots.size()) __builtin_prefetch(&table_.slot(slots[i + kAhead]));
        const auto& slot = table_.slot(slots[i]);
        writer.add(slot.key, [&](char* to) { return Fold::put(slot.value, to); });
      }
    }
    sink(KeyGroup(group), payload);
  }
}
}  // namespace

std::unique_ptr<SpillableState> make_key_state(const AggregateSpec& spec) {
  return make_for_fold<SpillableState, KeyState>(spec);
}
}  // namespace rs::aggregate
