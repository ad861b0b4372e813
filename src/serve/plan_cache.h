// The plans of the queries that one connection repeats, whether it prepares them or not. It belongs to one thread.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "serve/query_plan.h"
#include "serve/query_shape.h"
#include "serve/types.h"

namespace rs::serve {
struct CompiledQuery {
  std::vector<DataType> columns = {}, parameter_types = {};
  // It is null if the query must be compiled for each run, or with the values of its parameters.
  std::shared_ptr<QueryPlan> plan = nullptr;
  std::vector<std::string> constants = {};  // The plan reads these constants of the query as parameters. They are JSON.
};

// The database and the settings must outlive it. All results are for their current versions.
class PlanCache {
 public:
  PlanCache(Database* database, const Settings* settings) : database_(*database), settings_(*settings) {}

  // Finds the columns, and the types of those parameters that have none in `types`. Only a query without parameters
  // gets a plan. With `runs_now`, it also gets one that depends on the time, and so must not be kept.
  StatusOr<CompiledQuery> compile(const std::string& text, const std::vector<WireType>& types, bool runs_now = false);
  // Returns a plan that serves all values of the parameters. It is null if the query needs a value where a parameter
  // stands, such as a pattern.
  std::shared_ptr<QueryPlan> plan_for_all_values(const std::string& text, const std::vector<WireType>& types);

 private:
  enum class Purpose : uint8_t { kAsWritten, kAllValues, kShape };
  // The last member is the version of the settings.
  using Key = std::tuple<std::string, std::vector<uint32_t>, Purpose, uint64_t>;
  struct Entry {
    uint64_t uses = 0, last_use = 0;
    std::optional<CompiledQuery> query = {};  // It is kept from the second use on.
  };

  Entry& entry_for(const std::string& text, const std::vector<WireType>& types, Purpose purpose);
  static void keep(const CompiledQuery& query, Entry* entry);
  std::shared_ptr<QueryPlan> compile_for_all_values(const std::string& text, const std::vector<WireType>& types);
  CompiledQuery compile_shape(const std::string& text, std::vector<WireType> types);
  std::optional<CompiledQuery> plan_of_shape(const QueryShape& shape);

  Database& database_;
  const Settings& settings_;
  std::map<Key, Entry> entries_;
  Entry unkept_;  // It stands in for the entry of a long text.
  uint64_t catalog_ = 0, uses_ = 0;
};
}  // namespace rs::serve
