#include "embedded/run_programs.h"

#include <algorithm>

#include "base/check.h"
#include "engine/program/program_error.h"
#include "io/real/find_program.h"
#include "io/surroundings.h"

namespace rs {
namespace {
// True if sort or an aggregate holds the result back until the input ends.
bool answers_at_the_end(const JobPlan& plan) {
  for (const Graph& segment : plan.segments) {
    for (const TaskSpec& task : segment.tasks) {
      if (task.fold && !task.emit_changes && !(segment.has_watermarks && task.fold->traits().passes_rows)) return true;
    }
  }
  return std::any_of(plan.programs.begin(), plan.programs.end(), [](const auto& program) { return program.spills; });
}
}  // namespace

std::vector<ProgramSpec> all_programs(const JobPlan& plan) {
  std::vector<ProgramSpec> programs = plan.programs;
  for (const Graph& segment : plan.segments) {
    for (const TaskSpec& task : segment.tasks) {
      if (task.program && begins_group(task)) programs.push_back(*task.program);
    }
  }
  return programs;
}

Status check_programs_exist(const JobPlan& plan) {
  for (const ProgramSpec& program : all_programs(plan)) {
    const Status found = io::find_program(program.argv[0]).status();
    if (!found.ok()) return program_not_started(program, found);
  }
  return Ok();
}

void set_up_live_programs(const RunOptions& options, const RunSite& site, const JobPlan& plan, EmbeddedWorld* world) {
  if (site.writes_files() && !options.state) return;  // A file must not be published with a part of its rows.
  const bool delivers = site.job.any_sink(&SinkSpec::on_cluster) && !options.state;
  const bool streams_out = site.outputs.back().is_stream || delivers;
  if (delivers) world->signal_ends_input = true;  // What was read is delivered.
  const bool follows = site.job.unbounded(), paced = options.rate > 0;
  const bool piped = site.job.reads_stdin() && !io::stdin_file();
  // Without a state, the rows of the open windows would otherwise be lost.
  if (streams_out && !options.state && (follows || piped) && plan.segments[0].has_watermarks)
    world->signal_ends_input = true;
  if (!streams_out || all_programs(plan).empty()) return;
  if (!follows && (!(paced || piped) || answers_at_the_end(plan))) return;
  RS_CHECK(!options.state, "a signal must not end the input of a job that can be resumed");
  world->signal_ends_input = true;
  if (plan.programs.empty()) return;
  const bool watched = io::look_around().value_or(io::Surroundings{}).stdout_is_terminal;
  world->line_by_line = follows || paced || watched || !io::stdin_comes_in_bulk();
}
}  // namespace rs
