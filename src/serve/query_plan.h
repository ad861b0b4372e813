// A compiled query, and how it runs. A plan without state runs its chain on the rows as it finds them. Any other plan
// is a finite job over copies of those rows (docs/internals/design/served-views.md#connections-and-queries).
#pragma once
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "engine/task/chunk_router.h"
#include "plan/plan.h"
#include "serve/database.h"
#include "serve/result_rows.h"
#include "serve/table_reader.h"
#include "sql/database.h"

namespace rs::serve {
// Of `options`, the caller sets the members about parameters, and may add a table to those of the catalog.
StatusOr<sql::DatabaseQuery> compile_query(Database& database, const Settings& settings, std::string_view text,
                                           sql::DatabaseOptions options = {});

// True if CREATE would give the query another meaning than it has in this session.
bool differs_in_script(Database& database, const Settings& settings, std::string_view text);

class QueryPlan final : Emitter {
 public:
  static StatusOr<std::unique_ptr<QueryPlan>> of(sql::DatabaseQuery query, const Catalog& catalog);

  const sql::DatabaseQuery& query() const { return query_; }
  bool is_chain() const { return chain_.has_value(); }
  std::vector<std::string> explanation(const Catalog& catalog) const;

  // Reads all views at one epoch. For a query that reads its parameters, they are given as JSON.
  StatusOr<std::unique_ptr<SpooledRows>> run(Database* database, const Settings& settings,
                                             std::span<const std::string> parameters = {});

 private:
  explicit QueryPlan(sql::DatabaseQuery query) : query_(std::move(query)) {}
  Status emit(const Batch& batch) override;
  Status feed(const Database& database, std::string_view lines);
  bool has_enough() const { return query_.limit && rows_ >= query_.offset + *query_.limit; }
  StatusOr<Spool> run_chain(Database* database, TableReader* reader);
  Status feed_range(const Database& database);
  Status feed_copy(const Database& database, const Spool& copy);
  std::optional<Spool> run_part(Database* database, const sql::DatabaseQuery& part, const Spool* copy);
  std::optional<sql::ColumnTest> find_keys(Database* database, const sql::JoinedKey& key, const Spool* other);
  StatusOr<std::unique_ptr<SpooledRows>> run_on_copies(Database* database, TableReader* reader);
  StatusOr<Spool> run_job(Database* database, std::vector<Spool> inputs, uint64_t saved_bytes) const;

  const sql::DatabaseQuery query_;
  uint64_t catalog_ = 0;  // The version for which it was compiled.
  UsedColumns used_;
  JobPlan job_;                                                            // Its files have no sizes yet.
  std::map<const sql::DatabaseQuery*, std::unique_ptr<QueryPlan>> parts_;  // Each is planned at its first use.
  std::optional<Chain> chain_;
  std::optional<Spool> output_;  // While the chain runs.
  uint64_t rows_ = 0;            // Of that output.
};

}  // namespace rs::serve
