// Runs the queries that compute the rows of writes, so that these have the casts and the functions of all queries. It
// belongs to one connection.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "serve/plan_cache.h"
#include "serve/writes/writable_table.h"

namespace rs::serve {
constexpr char kInputTable[] = "rainstorm_input";

// The rows of the table kInputTable, which only one query sees.
struct InputRows {
  std::vector<DataType> columns;
  std::string lines = {};
  size_t count = 0;

  Status add(std::span<const rows::Value> values);  // Errors: kQueryLimit.
};

struct QueryParameters {
  std::vector<WireType> types = {};
  std::vector<sql::Parameter> values = {};
};

struct QueryRows {
  std::vector<DataType> columns;
  std::unique_ptr<SpooledRows> rows;
  Status for_each(const std::function<Status(std::vector<rows::Value>& values)>& take) const;
};

// The database, the settings and the plans must outlive it.
class WriteQueries {
 public:
  WriteQueries(Database* database, const Settings* settings, PlanCache* plans)
      : database_(*database), settings_(*settings), plans_(*plans) {}

  const Settings& settings() const { return settings_; }
  // Returns the table of the current catalog, if this session may write it. `verb` is for the error.
  StatusOr<std::shared_ptr<WritableTable>> table(const std::string& name, const char* verb);

  // `input` may be null in both.
  StatusOr<sql::DatabaseQuery> describe(const std::string& text, const InputRows* input,
                                        const std::vector<WireType>& types);
  StatusOr<QueryRows> run(const std::string& text, const InputRows* input, const QueryParameters& parameters);

 private:
  StatusOr<CompiledQuery> plan(const std::string& text, const InputRows* input, const QueryParameters& parameters);

  Database& database_;
  const Settings& settings_;
  PlanCache& plans_;
  std::optional<uint64_t> catalog_;  // The version to which the following members belong.
  WritableTables tables_;
  std::map<std::tuple<std::string, std::vector<DataType>, uint64_t>, std::shared_ptr<QueryPlan>> input_plans_;
};

std::vector<size_t> parameters_in(std::string_view text);  // Their numbers, from 1.
}  // namespace rs::serve
