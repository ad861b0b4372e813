// Compiles one query on a database, which is the views of a running job. Such a query can read nothing else. Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/status.h"
#include "plan/job.h"
#include "plan/query.h"
#include "sql/parameter.h"

namespace rs::sql {
// Its rows are JSON objects.
struct StoredTable {
  std::string schema, name;
  std::vector<DataType> columns;
  uint64_t rows = 0;               // An estimate.
  std::vector<uint32_t> key = {};  // Places among the columns.
  bool has_rows = true;            // Otherwise the script only passes its rows on, and no query can read it.
};

struct DatabaseOptions {
  const std::vector<StoredTable>* tables = nullptr;  // A name without a schema is searched in public and pg_catalog.
  std::string_view definitions = {};                 // Statements that create macros and views. The query may use them.
  // A name that is no column, such as current_user, has its value from here.
  std::vector<std::pair<std::string, std::string>> constants = {};
  std::string time_zone = {};
  bool announces_postgres_types = false;  // Otherwise see sql/postgres/announced_types.h.
  QueryStart start = {};
  Parameters parameters = {};
  // The types of $1, $2 and so on, for parameters without a value. A missing one, or kNull, follows from the query.
  std::vector<DataType> parameter_types = {};
  // Each row of the query's tables has the value of $n as its member parameter_member(n), so that one job serves all
  // values. Otherwise a parameter without a value counts as null, and the result only describes the query.
  bool reads_parameters = false;
};
std::string parameter_member(size_t number);

// A condition that all rows meet which the query uses of one table.
struct ColumnTest {
  enum class Kind : uint8_t { kOneOf, kAtLeast, kAtMost };
  struct Operand {
    std::string constant = {};  // As put_typed() writes it.
    bool is_list = false;       // The parameter is a list of values.
    size_t parameter = 0;       // If it is not zero, the value is that of this parameter.
  };
  size_t column = 0;
  Kind kind = Kind::kOneOf;
  std::vector<Operand> operands = {};  // Only kOneOf has several.
};

// An end of the order of a column. Nulls are the greatest values.
struct OrderEnd {
  size_t column = 0;
  bool is_greatest = false, skips_nulls = false;
};

struct DatabaseQuery;
// A query with ORDER BY and LIMIT, or with only min() and max(), needs the rows at these ends. It has had enough of
// them if its result has `least_results` rows, and a value in `required_column`. Otherwise it needs more than `rows`.
struct NeededEnds {
  std::vector<OrderEnd> ends = {};
  uint64_t rows = 1, least_results = 0;
  std::optional<size_t> required_column = {};
  // If it is set, this query has no state, and gives the same result for rows that come from the end without ties.
  std::shared_ptr<const DatabaseQuery> for_sorted_rows = nullptr;
};

// The query needs only the rows whose value in this column is among the results of `values`. That query has one column
// and no state. Its source is a range, or the file of `other_read`. If it reaches its limit, all rows are needed.
struct JoinedKey {
  size_t column = 0;
  std::optional<size_t> other_read = {};
  std::shared_ptr<const DatabaseQuery> values = nullptr;
};

struct TableRead {
  size_t table = 0;  // Its place in DatabaseOptions::tables.
  std::vector<ColumnTest> tests = {};
  NeededEnds ends = {};
  std::vector<JoinedKey> joined_keys = {};
};

struct DatabaseQuery {
  // It writes JSON objects to standard output, with one member for each column. Each source is range: or a file whose
  // name is a place in `reads`.
  JobSpec job;
  std::vector<TableRead> reads = {};
  std::vector<DataType> columns = {};  // Their names may repeat.
  std::vector<DataType> parameter_types = {};
  // The caller skips `offset` rows of the job's result, and keeps `limit`.
  uint64_t offset = 0;
  std::optional<uint64_t> limit = {};
  bool is_reusable = true;  // It depends neither on DatabaseOptions::start nor on a parameter that it cannot read.
  // It reads a parameter elsewhere than in a comparison with a column of the same row. An outer join would make that
  // parameter null, and GROUP BY ALL a key, so the job is only right if it has one table and no state.
  bool needs_chain = false;
  std::string explanation = {};
};

// An error in the text has its offset there (rows/expr/caret.h).
StatusOr<DatabaseQuery> compile_database_query(std::string_view text, const DatabaseOptions& options);
// True if the query computes something else than it would in a script that has these settings, or is refused there. It
// may read the tables without rows.
bool differs_in_script(std::string_view text, DatabaseOptions options, std::string_view settings);
Status check_syntax(std::string_view text);  // The same for the errors that the parser finds by itself.
}  // namespace rs::sql
