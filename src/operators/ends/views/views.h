// The operator that keeps all views of a job (design.md V1 to V3). Nobody types it: the planner puts it before the
// view: sinks. Its lines are those of views::Update, and it emits none.
#pragma once
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "engine/errors/row_errors.h"
#include "engine/graph.h"
#include "operators/descriptor.h"
#include "views/definition.h"

namespace rs {
// What the fill that leads to a plan takes from the views of the previous one (V5).
struct ViewFill {
  struct Copy {  // A new view gets the rows of an old one as they are.
    uint64_t from = 0, to = 0;
    bool operator==(const Copy&) const = default;
  };
  bool reads_rows = false;  // It passes some of them through the new stages.
  std::vector<Copy> copies = {};
};
template <class Fields>
void fields_of(ViewFill::Copy& copy, Fields& f) {
  f(copy.from, copy.to);
}

VerbPtr views_verb(std::vector<views::Definition> views, ViewFill fill = {});
ViewFill view_fill_of(const Graph& graph);
std::vector<views::Definition> views_of(const Graph& graph);  // It is empty for a job without views.

// A fill (V5) writes these entries of the operator's log: the first once, and then the rows and errors of the new
// views.
enum class ViewSwap : char {
  kAfterInput = 1,  // Readers keep the old views until the new inputs are filled.
  kAtOnce = 2,
  kBeforeInput = 3,  // They get the new views at once, and each of those is unfilled until its own inputs are filled.
};
std::string view_change_entry(ViewSwap swap);
std::string view_fill_entry(const std::vector<views::Definition>& views, std::string_view lines);
std::string view_errors_entry(const views::Definition& view, uint64_t epoch, const RowErrors& errors);

// What a fill beside the job does with the operator of the views, between epochs (V9). See views::Writer for the last
// four. The copy has the rows of these views, and the failed lines of all.
std::unique_ptr<AggregateState> copy_of_views(StatefulOperator* work, std::vector<uint64_t> ids);
bool awaits_swap(StatefulOperator* work);  // Nothing can be staged until then.
Status stage_views(StatefulOperator* work, const std::vector<views::Definition>& next);
Status add_staged_rows(StatefulOperator* work, const std::vector<views::Definition>& next, std::string_view lines);
StatusOr<bool> index_staged_views(StatefulOperator* work);
void drop_staged_views(StatefulOperator* work);

// Reads a payload of that log. Both functions get the id of a view. The first gets each change as a weight, a space and
// a row, and the second all errors that the view has from then on. Errors: kStateDamaged.
Status read_view_entries(std::string_view payload, const std::function<void(uint64_t, std::string_view)>& take_change,
                         const std::function<void(uint64_t, RowErrors)>& take_errors);
}  // namespace rs
