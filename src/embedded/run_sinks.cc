#include "embedded/run_sinks.h"

#include <algorithm>
#include <utility>

#include "base/rules.h"
#include "embedded/new_layout.h"
#include "plan/stored/definition.h"
#include "plan/stored/identity.h"
#include "plan/stored/stored_plan.h"

namespace rs {
std::string RunSinks::identity_of(const JobSpec& job, uint32_t branch) const {
  return branch_ids(job, options_.working_directory).at(branch - 1);
}

const StateSink* RunSinks::find(const std::string& identity) const {
  for (const std::vector<StateSink>* sinks : {&std::as_const(record_.branches), &added_})
    if (const auto found = std::ranges::find(*sinks, identity, &StateSink::identity); found != sinks->end())
      return &*found;
  return nullptr;
}

std::vector<RunSite::Output> RunSinks::added_branches() const {
  std::vector<RunSite::Output> added = site_.outputs;
  std::erase_if(added, [this](const RunSite::Output& output) {
    return output.branch == 0 || find(identity_of(site_.job, output.branch));
  });
  return added;
}

Status RunSinks::resolve_branches(const JobSpec& job) {
  for (const RunSite::Output& output : added_branches()) {
    RS_ASSIGN_OR_RETURN(config, cluster_.resolve_sink(job, output.branch, &record_));
    added_.push_back({random_.next() | 1, identity_of(job, output.branch), site_.file_of(output), std::move(config)});
  }
  return Ok();
}

Status RunSinks::resolve_last(const JobSpec& job) {
  RS_ASSIGN_OR_RETURN(config, cluster_.resolve_sink(job, 0, &record_));
  record_.sink_config = std::move(config);
  return Ok();
}

std::map<uint32_t, ResolvedSink> RunSinks::resolved(const JobSpec& job) const {
  std::map<uint32_t, ResolvedSink> sinks = {{0, {.config = record_.sink_config}}};
  for (const uint32_t branch : job.sinks())
    if (const StateSink* known = branch == 0 ? nullptr : find(identity_of(job, branch)))
      sinks[branch] = {.config = known->config, .id = known->id};
  for (const RunSite::Output& output : site_.outputs)
    if (output.is_stream) sinks[output.branch].is_stream = true;  // Such a job has no state, so `job` is the site's.
  return sinks;
}

std::vector<StateSink> RunSinks::record_plan(Graph graph) {
  std::vector<StateSink> before = std::exchange(record_.branches, {});
  std::ranges::move(std::exchange(added_, {}), std::back_inserter(before));
  for (uint32_t task = 0; task < graph.tasks.size(); ++task) {
    const std::optional<SinkSpecPhysical>& spec = graph.tasks[task].sink;
    if (!spec || spec->refused) continue;
    const bool is_parquet_file = spec->mode != SinkMode::kToken && !spec->parquet.empty() && spec->partitioning.empty();
    const bool final_values = spec->mode == SinkMode::kFinal || is_parquet_file;
    const uint32_t log = log_of_sink(record_.layout, TaskId(task));
    if (spec->branch_id == 0) {
      record_.final_values = final_values;
      record_.sink_log = log;
      continue;
    }
    const auto known = std::ranges::find(before, spec->branch_id, &StateSink::id);
    RS_CHECK(known != before.end(), "each branch was resolved before it was planned");
    record_.branches.push_back({known->id, known->identity, known->path, known->config, final_values, log});
    before.erase(known);
  }
  graph.files.clear();  // The record has them.
  for (JoinedInput& input : graph.joined) input.files.clear();
  // The operators of the first release have options that no stored form holds.
  record_.plan = graph.rules().stores_plan ? encode_plan({std::move(graph), {}, definition()}) : "";
  return before;
}

void RunSinks::record_definition() {
  StatusOr<StoredPlan> stored = decode_plan(record_.plan);
  if (!stored.ok() || !stored->definition) return;
  stored->definition = definition();
  record_.plan = encode_plan(*std::move(stored));
}

std::shared_ptr<const JobSpec> RunSinks::definition() const {
  // Looking at the site has put the content of files into the stages, which the identity of the state records.
  JobSpec typed = options_.job;
  typed.revision = site_.job.revision;
  add_query_facts(query_facts_of(site_.job), &typed);
  return definition_of(typed, typed);
}
}  // namespace rs
