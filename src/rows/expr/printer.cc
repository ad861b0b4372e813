#include "rows/expr/printer.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "rows/expr/over.h"

namespace rs::rows {
namespace {
bool is_call_named(const Syntax& tree, std::span<const std::string_view> names) {
  return tree.kind == Syntax::Kind::kCall && std::ranges::count(names, std::string_view(tree.text)) > 0;
}

// Operators of one level are applied from left to right, so a chain of them needs no inner parentheses.
int chain_level(const Syntax& tree) {
  constexpr std::string_view kSums[] = {"+", "-"}, kProducts[] = {"*", "/", "//", "%"}, kConcatenation[] = {"||"};
  if (is_call_named(tree, kSums)) return 1;
  if (is_call_named(tree, kProducts)) return 2;
  return is_call_named(tree, kConcatenation) ? 3 : 0;
}

bool is_infix_test(const Syntax& tree) {
  constexpr std::string_view kTests[] = {"=", "!=", "<", "<=", ">", ">=", "~", "like", "ilike", "in"};
  return is_call_named(tree, kTests);
}

bool is_negation(const Syntax& tree) { return tree.kind == Syntax::Kind::kCall && tree.text == "not"; }

std::string in_backticks(const std::string& name) { return "`" + absl::StrReplaceAll(name, {{"`", "``"}}) + "`"; }

class Printer {
 public:
  explicit Printer(std::string* text) : text_(*text) {}

  void print(Syntax* tree, bool in_parentheses) {
    tree->begin = tree->at = static_cast<uint32_t>(text_.size());
    if (in_parentheses) text_ += '(';
    print_content(tree);
    if (in_parentheses) text_ += ')';
    tree->end = static_cast<uint32_t>(text_.size());
    tree->height = 1;
    for (const Syntax& argument : tree->arguments) tree->height = std::max(tree->height, argument.height + 1);
  }

  void print(Syntax* tree) {
    const bool is_junction = tree->kind == Syntax::Kind::kAnd || tree->kind == Syntax::Kind::kOr;
    const bool is_operation = is_junction || is_negation(*tree) || chain_level(*tree) > 0 || is_infix_test(*tree);
    print(tree, is_operation && is_valid_node(*tree));
  }

 private:
  void print_all(std::span<Syntax> trees, const std::string& separator) {
    for (Syntax& tree : trees) {
      if (&tree != trees.data()) text_ += separator;
      print(&tree);
    }
  }

  void print_after(std::string_view words, Syntax* tree) {
    text_ += words;
    print(tree);
  }

  void print_content(Syntax* tree) {
    using enum Syntax::Kind;
    const std::span<Syntax> arguments = tree->arguments;
    if (tree->kind == kColumn) return print_column(*tree);
    if (!is_valid_node(*tree)) return print_function(tree);
    if (tree->kind == kLiteral && tree->type == Type::kText) return print_text(tree->text);
    if (tree->kind == kLiteral) {
      text_ += tree->text.starts_with('-') ? "(" + tree->text + ")" : tree->text;
    } else if (tree->kind == kAnd || tree->kind == kOr) {
      print_all(arguments, tree->kind == kAnd ? " and " : " or ");
    } else if (tree->kind == kCase) {
      print_case(arguments);
    } else if (is_call_clause(*tree)) {
      print_clause(tree);
    } else if (is_infix_test(*tree)) {
      print_test(tree->text, arguments);
    } else if (chain_level(*tree) > 0) {
      chain_level(arguments[0]) == chain_level(*tree) ? print(arguments.data(), false) : print(arguments.data());
      print_after(" " + tree->text + " ", &arguments[1]);
    } else if (is_negation(*tree)) {
      print_after("not ", arguments.data());
    } else {
      print_function(tree);
    }
  }

  void print_function(Syntax* call) {
    absl::StrAppend(&text_, call->text, call->distinct ? "(distinct " : "(");
    print_all(call->arguments, ", ");
    text_ += ')';
  }

  void print_column(const Syntax& column) {
    const auto quote = [](std::string* out, const JsonStep& step) { out->append(in_backticks(step.name)); };
    text_ += column.quoted ? absl::StrJoin(column.path, ".", quote) : column.text;
  }

  // In a job, a backslash before a line break would continue the line, so the text is split between them.
  void print_text(const std::string& content) {
    const std::string quoted = "'" + absl::StrReplaceAll(content, {{"'", "''"}, {"\\\n", "\\' || '\n"}}) + "'";
    text_ += content.find("\\\n") == std::string::npos ? quoted : "(" + quoted + ")";
  }

  void print_case(std::span<Syntax> parts) {
    text_ += "case";
    for (size_t i = 0; i < parts.size(); ++i) {
      const char* const before_condition = i + 1 < parts.size() ? " when " : " else ";
      print_after(i % 2 == 1 ? " then " : before_condition, &parts[i]);
    }
    text_ += " end";
  }

  // The parser takes a bare literal before a test for a misspelled column.
  void print_test(const std::string& sign, std::span<Syntax> operands) {
    operands[0].kind == Syntax::Kind::kLiteral ? print(operands.data(), true) : print(operands.data());
    absl::StrAppend(&text_, " ", sign, sign == "in" ? " (" : " ");
    print_all(operands.subspan(1), sign == "in" ? ", " : " escape ");
    if (sign == "in") text_ += ')';
  }

