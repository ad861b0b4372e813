#include "operators/order/sort/sort_verb.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/order/sort/sorted_rows.h"
#include "rows/program/runner.h"
#include "rows/value/convert.h"

namespace rs {
namespace sorting {
namespace {
// An entry is never cut, so it must fit into a frame between tasks.
constexpr size_t kLongestKeyBytes = kLongestMadeLineBytes - kKeyRoom;

// Writes one entry for each row (sorted_rows.h), in the order of the input.
class SortSender final : public Combiner, private rows::RowReceiver {
 public:
  explicit SortSender(const SortSpec& spec) : spec_(spec), runner_(spec.program) {}

  Status add(const Batch& in, Emitter& to) override {
    to_ = &to;
    runner_.read_from(in.typed);
    for (const Run& run : in.runs)
      RS_RETURN_IF_ERROR(runner_.add(in.text.substr(run.begin, run.end - run.begin), *this));
    return runner_.flush(*this);
  }
  void flush(const std::vector<uint32_t>&, std::vector<std::string>* payloads) override {
    RS_CHECK(payloads->size() == 1, "one task sorts all rows");
    payloads->front().append(entries_);
    entries_.clear();
  }
  size_t bytes() const override { return entries_.size(); }
  bool combines() const override { return false; }

 private:
  Status take(const rows::RowBatch& batch) override {
    for (const uint32_t row : batch.rows) {
      order_.clear();
      for (const RankColumn& key : spec_.keys) rows::put_order_key(batch.slots[key.slot][row], !key.ascending, &order_);
      const std::string_view line = batch.slots[spec_.row][row].text();
      if (order_.size() + line.size() > kLongestKeyBytes)
        return make_error(ErrorId::kLineTooLong,
                          absl::StrCat("a row and its sort keys have more than ", kLongestKeyBytes, " bytes together"),
                          {{"next", "shorten them first, as in: set text = left(text, 1000)"}});
      put_varint(&entries_, order_.size() + line.size());
      entries_.append(order_).append(line);
      put_varint(&entries_, order_.size());
    }
    return Ok();
  }
  Status refuse(std::string_view line, const Status& why) override { return to_->refuse(line, why); }
  PartitionClock* clock() override { return to_->clock(); }

  const SortSpec& spec_;
  rows::Runner runner_;
  std::string entries_, order_;
  Emitter* to_ = nullptr;  // It is valid during add().
};

// The entries are logged as they came. The result follows from them, so it is not logged.
class SortOperator final : public stats::EpochOperator {
 public:
  explicit SortOperator(const StatefulContext& context)
      : EpochOperator(context.chain), rows_(make_sorted_rows(context.scratch)) {}

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    RS_CHECK(closed.final || !is_emitting_, "no epoch follows the final one");
    for (size_t i = 0; !is_emitting_ && i < closing_.size(); ++i) RS_RETURN_IF_ERROR(rows_->fold(*closing_[i].payload));
    if (!closed.final) return true;
    is_emitting_ = true;
    Status emitted;
    RS_ASSIGN_OR_RETURN(done, rows_->finals_step(emitter(&emitted)));
    RS_RETURN_IF_ERROR(emitted);
    if (!done) wake->kind = io::Wake::Kind::kAgain;
    return done;
  }
  const std::vector<Chunk>& changes() const override { return closing_; }
  AggregateState* state() override { return rows_.get(); }

 private:
  const std::unique_ptr<AggregateState> rows_;
  bool is_emitting_ = false;
};

class SortVerb final : public VerbOf<SortSpec> {
 public:
  using VerbOf::VerbOf;
  RowInput row_input() const override {
    std::vector<rows::Slot> slots = {options().row};
    for (const RankColumn& key : options().keys) slots.push_back(key.slot);
    return {&options().program, std::move(slots)};
  }
  std::unique_ptr<Combiner> make_combiner() const override { return std::make_unique<SortSender>(options()); }
  std::unique_ptr<AggregateState> make_state() const override { return make_sorted_rows(nullptr); }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    RS_CHECK(!context.emit_changes, "the order is known only at the end");
    return std::make_unique<SortOperator>(context);
  }
};
}  // namespace
}  // namespace sorting

VerbPtr sort_verb(SortSpec spec) { return make_verb<sorting::SortVerb>(std::move(spec)); }
VerbDecoder sort_decoder() { return decoder_of<sorting::SortVerb>(); }
}  // namespace rs
