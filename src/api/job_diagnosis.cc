#include "api/job_diagnosis.h"

#include <iterator>
#include <string_view>

#include "api/job_diagnosis_json.h"
#include "base/check.h"

namespace rs {
namespace {
struct CauseRow {
  JobCause cause;
  std::string_view name, severity;
};
constexpr CauseRow kCauseRows[] = {{JobCause::kKeepingUp, "keeping_up", "ok"},
                                   {JobCause::kNoInput, "no_input", "ok"},
                                   {JobCause::kRateLimit, "rate_limit", "ok"},
                                   {JobCause::kStarting, "starting", "ok"},
                                   {JobCause::kFinished, "finished", "ok"},
                                   {JobCause::kStopped, "stopped", "ok"},
                                   {JobCause::kSlowStage, "slow_stage", "warning"},
                                   {JobCause::kHotKey, "hot_key", "warning"},
                                   {JobCause::kWatermark, "watermark", "warning"},
                                   {JobCause::kSlowStorage, "slow_storage", "warning"},
                                   {JobCause::kRetries, "retries", "error"},
                                   {JobCause::kFullDisk, "full_disk", "error"},
                                   {JobCause::kMissingNode, "missing_node", "error"},
                                   {JobCause::kMetaStore, "meta_store", "error"},
                                   {JobCause::kFailed, "failed", "error"},
                                   {JobCause::kServer, "server", "error"},
                                   {JobCause::kRowError, "row_error", "error"},
                                   {JobCause::kStoppedTable, "stopped_table", "error"}};
}  // namespace

Json diagnosis_json(const JobDiagnosis& why) {
  const auto index = static_cast<size_t>(why.cause);
  RS_CHECK(index < std::size(kCauseRows) && kCauseRows[index].cause == why.cause, "each cause has its row, in order");
  const bool is_overdue =
      why.cause == JobCause::kStarting && !why.next.empty();  // Only such a start comes with advice.
  Json json = {{"cause", kCauseRows[index].name},
               {"severity", is_overdue ? "warning" : kCauseRows[index].severity},
               {"text", why.text}};
  if (!why.next.empty()) json["next"] = why.next;
  if (why.stage) json["stage"] = *why.stage;
  json["bottleneck"] = why.bottleneck;
  if (!why.subject.empty()) json["subject"] = why.subject;
  return json;
}
}  // namespace rs
