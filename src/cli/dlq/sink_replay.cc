#include "cli/dlq/sink_replay.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/dlq/store.h"
#include "connectors/postgres/rejections.h"
#include "engine/errors/row_framing.h"
#include "plan/syntax/ends.h"

namespace rs {
namespace {
// The replay finds a table that the job has created, and so cannot know that its types are guesses.
bool needs_exact_values(const QuarantineRow& row) {
  return absl::EndsWith(row.reason, postgres::kValueWouldChange) ||
         absl::EndsWith(row.reason, postgres::kKeyWouldChange);
}
}  // namespace

StatusOr<JobSpec> sink_replay_job(const SinkSpec& sink, const QuarantineRow& row) {
  if (!sink.connector().rejects_rows) return cannot_append("the job is no longer known");
  std::vector<std::string> key = row.sink_key.value_or(std::vector<std::string>());
  RS_CHECK(!is_rejected_deletion(row), "a replay only writes rows");
  if (is_rejected_upsert(row) && key.empty()) return cannot_append("the row has no key by which to replace another");
  JobSpec job{.sink = sink};
  Settings& settings = job.sink.settings;
  settings.erase("changes");
  settings.erase("stale");  // The replayed rows are not the whole result.
  if (is_rejected_upsert(row) && sink.connector().has_messages) settings["changes"] = "upserts";  // For its key.
  // Rows of CSV are sent as plain lines, because parsing and writing them again could change their bytes.
  if ((sink.csv || settings.contains("cells")) && !key.empty()) {
    settings["cells"] = key.back();
    key.pop_back();
    settings.erase("key");
  }
  if (sink.csv) {
    job.sink.csv = false;
    job.sink.options.clear();
  }
  const bool is_envelope = settings.contains("format") && settings.at("format") == "envelope";
  if (sink.connector().takes_rows && key.empty()) {
    settings["mode"] = "append";
  } else if (!is_envelope && !sink.connector().sends_requests) {
    settings.try_emplace("key", key.empty() ? "none" : absl::StrJoin(key, ","));
  }
  if (sink.connector().takes_rows && needs_exact_values(row)) settings["values"] = "exact";
  if (sink.json || sink.connector().takes_rows) job.source.format = TableFormat::kJson;
  StatusOr<SinkSpec> checked = checked_sink(job.sink);
  if (!checked.ok() || std::ranges::any_of(key, [](const std::string& name) { return name.find(',') != name.npos; }))
    return cannot_append("key= cannot name the columns " + absl::StrJoin(key, ", "));
  job.sink = *std::move(checked);
  return job;
}

bool can_share_replay(const QuarantineRow& a, const QuarantineRow& b) {
  return a.sink_key == b.sink_key && needs_exact_values(a) == needs_exact_values(b) &&
         is_rejected_upsert(a) == is_rejected_upsert(b);
}

bool may_replace_other_key(const QuarantineRow& row) {
  return row.sink_key && absl::StrContains(row.reason, postgres::kKeysWouldMerge);
}

bool is_rejected_upsert(const QuarantineRow& row) { return row.sink_key && row.reason.starts_with(kRejectedUpsert); }

bool repeats_keys(const JobSpec& job) {
  const auto makes_keys_unique = [](const StageSpec& stage) {
    return stage.type() == VerbType::kWindow || stage.type() == VerbType::kDedup;
  };
  return job.sink.connector().takes_rows && job.unbounded() && std::ranges::none_of(job.stages, makes_keys_unique);
}

bool has_sink_key(const QuarantineRow& row) {
  return is_rejected_upsert(row) || (row.sink_key && !row.sink_key->empty());
}

bool is_rejected_deletion(const QuarantineRow& row) {
  return row.sink_key && row.reason.starts_with(kRejectedDeletion);
}

bool failed_on_row(const Status& failure) {
  return error_id(failure) &&
         std::ranges::count(report_of(failure).details, "tuple", &ErrorDetails::value_type::first) > 0;
}
}  // namespace rs
