#include "plan/sample/columns.h"

#include <algorithm>
#include <set>

#include "base/check.h"
#include "format/table/cells.h"
#include "operators/operands.h"
#include "operators/registry.h"
#include "operators/table_columns.h"
#include "rows/expr/syntax.h"

namespace rs {
namespace {
// Adds the columns that an expression, or a list of them, reads. The names that it gives go to *given.
void add_expression_names(const StageSpec& stage, std::vector<std::string>* names, std::set<std::string>* given) {
  std::string_view text = stage.arguments;
  if (stage.type() == VerbType::kTop) text.remove_prefix(std::min(text.find(' '), text.size()));
  const std::string condition = "(" + stage.arguments + ")";
  size_t end = 0;
  const auto items = stage.operands ? items_of(*stage.operands)
                                    : rows::parse_list(stage.type() == VerbType::kFilter ? condition : text, &end);
  for (const rows::ListItem& item : items.value_or(std::vector<rows::ListItem>())) {
    for (const rows::Syntax* column : rows::columns_in(item.value))
      if (!given->contains(column->text)) names->push_back(column->text);
    if (item.name) given->insert(*item.name);
  }
}
}  // namespace

std::string csv_header(const std::vector<std::string>& names, char separator, bool guards_formulas) {
  RS_CHECK(!names.empty(), "the header has a column");
  std::string header;
  for (const std::string& name : names) {
    put_file_cell(name, separator, guards_formulas, &header);
    header += separator;
  }
  header.back() = '\n';
  return header;
}

std::vector<std::string> names_in_job(const JobSpec& job) {
  std::vector<std::string> names;
  std::set<std::string> given;
  const auto add = [&](std::string_view name) {
    name = without_spaces(name);
    if (name.find_first_not_of("0123456789") != name.npos && !given.contains(std::string(name)))
      names.emplace_back(name);
  };
  for (const StageSpec& stage : job.stages) {
    const VerbDescriptor* verb = stage.kind == StageSpec::Kind::kVerb ? find_verb(stage.argv[0]) : nullptr;
    if (verb == nullptr) continue;
    if (verb->type == VerbType::kParse || verb->type == VerbType::kLookup || stage.has_second_input()) break;
    if (stage.operands || (stage.as_typed && (verb->column_names == nullptr || verb->parse != nullptr))) {
      add_expression_names(stage, &names, &given);
    } else if (verb->column_names != nullptr) {
      std::ranges::for_each(verb->column_names(stage.argv).value_or(std::vector<std::string>()), add);
    } else if (verb->takes_columns()) {
      for (const std::string& word : VerbWords(stage.argv).subspan(1)) std::ranges::for_each(listed_names(word), add);
    }
    if (verb->columns == ColumnRule::kComputes) break;
  }
  return names;
}
}  // namespace rs
