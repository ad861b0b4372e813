// The verb `sql`. It has no operator, because the command replaces it by the stages of its query (sql/compile.h).
#include "base/error.h"
#include "operators/descriptor.h"
#include "operators/parse_words.h"

namespace rs {
namespace {
constexpr const char* kQueryExample = "sql \"SELECT path, count(*) FROM input GROUP BY ALL\"";

StatusOr<std::vector<std::string>> check_query_words(VerbWords argv) {
  if (argv.size() != 2) return wrong_use("sql", "expected one query in quotes", kQueryExample);
  return std::vector<std::string>();
}

StatusOr<PlannedVerb> refuse_uncompiled_query(const VerbCall&, RowBuilder*) {
  return make_error(ErrorId::kVerbUse, "sql: only the commands compile a query, and only in a job's main pipeline",
                    {{"next", "use rainstorm run or rainstorm submit, or send the verbs that EXPLAIN prints"}});
}
}  // namespace

OperatorDescriptor describe_query() {
  return {.verbs = {{.name = "sql",
                     .type = VerbType::kQuery,
                     .example = {"sql", "SELECT count(*)"},
                     .columns = ColumnRule::kComputes,
                     .column_names = check_query_words,
                     .plan_rows = refuse_uncompiled_query}},
          .help = {{"sql \"QUERY\"", "runs a query on the rows, which are the table `input`\n(rainstorm help sql)"}}};
}
}  // namespace rs
