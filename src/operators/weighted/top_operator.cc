// `top`, `dedup` and `limit` on weighted rows, and `top` on live rows that only append.
//
// A stored row is its rank, its tie breaker, its line, and the offsets of the latter two. The state has all rows of a
// group, unless none can be deleted; then it has only the leaders.
#include <algorithm>
#include <deque>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/bytes.h"
#include "base/check.h"
#include "operators/weighted/operators.h"
#include "operators/weighted/sender.h"
#include "operators/weighted/weighted_operator.h"
#include "rows/value/convert.h"

namespace rs::weighted {
namespace {
constexpr size_t kOffsetsBytes = 2 * sizeof(uint32_t);

std::pair<uint32_t, uint32_t> offsets_in(std::string_view row) {
  RS_CHECK(row.size() >= kOffsetsBytes, "a ranked row ends with its offsets");
  ByteReader in(row.substr(row.size() - kOffsetsBytes));
  return {in.fixed<uint32_t>(), in.fixed<uint32_t>()};
}

std::string_view rank_of(std::string_view row) { return row.substr(0, offsets_in(row).first); }

std::string_view line_of(std::string_view row) {
  return row.substr(0, row.size() - kOffsetsBytes).substr(offsets_in(row).second);
}

// If the input only appends, it sends only the first rows of each key since the last flush.
class TopSender final : public WeightedSender {
 public:
  explicit TopSender(const WeightedTop& spec)
      : WeightedSender(spec.top.program, spec.top.keys, spec.weight),
        spec_(spec.top),
        keeps_leaders_(!spec.weight && !spec.top.with_ties && spec.top.limit > 0) {}

  size_t bytes() const override { return WeightedSender::bytes() + held_bytes_; }

  void flush(const std::vector<uint32_t>& owner, std::vector<std::string>* payloads) override {
    for (const HeldGroup& group : groups_)
      for (const std::string& body : group.bodies) send(group.key, body);
    places_.clear();
    groups_.clear();
    held_bytes_ = 0;
    WeightedSender::flush(owner, payloads);
  }

 private:
  // Each body begins with the weight 1, in one byte. They form a heap whose front is the last of the rows.
  struct HeldGroup {
    std::string key;
    std::vector<std::string> bodies = {};
  };

  bool put_row(const rows::RowBatch& batch, uint32_t row, std::string_view* key, std::string* body) override {
    const size_t begin = body->size();
    for (const RankColumn& rank : spec_.ranks) rows::put_order_key(batch.slots[rank.slot][row], !rank.ascending, body);
    const size_t rank_bytes = body->size() - begin;
    std::vector<std::string>* const held = keeps_leaders_ ? &group_of(*key).bodies : nullptr;
    const bool is_full = held != nullptr && held->size() == spec_.limit;
    if (is_full && held->front().compare(0, body->size(), *body) < 0) return false;
    body->append(batch.slots[spec_.tie_breaker][row].text()).push_back('\0');
    const size_t line_offset = body->size() - begin;
    body->append(batch.slots[spec_.row][row].text());
    put_fixed(body, static_cast<uint32_t>(rank_bytes));
    put_fixed(body, static_cast<uint32_t>(line_offset));
    if (held == nullptr || body->size() + key->size() > kLongestHeldBytes) return true;
    RS_CHECK(held->size() <= spec_.limit, "only leaders are held");
    if (is_full && held->front() <= *body) return false;
    if (is_full) std::ranges::pop_heap(*held);
    std::string& kept = is_full ? held->back() : held->emplace_back();
    held_bytes_ = held_bytes_ + body->size() - kept.size();
    kept = *body;
    std::ranges::push_heap(*held);
    return false;
  }

  HeldGroup& group_of(std::string_view key) {
    if (const auto found = places_.find(key); found != places_.end()) return *found->second;
    HeldGroup& group = groups_.emplace_back(HeldGroup{std::string(key)});
    places_.emplace(group.key, &group);
    held_bytes_ += sizeof group + key.size();
    return group;
  }

  static constexpr size_t kLongestHeldBytes = size_t{64} << 10;  // A longer row is sent at once, which checks its size.
  const TopSpec& spec_;
  const bool keeps_leaders_;
  std::deque<HeldGroup> groups_;  // In the order of the input, so that a replay sends the same bytes (E3).
  absl::flat_hash_map<std::string_view, HeldGroup*> places_;
  size_t held_bytes_ = 0;
};

// The first rows of a group in order, each with the number of its copies that are part of the result.
class Leaders {
 public:
  void clear() {
    text_.clear();
    rows_.clear();
    is_full = false;
  }
  void add(std::string_view row, int64_t copies) {
    rows_.push_back({text_.size(), row.size(), copies});
    text_.append(row);
  }
  size_t size() const { return rows_.size(); }
  std::string_view row(size_t i) const { return std::string_view(text_).substr(rows_[i].offset, rows_[i].bytes); }
  int64_t copies(size_t i) const { return rows_[i].copies; }

