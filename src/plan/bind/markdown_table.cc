#include "plan/bind/markdown_table.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace rs {
namespace {
rows::Expression markdown_constant(std::string_view text) {
  return rows::constant_expression(rows::Value::of_text(text));
}

// The same as markdown_cell(), as steps of the row program.
rows::Slot plan_markdown_cell(const RowColumn& column, RowBuilder* rows) {
  struct Rewrite {
    std::string_view pattern, replacement;
  };
  constexpr Rewrite kRewrites[] = {{R"([\\|`*_~\[\]<>&$])", R"(\\\0)"},
                                   {R"(([[:alnum:]])\\_\B)", R"(\1_)"},
                                   {R"(\r\n?|\n)", "<br>"},
                                   {"^NULL$", R"("NULL")"}};
  rows::Expression text = rows::call_expression("cast_text", {rows::column_expression(column.slot, column.name)});
  for (const auto& [pattern, replacement] : kRewrites)
    text = rows::call_expression(
        "regexp_replace", {text, markdown_constant(pattern), markdown_constant(replacement), markdown_constant("g")});
  const auto escaped = static_cast<uint32_t>(text.nodes.size() - 1);
  text.nodes.push_back(markdown_constant("NULL").nodes.at(0));
  text.nodes.push_back({.kind = rows::Node::Kind::kCoalesce, .arguments = {escaped, escaped + 1}});
  return rows->compute(std::move(text));
}
}  // namespace

std::string markdown_cell(std::string_view text) {
  std::string cell;
  for (size_t at = 0; at < text.size(); ++at) {
    const bool is_within_word = text[at] == '_' && at > 0 && at + 1 < text.size() &&
                                absl::ascii_isalnum(text[at - 1]) && absl::ascii_isalnum(text[at + 1]);
    if (std::string_view("\\|`*_~[]<>&$").contains(text[at]) && !is_within_word) cell += '\\';
    if (text.substr(at).starts_with("\r\n")) continue;
    cell += text[at] == '\n' || text[at] == '\r' ? "<br>" : text.substr(at, 1);
  }
  return cell;
}

Status check_markdown_sink(const SinkSpec& sink) {
  if (!sink.csv || !(sink.is_stdout() || sink.is_local_file() || sink.scheme == "hydfs"))
    return make_error(
        ErrorId::kBadSink,
        "FORMAT markdown cannot be written to " + (sink.csv ? sink.scheme + ":" : "a sink of another format"),
        {{"next", "write TO a file such as 'table.md', to 'hydfs:NAME', or TO '/dev/stdout'"}});
  if (!sink.partitions.empty() || sink.path.ends_with('/'))
    return make_error(ErrorId::kBadSink, "FORMAT markdown writes one table, and so neither a directory nor partitions",
                      {{"next", "write TO one file, without PARTITION_BY"}});
  for (const auto& [name, value] : sink.options)
    if (name != kMarkdownOption)
      return make_error(ErrorId::kBadSink, "FORMAT markdown takes no " + name,
                        {{"next", "remove that option, or write FORMAT csv"}});
  return Ok();
}

// The weight of rows that change follows the columns of the query.
std::string markdown_header(const std::vector<std::string>& names, std::string_view alignments) {
  std::string line, rule;
  for (size_t i = 0; i < names.size(); ++i) {
    absl::StrAppend(&line, "| ", markdown_cell(names[i]), " ");
    rule += i < alignments.size() && alignments[i] == 'l' ? "|---" : "|--:";
  }
  return absl::StrCat(line, "|\n", rule, "|\n");
}

rows::Slot plan_markdown_row(const std::vector<RowColumn>& columns, RowBuilder* rows) {
  std::vector<rows::Expression> parts;
  for (const RowColumn& column : columns) {
    parts.push_back(markdown_constant(parts.empty() ? "| " : " | "));
    parts.push_back(rows::column_expression(plan_markdown_cell(column, rows), column.name));
  }
  parts.push_back(markdown_constant(" |"));
  return rows->compute(rows::call_expression("concat", parts));
}
}  // namespace rs
