// Answers the page's request for the latest results of `run --ui`, from the chunks that last went to the sink.
#pragma once
#include <functional>
#include <memory>

#include "api/inspection_service.h"
#include "cli/run_ui/local_job.h"
#include "embedded/run_view.h"
#include "plan/bind/stage_output.h"

namespace rs {
class LocalResults final : public InspectionService {
 public:
  using QueryViews = std::function<StatusOr<std::unique_ptr<Inspection>>(const InspectionOrder& order)>;
  // The job must outlive it. `query_views` is null unless the job serves views.
  LocalResults(const LocalJob& job, const RunView& view, QueryViews query_views = nullptr);
  StatusOr<std::unique_ptr<Inspection>> begin(const InspectionOrder& order) override;  // Only kResults and kQuery.

 private:
  const LocalJob& job_;
  const QueryViews query_views_;
  const std::shared_ptr<const OutputBuffer> output_;
  const std::string sink_;
};
}  // namespace rs
