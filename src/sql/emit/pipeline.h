// The text of a pipeline while stages are appended to it, and the names that its columns have there.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sql/algebra/plan_builder.h"
#include "sql/emit/wording.h"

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

using StageOrigins = std::map<size_t, std::shared_ptr<const StageOrigin>>;  // By the offset of the stage in the text.

class Pipeline {
 public:
  Pipeline(std::string text, PlanBuilder* builder, const Wording* wording)
      : text_(std::move(text)), builder_(builder), wording_(wording) {}

  const std::string& text() const { return text_; }
  const StageOrigins& origins() const { return origins_; }
  void restart(std::string text);  // The same rows now come from this source.
  // `words` describe the stage in SQL. `nested` is the pipeline whose text the stage contains, if any.
  void add(const std::string& stage, uint32_t at, const std::string& words, const Pipeline* nested = nullptr);
  void add_sink(const std::string& sink);
  void filter(const Expr& condition, uint32_t at);
  std::string spell(const Expr& value) const;
  const std::vector<std::string>& names() const { return names_; }  // Empty before the first `select`.

  std::vector<Selected> keep(const ColumnSet& columns) const;
  // Appends `select` unless the rows already have exactly these columns. New names avoid those in `taken`.
  void select(std::vector<Selected>* columns, uint32_t at, const std::vector<std::string>& taken = {});
  // Appends a value to a selection unless it has it, and returns its index.
  static size_t include(const Expr& value, std::vector<Selected>* columns);

  void read_as(ColumnId id, std::string spelling);
  void alias(const std::vector<Output>& copies);     // Each value is a column. All others are forgotten.
  std::string add_column(ColumnId id);               // Returns the name of a column that the next stage adds.
  void reset(const std::vector<Selected>& columns);  // The last stage has left only these.
  void forget_names();                               // The last stage has added columns in front.
  void append_columns(const Pipeline& right);        // The last stage is a join.

  // The columns that a watermark follows since a window, and those of them that still identify a closed window.
  ColumnSet times, bounds;
  bool changes = false;  // A row can be deleted or replaced after it has been emitted.

 private:
  struct Label {
    std::string words;
    uint32_t at = 0;  // Zero if it has no place of its own.
  };
  StageOrigin origin_of(const std::string& stage, uint32_t at, const std::string& words) const;

  std::string text_;
  PlanBuilder* builder_;
  const Wording* wording_;
  StageOrigins origins_;
  std::map<std::string, Label> labels_, added_labels_;  // By name: of the next stage's input, and of what it adds.
  mutable std::map<std::string, std::set<uint32_t>> operands_;  // Where its expressions compute with each column.
  std::string window_;                                          // The stage `window` that the next state takes.
  std::map<ColumnId, std::string> spellings_;
  std::vector<std::string> names_;
  TakenNames taken_;  // The same names.
};

std::string quoted_name(const std::string& name, bool always = false);  // In backticks, if it needs them.
}  // namespace rs::sql
