// The recursive-descent parser of statements.
#pragma once
#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "rows/expr/parser.h"
#include "sql/syntax/ast.h"
#include "sql/syntax/sql_functions.h"

namespace rs::sql {
constexpr std::string_view kVariadicCall = "variadic()";  // It marks an argument until its call has been read.

Syntax& function_in(Syntax* tree);  // The call within its FILTER, OVER and other clauses.

class ScriptParser final : public rows::SyntaxParser {
 public:
  ScriptParser(std::string_view text, const Parameters& parameters, bool is_on_database = false)
      : SyntaxParser(text, is_on_database ? rows::Dialect::kPostgres : rows::Dialect::kSql),
        parameters_(parameters),
        is_on_database_(is_on_database) {}
  StatusOr<Script> script();
  StatusOr<DataType> type_name();

 private:
  struct Macro {
    std::string name;                    // In lower case, as are those of the parameters.
    std::vector<NamedValue> parameters;  // One without a default has a star.
    uint32_t body = 0;                   // The end of the token before it.
    bool is_table = false;
  };
  // A call of a macro, while its body is read again.
  struct Expansion {
    std::vector<NamedValue> arguments = {};
    size_t visible_macros = SIZE_MAX;  // A macro knows only those before it.
    size_t number = 0, scopes = 0;     // The second is scopes_ at the call.
    bool has_scoped_argument = false;
  };

  struct Constraints {  // The offsets of those that only some tables can have.
    std::optional<uint32_t> unique = {}, default_value = {}, second_key = {};
  };

  // These are defined in parse_statement.cc.
  Statement statement();
  void create(Statement* statement);
  void view_options(Statement* view);
  void create_index(Statement* statement);
  void create_sink(Statement* statement);
  void copy(Statement* statement);
  void copied_rows(Statement* statement);
  void copy_target(Statement* statement, std::string_view form);
  NamedValue copy_option(bool is_enclosed);
  void setting(Statement* statement);

  // These are defined in parse_table.cc.
  void create_table(Statement* table);
  void table_element(Statement* table, Constraints* constraints);
  void column_definition(Statement* table);
  std::string default_value();

  // These are defined in parse_query.cc.
  bool at_query() const { return begins_query(token_); }
  bool begins_query(const rows::Lexeme& word) const;
  QueryPtr query();
  std::vector<NamedQuery> with_clause();
  Query set_operations(bool only_intersections);
  Query simple_query();
  Query description(Query::Kind kind);
  Query all_columns_of_table();
  Query all_columns_of(TablePtr table, uint32_t at);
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

  // These are defined in parse_reshaping.cc.
  Query reshaping_statement();
  TableReference reshaping_clause(TablePtr rows);
  PivotKey pivot_key();
  std::vector<SelectItem> aliased_values();

  // These are defined in parse_macro.cc.
  void create_macro(Statement* statement);
  const Macro* macro_named(const std::string& name, bool is_table) const;
  template <class ReadBody>
  auto read_macro(const Macro& macro, std::vector<Syntax> arguments, uint32_t at, ReadBody read_body);
  const Syntax* macro_argument() const;  // The one that the current token names, if any.
  Syntax column_or_argument();
  Syntax expanded(Syntax tree);
  Syntax expanded_definition(const SqlFunction& function, const Syntax& tree);
  Syntax substituted_definition(const Syntax& part, const SqlFunction& function, const Syntax& tree);
  Syntax with_clauses_of(const Syntax& tree, Syntax function);
  void expand_table_function(TableReference* function);

  // These are defined in parse_rewrites.cc. Each replaces a call that has been read.
  Syntax without_current_row(const Syntax& over);
  Syntax quantile_list(Syntax tree);
  Syntax typed_json(const Syntax& json, const rows::Value& structure, uint32_t at);
  Syntax rewritten(Syntax tree);

  // These are defined in parse_nested.cc.
  Syntax list_literal();
  Syntax struct_literal();
  Syntax map_literal();
  Syntax subscript(Syntax left, uint32_t sign) override;
  Syntax with_members(Syntax value) override;
  Syntax method_call(Syntax receiver, const std::string& name, uint32_t begin);
  Syntax argument(const std::string& function) override;
  bool at_lambda() const;
  Syntax lambda();
  Syntax lambda_of(const std::vector<Name>& variables, Syntax body);
  Syntax columns_call();

  // These are defined in parse_parameter.cc.
  Syntax parameter();
  Syntax constant_of(const Parameter& value, uint32_t begin);
  void refuse_unused_parameters(uint32_t offset);

  // These are defined in parse_postgres.cc.
  bool is_postgres() const { return dialect_ == rows::Dialect::kPostgres; }
  void use_dialect(const Name& name);  // It applies from the next token on.
  Syntax with_column_name(Syntax tree, const std::string& name, bool is_weak = false) const;
  std::optional<Syntax> postgres_call(const Syntax& tree);
  Syntax cut_to_length(Syntax cast, Syntax length, bool pads);
  Syntax array_of_query();
  std::optional<Syntax> catalog_cast(const Syntax& value, uint32_t sign);
  void as_postgres_function(TableReference* function);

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

  const Parameters& parameters_;
  const bool is_on_database_;
  size_t open_parameters_ = 0;  // See Script::parameters.
  std::set<std::string> used_parameters_;
  std::map<uint32_t, size_t> question_marks_;  // The number of each `?`, by its offset.
  std::vector<QueryPtr> subqueries_;
  std::set<std::string> counted_tables_;
  std::set<std::string> query_names_;        // After WITH, in the current statement.
  std::map<uint32_t, TableUse> table_uses_;  // Of the current statement.
  std::vector<Macro> macros_;
  Expansion expansion_;
  size_t random_calls_ = 0;
  size_t expansions_ = 0, scopes_ = 0;  // The second counts the enclosing queries and lambdas.
  size_t tables_ = 0, type_depth_ = 0;
  bool nulls_first_ascending_ = false, nulls_first_descending_ = false, has_null_order_ = false;
  bool has_dialect_option_ = false;  // The current statement is a view that does not inherit the order of nulls.
};
}  // namespace rs::sql
