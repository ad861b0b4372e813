#include "control/released/recorded_text.h"

#include "control/job_record.h"
#include "plan/definition_facts.h"
#include "plan/syntax/job_text.h"
#include "plan/syntax/spelling.h"

namespace rs {
JobSpec job_of_recorded_text(const std::string& text) { return parse_job(text).value_or(JobSpec()); }

DefinitionFacts facts_of_recorded_text(const std::string& text) {
  const StatusOr<JobSpec> job = parse_job(text);
  DefinitionFacts facts = job.ok() ? facts_of_definition(*job) : DefinitionFacts();
  if (text.size() >= kMostRecordText) facts.digest = 0;
  return facts;
}

// An earlier release stored `limit` for what is now written `exec limit`.
bool matches_recorded_text(const std::string& text, const JobSpec& typed) {
  if (text.size() >= kMostRecordText) return typed.text.starts_with(text);
  StatusOr<JobSpec> old = parse_job(text);
  if (!old.ok() || old->stages.size() != typed.stages.size()) return text == typed.text;
  keep_programs(&*old, [&](size_t index) {
    return is_revised_verb(old->stages[index]) && typed.stages[index].kind == StageSpec::Kind::kProgram;
  });
  return text == typed.text || one_line(*old) == one_line(typed);
}
}  // namespace rs
