// Turns the statements of a script into relations without subqueries. Errors go to the PlanBuilder.
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "rows/expr/over.h"
#include "sql/bind/ends.h"
#include "sql/bind/scope.h"
#include "sql/compile.h"

namespace rs::sql {
// One result of a script.
struct Sink {
  RelationPtr relation = nullptr;
  // The name and the column of each value. It is empty if the rows of a source pass whole, whatever columns they have.
  std::vector<std::pair<std::string, ColumnId>> columns = {};
  std::optional<Table> whole_table = {};  // The columns that are known of such rows.
  SinkSpec spec = {};
  bool keeps_types = false;  // Its format tells numbers from text, as JSON does.
  bool has_schema = false;   // It also stores the types of the columns.
  uint32_t at = 0;           // The offset of the sink in the script, or else of its statement.

  bool is_stdout() const { return spec.is_stdout(); }
  std::string text() const;  // What follows `>` in the job. It is empty for plain standard output.
};

struct BoundScript {
  std::vector<Sink> sinks;  // Standard output can only be the last.
  bool explains = false, analyzes = false;
  std::vector<std::string> names, warnings;
  std::vector<DataType> tables = {};  // See JobQuery for these two.
  uint32_t parallelism = 0;
};

// Runs a finite query while the script is being bound. Its one column has an x and a text in hexadecimal digits, and
// the function returns those texts.
using RunQuery = std::function<StatusOr<std::vector<std::string>>(const Sink& result)>;

class Binder {
 public:
  // `pipe` is the job before the verb `sql`, which the script knows as the table `input`. It is null otherwise.
  Binder(std::string_view text, const Script& script, SourceAccess access, const JobSpec* pipe, RunQuery run_query,
         PlanBuilder* builder);
  BoundScript bind(bool prints_records, bool serves_views = false, bool stays_live = false);  // See CompileOptions.
  void take_optimized(const std::vector<RelationPtr>& roots, BoundScript* bound);             // One root for each sink.

 private:
  // A view, a declared table, or a query of WITH.
  struct Definition {
    std::string name;
    Table table;
    bool is_used = false;  // Further uses need columns of their own.
    uint32_t at = 0;
    bool is_served = false;                 // It is a materialized view, or a table with changes.
    std::vector<std::string> indexes = {};  // As in the setting index= of the sink view:.
  };
  // An element of a select list, after stars have been expanded.
  struct Item {
    std::string name;
    const Syntax* syntax = nullptr;  // It is null for a column of a star.
    Expr value = {};
    bool has_alias = false;
  };
  struct GroupKey {
    Expr value;  // On the rows before the aggregate.
    Expr column = {};
    const Syntax* syntax = nullptr;
  };
  // One SELECT while it is being bound. Subqueries are joined to `table.relation` as they are met.
  struct Block {
    Block* outer = nullptr;
    Table table = {};
    const Select* select = nullptr;
    std::vector<Item> items = {};
    std::set<const Syntax*> open_items = {};         // An alias is not visible within its own expression.
    std::map<const Syntax*, Expr> computed = {};     // The results of aggregates and window functions.
    std::map<std::string, Expr> random_values = {};  // By the number of the call.
    std::vector<GroupKey> keys = {};
    std::map<Expr, size_t> key_places = {};   // The first key with each value.
    std::optional<ColumnSet> ungrouped = {};  // The columns before the aggregate, once there is one.
    std::vector<Expr> window_bounds = {};     // Of a time window in GROUP BY.
    std::vector<Expr> correlated = {};        // The conditions on an enclosing query that filter() has yet to apply.
    const char* clause = "";                  // For errors.
    bool has_unnest = false;
    mutable NameIndex columns_by_name = {}, items_by_name = {};

    void add_key(GroupKey key);
    Table columns_like(const Syntax& name) const;  // Those of `table` that the name could refer to.
    std::vector<const Item*> items_named(const std::string& name) const;
  };
  // What the names in the arguments of a macro refer to.
  struct MacroCall {
    Block* block = nullptr;
    std::vector<NamedColumn> variables = {};
  };
  using GroupingSet = std::set<size_t>;  // Indexes into Block::keys.

  // These are defined in bind_live_settings.cc.
  void apply_live_settings(const std::vector<NamedValue>& options, LiveSettings* settings);
  void check_time_to_live(const Statement& view, const RelationPtr& rows);
  void warn_of_hints(std::string_view gap);

  // These are defined in bind_statement.cc.
  void statement(const Statement& statement);
  void define(const Statement& statement, Table table);
  void apply_setting(const Statement& statement);
  Table declared_table(const Statement& statement);
  Table source_of_table(const Statement& statement);
  Table written_source(const Statement& statement);
  Table table_names(uint32_t at);
  void add_sink(const Statement& statement);
  std::vector<std::pair<std::string, ColumnId>> result_columns(const Table& table, uint32_t at);
  void warn(const std::string& warning);
  Expr ordered_value(Expr value);  // Keys::collated(), with a warning if that order may not be the one that is meant.

