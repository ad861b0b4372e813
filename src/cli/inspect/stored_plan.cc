#include "cli/inspect/stored_plan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/jobs/submit_table.h"
#include "cli/inspect/stored_lines.h"
#include "operators/join/lookup/lookup.h"
#include "plan/bind/inputs.h"
#include "plan/bind/lookup_tables.h"

namespace rs {
Status cannot_tap(const SubmittedJob& plan, const std::string& why) {
  return make_error(ErrorId::kCannotTap, "could not find the stages of " + plan.id + " in its plan",
                    {{"why", why}, {"next", "give it a current plan: rainstorm update " + plan.id + " 'JOB'"}});
}

StatusOr<SubmittedJob> read_stored_plan(const InspectorContext& context) {
  if (context.start.spec.empty())
    return make_error(ErrorId::kNoJob, context.start.node + " does not know the job yet", {{"next", "try again"}});
  RS_ASSIGN_OR_RETURN(bytes, read_stored_file(context.start.spec, storage_calls(context.client)));
  return decode_job(bytes);
}

Status recognize_tables(const JobSpec& earlier, JobSpec* job, const InspectorContext& context) {
  RS_CHECK(!has_local_input(*job), "an inspector reads no local file");
  JobSpec sampled = *job;
  sampled.sink = {};  // Its header is not needed, and may depend on lookups that have no tables yet.
  RS_RETURN_IF_ERROR(prepare_table(&sampled, earlier, context.backend, context.client, nullptr).status());
  job->source = std::move(sampled.source);
  job->joined = std::move(sampled.joined);
  return read_table_options(job);
}

Status fetch_lookup_tables(JobSpec* job, const StorageCall& call) {
  PinnedTables tables;
  for (const StageSpec& stage : job->stages) {
    const std::string& pin = stage.argv.back();
    if (!is_lookup(stage) || !is_table_pin(pin) || tables.contains(pin)) continue;
    // The name of the file ends with the day of its upload.
    RS_ASSIGN_OR_RETURN(uploads, reply_as<storage::FileChanges>(call(storage::ListFiles{std::string(kProgramFolder)})));
    std::string name = std::string(kProgramFolder) + pin.substr(1);
    const auto has_hash = [&name](const storage::FileChange& file) { return file.name.starts_with(name); };
    if (const auto found = std::ranges::find_if(uploads.files, has_hash); found != uploads.files.end())
      name = found->name;
    RS_ASSIGN_OR_RETURN(table, read_stored_file(name, call));
    tables[pin] = std::move(table);
  }
  return give_shipped_tables(tables, job);
}

StatusOr<TappableStage> find_stage(const std::vector<TappableStage>& stages, const std::string& word) {
  RS_CHECK(!stages.empty(), "a job has a source");
  std::string names;
  for (auto stage = stages.rbegin(); stage != stages.rend(); ++stage) {
    const bool is_in_branch = stage->name.find('/') != std::string::npos;
    if ((word.empty() && !is_in_branch) || word == stage->name || word == stage->name + ":1" ||
        word == std::to_string(stage->number()))
      return *stage;
    names = absl::StrCat(stage->name, names.empty() ? "" : ", ", names);
  }
  const auto ends_with_word = [&word](const TappableStage& stage) { return stage.name.ends_with("/" + word); };
  if (std::ranges::count_if(stages, ends_with_word) == 1) return *std::ranges::find_if(stages, ends_with_word);
  return make_error(ErrorId::kNoStage, "the job has no stage `" + word.substr(0, 100) + "`",
                    {{"stages", names},
                     {"next", absl::StrCat("use one of these names, or a number from 0 to ",
                                           std::ranges::max(stages, {}, &TappableStage::number).number(),
                                           "; later stages only write")}});
}
}  // namespace rs
