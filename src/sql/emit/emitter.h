// Turns a lowered plan into the stages of a job, with only the columns that its results need.
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sql/bind/binder.h"
#include "sql/emit/partial_planner.h"
#include "sql/emit/pipeline.h"
#include "sql/emit/stated_times.h"

namespace rs::sql {
class Emitter {
 public:
  // What standard output does with rows that change: it refuses them, lets later ones replace earlier ones, or shows
  // the current ones.
  enum class StandardOutput : uint8_t { kRows, kUpdates, kTerminal };

  // The names of shared results begin with `prefix`.
  Emitter(const BoundScript& bound, std::string prefix, StandardOutput output,
          std::shared_ptr<const QueryScript> script, uint32_t revision, PlanBuilder* builder);
  Pipeline job();
  const Status& planner_error() const { return planner_.error(); }  // If there is one, the job must not be used.
  // The plan as a tree. Call it after job().
  std::string explanation() const;
  std::vector<DisplayKey> display_order() const;                                         // Call it after job().
  const std::vector<std::string>& warnings() const { return warnings_; }                 // The same.
  bool reads(const std::string& source) const { return source_uses_.contains(source); }  // See Source::job.

 private:
  // These are defined in emit.cc.
  void find_needed_columns(const std::vector<RelationPtr>& roots);
  const ColumnSet& needed(const Relation& relation) const { return needed_.at(&relation); }
  void narrow(const Relation& relation, Pipeline* rows);
  Pipeline result(const Sink& sink);
  Expr result_value(Expr value, const Sink& sink) const;
  void read_column(ColumnId id, const rows::Syntax& column, const Source& source, Pipeline* rows) const;
  Pipeline emit(const RelationPtr& relation);
  const Flow& flow_of(const RelationPtr& relation, const Pipeline& rows);  // `rows` are those that emit() has returned.
  bool changes(const Relation& relation) const;  // It is false until flow_of() has been asked.
  Pipeline emit_once(const Relation& relation);
  std::string share(Pipeline* rows, uint32_t at);
  Pipeline scan(const Relation& relation);
  Pipeline project(const Relation& relation);
  Pipeline recursion(const Relation& relation);
  Pipeline unite(const Relation& relation);
  void unnest(const Relation& relation, Pipeline* rows);

  // These are defined in emit_groups.cc.
  Pipeline aggregate(const Relation& relation);
  Pipeline top(const Relation& relation);
  void open_window(const Relation& windows, const Selected* time, Pipeline* rows);
  void add_key(const std::vector<size_t>& keys, const std::vector<Selected>& columns, const Relation& relation,
               Pipeline* rows) const;
  void sort_by_event_time(const Relation& relation, Pipeline* rows);
  void sort(const Relation& relation, Pipeline* rows);
  void over(const Relation& relation, Pipeline* rows);
  std::optional<int64_t> declared_delay(const Expr& time) const;

  // These are defined in emit_join.cc.
  struct TimeBound {
    Expr left, right;
    int64_t within_micros = 0;
    std::optional<int64_t> delay_micros = {};
  };
  using TimeTest = std::function<bool(const Expr& left, const Expr& right)>;
  Pipeline join(const Relation& relation);
  void bound_state(const Relation& join, const std::optional<TimeBound>& bound, bool waits, JoinArguments* operands);
  std::string join_words(const Relation& join) const;
  Expr join_key(const Expr& value) const;
  ColumnSet convert_keys(const Relation& join, JoinConditions* split) const;  // Returns the columns that it converts.
  std::optional<TimeBound> time_bound(const Relation& join, const Flow& left, const Flow& right, JoinConditions* split);
  std::optional<TimeBound> bound_between(const Relation& join, const TimeTest& have_watermarks,
                                         JoinConditions* split) const;
  std::pair<Expr, Expr> key_of_cross_join(const Relation& join, Pipeline* left, Pipeline* right);

  // These are defined in emit_lookup.cc.
  struct FilteredScan {
    Scan scan;
    std::vector<Expr> conditions = {};  // They use the columns of `of_conditions`.
    Scan of_conditions = {};
  };
  std::optional<FilteredScan> as_scan(const Relation& relation) const;
  bool is_read_twice(const Relation& relation) const;  // Its two consumers each read it, instead of sharing its rows.
  bool suits_lookup(const Relation& join, const Source& table) const;
  std::optional<std::vector<std::string>> lookup_options(const FilteredScan& table, const ColumnSet& added) const;
  std::optional<Pipeline> lookup(const Relation& join);  // Nothing if the join needs the verb `join`.

  // These are defined in emit_bounded.cc.
  Pipeline temporal_join(const Relation& relation);
  Pipeline dedup(const Relation& relation);
  std::optional<int64_t> time_to_live(const Relation& relation) const;
  std::optional<int64_t> idle_timeout(const Relation& relation) const;
  void add_expiry(const Relation& relation, Pipeline* rows);
  bool is_expiring(const Relation& relation) const;
  // Describes the state for EXPLAIN, and warns if a time to live is set. `reason` names the kind of stage.
  void note_unbounded_state(const Relation& relation, const std::string& state, const char* reason);
  void warn_of_unbounded_state(const Relation& relation, const char* reason);  // Only the second of these.

  // These are defined in emit_changes.cc.
  bool only_replaces_and_expires(const Relation& relation) const;
  SinkSpec sink_of_changes(const Sink& sink);

  // This is defined in explain.cc.
  void explain(const Relation& relation, size_t depth, std::map<const Relation*, size_t>* shown,
               std::string* text) const;

  const std::vector<Sink>& sinks_;
  const std::string prefix_;
  const StandardOutput output_;
  PlanBuilder& builder_;
  const Wording wording_;
  const bool explains_;
  PartialPlanner planner_;
  std::map<const Relation*, int> consumers_;
  std::map<const Relation*, ColumnSet> needed_;
  std::set<const Relation*> whole_;  // Their rows keep all columns of the source.
  std::map<const Relation*, Flow> flows_;
  JoinTimes join_times_;
  std::map<std::string, int> source_uses_;
  std::map<std::string, std::string> shared_sources_;
  std::map<const Relation*, Pipeline> shared_;
  size_t results_ = 0, lookup_bytes_ = 0;
  const Relation* other_sinks_after_ = nullptr;
  std::map<const Relation*, std::string> states_;  // What each keeps, for EXPLAIN.
  std::set<const Relation*> expiring_;             // Their keys have a time to live.
  std::set<const Relation*> joined_;               // Their rows reach a join or a served view.
  std::set<const Relation*> last_steps_;           // Their rows reach a sink in the same order.
  std::vector<std::string> warnings_;
};
}  // namespace rs::sql
