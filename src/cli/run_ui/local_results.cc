#include "cli/run_ui/local_results.h"

#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "cli/client/fields.h"
#include "cli/inspect/row_table.h"

namespace rs {
namespace {
class ReadyInspection final : public Inspection {
 public:
  explicit ReadyInspection(std::string output) : output_(std::move(output)) {}
  StatusOr<bool> read(size_t at_most, std::string* to) override {
    to->append(output_, 0, at_most);
    output_.erase(0, at_most);
    return output_.empty();
  }

 private:
  std::string output_;
};

const JobSpec& viewed_job(const RunView& view) {
  RS_CHECK(view.job != nullptr && view.output != nullptr, "a view has the job and its output");
  return *view.job;
}
}  // namespace

LocalResults::LocalResults(const LocalJob& job, const RunView& view, QueryViews query_views)
    : job_(job),
      query_views_(std::move(query_views)),
      output_(view.output),
      sink_(viewed_job(view).sink.scheme + ":" + view.job->sink.path) {}

StatusOr<std::unique_ptr<Inspection>> LocalResults::begin(const InspectionOrder& order) {
  RS_RETURN_IF_ERROR(job_.check_name(order.job));
  if (order.kind == InspectionOrder::Kind::kQuery)
    return query_views_
               ? query_views_(order)
               : make_error(ErrorId::kNoView, "this job serves no views", {{"next", "start it with --listen PORT"}});
  RS_CHECK(order.kind == InspectionOrder::Kind::kResults, "a run serves no other inspection");
  Json table;
  if (output_->has_weights()) {
    const OutputBuffer::Current current = output_->current_rows(order.rows);
    table = current_table(output_->shape(), current.lines, current.has_more);
  } else {
    table = row_table(output_->shape(), output_->lines(), order.rows, true);
  }
  table["output"] = sink_;
  return std::make_unique<ReadyInspection>("200\n" + dumped(table) + "\n");
}
}  // namespace rs
