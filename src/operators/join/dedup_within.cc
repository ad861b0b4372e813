// Rows wait in a RowQueue until the watermark has passed them. Each is then emitted unless the last row that was kept
// for its key is at most the given span older.
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/log/group_payloads.h"
#include "engine/time/row_queue.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/passive_state.h"
#include "operators/aggregate/stats/group_key.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/join/epoch_output.h"
#include "operators/join/row_sender.h"
#include "operators/join/specs.h"
#include "operators/planning/event_time.h"
#include "operators/spark_writer.h"
#include "rows/value/times.h"

namespace rs {
namespace joins {
namespace {
class DedupSender final : public RowSender {
 public:
  explicit DedupSender(const DedupWithinSpec& spec) : RowSender(spec.program), spec_(spec), keys_(spec.keys, false) {}

 private:
  void encode(const rows::RowBatch& batch, std::string_view input) override {
    staged_.resize(batch.rows.size());
    keys_.build(batch.slots, batch.rows, input, batch.arena, staged_.data());
    for (size_t i = 0; i < batch.rows.size(); ++i) {
      const auto value = [&](rows::Slot slot) -> const rows::Value& { return batch.slots[slot][batch.rows[i]]; };
      TimedRow row{.line = value(spec_.row).text()};
      if (spec_.place) {
        row.time = value(spec_.place->time).integer;
        row.partition = static_cast<uint64_t>(value(spec_.place->partition).integer);
        row.sequence = static_cast<uint64_t>(value(spec_.place->sequence).integer);
      }
      body_.clear();
      put_timed_row_body(row, &body_);
      send(staged_[i].key.bytes(), body_);
    }
  }

  const DedupWithinSpec& spec_;
  stats::KeyBuilder keys_;
  std::vector<aggregate::StagedKey> staged_;
  std::string body_;
};

// An entry is either a waiting row, or the time of the last row that was kept for its key.
class DedupState final : public aggregate::SteppedState {
 public:
  DedupState(const DedupWithinSpec& spec, Scratch* scratch) : spec_(spec), waiting_(scratch), kept_(scratch) {}

  Status fold(std::string_view payload) override {
    while (!payload.empty()) {
      const std::string_view entry = payload.substr(0, entry_bytes(payload));
      if (entry.empty()) return aggregate::malformed_payload();
      payload.remove_prefix(entry.size());
      RS_RETURN_IF_ERROR(fold_entry(entry));
    }
    return Ok();
  }
  Status restore_progress(const TimeProgress& progress) override {
    RS_RETURN_IF_ERROR(waiting_.drop_before(watermark_of(progress)));
    return forget_keys(watermark_of(progress));
  }
  bool share_with(AggregateState* empty) override {
    auto& copy = dynamic_cast<DedupState&>(*empty);
    waiting_.share_with(&copy.waiting_);
    kept_.share_with(&copy.kept_);
    return true;
  }
  size_t keys() const override { return kept_.keys(); }
  size_t bytes() const override { return waiting_.bytes() + kept_.bytes(); }

  int64_t watermark_of(const TimeProgress& progress) const {
    return spec_.place || progress.lowest() == kEndOfTime ? progress.lowest() : progress.epoch_micros;
  }
  int64_t next_expiry() const { return kept_.next_due(); }
  RowQueue& waiting() { return waiting_; }

  // Emits the row unless it repeats one. Rows must come in the order of time.
  Status decide(const TimedRow& row, int64_t watermark, EpochOutput* out) {
    const StateStore::Key key = row.key;
    const std::optional<StateStore::Entry> last = kept_.get(key);
    if (last && row.time < last->due) return kept_.make_room();
    const int64_t due = due_after(row.time);
    kept_.put(key, "", due);
    if (due > watermark) put_kept(row.key, row.time, out->entry());
    out->line().append(row.line);
    out->end_line();
    // Within a long epoch, this keeps the keys as few as they would be on live input.
    return forget_keys(row.time);
  }

  Status forget_keys(int64_t time) {
    if (time == kEndOfTime) kept_.clear();
    while (const std::optional<StateStore::Entry> entry = kept_.take_due(time)) {
      kept_.erase(entry->key);
      RS_RETURN_IF_ERROR(kept_.make_room());
    }
    return kept_.make_room();
  }

 private:
  int64_t due_after(int64_t time) const { return time + spec_.within_micros + 1; }

  static void put_kept(std::string_view key, int64_t time, std::string* payload) {
    put_string(payload, key);
    put_varint(payload, sizeof time);
    put_fixed(payload, time);
  }

  Status fold_entry(std::string_view entry) {
    ByteReader in(entry);
    const StateStore::Key key = in.string();
    if (const std::string_view body = in.string(); body.size() == sizeof(int64_t)) {
      const auto time = ByteReader(body).fixed<int64_t>();
      if (!rows::is_valid_time(time)) return aggregate::malformed_payload();
      const std::optional<StateStore::Entry> last = kept_.get(key);
      if (!last || last->due < due_after(time)) kept_.put(key, "", due_after(time));
      return kept_.make_room();
    }
    std::string_view rest = entry;
    const std::optional<TimedRow> row = take_timed_row(&rest);
    return row ? waiting_.add(row->time, entry) : aggregate::malformed_payload();
  }