  bool is_full = false;  // The group has as many rows as the limit.

 private:
  struct Row {
    size_t offset = 0, bytes = 0;
    int64_t copies = 0;
  };
  std::string text_;
  std::vector<Row> rows_;
};

class TopOperator final : public WeightedOperator {
 public:
  TopOperator(const WeightedTop& spec, const StatefulContext& context)
      : WeightedOperator(EpochInput::Order::kRows, context),
        spec_(spec),
        cursor_(&state_.rows()),
        expiries_(state_.values(Values::kCurrent)) {}

  Deadline next_deadline(const TimeProgress&) override { return {expiries_.next_due()}; }

 private:
  int64_t now_micros() const { return closed_.time_ns / 1000; }

  Steps apply_epoch() override {
    while (const std::optional<StateStore::Entry> due = expiries_.take_due(now_micros())) {
      const Group key(expired_.assign(due->key.bytes), due->key.hash);
      read_leaders(key, &before_);
      for (size_t i = 0; i < before_.size(); ++i) emit(line_of(before_.row(i)), -before_.copies(i));
      for (cursor_.seek(key, ""); cursor_.is_valid(); cursor_.next()) add_row(key, cursor_.row(), -cursor_.count());
      erase_value(Values::kCurrent, key);
      co_await pause();
    }
    co_await update_groups();
  }

  std::string_view typed_part(std::string_view row) const override { return line_of(row); }

  Steps update(Group group) override {
    if (spec_.expiry_micros > 0) put_value(Values::kCurrent, {group, "", now_micros() + spec_.expiry_micros});
    read_leaders(group, &before_);
    const bool only_appends = !spec_.weight;
    bool has_changed = false;
    for (uint64_t added = 0; input_.is_in(group); input_.pop()) {
      const Change& change = input_.front();
      const bool loses =
          follows(before_, change.row) || (only_appends && !spec_.top.with_ties && added >= spec_.top.limit);
      if (!loses || !only_appends) add_row(group, change.row, change.weight);
      has_changed |= !loses;
      added += only_appends ? static_cast<uint64_t>(change.weight) : 0;
      co_await pause();
    }
    if (!has_changed) co_return;
    read_leaders(group, &after_);
    for (; only_appends && cursor_.is_valid(); cursor_.next()) {
      add_row(group, cursor_.row(), -cursor_.count());
      co_await pause();
    }
    emit_lost(before_, after_, -1);
    emit_lost(after_, before_, 1);
  }

  bool follows(const Leaders& leaders, std::string_view row) const {
    if (!leaders.is_full || leaders.size() == 0) return leaders.is_full;
    const std::string_view last = leaders.row(leaders.size() - 1);
    return spec_.top.with_ties ? rank_of(row) > rank_of(last) : row > last;
  }

  // Leaves the cursor at the first row after them.
  void read_leaders(const Group& group, Leaders* leaders) {
    leaders->clear();
    const uint64_t limit = spec_.top.limit;
    uint64_t rows = 0;
    leaders->is_full = limit == 0;
    for (cursor_.seek(group, ""); cursor_.is_valid() && !follows(*leaders, cursor_.row()); cursor_.next()) {
      const uint64_t first = std::max(rows, spec_.skipped);
      rows += static_cast<uint64_t>(cursor_.count());
      const uint64_t end = spec_.top.with_ties ? rows : std::min(rows, limit);
      leaders->add(cursor_.row(), static_cast<int64_t>(end - std::min(first, end)));
      leaders->is_full = rows >= limit;
    }
  }

  // Emits the copies that `from` has beyond those of `others`.
  void emit_lost(const Leaders& from, const Leaders& others, int64_t sign) {
    RS_CHECK(sign == 1 || sign == -1, "copies are inserted or deleted");
    for (size_t i = 0, other = 0; i < from.size(); ++i) {
      while (other < others.size() && others.row(other) < from.row(i)) ++other;
      const bool stays = other < others.size() && others.row(other) == from.row(i);
      const int64_t copies = from.copies(i) - (stays ? others.copies(other) : 0);
      if (copies > 0) emit(line_of(from.row(i)), sign * copies);
    }
  }

  const WeightedTop& spec_;
  Cursor cursor_;
  StateStore& expiries_;  // Each key is due when its rows expire.
  std::string expired_;
  Leaders before_, after_;
};
}  // namespace

std::unique_ptr<Combiner> make_sender(const WeightedTop& spec) { return std::make_unique<TopSender>(spec); }

std::unique_ptr<StatefulOperator> make_operator(const WeightedTop& spec, const StatefulContext& context) {
  return std::make_unique<TopOperator>(spec, context);
}
}  // namespace rs::weighted
