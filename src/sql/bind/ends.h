// The strings after FROM and TO.
#pragma once
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "sql/algebra/relation.h"
#include "sql/compile.h"

namespace rs::sql {
// Unless `is_job` is set, a path gets the format of its extension. Errors are those of the job's parser, of `inspect`
// and of its binder. `primary_key` becomes the key= of a source with changes=.
StatusOr<Source> describe_source(const std::string& text, bool is_job, const std::vector<std::string>& primary_key,
                                 const InspectSource& inspect);
// Returns the source for DuckDB's read_csv(path) and its kin, or nothing for any other function.
std::string source_of_reader(const std::string& function, const std::string& path);
// Returns what follows `>` in a job. `options` are those of COPY.
StatusOr<std::string> sink_text(const std::string& text, const std::vector<std::pair<Name, std::string>>& options);
}  // namespace rs::sql
