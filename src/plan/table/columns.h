// Follows the columns of a table through the stages of a job, and turns their names into positions.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "engine/verbs/verbs.h"
#include "plan/job.h"

namespace rs {
bool takes_columns(std::string_view verb);                  // Behind a table its words are names of columns.
std::vector<std::string> names_in_job(const JobSpec& job);  // Their words up to the first aggregate, without numbers.
std::string names_text(const std::vector<std::string>& names);  // For people; a long list is cut.

struct TableStages {
  std::optional<ReadRows> read;            // Comes before the first stage.
  std::vector<std::optional<Verb>> verbs;  // For each stage; none where parse_verb() says what it means.
  std::map<size_t, ReadRows> checks;       // Come behind the stages with these indexes.
  std::optional<WriteRows> write;          // Comes before a csv: sink,
  std::string header;                      // whose first line this is, with its line end.
  std::vector<std::string> notes;
};
// Errors: kNoColumn, kVerbUse, kBadSink. If the table was not looked at, the verbs come without their columns: such a
// plan serves to check the rest of a job, and is never run.
StatusOr<TableStages> resolve_columns(const JobSpec& job);
}  // namespace rs
