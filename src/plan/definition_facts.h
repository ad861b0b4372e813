// Derives the facts that the record of a job keeps.
#pragma once
#include "base/definition_facts.h"
#include "plan/job.h"

namespace rs {
DefinitionFacts facts_of_definition(const JobSpec& typed);
bool reads_changes(const JobSpec& job);  // True if one of its sources can delete rows.
}  // namespace rs
