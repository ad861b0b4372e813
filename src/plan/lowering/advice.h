// What the planner tells the user when a stage cannot run as it is written.
#pragma once
#include <string>
#include <vector>

#include "base/status.h"
#include "plan/job.h"
#include "plan/logical_plan.h"

namespace rs {
const char* bounded_input_advice(const JobSpec& job);  // How to turn its unbounded source into one that ends.
const char* final_result_advice(const JobSpec& job);   // How to get final values instead of changes.
// How to give a program all of its input, if only a state or a cluster is in the way.
std::string one_process_advice(const JobSpec& job, const std::string& program, bool on_cluster);
std::string needs_end(const JobSpec& job, const std::string& verb);
// Refuses a job in which rows that replace earlier ones have lost their weights before they meet weighted ones.
Status check_weights_are_kept(const JobSpec& job, const LogicalPlan& plan);
// Warns of each `where` after which a sink that cannot delete rows may keep a result that no longer passes.
void warn_of_stale_results(const LogicalPlan& plan, std::vector<std::string>* notes);
// Warns of each program that seems to combine lines of which later ones replace earlier ones.
void warn_of_combined_updates(const JobSpec& job, const LogicalPlan& plan, std::vector<std::string>* notes);
// Warns of each sum, avg, min or max of plain lines that has no `by`, and so takes the whole line as its key.
void warn_of_lines_as_keys(const LogicalPlan& plan, std::vector<std::string>* notes);
// Warns of each view whose versions the job reads, since a view does not say when it has deleted a row.
void warn_of_untimed_deletions(const JobSpec& job, std::vector<std::string>* notes);
void warn_of_results(const JobSpec& job, const LogicalPlan& plan, std::vector<std::string>* notes);  // All of these.
// The error for a stage that cannot follow `updating`, whose rows replace earlier ones.
Status refuse_updates(const JobSpec& job, const std::string& updating, const StageSpec& stage);
// The error for a join that must know all rows of its second input. `waits_for_right` is that of JoinFacts.
Status refuse_endless_right_input(const JobSpec& job, const StageSpec& stage, bool waits_for_right);
// The error for a range of tasks on a stage that must keep the order of its rows.
Status cannot_rescale(const JobSpec& job, const StageSpec& stage);
// What may have been meant if this program does not exist, or nothing. The parser cannot know which programs there are,
// so a mistyped verb or a bare path is noticed only at the start.
std::string meant_instead(const std::vector<std::string>& argv, bool follows_stdin);
}  // namespace rs
