// A pipeline while stages are appended to it, and the names that its columns have there.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "operators/operands.h"
#include "plan/syntax/pipeline_tree.h"
#include "sql/algebra/plan_builder.h"
#include "sql/emit/wording.h"

namespace rs::sql {
// A column that `select` makes. It stands for the column `id` if it has one, and is otherwise used by its name.
struct Selected {
  Expr value;
  std::optional<ColumnId> id = {};
  std::string name = {};  // Pipeline::select() chooses it if it is empty.

  rows::Syntax column() const;  // Refers to it in the next stage.
};

// The names of the columns of one stage. They differ in more than case.
class TakenNames {
 public:
  explicit TakenNames(const std::vector<std::string>& names = {});
  void add(const std::string& name);
  std::string add_like(const std::string& wanted);  // Returns a new name that needs no quotes.

 private:
  std::set<std::string> names_;             // In lower case, as are the keys below.
  std::map<std::string, int> next_copies_;  // No lower number after the stem is free.
};

class Pipeline {
 public:
  Pipeline(PipelineTree tree, PlanBuilder* builder, const Wording* wording)
      : tree_(std::move(tree)), builder_(builder), wording_(wording) {}

  const PipelineTree& tree() const { return tree_; }
  void read_result(std::string name);  // The same rows now come from this result.
  // In these, `words` describe the stage in SQL.
  void add(std::string verb, Operands operands, uint32_t at, const std::string& words);
  void add(StageSpec stage, uint32_t at, const std::string& words);
  void link(StageSpec stage, Pipeline other, uint32_t at, const std::string& words);
  void write_result(std::string name, uint32_t at);  // Adds a tee.
  void set_sink(SinkSpec sink) { tree_.sink = std::move(sink); }
  void filter(const Expr& condition, uint32_t at);
  rows::Syntax syntax(const Expr& value) const;                                 // For the next stage.
  rows::Syntax syntax_of_pair(const Expr& value, const Pipeline& right) const;  // For a join as the next stage.
  void note_use(const std::string& name) { used_.insert(name); }                // By a stage that has no operands.
  const std::vector<std::string>& names() const { return names_; }              // Empty before the first `select`.

  std::vector<Selected> keep(const ColumnSet& columns) const;
  // Appends `select` unless the rows already have exactly these columns. New names avoid those in `taken`.
  void select(std::vector<Selected>* columns, uint32_t at, const std::vector<std::string>& taken = {});
  // Appends a value to a selection unless it has it, and returns its index.
  static size_t include(const Expr& value, std::vector<Selected>* columns);

  ColumnSet columns_named(const std::vector<std::string>& names) const;  // Those that are read without a conversion.
  void read_as(ColumnId id, rows::Syntax value);
  void alias(const std::vector<Output>& copies);     // Each value is a column. All others are forgotten.
  std::string add_column(ColumnId id);               // Returns the name of a column that the next stage adds.
  void reset(const std::vector<Selected>& columns);  // The last stage has left only these.
  void forget_names();                               // The last stage has added columns in front.
  void append_columns(const Pipeline& right);        // The last stage is a join.

 private:
  struct Label {
    std::string words;
    uint32_t at = 0;  // Zero if it has no place of its own.
  };
  StageOrigin origin_of(uint32_t at, const std::string& words) const;
  void label_results();

  PipelineTree tree_;
  PlanBuilder* builder_;
  const Wording* wording_;
  std::map<std::string, Label> labels_, added_labels_;  // By name: of the next stage's input, and of what it adds.
  mutable std::map<std::string, std::set<uint32_t>> places_;  // Where its expressions compute with each column.
  std::set<std::string> used_;                                // The columns that it reads, or its window does.
  std::map<ColumnId, rows::Syntax> values_;                   // How it reads each column.
  std::vector<std::string> names_;
  TakenNames taken_;  // The same names.
};
}  // namespace rs::sql
