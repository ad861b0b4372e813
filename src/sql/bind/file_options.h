// Reads the named options of read_csv() and its kin, and those of COPY. Errors go to the PlanBuilder.
#pragma once
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/algebra/plan_builder.h"
#include "sql/syntax/ast.h"

namespace rs::sql {
// An option of DuckDB that has no counterpart.
struct ForeignOption {
  std::string_view name;
  std::string_view harmless;  // The value with which it changes no answer, if any. A star stands for every value.
  std::string_view next = {};
};

// Returns the texts of a list, or the one text that the tree is.
std::vector<Name> texts_in(const Syntax& tree, PlanBuilder* builder);

class FileOptions {
 public:
  using Names = std::initializer_list<std::string_view>;  // Of one option. The first is the usual one.
  using Choices = std::initializer_list<std::pair<std::string_view, std::string_view>>;

  // `owner` is what messages call the function or the statement.
  FileOptions(const std::vector<NamedValue>& options, std::string owner, PlanBuilder* builder);

  // Each of these returns nothing if the option is absent or wrong.
  const Syntax* tree(Names names);
  std::optional<std::string> text(Names names);  // A number or a word without quotes counts too.
  std::optional<bool> flag(Names names);
  std::optional<uint64_t> count(Names names);
  std::vector<Name> texts(Names names);
  // Returns the second text of the choice whose first is the value, in any case.
  std::optional<std::string> choice(Names names, Choices choices, std::string_view next);

  // Refuses the value of the option that was found last.
  void refuse(std::string_view next);
  // Refuses the options that nobody has asked for, unless they are harmless.
  void finish(std::span<const ForeignOption> foreign);

 private:
  std::vector<const NamedValue*> unread_;
  const NamedValue* last_ = nullptr;
  std::vector<std::string> known_;
  const std::string owner_;
  PlanBuilder& builder_;
};

// Returns the value of separator= for the delimiter of CSV.
std::optional<std::string> delimiter_in(FileOptions* options);
}  // namespace rs::sql
