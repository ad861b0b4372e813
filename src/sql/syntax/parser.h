// The recursive-descent parser of statements.
#pragma once
#include <initializer_list>
#include <string>
#include <vector>

#include "rows/expr/parser.h"
#include "sql/syntax/ast.h"

namespace rs::sql {
class ScriptParser final : public rows::SyntaxParser {
 public:
  explicit ScriptParser(std::string_view text) : SyntaxParser(text, rows::Dialect::kSql) {}
  StatusOr<Script> script();

 private:
  // These are defined in parse_statement.cc.
  Statement statement();
  void create(Statement* statement);
  void table_element(Statement* table);
  void copy(Statement* statement);
  void setting(Statement* statement);

  // These are defined in parse_query.cc.
  bool at_query() const { return at("select") || at("with") || at("values") || at("from"); }
  QueryPtr query();
  std::vector<NamedQuery> with_clause();
  Query set_operations(bool only_intersections);
  Query simple_query();
  Query description();
  Query all_columns_of_table();
  void ordering_and_limit(Query* query);
  Select select();
  SelectItem select_item();
  void star_modifiers(SelectItem* item);
  Syntax grouping_element();

  // These are defined in parse_from.cc.
  TablePtr from_clause();
  TablePtr joined_tables();
  bool join_type(TableReference* join);
  TablePtr table();
  TableReference table_in_parentheses();
  TableReference unaliased_table();
  void function_arguments(TableReference* function);

  // These are defined in parse_type.cc.
  Syntax cast(std::string_view verb, Syntax value, uint32_t sign) override;
  bool at_typed_literal() const;
  Syntax typed_literal();
  DataType data_type(std::vector<Syntax>* digits);
  DataType type_arguments(DataType type, std::vector<Syntax>* digits);

  // These are defined in parse_expression.cc.
  Syntax operand() override;
  Syntax function(const std::string& name, uint32_t begin) override;
  Syntax keyword_function(const std::string& name, uint32_t begin);
  Syntax trim_function(uint32_t begin);
  Syntax list_literal();
  Syntax struct_literal();
  Syntax with_null_order(Syntax tree) const;  // Applies default_null_order to all order keys in the tree.
  std::vector<Syntax> expressions();
  bool at_identifier() const;
  bool at_any(std::initializer_list<std::string_view> keywords) const;
  Name identifier(const char* what);
  Name quoted_text(const char* what, std::string_view next);
  Name alias();                                 // Its text is empty if there is none.
  std::vector<Name> identifiers_if_enclosed();  // Reads (a, b) if it follows.
  uint32_t open(std::string_view next);         // Returns the offset of the parenthesis.
  void refuse(const std::string& feature, std::string_view next = {});
  void count_table();

  std::vector<QueryPtr> subqueries_;
  size_t tables_ = 0, type_depth_ = 0;
  bool nulls_first_ascending_ = false, nulls_first_descending_ = false;
};
}  // namespace rs::sql
