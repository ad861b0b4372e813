// The record of a job that began under an earlier release, or beside one of its nodes, has only a text, which is cut.
#pragma once
#include <string>

#include "base/definition_facts.h"
#include "plan/job.h"

namespace rs {
// Returns an empty job if the text was cut so that it cannot be read.
JobSpec job_of_recorded_text(const std::string& text);
// They have no digest if the text was cut.
DefinitionFacts facts_of_recorded_text(const std::string& text);
// Spacing and quoting do not count. A text that was cut is compared as far as it goes.
bool matches_recorded_text(const std::string& text, const JobSpec& typed);
}  // namespace rs