  void print_clause(Syntax* clause) {
    const std::span<Syntax> parts = clause->arguments;
    print(parts.data());
    if (clause->text == kIgnoreNullsCall) {
      text_ += " ignore nulls";
      return;
    }
    if (clause->text == kFilterCall) {
      print_after(" filter (where ", &parts[1]);
    } else {
      text_ += " over (";
      print_window(parts.subspan(1));
    }
    text_ += ')';
  }

  // The nodes that only hold the parts of a window have the place of all of it.
  void print_window(std::span<Syntax> parts) {
    const auto begin = static_cast<uint32_t>(text_.size());
    for (Syntax& key : parts[1].arguments) {
      print_after(&key == parts[1].arguments.data() ? "order by " : ", ", key.arguments.data());
      text_ += key.text.starts_with("asc") ? key.text.substr(3) : " " + key.text;
    }
    if (parts.size() > 2) {
      absl::StrAppend(&text_, parts[1].arguments.empty() ? "" : " ", parts[2].text, " between ");
      for (Syntax& bound : parts[2].arguments) {
        if (&bound != parts[2].arguments.data()) text_ += " and ";
        print_all(bound.arguments, "");
        absl::StrAppend(&text_, bound.arguments.empty() ? "" : " ", bound.text);
      }
    }
    for (Syntax& part : parts) {
      for (Syntax& inner : part.arguments) enclose(begin, &inner);
      enclose(begin, &part);
    }
  }

  void enclose(uint32_t begin, Syntax* node) const {
    node->begin = node->at = begin;
    node->end = static_cast<uint32_t>(text_.size());
    for (const Syntax& argument : node->arguments) node->height = std::max(node->height, argument.height + 1);
  }

  std::string& text_;
};
}  // namespace

bool is_bare_name(std::string_view name) {
  constexpr std::string_view kWords[] = {
      "all",       "and",    "as",      "asc",    "at",           "between",   "case", "current", "delay", "desc",
      "distinct",  "else",   "end",     "escape", "every",        "false",     "fill", "filter",  "for",   "groups",
      "idle",      "ignore", "ilike",   "in",     "inner",        "interval",  "is",   "keep",    "left",  "like",
      "not",       "null",   "nulls",   "of",     "offset",       "on",        "or",   "order",   "other", "over",
      "partition", "range",  "respect", "right",  "rows",         "session",   "then", "ties",    "true",  "when",
      "where",     "with",   "within",  "zone",   "window_start", "window_end"};
  const auto is_letter = [](char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_'; };
  return !name.empty() && absl::ascii_isalpha(static_cast<unsigned char>(name[0])) &&
         std::ranges::all_of(name, is_letter) &&
         std::ranges::count(kWords, std::string_view(absl::AsciiStrToLower(std::string(name)))) == 0;
}

std::string duration_literal(int64_t micros) {
  constexpr std::pair<int64_t, const char*> kUnits[] = {{604'800'000'000, "w"}, {86'400'000'000, "d"},
                                                        {3'600'000'000, "h"},   {60'000'000, "m"},
                                                        {1'000'000, "s"},       {1'000, "ms"}};
  if (micros == 0) return "0s";
  for (const auto& [unit, suffix] : kUnits)
    if (micros % unit == 0) return absl::StrCat(micros / unit, suffix);
  return absl::StrCat(micros, "us");
}

Syntax column_syntax(const std::vector<std::string>& path, bool quoted) {
  RS_CHECK(!path.empty(), "a column has a name");
  Syntax column{.kind = Syntax::Kind::kColumn,
                .text = absl::StrJoin(path, "."),
                .quoted = quoted || !std::ranges::all_of(path, is_bare_name)};
  for (const std::string& name : path) column.path.push_back({.name = name});
  return column;
}

Syntax call_syntax(std::string function, std::vector<Syntax> arguments) {
  using enum Syntax::Kind;
  constexpr std::pair<std::string_view, Syntax::Kind> kForms[] = {
      {"and", kAnd}, {"or", kOr}, {"case", kCase}, {"coalesce", kCoalesce}, {"ifnull", kCoalesce}};
  Syntax call{.kind = kCall, .text = std::move(function), .arguments = std::move(arguments)};
  for (const auto& [name, kind] : kForms)
    if (name == call.text) call.kind = kind;
  if (!is_valid_node(call)) call.kind = kCall;
  return call;
}

bool is_valid_node(const Syntax& node) {
  using enum Syntax::Kind;
  const size_t count = node.arguments.size();
  if (node.kind == kColumn) return count == 0 && !node.path.empty();
  if (node.kind == kLiteral) return count == 0;
  if (node.kind != kCall) return node.kind != kStar && count >= (node.kind == kCoalesce ? 1 : 2);
  if (is_call_clause(node)) return is_valid_clause(node);
  if (is_negation(node)) return count == 1;
  if (node.text == "in") return count >= 2;
  if (node.text == "like" || node.text == "ilike") return count == 2 || count == 3;
  return count == 2 || (chain_level(node) == 0 && !is_infix_test(node));
}

void print_expression(Syntax* tree, std::string* text) { Printer(text).print(tree); }

void print_item(ListItem* item, std::string* text) {
  item->begin = static_cast<uint32_t>(text->size());
  if (item->name) absl::StrAppend(text, is_bare_name(*item->name) ? *item->name : in_backticks(*item->name), " = ");
  print_expression(&item->value, text);
  if (item->descending) *text += *item->descending ? " desc" : " asc";
  item->end = static_cast<uint32_t>(text->size());
}
}  // namespace rs::rows
