#include "operators/order/sort/sort_verb.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "operators/aggregate/combiners.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/order/sort/sorted_rows.h"
#include "rows/value/convert.h"

namespace rs {
namespace sorting {
namespace {
// An entry is never cut, so it must fit into a frame between tasks.
constexpr size_t kLongestKeyBytes = kLongestMadeLineBytes - kKeyRoom;

// Writes one entry for each row (sorted_rows.h), in the order of the input.
class SortSender final : public aggregate::OneTaskSender<aggregate::ProgramCombiner> {
 public:
  explicit SortSender(const SortSpec& spec) : OneTaskSender(spec.program), spec_(spec) {}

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

  const SortSpec& spec_;
  std::string order_;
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
