#include "serve/plan_cache.h"

#include <algorithm>
#include <set>
#include <utility>

#include "serve/parameters.h"
#include "sql/dialect.h"

namespace rs::serve {
namespace {
constexpr size_t kMostCachedQueries = 100, kLongestCachedBytes = 8u << 10;

std::vector<DataType> plan_types(const std::vector<WireType>& types) {
  std::vector<DataType> all;
  all.reserve(types.size());
  for (const WireType& type : types) all.push_back(type.data_type());
  return all;
}

bool has_parameter(const sql::ColumnTest& test) {
  return std::ranges::any_of(test.operands, [](const auto& operand) { return operand.parameter > 0; });
}

// Constants save more in a long scan than a kept plan does. So a parameter must choose the rows of a view by its key or
// an index, and each other view must be narrowed down too.
bool seeks_by_parameters(const sql::DatabaseQuery& query, const Catalog& catalog) {
  const bool has_few = query.parameter_types.size() <= 3;  // A range may have many rows, and each carries them all.
  bool seeks = false;
  for (const sql::TableRead& read : query.reads) {
    if (read.table >= catalog.views.size() || (read.tests.empty() && read.joined_keys.empty())) return false;
    const views::Definition& view = catalog.views[read.table];
    std::set<size_t> leading = {view.order()[0]};
    for (const views::Index& index : view.indexes) leading.insert(index.columns.at(0));
    for (const sql::ColumnTest& test : read.tests)
      seeks |= has_parameter(test) && leading.contains(test.column) &&
               (test.kind == sql::ColumnTest::Kind::kOneOf || has_few);
  }
  return seeks;
}

// A parameter means the same as a constant if it is compared directly with a column of its own sort.
bool compares_all_with_columns(const sql::DatabaseQuery& query, const Catalog& catalog) {
  using enum DataType::Kind;
  std::set<size_t> compared;
  for (const sql::TableRead& read : query.reads) {
    for (const sql::ColumnTest& test : read.tests) {
      const DataType& column = catalog.tables[read.table].columns[test.column];
      for (const sql::ColumnTest::Operand& operand : test.operands) {
        if (operand.parameter == 0 || operand.is_list) continue;
        const DataType& type = query.parameter_types.at(operand.parameter - 1);
        const bool is_quoted = type.kind == kText || type.kind == kUuid || type.kind == kTimestampUtc;
        if (type.kind == kInt64 ? column.is_number()
                                : is_quoted && type.kind == column.kind && !sql::is_padded_text(column))
          compared.insert(operand.parameter);
      }
    }
  }
  return compared.size() == query.parameter_types.size();
}
}  // namespace

// The entry lasts until the next call.
PlanCache::Entry& PlanCache::entry_for(const std::string& text, const std::vector<WireType>& types, Purpose purpose) {
  if (std::exchange(catalog_, database_.catalog().version) != database_.catalog().version) entries_.clear();
  if (text.size() > kLongestCachedBytes) return unkept_;
  std::vector<uint32_t> oids;
  oids.reserve(types.size());
  for (const WireType& type : types) oids.push_back(type.element == nullptr ? 0 : type.oid());
  Entry& entry = entries_[{text, std::move(oids), purpose, settings_.version()}];
  ++entry.uses;
  entry.last_use = ++uses_;
  if (entries_.size() > kMostCachedQueries)
    entries_.erase(std::ranges::min_element(entries_, {}, [](const auto& each) { return each.second.last_use; }));
  return entry;
}

void PlanCache::keep(const CompiledQuery& query, Entry* entry) {
  if (entry->uses > 1) entry->query = query;
}

StatusOr<CompiledQuery> PlanCache::compile(const std::string& text, const std::vector<WireType>& types, bool runs_now) {
  RS_RETURN_IF_ERROR(database_.refresh());
  const std::optional<QueryShape> shape =
      types.empty() && text.size() <= kLongestCachedBytes ? shape_of(text) : std::nullopt;
  if (std::optional<CompiledQuery> shared = shape ? plan_of_shape(*shape) : std::nullopt) return *std::move(shared);
  Entry& entry = entry_for(text, types, Purpose::kAsWritten);
  if (entry.query && (entry.query->plan || !runs_now)) return *entry.query;
  RS_ASSIGN_OR_RETURN(query, compile_query(database_, settings_, text, {.parameter_types = plan_types(types)}));
  CompiledQuery compiled{query.columns, query.parameter_types};
  const bool is_reusable = query.is_reusable;
  keep(compiled, &entry);
  if (!compiled.parameter_types.empty() || !(is_reusable || runs_now)) return compiled;
  RS_ASSIGN_OR_RETURN(plan, QueryPlan::of(std::move(query), database_.catalog()));
  compiled.plan = std::move(plan);
  if (is_reusable) keep(compiled, &entry);
  return compiled;
}

std::shared_ptr<QueryPlan> PlanCache::plan_for_all_values(const std::string& text, const std::vector<WireType>& types) {
  if (!database_.refresh().ok()) return nullptr;
  Entry& entry = entry_for(text, types, Purpose::kAllValues);
  if (entry.query) return entry.query->plan;
  std::shared_ptr<QueryPlan> plan = compile_for_all_values(text, types);
  keep({.plan = plan}, &entry);
  return plan;
}

std::shared_ptr<QueryPlan> PlanCache::compile_for_all_values(const std::string& text,
                                                             const std::vector<WireType>& types) {
  if (std::ranges::count(types, nullptr, &WireType::element) > 0) return nullptr;
  StatusOr<sql::DatabaseQuery> query =
      compile_query(database_, settings_, text, {.parameter_types = plan_types(types), .reads_parameters = true});
  if (!query.ok() || !query->is_reusable || query->parameter_types.size() != types.size() ||
      query->job.source.is_generated())
    return nullptr;
  std::shared_ptr<QueryPlan> plan = QueryPlan::of(*std::move(query), database_.catalog()).value_or(nullptr);
  if (!plan || plan->is_chain()) return plan;
  return !plan->query().needs_chain && seeks_by_parameters(plan->query(), database_.catalog()) ? plan : nullptr;
}

// A quoted constant has no type in `types`, and gets it from the query, as it does in PostgreSQL.
CompiledQuery PlanCache::compile_shape(const std::string& text, std::vector<WireType> types) {
  const StatusOr<sql::DatabaseQuery> described =
      compile_query(database_, settings_, text, {.parameter_types = plan_types(types)});
  if (!described.ok() || described->parameter_types.size() != types.size()) return {};
  for (size_t i = 0; i < types.size(); ++i) {
    if (types[i].element != nullptr) continue;
    if (described->parameter_types[i].is_number()) return {};
    types[i] = wire_type_of(described->parameter_types[i]);
  }
  std::shared_ptr<QueryPlan> plan = compile_for_all_values(text, types);
  if (!plan || !seeks_by_parameters(plan->query(), database_.catalog()) ||
      !compares_all_with_columns(plan->query(), database_.catalog()))
    return {};
  return {plan->query().columns, plan->query().parameter_types, plan};
}

// A shape is compiled at its second use, so that a single query does not pay for it.
std::optional<CompiledQuery> PlanCache::plan_of_shape(const QueryShape& shape) {
  const WireType bigint = wire_type_of(DataType{DataType::Kind::kInt64});
  std::vector<WireType> types;
  types.reserve(shape.constants.size());
  for (const QueryShape::Constant& constant : shape.constants)
    types.push_back(constant.is_integer ? bigint : WireType());
  Entry& entry = entry_for(shape.text, types, Purpose::kShape);
  if (!entry.query && entry.uses > 1) entry.query = compile_shape(shape.text, std::move(types));
  if (!entry.query || !entry.query->plan) return std::nullopt;
  CompiledQuery shared{.columns = entry.query->columns, .plan = entry.query->plan};
  for (size_t i = 0; i < shape.constants.size(); ++i) {
    std::optional<std::string> json = json_of_parameter({entry.query->parameter_types[i], shape.constants[i].text});
    if (!json) return std::nullopt;
    shared.constants.push_back(*std::move(json));
  }
  return shared;
}
}  // namespace rs::serve
