// The steps of a join's path (join_paths.h). Each has its own copy of the programs that the rows passed on their way to
// the join, and sends what it finds through them again, so the entries have the same bytes as then (R3).
#include <array>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/hash.h"
#include "engine/task/chunk_router.h"
#include "operators/weighted/join_inputs.h"
#include "operators/weighted/operators.h"
#include "operators/weighted/stored_results.h"
#include "operators/weighted/table_index.h"
#include "operators/weighted/table_rows.h"
#include "operators/weighted/upsert_values.h"

namespace rs::weighted {
namespace {
using Pause = WeightedOperator::Pause;
constexpr size_t kJoinStepBytes = size_t{64} << 10;  // A step passes on its rows when it has so many bytes of them.

// Turns the lines of a path's sender into entries.
class EntryMaker final : private Emitter {
 public:
  explicit EntryMaker(const JoinPath& path) : chain_(path.operators, this), combiner_(path.combiner->make_combiner()) {}

  Status add(const Batch& lines) { return chain_.process(lines); }
  // The result is valid until the next call.
  std::string_view take_entries() {
    static const std::vector<uint32_t> one_owner(kKeyGroups);
    payloads_[0].clear();
    combiner_->flush(one_owner, &payloads_);
    return payloads_[0];
  }

 private:
  Status emit(const Batch& batch) override { return combiner_->add(batch, *this); }
  // Such a row was counted as an error or put into the quarantine when it arrived, and it never reached the join.
  Status refuse(std::string_view /*line*/, const Status& /*why*/) override { return Ok(); }

  Chain chain_;
  const std::unique_ptr<Combiner> combiner_;
  std::vector<std::string> payloads_ = {""};
};

// Reads rows of a table through one of its indexes.
class TableStep final : public JoinStep {
 public:
  TableStep(const JoinPath& path, SharedTable* table, Scratch* scratch)
      : table_(*table),
        index_(table->index(path.index.value())),
        cursor_(&index_.entries()),
        in_range_(&index_.entries()),
        found_(scratch),
        batch_(table->layout(), std::array{table->emits_vectors() ? path.first_reader : RowInput()}),
        maker_(path) {}

  Steps find(Probes probes, Pause pause, const Receive& receive) override {
    finds_once_ = !probes.ranges.empty();
    return index_.key().bounds ? find_in_ranges(probes, pause, receive) : find_by_keys(probes.keys, pause, receive);
  }
  void forget() override { found_.clear(); }

 private:
  Steps find_in_ranges(Probes probes, Pause pause, const Receive& receive) {
    const StateStore::Key only_key(TableIndex::kOnlyKey);
    for (size_t i = 0; i < probes.keys.size(); ++i) {
      RangeSearch search = probes.ranges[i];
      search.tag = TableIndex::kTag;
      for (in_range_.seek(index_.key().key ? probes.keys[i] : only_key, search); in_range_.is_valid();
           in_range_.next()) {
        if (in_range_.match() != RangeMatch::kNever) note_primary_key(in_range_.rest());
        if (primary_bytes_.size() >= kJoinStepBytes) co_await read_rows(pause, receive);
        co_await pause;
      }
    }
    co_await read_rows(pause, receive);
  }

  Steps find_by_keys(std::span<const StateStore::Key> keys, Pause pause, const Receive& receive) {
    for (size_t i = 0, prefetched = 0; i < keys.size(); ++i) {
      if (index_.put_implied_key(keys[i].bytes, &implied_)) note_primary_key(implied_);
      if (index_.entries().groups() == 0) continue;
      prefetch_from(i, keys, index_.entries(), &prefetched);
      for (cursor_.seek(keys[i], ""); cursor_.is_valid(); cursor_.next()) {
        note_primary_key(cursor_.row());
        if (primary_bytes_.size() >= kJoinStepBytes) co_await read_rows(pause, receive);
      }
    }
    co_await read_rows(pause, receive);
  }

  void note_primary_key(std::string_view key) {
    if (finds_once_ && found_.get(key)) return;
    if (finds_once_) found_.put(key, "");
    put_string(&primary_bytes_, key);
  }

  Steps read_rows(Pause pause, const Receive& receive) {
    primary_keys_.clear();
    for (ByteReader in(primary_bytes_); !in.done();) primary_keys_.emplace_back(in.string());
    for (size_t i = 0, prefetched = 0; i < primary_keys_.size(); ++i) {
      prefetch_from(i, primary_keys_, table_.rows(), &prefetched);
      if (const std::optional<StateStore::Entry> found = table_.rows().get(primary_keys_[i])) {
        const RowCopies row = copies_in(found->value);
        batch_.add(row.line, row.count);
      }
      if (batch_.is_full() || i + 1 == primary_keys_.size()) {
        pause.fail(table_.make_room());
        pause.fail(batch_.flush([this](const Batch& lines) { return maker_.add(lines); }));
        co_await receive(maker_.take_entries());
      }
      co_await pause;
    }
    primary_bytes_.clear();
    pause.fail(table_.make_room());
    pause.fail(found_.make_room());
  }

  SharedTable& table_;
  TableIndex& index_;
  OrderedStore::Cursor cursor_;
  RangeCursor in_range_;
  StateStore found_;  // The primary keys that ranges have led to.
  bool finds_once_ = false;
  TableBatch batch_;
  EntryMaker maker_;
  std::string implied_, primary_bytes_;
  std::vector<StateStore::Key> primary_keys_;
};

// Reads the rows of one side of an earlier join by that join's own key.
class KeyStep final : public JoinStep {
 public:
  KeyStep(JoinInputs* join, size_t side) : join_(*join), side_(side), cursor_(&join->rows(side)) {}

