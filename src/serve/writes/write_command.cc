#include "serve/writes/write_command.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "pgwire/replies.h"
#include "rows/expr/caret.h"
#include "rows/expr/lexer.h"

namespace rs::serve {
namespace {
using rows::Lexeme;
using Words = std::initializer_list<std::string_view>;

class WriteReader {
 public:
  WriteReader(std::string_view text, size_t at) : text_(text), token_(lexeme_at(at)) {}

  StatusOr<WriteCommand> read(size_t* end) {
    if (accept("insert"))
      insert();
    else if (accept("update"))
      update();
    else if (accept("delete"))
      remove();
    else
      truncate();
    if (write_.kind != WriteCommand::Kind::kTruncate && accept("returning")) write_.returning = clause({});
    if (!at_end()) fail("expected the end of the statement");
    RS_RETURN_IF_ERROR(error_);
    *end = token_.begin;
    return std::move(write_);
  }

 private:
  Lexeme lexeme_at(size_t at) const { return rows::next_lexeme(text_, at, rows::Dialect::kPostgres); }
  void advance() {
    if (token_.kind == Lexeme::Kind::kInvalid) fail(token_.text);
    previous_ = std::exchange(token_, error_.ok() ? lexeme_at(token_.end) : Lexeme());
  }
  bool at_end() const { return token_.kind == Lexeme::Kind::kEnd || token_.keyword == ";"; }
  bool at(Words words) const { return std::ranges::contains(words, std::string_view(token_.keyword)); }
  bool accept(std::string_view word) {
    const bool is_there = at({word});
    if (is_there) advance();
    return is_there;
  }
  void expect(const char* word) {
    if (!accept(word)) fail("expected " + absl::AsciiStrToUpper(word));
  }
  void fail(const std::string& message) { fail(make_error(ErrorId::kQuery, message)); }
  void fail(const Status& error) {
    error_.Update(rows::with_offset(error, token_.begin));
    token_ = Lexeme();
  }
  void refuse(const std::string& what, std::string_view next) {
    fail(pgwire::sql_error(ErrorId::kReadOnlyViews, "0A000", what + " is not supported", next));
  }
  std::string name() {
    const size_t schemas = token_.path.size() == 2 && absl::EqualsIgnoreCase(token_.path[0].name, "public") ? 1 : 0;
    std::string text =
        token_.kind == Lexeme::Kind::kName && token_.path.size() == schemas + 1 ? token_.path.back().name : "";
    if (text.empty()) fail("expected a name");
    advance();
    return text;
  }
  std::vector<std::string> names() {
    std::vector<std::string> all;
    do all.push_back(name());
    while (accept(","));
    expect(")");
    return all;
  }

  // ON also belongs to joins, and FROM to IS DISTINCT FROM.
  bool at_end_of_clause(Words ends) const {
    if (at({"on"})) return at(ends) && lexeme_at(token_.end).keyword == "conflict";
    return at({"returning", ")"}) || (at(ends) && !(at({"from"}) && previous_.keyword == "distinct"));
  }

  // Returns the text up to one of the words, outside any parentheses.
  std::string clause(Words ends) {
    std::string text;
    size_t copied = token_.begin;
    const size_t begin = copied;
    for (int depth = 0; !at_end() && (depth > 0 || !at_end_of_clause(ends)); advance()) {
      depth += at({"(", "[", "{"}) ? 1 : at({")", "]", "}"}) ? -1 : 0;
      if (!reads_excluded_ || token_.path.size() != 2 || !absl::EqualsIgnoreCase(token_.path[0].name, "excluded"))
        continue;
      text.append(text_.substr(copied, token_.begin - copied))
          .append(quoted_name(std::string(kExcludedPrefix) + token_.path[1].name));
      copied = token_.end;
    }
    if (token_.begin == begin) fail("expected an expression");
    return error_.ok() ? text.append(text_.substr(copied, previous_.end - copied)) : "";
  }

  WrittenValue value(Words ends) {
    using enum WrittenValue::Kind;
    const Lexeme first = token_;
    WrittenValue value{kExpression, clause(ends)};
    if (!error_.ok()) return value;
    if (previous_.begin == first.begin) {
      value.text = first.kind == Lexeme::Kind::kName ? first.keyword : first.text;
      if (first.kind == Lexeme::Kind::kText) value.kind = kText;
      if (first.kind == Lexeme::Kind::kNumber) value.kind = kNumber;
      if (first.keyword == "true" || first.keyword == "false") value.kind = kBoolean;
      if (first.keyword == "null" || first.keyword == "default")
        value.kind = first.keyword == "null" ? kNull : kDefault;
    } else if (previous_.begin == first.end && previous_.kind == Lexeme::Kind::kNumber) {
      value.text = "-" + previous_.text;
      if (first.keyword == "-") value.kind = kNumber;
      uint16_t number = 0;
      if (uint32_t read = 0; first.keyword == "$" && absl::SimpleAtoi(previous_.text, &read) && read <= UINT16_MAX)
        number = static_cast<uint16_t>(read);
      if (number > 0) value = {kParameter, value.sql, "", number};
    }
    return value;
  }

