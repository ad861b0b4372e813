// The verbs. Their usage and their text are those of their descriptors.
#include <algorithm>
#include <utility>

#include "cli/reference/reference.h"
#include "operators/registry.h"

namespace rs {
namespace {
using VerbExample = std::pair<std::string_view, std::string_view>;  // A row of VerbHelp::usage, and a job.
constexpr VerbExample kVerbExamples[] = {
    {"identity", "file:teams.csv | identity"},
    {"grep [OPTIONS] RE", "file:access.log | grep -i ABOUT"},
    {"replace A B", "file:teams.csv | replace / \"\""},
    {"replace -E RE B", "file:logins.log | limit 2 | replace -E \"[0-9]+$\" x"},
    {"cut OPTIONS", "file:teams.csv | cut -d , -f 2"},
    {"transform csv:1,3", "file:sales.csv | grep boots | transform csv:1,3"},
    {"where F=VALUE", "file:access.log | where 9=404"},
    {"where EXPR", "csv:sales.csv | where amount > 100 and city != \"Oslo\""},
    {"select A, B = EXPR", "csv:teams.csv | select team, name = upper(team)"},
    {"parse FORMAT", "file:nginx.log | parse combined | where status = 404 | select client, path"},
    {"set A = EXPR, ...", "csv:teams.csv | set letters = length(team)"},
    {"unnest COLUMN", "json:events.jsonl | where ms = 800 | unnest tags | select tags"},
    {"drop A, B", "csv:teams.csv | drop path"},
    {"rename NEW = OLD", "csv:teams.csv | rename owner = team > json:-"},
    {"pivot A using AGG", "csv:sales.csv | by city | pivot product using sum(amount) > csv:-"},
    {"unpivot A, B", "csv:teams.csv | limit 1 | unpivot path, team"},
    {"lookup TABLE on A", "json:events.jsonl | where ms = 800 | lookup csv:teams.csv on path | select path, team"},
    {"join SOURCE on a=b", "json:events.jsonl | join csv:teams.csv header=1 on path | by team | count | sort"},
    {"union SOURCE", "file:access.log | union file:nginx.log | stats count()"},
    {"tee (... > SINK)", "csv:sales.csv | tee (where city = \"Lima\" > csv:lima.csv) | count"},
    {"also (... > SINK)", "csv:sales.csv | also (csv:teams.csv header=1 > json:teams.jsonl) | count"},
    {"words", "file:logins.log | words | count | top 2"},
    {"by F,...", "file:access.log | by 9 | count | sort"},
    {"window SIZE ...", "json:events.jsonl | window 2m on ts | count"},
    {"expire DURATION", "json:events.jsonl | expire 1h | by level | count | sort"},
    {"count", "csv:sales.csv | by city | count | sort"},
    {"distinct", "csv:sales.csv | by product | distinct | sort"},
    {"sum|avg|min|max [F]", "file:access.log | by 9 | sum 10 | sort"},
    {"top N", "file:access.log | by 7 | count | top 2"},
    {"top N a, b asc", "csv:sales.csv | top 2 amount"},
    {"stats a=AGG, ...", "json:events.jsonl | stats n=count(), slowest=max(ms)"},
    {"dedup [a, b]", "csv:sales.csv | dedup city"},
    {"sort [OPTIONS]", "file:teams.csv | sort -r"},
    {"sort A [desc], ...", "csv:teams.csv | sort team desc"},
    {"limit N [offset M]", "csv:sales.csv | limit 1 offset 2"},
    {"recurse A = E, ...", "range:1 | select n = 1 | recurse n = n * 2, while(n < 8)"},
    {"sql \"QUERY\"", "csv:sales.csv | sql \"SELECT max(amount) FROM input\""},
};
}  // namespace

std::vector<ReferenceGroup> verb_reference() {
  ReferenceGroup group{.title = "Verbs", .entries = {}};
  for (const OperatorDescriptor& folder : operator_descriptors()) {
    for (const VerbHelp& row : folder.help) {
      const auto* const example = std::ranges::find(kVerbExamples, row.usage, &VerbExample::first);
      group.entries.push_back(
          {row.usage, std::string(row.text), example == std::end(kVerbExamples) ? "" : example->second});
    }
  }
  return {group};
}
}  // namespace rs