  // These are defined in bind_views.cc.
  void add_index(const Statement& statement);
  void add_view_sinks(bool stays_live);

  // These are defined in bind_database.cc.
  Table stored_table(const std::string& schema, const Name& name);
  Expr parameter(const Syntax& tree);
  void infer_parameter_types(const Syntax& call, std::vector<Expr>* arguments);
  void fail_with_state(uint32_t at, const char* state, const std::string& message, const std::string& next);

  // These are defined in bind_query.cc.
  Table query(const Query& query, Block* outer);
  Table values(const Query& query, Block* outer);
  Table description(const Query& query);
  Table set_operation(const Query& query, Block* outer);
  Table ordered(Table table, const Query& query, Block* outer);
  RelationPtr sort_and_limit(RelationPtr rows, std::vector<SortKey> order, const Query& query);
  std::optional<uint64_t> row_count(const std::optional<Syntax>& count);
  Table renamed(Table table, const std::vector<Name>& columns);
  std::vector<NamedColumn> fixed_columns(const Table& table, uint32_t at);

  // These are defined in bind_select.cc.
  Table select(const Query& query, Block* outer);
  void filter(const Syntax& condition, const char* clause, Block* block);
  void list_items(Block* block);
  void expand_star(const SelectItem& star, Block* block);
  Expr item_value(const Item& item, Block* block);
  const Item* item_named_by(const Syntax& key, const Block& block, bool prefers_columns);
  std::vector<SortKey> sort_keys(const Query& query, Block* block);
  void keep_distinct(std::vector<SortKey>* order, Block* block);

  // These are defined in bind_from.cc.
  Table from(const TableReference& reference, Block* outer);
  Table source(const SourceString& string, uint32_t at);
  Table named_table(const Name& name);
  Table join(const TableReference& reference, Block* outer);
  std::vector<Expr> match_using(const TableReference& reference, const Table& left, const Table& right, Table* joined);
  std::vector<Expr> outer_join_conditions(const Syntax& condition, Table* left, Table* right, Block* both);
  void join_relations(const TableReference& reference, const Table& left, const Table& right,
                      std::vector<Expr> conditions, Table* joined);

  // These are defined in bind_table_function.cc.
  Table table_function(const TableReference& function, Block* outer);
  std::vector<NamedColumn> unnest_columns(const TableReference& function, Block* block);
  Table range(const TableReference& function, Block* outer);
  std::vector<Expr> time_window(const TableReference& function, Block* block);
  std::string window_length(const Syntax& length, int64_t* micros);

  // These are defined in bind_reader.cc and bind_copy.cc.
  Table reader(const TableReference& function, const std::string& format);
  SinkSpec copy_sink(const Statement& copy, Table* table);  // It may add a projection to the table.
  void make_alert(const Statement& alert, const Table& table, SinkSpec* sink);

  // These are defined in bind_expression.cc.
  Expr expression(const Syntax& tree, Block* block);  // Before grouping has been applied.
  Expr value(const Syntax& tree, Block* block);
  Expr condition(const Syntax& tree, Block* block);
  Expr constant(const Syntax& tree);
  Expr column(const Syntax& name, Block* block);
  std::optional<Expr> whole_row(const Syntax& name, Block* block);
  Expr unknown_column(const Syntax& name, Block* block);
  Expr call(const Syntax& tree, Block* block);
  Expr comparison(const std::string& sign, const std::vector<Expr>& left, const std::vector<Expr>& right, uint32_t at);
  std::vector<Expr> row_of(const Syntax& tree, Block* block);
  Expr regrouped(Expr value, const Block& block);
  Expr macro_part(const Syntax& tree, Block* block);
  Expr random_value(const Syntax& tree, Block* block);

  // This is defined in bind_any.cc.
  Expr quantified_list(const Syntax& tree, bool for_all, Block* block);

  // These are defined in bind_nested.cc.
  Expr list_argument(const Syntax& tree, Block* block);
  Expr lambda_call(const Syntax& tree, Block* block);
  Expr lambda_body(const Syntax& lambda, const std::vector<Expr>& values, bool is_condition, Block* block);
  Expr unnest(const Syntax& array, uint32_t at, Block* block);
  std::vector<Expr> unnest_together(const std::vector<Expr>& lists, uint32_t at, Block* block);
  void unnest_select_list(Block* block);
  bool list_members(const SelectItem& item, Block* block);

  // These are defined in bind_columns.cc.
  std::optional<Query> with_columns_expanded(const Query& query, const Table& table);
  std::vector<NamedColumn> chosen_columns(const Syntax& call, const Table& table);
  std::vector<SelectItem> expanded_item(const SelectItem& item, const Table& table);

  // These are defined in bind_reshaping.cc.
  Table pivot(const TableReference& reference, Block* outer);
  std::vector<SelectItem> pivot_conditions(const PivotKey& key, size_t number, Block* block);
  Table unpivot(const TableReference& reference, Block* outer);
  Table summary(const Query& query);

  // This is defined in bind_recursion.cc.
  std::optional<Table> recursion(const NamedQuery& named, Block* outer);  // Nothing unless it refers to itself.