  Steps find(Probes probes, Pause pause, const Receive& receive) override {
    const std::span<const StateStore::Key> keys = probes.keys;
    join_.begin_reading();
    for (const StateStore::Key& key : keys) join_.request(side_, key);
    co_await join_.load(side_, pause);
    const std::string_view start = start_of_side(side_);
    for (const StateStore::Key& key : keys) {
      for (cursor_.seek(key, start); cursor_.is_valid() && cursor_.row().starts_with(start); cursor_.next()) {
        put_input_entry(key.bytes, cursor_.row(), cursor_.count(), &entries_);
        if (entries_.size() >= kJoinStepBytes) co_await pass_on(pause, receive);
      }
    }
    join_.end_reading();
    co_await pass_on(pause, receive);
  }

 private:
  Steps pass_on(Pause pause, const Receive& receive) {
    pause.fail(join_.rows(side_).make_room());
    co_await receive(entries_);
    entries_.clear();
  }

  JoinInputs& join_;
  const size_t side_;
  OrderedStore::Cursor cursor_;
  std::string entries_;
};

// Pairs the rows that another step finds with their matches in an earlier join. A left join also gives its left rows
// that have none.
class MatchStep final : public JoinStep {
 public:
  MatchStep(const JoinPath& path, JoinInputs* join, std::unique_ptr<JoinStep> first)
      : join_(*join),
        first_(std::move(first)),
        other_side_(path.side == kLeftSide ? kRightSide : kLeftSide),
        keeps_unmatched_(join->spec().marks_matches() && path.side == kLeftSide),
        right_nulls_(join->spec().right_values - 1, '\t'),
        cursor_(&join->rows(other_side_)),
        in_range_(&join->rows(other_side_)),
        maker_(path) {}

  Steps find(Probes probes, Pause pause, const Receive& receive) override {
    const Receive pair_rows = [&](std::string_view entries) {
      rows_.clear();
      while (!entries.empty()) rows_.push_back(take_entry(&entries));
      return join_.ranged() != nullptr ? match_ranges(pause, receive) : match_keys(pause, receive);
    };
    co_await first_->find(probes, pause, pair_rows);
    co_await pass_on(pause, receive);
  }
  void forget() override { first_->forget(); }

 private:
  Steps match_ranges(Pause pause, const Receive& receive) {
    RangedRows& ranged = *join_.ranged();
    join_.begin_reading();
    for (const Change& row : rows_) join_.request_range(row.group, ranged.kept(row.row));
    co_await join_.load(other_side_, pause);
    for (const Change& row : rows_) {
      kept_.assign(ranged.kept(row.row));
      for (in_range_.seek(row.group, ranged.search_for(kept_, "")); in_range_.is_valid(); in_range_.next()) {
        if (in_range_.match() != RangeMatch::kNever)
          add_line(row.row.substr(1), in_range_.rest().substr(1), row.weight * in_range_.count());
        if (lines_.size() >= kJoinStepBytes) co_await pass_on(pause, receive);
        co_await pause;
      }
    }
    join_.end_reading();
    pause.fail(join_.rows(other_side_).make_room());
  }

  Steps match_keys(Pause pause, const Receive& receive) {
    join_.begin_reading();
    for (const Change& row : rows_)
      if (!row.group.bytes.empty()) join_.request(other_side_, row.group);
    co_await join_.load(other_side_, pause);
    const std::string_view start = start_of_side(other_side_);
    for (const Change& row : rows_) {
      bool has_match = false;
      for (cursor_.seek(row.group, start); cursor_.is_valid() && cursor_.row().starts_with(start); cursor_.next()) {
        add_line(row.row.substr(1), cursor_.row().substr(1), row.weight * cursor_.count());
        has_match = true;
        if (lines_.size() >= kJoinStepBytes) co_await pass_on(pause, receive);
      }
      if (keeps_unmatched_ && !has_match) add_line(row.row.substr(1), right_nulls_, row.weight);
      if (lines_.size() >= kJoinStepBytes) co_await pass_on(pause, receive);
      co_await pause;
    }
    join_.end_reading();
    pause.fail(join_.rows(other_side_).make_room());
  }

  void add_line(std::string_view own, std::string_view other, int64_t weight) {
    if (other_side_ == kLeftSide) std::swap(own, other);
    lines_.append(own).append(1, '\t').append(other);
    put_weighted_line(join_.spec().has_flag ? "\tb:1\t" : "\t", weight, &lines_);
  }

  Steps pass_on(Pause pause, const Receive& receive) {
    if (lines_.empty()) co_return;
    const Run all{0, static_cast<uint32_t>(lines_.size())};
    pause.fail(join_.rows(other_side_).make_room());
    pause.fail(maker_.add({lines_, {&all, 1}}));
    lines_.clear();
    co_await receive(maker_.take_entries());
    co_await pause.after_batch();
  }

  JoinInputs& join_;
  const std::unique_ptr<JoinStep> first_;
  const size_t other_side_;
  const bool keeps_unmatched_;
  const std::string right_nulls_;
  OrderedStore::Cursor cursor_;
  RangeCursor in_range_;
  EntryMaker maker_;
  std::vector<Change> rows_;
  std::string lines_, kept_;
};
}  // namespace

std::unique_ptr<JoinStep> make_step(const JoinPath& path, const CircuitPlace& circuit, Scratch* scratch) {
  StatefulOperator* const sender = circuit.earlier_member(path.sender);
  if (path.index) return std::make_unique<TableStep>(path, &shared_table_of(sender), scratch);
  JoinInputs* const join = &inputs_of_join(sender);
  return std::make_unique<MatchStep>(
      path, join,
      path.to_side ? make_step(*path.to_side, circuit, scratch) : std::make_unique<KeyStep>(join, path.side));
}
}  // namespace rs::weighted