  StatusOr<bool> visit_step(const Groups& sink) const override {
    if (!has_visited_rows_) {
      RS_ASSIGN_OR_RETURN(done, waiting_.snapshot_step(sink));
      has_visited_rows_ = done;
      return false;
    }
    GroupPayloads groups(sink);
    RS_ASSIGN_OR_RETURN(done, kept_.scan_step([&](const StateStore::Entry& entry) {
      put_kept(entry.key.bytes, entry.due - due_after(0), groups.of(entry.key.bytes));
    }));
    has_visited_rows_ = !done;
    return done;
  }

  const DedupWithinSpec& spec_;
  // A snapshot moves the cursors of these.
  mutable RowQueue waiting_;
  mutable StateStore kept_;  // A key is due at the first time at which a row would be kept again.
  mutable bool has_visited_rows_ = false;
};

class DedupOperator final : public stats::EpochOperator {
 public:
  DedupOperator(const DedupWithinSpec& spec, const StatefulContext& context)
      : EpochOperator(context.chain), spec_(spec), state_(spec, context.scratch), out_(context.chain) {}

  void seal() override {
    RS_CHECK(closing_.empty(), "one epoch at a time");
    EpochOperator::seal();
    sort_by_split(&closing_);
    out_.clear_changes();
  }
  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    return out_.end_step(advance(closed.progress), closed.epoch, wake);
  }
  const std::vector<Chunk>& changes() const override { return out_.changes(); }
  AggregateState* state() override { return &state_; }
  Deadline deadline(const TimeProgress&) override { return {spec_.place ? kEndOfTime : state_.next_expiry()}; }
  bool finals_follow_from_state() const override { return false; }

 private:
  StatusOr<bool> advance(const TimeProgress& progress) {
    const int64_t watermark = state_.watermark_of(progress);
    for (const Chunk& chunk : std::exchange(closing_, {})) RS_RETURN_IF_ERROR(add(chunk, progress));
    while (!out_.is_step_full()) {
      RS_ASSIGN_OR_RETURN(row, state_.waiting().take(watermark));
      if (!row) {
        RS_RETURN_IF_ERROR(state_.forget_keys(watermark));
        return true;
      }
      RS_RETURN_IF_ERROR(state_.decide(*row, watermark, &out_));
    }
    return false;
  }

  // In the epoch's time no later row can be older, so nothing waits.
  Status add(const Chunk& chunk, const TimeProgress& progress) {
    const int64_t watermark = state_.watermark_of(progress);
    for (std::string_view rest = *chunk.payload; !rest.empty();) {
      const char* const begin = rest.data();
      std::optional<TimedRow> row = take_timed_row(&rest);
      if (!row) return aggregate::malformed_payload();
      if (!spec_.place) {
        row->time = progress.epoch_micros;
        RS_RETURN_IF_ERROR(state_.decide(*row, watermark, &out_));
        continue;
      }
      const std::string_view entry(begin, rest.data());
      if (row->time >= watermark) out_.entry()->append(entry);
      RS_RETURN_IF_ERROR(state_.waiting().add(row->time, entry));
    }
    return Ok();
  }

  const DedupWithinSpec& spec_;
  DedupState state_;
  EpochOutput out_;
};

class DedupWithinVerb final : public VerbOf<DedupWithinSpec> {
 public:
  using VerbOf::VerbOf;
  RowInput row_input() const override { return {&options().program, used_slots(options())}; }
  Status check() const override {
    const DedupWithinSpec& spec = options();
    if (spec.keys.empty() || spec.within_micros < 0 || spec.within_micros > kMaxSpanMicros)
      return make_error(ErrorId::kStateDamaged, "a dedup of the stored plan is malformed");
    return rows::check_program(spec.program, used_slots(spec));
  }
  void to_spark(SparkWriter& spark) const override {
    spark.refuse("each row's fate depends on that of the rows before it",
                 "for the first row of each period, write: window 1h on TIME | dedup KEY");
  }
  ResultTiming timing() const override {
    return {options().place ? ResultTiming::Kind::kEventTime : ResultTiming::Kind::kAtOnce};
  }
  std::unique_ptr<Combiner> make_combiner() const override { return std::make_unique<DedupSender>(options()); }
  std::unique_ptr<AggregateState> make_state() const override {
    return std::make_unique<DedupState>(options(), nullptr);
  }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    return std::make_unique<DedupOperator>(options(), context);
  }
};
}  // namespace
}  // namespace joins

std::vector<rows::Slot> used_slots(const DedupWithinSpec& spec) {
  std::vector<rows::Slot> slots = spec.keys;
  slots.push_back(spec.row);
  if (spec.place) slots.insert(slots.end(), {spec.place->time, spec.place->partition, spec.place->sequence});
  return slots;
}

VerbPtr dedup_within_verb(DedupWithinSpec spec) { return make_verb<joins::DedupWithinVerb>(std::move(spec)); }
VerbDecoder dedup_within_decoder() { return decoder_of<joins::DedupWithinVerb>(); }
}  // namespace rs
