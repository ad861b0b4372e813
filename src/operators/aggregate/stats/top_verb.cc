#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/aggregate/stats/long_top.h"
#include "operators/aggregate/stats/results.h"
#include "operators/aggregate/stats/top_rows.h"

namespace rs {
namespace stats {
namespace {
class TopResults final : public GroupResults {
 public:
  TopResults(const TopSpec& spec, Accumulators* to) : rows_(to->append(std::make_unique<TopRows>(spec))) {}
  Status print(std::string_view, GroupId group, std::vector<std::string_view>* rows) override {
    rows->clear();
    for (const RankedRow& row : rows_->sorted(group)) rows->push_back(row.line);
    return Ok();
  }

 private:
  const TopRows* const rows_;
};

class TopState final : public GroupState {
 public:
  explicit TopState(const TopSpec& spec) : rows_(accumulators_.append(std::make_unique<TopRows>(spec))) {}

 private:
  void print(std::string_view, GroupId group, aggregate::LineWriter& out) override {
    for (const RankedRow& row : rows_->sorted(group)) out.add(row.line);
  }
  const TopRows* const rows_;
};

class LongTopState final : public GroupState {
 public:
  explicit LongTopState(const TopSpec& spec) : rows_(accumulators_.append(std::make_unique<LongTop>(spec))) {}

 private:
  void print(std::string_view, GroupId group, aggregate::LineWriter& out) override { rows_->print(group, out); }
  void after_printing(aggregate::LineWriter& out) override { rows_->print_passed(out); }
  LongTop* const rows_;
};

class TopVerb final : public VerbOf<TopSpec> {
 public:
  using VerbOf::VerbOf;
  OperatorTraits traits() const override {
    OperatorTraits traits = TopSpec::kTraits;
    if (options().keys.empty()) traits.one_task = "top";
    return traits;
  }

  Status check() const override {
    if (options().limit == 0) return make_error(ErrorId::kStateDamaged, "the plan of `top` has no limit");
    return rows::check_program(options().program, used_slots(options()));
  }

  std::unique_ptr<Combiner> make_combiner() const override {
    Accumulators accumulators;
    const rows::Program& program = accumulators.append(std::make_unique<TopRows>(options()))->program();
    return make_group_combiner({.program = program, .keys = options().keys}, std::move(accumulators));
  }
  std::unique_ptr<AggregateState> make_state() const override { return std::make_unique<TopState>(options()); }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    RS_CHECK(!context.emit_changes, "the first rows are known only at the end");
    constexpr uint64_t kMostShortRows = 1000;  // Fewer rows spill as one record, so that merges drop the losers.
    if (options().limit > kMostShortRows || options().with_ties)
      return make_group_operator(std::make_unique<LongTopState>(options()), context);
    return make_group_operator(std::make_unique<TopState>(options()), context);
  }
};
}  // namespace

std::unique_ptr<GroupResults> make_results(const TopSpec& spec, Accumulators* to) {
  return std::make_unique<TopResults>(spec, to);
}
}  // namespace stats

VerbPtr top_verb(TopSpec spec) { return make_verb<stats::TopVerb>(std::move(spec)); }
VerbDecoder top_decoder() { return decoder_of<stats::TopVerb>(); }
}  // namespace rs