  void target(Words clauses) {
    accept("only");
    write_.alias = write_.table = name();
    if (accept("as") ||
        (token_.kind == Lexeme::Kind::kName && !at(clauses) && write_.kind != WriteCommand::Kind::kInsert))
      write_.alias = name();
  }

  void insert() {
    expect("into");
    target({});
    const std::string second = lexeme_at(token_.end).keyword;
    if (at({"("}) && second != "select" && second != "with" && second != "values" && second != "(" && accept("("))
      write_.columns = names();
    if (at({"overriding"})) refuse("OVERRIDING", "omit it");
    if (accept("default")) {
      expect("values");
      write_.values.emplace_back();
    } else if (!rows_of_values()) {
      write_.query = clause({"on"});
    }
    if (accept("on")) on_conflict();
  }

  // VALUES with further clauses, such as UNION, is left to the compiler of queries.
  bool rows_of_values() {
    const Lexeme first = token_;
    if (!accept("values")) return false;
    do {
      expect("(");
      std::vector<WrittenValue>& row = write_.values.emplace_back();
      do row.push_back(value({","}));
      while (accept(","));
      if (row.size() != write_.values[0].size()) fail("all rows of VALUES must have the same length");
      expect(")");
    } while (accept(","));
    if (at_end() || at({"on", "returning"})) return true;
    write_.values.clear();
    token_ = first;
    return false;
  }

  void on_conflict() {
    expect("conflict");
    if (accept("(")) write_.conflict_columns = names();
    if (write_.conflict_columns.empty() && accept("on")) {
      expect("constraint");
      write_.conflict_constraint = name();
    }
    if (at({"where"})) refuse("ON CONFLICT on a partial index", "name the columns of the primary key");
    expect("do");
    write_.on_conflict = at({"nothing"}) ? WriteCommand::OnConflict::kSkip : WriteCommand::OnConflict::kUpdate;
    if (accept("nothing")) return;
    if (write_.conflict_columns.empty() && write_.conflict_constraint.empty())
      fail("DO UPDATE needs the columns of the primary key, as in ON CONFLICT (id)");
    expect("update");
    reads_excluded_ = true;
    assignments();
    condition();
    reads_excluded_ = false;
  }

  void assignments() {
    expect("set");
    do {
      if (at({"("})) refuse("an assignment to several columns", "write SET a = 1, b = 2");
      std::string column = name();
      if (at({"["})) refuse("an assignment to an element", "assign the whole array");
      expect("=");
      write_.assignments.push_back({std::move(column), value({",", "from", "where"})});
    } while (accept(","));
  }

  void condition() {
    if (!accept("where")) return;
    if (at({"current"}) && lexeme_at(token_.end).keyword == "of") refuse("WHERE CURRENT OF", "name the row by its key");
    write_.condition = clause({});
  }

  void update() {
    write_.kind = WriteCommand::Kind::kUpdate;
    target({"set"});
    assignments();
    if (accept("from")) write_.other_tables = clause({"where"});
    condition();
  }

  void remove() {
    write_.kind = WriteCommand::Kind::kDelete;
    expect("from");
    target({"using", "where", "returning"});
    if (accept("using")) write_.other_tables = clause({"where"});
    condition();
  }

  void truncate() {
    write_.kind = WriteCommand::Kind::kTruncate;
    expect("truncate");
    accept("table");
    accept("only");
    write_.alias = write_.table = name();
    if (at({","})) refuse("TRUNCATE of several tables", "send one statement for each, in a transaction");
    if (accept("restart") || accept("continue")) expect("identity");  // There are no sequences or foreign keys.
    if (!accept("cascade")) accept("restrict");
  }

  const std::string_view text_;
  Status error_;
  Lexeme token_, previous_;
  WriteCommand write_;
  bool reads_excluded_ = false;
};
}  // namespace

const char* WriteCommand::verb() const {
  constexpr const char* kVerbs[] = {"INSERT", "UPDATE", "DELETE", "TRUNCATE", "COPY FROM"};
  return kVerbs[static_cast<size_t>(kind)];
}

StatusOr<WriteCommand> read_write_command(std::string_view text, size_t* at) { return WriteReader(text, *at).read(at); }

std::string quoted_name(std::string_view name) {
  return '"' + absl::StrReplaceAll(std::string(name), {{"\"", "\"\""}}) + '"';
}
}  // namespace rs::serve
