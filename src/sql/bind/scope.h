// The names that the expressions of one SELECT can see.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "sql/algebra/plan_builder.h"
#include "sql/syntax/ast.h"

namespace rs::sql {
struct NamedColumn {
  enum class Visibility : uint8_t {
    kShown,
    kQualified,  // A column of USING, which only `table.name` and `table.*` see.
    kMember,     // A path into a record. The scan reads it directly.
    kUnseen,     // A name of the script that no sampled record has, although a later one may.
  };
  std::string table = {};
  std::vector<std::string> path = {};  // Only kMember and kUnseen can have more than the name.
  Expr value = {};
  Visibility visibility = Visibility::kShown;

  const std::string& name() const { return path.front(); }
  bool is_shown() const { return visibility == Visibility::kShown; }
};

// A relation with the names of its columns.
struct Table {
  RelationPtr relation = nullptr;
  std::vector<NamedColumn> columns = {};

  std::vector<NamedColumn> shown() const;
  bool is_open() const;  // Its rows may have columns that are not shown.
};

// Finds the entries of a list by name, in any case. It is built again when the size of the list has changed, and the
// list must not change otherwise between two searches.
class NameIndex {
 public:
  template <class List, class NameOf>
  std::vector<size_t> places_of(const std::string& name, const List& list, NameOf name_of) {
    if (places_.size() != list.size()) {
      places_.clear();
      for (const auto& entry : list) places_.emplace(folded(std::invoke(name_of, entry)), places_.size());
    }
    std::vector<size_t> places;
    for (auto [entry, end] = places_.equal_range(folded(name)); entry != end; ++entry) places.push_back(entry->second);
    return places;
  }

 private:
  static std::string folded(const std::string& name);
  std::multimap<std::string, size_t> places_;
};

bool same_name(std::string_view a, std::string_view b);  // Names match in any case.

// Finds the column that a name or a path refers to. Among several, one in the exact case wins, and otherwise the name
// is an error. Columns that are kUnseen count only if `unseen` is set.
std::optional<Expr> find_column(const Table& table, const Syntax& name, bool unseen, PlanBuilder* builder);
std::string nearest_name(const std::string& name, const std::vector<std::string>& names);  // Empty if none is near.
}  // namespace rs::sql
