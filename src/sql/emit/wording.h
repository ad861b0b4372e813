// Describes columns and expressions in the words of SQL, for the origins of stages (plan/query.h).
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "plan/query.h"
#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// A column is described by what computes it, and so never by a name of the compiler. Long texts are cut.
class Wording {
 public:
  Wording(const std::vector<RelationPtr>& roots, const PlanBuilder& builder, std::shared_ptr<const QueryScript> script);

  const std::shared_ptr<const QueryScript>& script() const { return script_; }
  std::string of(const Expr& value) const;
  std::string of(const std::vector<Expr>& values) const;
  std::string of(const std::vector<SortKey>& order) const;

 private:
  std::string operand(const Expr& value) const;
  std::string call_text(const Expr& call) const;
  std::string call_text(const Call& call) const;

  const PlanBuilder& builder_;
  const std::shared_ptr<const QueryScript> script_;
  struct Column {
    std::string text;
    bool is_operation = false;  // It needs parentheses within another operation.
  };
  std::map<ColumnId, Column> columns_;
  // The casts that only give a column its type, as those of CREATE TABLE do. They are shown as that column.
  std::set<Expr> declarations_;
};

const Expr& as_written(const Expr& value);  // Without the outer calls that only the compiler writes.
// The first place that one of these has in the script, or else `otherwise`.
uint32_t first_place(const std::vector<Expr>& values, uint32_t otherwise);
}  // namespace rs::sql
