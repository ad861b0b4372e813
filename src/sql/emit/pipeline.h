// The text of a pipeline while stages are appended to it, and the names that its columns have there.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// A column that `select` makes. It stands for the column `id` if it has one, and is otherwise used by its name.
struct Selected {
  Expr value;
  std::optional<ColumnId> id = {};
  std::string name = {};  // Pipeline::select() chooses it if it is empty.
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
  Pipeline(std::string text, PlanBuilder* builder) : text_(std::move(text)), builder_(builder) {}

  const std::string& text() const { return text_; }
  void restart(std::string text) { text_ = std::move(text); }  // The same rows now come from this source.
  void add(const std::string& stage, uint32_t at);
  void filter(const Expr& condition, uint32_t at);
  std::string spell(const Expr& value) const;
  const std::vector<std::string>& names() const { return names_; }  // Empty before the first `select`.

  std::vector<Selected> keep(const ColumnSet& columns) const;
  // Appends `select` unless the rows already have exactly these columns. New names avoid those in `taken`.
  void select(std::vector<Selected>* columns, uint32_t at, const std::vector<std::string>& taken = {});
  // Appends a value to a selection unless it has it, and returns its index.
  static size_t include(const Expr& value, std::vector<Selected>* columns);

  void read_as(ColumnId id, std::string spelling) { spellings_[id] = std::move(spelling); }
  void alias(const std::vector<Output>& copies);     // Each value is a column. All others are forgotten.
  std::string add_column(ColumnId id);               // Returns the name of a column that the next stage adds.
  void reset(const std::vector<Selected>& columns);  // The last stage has left only these.
  void forget_names();                               // The last stage has added columns in front.
  void append_columns(const Pipeline& right);        // The last stage is a join.

  // The columns that a watermark follows since a window, and those of them that still identify a closed window.
  ColumnSet times, bounds;
  bool changes = false;  // A row can be deleted or replaced after it has been emitted.

 private:
  std::string text_;
  PlanBuilder* builder_;
  std::map<ColumnId, std::string> spellings_;
  std::vector<std::string> names_;
  TakenNames taken_;  // The same names.
};

std::string quoted_name(const std::string& name, bool always = false);  // In backticks, if it needs them.
}  // namespace rs::sql
