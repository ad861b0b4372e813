// unpivot: one row for each of some columns, with its name and its value. It is an Unnest step, and has no state.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "operators/parse_words.h"
#include "operators/project/reshape/clauses.h"
#include "operators/project/reshape/reshape.h"
#include "rows/expr/caret.h"

namespace rs::reshape {
namespace {
constexpr const char* kUnpivotForms = "unpivot jan, feb into month, sales, or unpivot except id";

struct UnpivotWords {
  std::string list;  // With the offsets of the stage's arguments, like `into`.
  std::optional<std::string> into;
  bool lists_kept_columns = false;
};

UnpivotWords split_unpivot(std::string_view arguments) {
  UnpivotWords words{std::string(arguments), {}};
  words.into = cut_clause("into", &words.list);
  std::string before = words.list;
  const std::optional<std::string> kept = cut_clause("except", &before);
  words.lists_kept_columns = kept && has_no_words(before);
  if (kept && words.lists_kept_columns) words.list = *kept;
  return words;
}

class UnpivotPlanner {
 public:
  UnpivotPlanner(std::string_view arguments, RowBuilder* rows) : words_(split_unpivot(arguments)), rows_(*rows) {}

  Status plan() {
    if (has_no_words(words_.list)) return wrong_use("unpivot", "expected columns", kUnpivotForms);
    if (rows_.unnests() == rows::kMaxUnnests)
      return wrong_use("unpivot", absl::StrCat("a row can be multiplied at most ", rows::kMaxUnnests, " times"),
                       kUnpivotForms);
    RS_RETURN_IF_ERROR(read_result_names());
    RS_ASSIGN_OR_RETURN(items, parse_items(words_.list, false));
    RS_ASSIGN_OR_RETURN(listed, find_listed(items, words_.list, &rows_));
    rows_.facts.ranked = false;
    if (rows_.is_open() && words_.lists_kept_columns) return unpivot_other_members(std::move(listed));
    if (rows_.is_open()) return unpivot_members(listed);
    std::vector<RowColumn> kept, others;
    const NamedColumns named(listed);
    for (const RowColumn& column : rows_.columns())
      (named.contains(column) == words_.lists_kept_columns ? kept : others).push_back(column);
    if (others.empty()) return wrong_use("unpivot", "no column remains to be turned into rows", kUnpivotForms);
    unnest_columns(words_.lists_kept_columns ? others : listed);
    return select(std::move(kept));
  }

 private:
  Status read_result_names() {
    if (!words_.into) return Ok();
    const std::string& into = *words_.into;
    const std::vector<rows::ListItem> items = parse_items(into, false).value_or(std::vector<rows::ListItem>());
    if (items.size() == 2) {
      name_.name = name_in(items[0], into);
      value_.name = name_in(items[1], into);
      if (name_.name != value_.name && !name_.name.empty() && !value_.name.empty()) return Ok();
    }
    return rows::expression_error(std::min(into.find_first_not_of(' '), into.size()),
                                  "expected two different names, for the columns' names and for their values",
                                  "write: into month, sales");
  }

  static Status name_is_taken(const std::string& name) {
    return wrong_use("unpivot", "the rows already have a column `" + name + "`", "unpivot COLUMNS into NAME, VALUE");
  }

  rows::Expression unnest(rows::Expression array) {
    const rows::Slot from = rows_.compute(std::move(array)), element = rows_.new_slot();
    rows_.add_step(rows::Unnest{.array = from, .name = "unpivot", .slot = element});
    return rows::column_expression(element, "unpivot");
  }

  void keep_present_values() {
    rows_.add_step(
        rows::Filter{rows::call_expression("not", {rows::call_expression("is_null", {column_value(value_)})})});
  }

  void unnest_columns(std::span<const RowColumn> columns) {
    RS_CHECK(!columns.empty(), "a column is turned into rows");
    std::string numbers;
    for (size_t number = 1; number <= columns.size(); ++number)
      absl::StrAppend(&numbers, number > 1 ? "," : "[", number);
    numbers += ']';
    std::vector<rows::Expression> names = {unnest(rows::constant_expression(rows::Value::of_json(numbers)))};
    std::vector<rows::Expression> values = names;
    value_ = {value_.name, 0, columns[0].type, columns[0].mark, columns[0].declared};
    for (const RowColumn& column : columns) {
      names.push_back(text_constant(column.name));
      values.push_back(rows::column_expression(column.slot, column.name));
      if (column.type != value_.type) value_.type.reset();
      if (column.mark != value_.mark) value_.mark = DecimalMark::kAuto;
      value_.declared = common_declared(value_.declared, column.declared);
    }
    value_.slot = rows_.compute(rows::call_expression("nth_argument", values));
    keep_present_values();
    name_.slot = rows_.compute(rows::call_expression("nth_argument", names));
  }

  Status unpivot_members(std::span<const RowColumn> listed) {
    remove_columns(listed, &rows_);
    for (const RowColumn* result : {&name_, &value_})
      if (rows_.has_column(result->name)) return name_is_taken(result->name);
    unnest_columns(listed);
    rows_.set(name_);
    rows_.set(value_);
    return Ok();
  }

  // Each record may have other members, so they are listed when the job runs.
  Status unpivot_other_members(std::vector<RowColumn> kept) {
    remove_columns(kept, &rows_);
    const rows::Expression pair =
        unnest(rows::call_expression("member_pairs", {rows::column_expression(rows_.json(true), "record")}));
    const auto part = [&](int64_t number) {
      return rows_.compute(rows::call_expression("list_extract", {pair, integer_constant(number)}));
    };
    value_.slot = part(2);
    keep_present_values();
    name_.slot = part(1);
    return select(std::move(kept));
  }

  Status select(std::vector<RowColumn> kept) {
    for (const RowColumn* result : {&name_, &value_}) {
      if (std::ranges::count(kept, result->name, &RowColumn::name) > 0) return name_is_taken(result->name);
      kept.push_back(*result);
    }
    rows_.select(std::move(kept));
    return Ok();
  }

  const UnpivotWords words_;
  RowBuilder& rows_;
  RowColumn name_{.name = "name", .type = rows::Type::kText}, value_{.name = "value"};
};
}  // namespace

StatusOr<PlannedVerb> plan_unpivot(const VerbCall& call, RowBuilder* rows) {
  RS_RETURN_IF_ERROR(UnpivotPlanner(call.arguments, rows).plan());
  return PlannedVerb();
}

StatusOr<std::vector<std::string>> names_in_unpivot(VerbWords argv) {
  const UnpivotWords words = split_unpivot(argv.size() > 1 ? argv[1] : "");
  RS_ASSIGN_OR_RETURN(items, parse_items(words.list, false));
  std::vector<std::string> names;
  for (const rows::ListItem& item : items) names.push_back(name_in(item, words.list));
  return names;
}
}  // namespace rs::reshape
