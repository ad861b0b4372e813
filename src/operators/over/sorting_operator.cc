// Sorts the rows by key and order, and passes each key through a Partition. The entries are logged as they came, and
// the result follows from them.
#include <optional>
#include <string>

#include "base/check.h"
#include "engine/log/group_payloads.h"
#include "engine/spill/scratch.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/passive_state.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/join/epoch_output.h"
#include "operators/order/sort/sorted_rows.h"
#include "operators/over/operators.h"
#include "operators/over/partition.h"

namespace rs::over {
namespace {
// What it sorts is the key with its length, followed by the record. Its own entries have the key alone, since that
// decides their task in a rescale.
class SortingState final : public aggregate::PassiveState {
 public:
  SortingState(const OverSpec& spec, Scratch* scratch) : spec_(spec), scratch_(scratch) { clear(); }

  Status fold(std::string_view payload) override {
    converted_.clear();
    for (ByteReader in(payload); !in.done();) {
      const std::string_view key = in.string(), record = in.string();
      if (!in.ok() || !read_record(record, spec_)) return aggregate::malformed_payload();
      text_.clear();
      put_string(&text_, key);
      put_string(&converted_, text_.append(record));
      put_varint(&converted_, 0);
    }
    return rows_->fold(converted_);
  }
  void snapshot(const Groups& sink) const override { rows_->snapshot(regrouping(sink)); }
  StatusOr<bool> snapshot_step(const Groups& sink) override { return rows_->snapshot_step(regrouping(sink)); }
  size_t keys() const override { return rows_->keys(); }
  size_t bytes() const override { return rows_->bytes(); }

  // Appends the next rows in order, each after its length. Returns true after the last one.
  StatusOr<bool> take_sorted(std::string* rows) {
    return rows_->sorted_step([rows](std::string_view row) { put_string(rows, row); });
  }
  void clear() { rows_ = make_sorted_rows(scratch_); }

 private:
  static Groups regrouping(const Groups& sink) {
    return [&sink](KeyGroup, std::string_view payload) {
      GroupPayloads groups(sink);
      for (ByteReader in(payload); !in.done(); in.varint()) {
        ByteReader row(in.string());
        const std::string_view key = row.string();
        std::string* const entries = groups.of(key);
        put_string(entries, key);
        put_string(entries, row.raw(row.remaining()));
      }
    };
  }

  const OverSpec& spec_;
  Scratch* const scratch_;
  std::unique_ptr<SortedState> rows_;
  std::string converted_, text_;
};

class SortingOperator final : public stats::EpochOperator {
 public:
  SortingOperator(const OverSpec& spec, const StatefulContext& context)
      : EpochOperator(context.chain),
        spec_(spec),
        scratch_(context.scratch),
        state_(spec, context.scratch),
        out_(context.chain) {}

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    for (size_t i = 0; !is_emitting_ && i < closing_.size(); ++i) RS_RETURN_IF_ERROR(state_.fold(*closing_[i].payload));
    if (keeps_rows() ? !closed.final : closed.partial) return true;
    RS_ASSIGN_OR_RETURN(done, out_.end_step(emit_step(), closed.epoch, wake));
    is_emitting_ = !done;
    if (done) has_taken_all_ = false;
    if (done && !keeps_rows()) state_.clear();
    return done;
  }
  const std::vector<Chunk>& changes() const override { return keeps_rows() ? closing_ : out_.changes(); }
  AggregateState* state() override { return &state_; }
  bool finals_follow_from_state() const override { return keeps_rows(); }

 private:
  bool keeps_rows() const { return spec_.mode == OverSpec::Mode::kSorted; }

  StatusOr<bool> emit_step() {
    if (rest_.empty() && !has_taken_all_) {
      sorted_.clear();
      RS_ASSIGN_OR_RETURN(is_last, state_.take_sorted(&sorted_));
      has_taken_all_ = is_last;
      rest_ = sorted_;
    }
    while (!out_.is_step_full()) {
      RS_ASSIGN_OR_RETURN(has_emitted, emit_row());
      if (has_emitted) continue;
      if (!rest_.empty()) {
        push_row();
      } else if (has_taken_all_ && partition_) {
        horizon_ = kEndOfTime;
      } else {
        return has_taken_all_;
      }
    }
    return false;
  }

  // Drops the partition after its last row.
  StatusOr<bool> emit_row() {
    if (!partition_) return false;
    RS_ASSIGN_OR_RETURN(has_row, partition_->next(horizon_, &work_));
    if (has_row) {
      out_.line().append(work_.text);
      out_.end_line();
    } else if (horizon_ == kEndOfTime) {
      partition_.reset();
    }
    return has_row;
  }

  // If the next row has another key, this only ends the partition.
  void push_row() {
    ByteReader in(rest_), row(in.string());
    const std::string_view key = row.string();
    if (!partition_) {
      partition_.emplace(spec_, scratch_);
      key_.assign(key);
    }
    horizon_ = key == key_ ? kNoWatermark : kEndOfTime;
    if (horizon_ == kEndOfTime) return;
    const std::optional<Record> record = read_record(row.raw(row.remaining()), spec_);
    RS_CHECK(record.has_value(), "fold() has checked the record");
    partition_->push(*record, 0, &work_);
    rest_.remove_prefix(rest_.size() - in.remaining());
  }

  const OverSpec& spec_;
  Scratch* const scratch_;
  SortingState state_;
  joins::EpochOutput out_;
  bool is_emitting_ = false, has_taken_all_ = false;
  std::string sorted_;
  std::string_view rest_;  // The rows of sorted_ that have not been pushed.
  std::optional<Partition> partition_;
  std::string key_;
  int64_t horizon_ = kNoWatermark;
  Workspace work_;
};
}  // namespace

std::unique_ptr<AggregateState> make_sorting_state(const OverSpec& spec) {
  return std::make_unique<SortingState>(spec, nullptr);
}

std::unique_ptr<StatefulOperator> make_sorting_operator(const OverSpec& spec, const StatefulContext& context) {
  RS_CHECK(spec.sorts(), "the other modes keep a state for each key");
  return std::make_unique<SortingOperator>(spec, context);
}
}  // namespace rs::over
