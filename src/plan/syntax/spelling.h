// Tells the spellings that releases accept from those that need rows, and shows errors under the text of a stage.
#pragma once
#include <string>
#include <string_view>

#include "operators/descriptor.h"
#include "plan/job.h"

namespace rs {
// Decides how a verb with `reads_text` reads its stage, and sets the stage's argv, arguments and as_typed. `text`
// follows the verb. `has_words` says that stage->argv holds the words into which a release would have split it.
void read_arguments(const VerbDescriptor& verb, std::string_view text, bool has_words, StageSpec* stage);

StageSpec json_parsing_stage();  // The stage `builtin parse json`.

const VerbDescriptor* verb_of_stage(const StageSpec& stage);  // Null if a program does the stage.
VerbCall call_of(const StageSpec& stage);                     // It refers to the stage.
bool is_new_stage(const StageSpec& stage);                    // No release accepts it, whatever its input is.
bool is_new_on_lines(const StageSpec& stage);                 // No release accepts it after plain lines.
bool counts_lines(const StageSpec& stage);  // It is an aggregate without arguments, whose key is the line by default.
bool is_revised_verb(const StageSpec& stage);  // Jobs of revision 0, and the nodes that need those, lack its verb.

// A stored job may have run a program whose name has since become that of a verb. After its text has been parsed again,
// this turns each such stage back into the program. It asks only about the stages that could be either.
void keep_programs(JobSpec* job, const std::function<bool(size_t index)>& was_program);

std::string text_without_pipeline(const StageSpec& stage);  // Without its second input or its branch.

// Adds the job's text, or its script, and a caret to an error of this stage. See VerbDescriptor::plan_rows for where it
// points.
Status at_stage(const JobSpec& job, const StageSpec& stage, const Status& error);
}  // namespace rs
