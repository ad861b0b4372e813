// The precedence-climbing parser of expressions. parse_expression() and parse_list() use it for verbs, and the parser
// of SQL statements extends it with subqueries.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "rows/expr/lexer.h"
#include "rows/expr/syntax.h"

namespace rs::rows {
// How tightly operators bind, from the loosest to the tightest.
enum class Level : uint8_t {
  kNone,
  kOr,
  kAnd,
  kNot,
  kIs,
  kComparison,
  kMatch,
  kConcatenation,
  kSum,
  kProduct,
  kPower,
  kZone,
  kSign,
  kSuffix,
};
struct Infix;

// Moves its arguments into a list. An initializer list would copy the subtrees.
template <class... Trees>
std::vector<Syntax> trees(Trees... each) {
  std::vector<Syntax> list;
  (list.push_back(std::move(each)), ...);
  return list;
}

// The first error is kept and ends the input, so that every loop stops by itself.
class SyntaxParser {
 public:
  SyntaxParser(std::string_view text, Dialect dialect);
  virtual ~SyntaxParser() = default;

  Syntax expression(Level above = Level::kNone);  // Reads operators that bind more tightly than `above`.
  std::vector<ListItem> list();
  Status finish(size_t* end);  // See parse_expression().

 protected:
  virtual Syntax operand();
  virtual Syntax function(const std::string& name, uint32_t begin);  // The current token is the opening parenthesis.

  virtual Syntax argument(const std::string& function);  // Reads one argument of a call.
  // These two read what SQL allows after a value: a subscript, whose bracket has been read, and the names of members.
  virtual Syntax subscript(Syntax left, uint32_t sign);
  virtual Syntax with_members(Syntax value) { return value; }

  void advance();
  Lexeme peek() const;
  bool at(std::string_view keyword) const { return token_.keyword == keyword; }
  bool accept(std::string_view keyword);
  void expect(std::string_view keyword, std::string_view next);
  void close(uint32_t opened);
  void fail(size_t offset, const std::string& message, std::string_view next);
  void fail_expected(const std::string& wanted, std::string_view next);
  void fail_too_deep(size_t offset);

  // Each of these makes a node that ends with the previous token.
  Syntax node(Syntax::Kind kind, std::string_view text, uint32_t at, std::vector<Syntax> arguments = {});
  Syntax call(std::string_view function, uint32_t at, std::vector<Syntax> arguments);
  Syntax literal(Type type, std::string_view text, uint32_t at);

  Syntax star();
  Syntax repeated(const Syntax& tree);  // Returns a copy, unless the copies have become too large.
  virtual Syntax cast(std::string_view verb, Syntax value, uint32_t sign);  // The current token begins the type.
  // These three are defined in over.cc, and make the nodes that over.h describes.
  Syntax order_keys();  // The current token follows `order by`.
  Syntax window_definition(Syntax function);
  Syntax with_call_clauses(Syntax function);

  const std::string_view text_;
  Lexeme token_;
  uint32_t previous_end_ = 0;
  uint32_t depth_ = 0;
  Status error_;
  Dialect dialect_;

 private:
  bool is_postgres() const { return dialect_ == Dialect::kPostgres; }
  bool is_sql() const { return dialect_ != Dialect::kVerbs; }
  Syntax take_literal(Type type);
  Syntax negated_if(bool negated, Syntax tree);
  ListItem item();
  bool at_name() const;
  std::string take_name();
  Syntax parenthesized();
  Syntax named();
  bool starts_case() const;
  Syntax case_expression(uint32_t begin);
  Syntax interval(uint32_t begin);
  Syntax as_special_form(Syntax tree);
  Syntax operation(Syntax left, const Infix& infix);
  Syntax junction(Syntax first, const Infix& infix);
  Syntax comparison(std::string_view function, uint32_t sign, Syntax left, Syntax right);
  Syntax predicate(std::string_view function, uint32_t sign, std::vector<Syntax> operands);
  Syntax is_test(Syntax left, uint32_t sign);
  Syntax match(Syntax left);
  // These are defined in over.cc.
  Syntax with_null_treatment(Syntax function);
  Syntax frame();
  Syntax frame_bound();

  size_t repeated_bytes_ = 0;
};
}  // namespace rs::rows