  // These are defined in bind_subquery.cc.
  Table subquery(const Syntax& tree, Block* block, size_t columns);
  bool join_semi(const Syntax& condition, Block* block);
  std::vector<Expr> attach_calls(const RelationPtr& rows, std::vector<Call> calls, uint32_t at, Block* block);
  Expr scalar_subquery(const Syntax& tree, Block* block);
  Expr exists(const Syntax& tree, Block* block);
  Expr quantified(const std::string& sign, const Syntax& left, const Syntax& rows, bool for_all, Block* block);
  Expr membership(const Expr& wanted, const Table& rows, uint32_t at, Block* block);
  Expr row_membership(const std::vector<Expr>& equalities, const RelationPtr& rows, uint32_t at, Block* block);
  Expr holds_for_extremes(const Expr& test, bool is_negated, const RelationPtr& rows, uint32_t at, Block* block);
  void filter_before(const Relation& subquery, Block* block);

  // These are defined in bind_grouping.cc and bind_aggregate.cc.
  static std::vector<const Syntax*> calls_in(const Query& query, bool (*wanted)(const Syntax&));
  void group(const Query& query, Block* block);
  void add_dependent_keys(const Query& query, GroupingSet* set, Block* block);
  bool uses_aggregate_alias(const Syntax& tree, const Block& block);
  std::vector<GroupingSet> grouping_sets(const Syntax& element, Block* block);
  GroupingSet group_keys(const Syntax& element, Block* block);
  void aggregate_sets(const std::vector<GroupingSet>& sets, const std::vector<Call>& calls,
                      const std::vector<const Syntax*>& groupings, uint32_t at, Block* block);
  Expr aggregate_call(const Syntax& tree, std::vector<Call>* calls, Block* block);
  Expr filtered_call(Call call, const Relation& rows, std::vector<Call>* calls, uint32_t at);
  Expr add_call(Call call, DataType type, std::vector<Call>* calls);
  Expr quantile_call(Call call, const DataType& result_type, std::vector<Call>* calls, uint32_t at);
  Expr list_call(Call call, std::vector<Call>* calls, uint32_t at);
  Expr ordered_call(Call call, const DataType& type, std::vector<Call>* calls, uint32_t at);
  void measure_from_median(Call* call, uint32_t at, Block* block);
  Expr ranking_call(Call call, std::vector<Call>* calls, uint32_t at);
  Call call_with_arguments(const rows::CallClauses& clauses, Block* block);
  // The keys of an aggregate with DISTINCT must remain its argument.
  std::vector<SortKey> order_of(const std::vector<rows::OrderKey>& keys, Block* block, bool is_distinct = false);

  // These are defined in bind_over.cc.
  void window_functions(const Query& query, Block* block);
  rows::CallClauses with_named_window(const Syntax& tree, const Block& block);
  Expr window_call(Call call, Relation* over, uint32_t at);
  Frame bind_frame(const rows::Frame& frame, const DataType& order);

  const std::string_view text_;
  const Script& script_;
  const SourceAccess access_;
  const JobSpec* const pipe_;
  const RunQuery run_query_;
  PlanBuilder& builder_;
  std::set<std::vector<std::string>> typed_paths_;  // Every name and path in the script.
  std::map<SourceString, std::shared_ptr<const Source>> sources_;
  std::vector<Definition> definitions_;  // Later ones win.
  // The ids of all calls so far, by their arguments. Within one list of calls, the ids ascend.
  std::multimap<std::vector<Expr>, ColumnId> call_ids_;
  std::vector<NamedColumn> variables_;            // Of the enclosing lambdas. Later ones win.
  std::map<std::string, MacroCall> macro_calls_;  // Those whose bodies are being bound, by their numbers.
  std::string recursive_name_;                    // Of the query whose start rows are being bound.
  uint64_t random_calls_ = 0, most_rounds_ = 10'000;
  bool prints_records_ = false, serves_views_ = false;
  LiveSettings live_settings_;  // Those of SET so far.
  size_t depth_ = 0;            // Of expression(), which aliases can make deeper than the syntax.
  BoundScript result_;
};

bool is_aggregate_call(const Syntax& tree);                              // With any clauses but OVER.
std::string default_name(const Syntax& value, std::string_view script);  // Of an expression without an alias.
bool is_window_call(const Syntax& tree);
bool is_ranking_or_offset(std::string_view function);  // It exists only as a window function.
bool contains_call(const Syntax& tree, bool (*wanted)(const Syntax&));
// Checks the number of arguments, and returns the type of the result. The function has the name that the verbs use.
DataType aggregate_type(const Call& call, uint32_t at, PlanBuilder* builder);
// The verbs' first, last and list skip nulls. This builds those of SQL from them. `add` returns the result of a call.
Expr keeping_nulls(Call call, const std::function<Expr(Call)>& add, uint32_t at, PlanBuilder* builder);
// Gives the result of an aggregate or a window function the form that its type promises.
Expr finished_aggregate(const std::string& function, Expr result, PlanBuilder* builder);
}  // namespace rs::sql
