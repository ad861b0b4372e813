// The types of a binary source are known only where the job has its table. A script's own casts are always found.
#include <algorithm>
#include <initializer_list>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/rules.h"
#include "operators/aggregate/stats/aggregate_table.h"
#include "plan/query.h"
#include "plan/released/known_faults.h"
#include "plan/syntax/spelling.h"
#include "rows/expr/blob_calls.h"
#include "rows/functions/function.h"
#include "rows/value/times.h"

namespace rs {
namespace {
// It follows the types of columns by their names, from the sources through the stages.
class ValueFaultFinder {
 public:
  explicit ValueFaultFinder(const JobSpec& job) : rules_(job.rules()) {
    for (size_t input = 0; input < job.inputs(); ++input)
      if (const auto& table = job.source_of(input).table) add_columns(parse_schema(table->schema).value_or(DataType()));
    if (job.query)
      for (const auto& [source, columns] : job.query->sampled_types) add_columns(columns);
  }

  void add_stage(const StageSpec& stage) {
    const std::vector<rows::ListItem> items = items_of(call_of(stage)).value_or(std::vector<rows::ListItem>());
    is_sql_ = stage.origin != nullptr;
    for (const rows::ListItem& item : items) {
      visit(item.value);
      if (stage.type() == VerbType::kSort || stage.type() == VerbType::kTop) check_order(item.value);
      if (item.name) types_[*item.name] = type_of(item.value);
    }
  }

  std::set<std::string> faults;

 private:
  using Kind = DataType::Kind;
  using Fold = Aggregation::Kind;
  using Syntax = rows::Syntax;

  static bool calls(const Syntax& tree, std::initializer_list<std::string_view> names) {
    return tree.kind == Syntax::Kind::kCall && !tree.arguments.empty() && std::ranges::count(names, tree.text) > 0;
  }
  static bool aggregates(const Syntax& call, std::initializer_list<Fold> kinds) {
    const AggregateFunction* const function = aggregate_named(call.text);
    return function != nullptr && std::ranges::count(kinds, function->kind) > 0;
  }
  static bool has_kind(const DataType& type, Kind kind) {
    return type.kind == kind ||
           std::ranges::any_of(type.children, [kind](const DataType& each) { return has_kind(each, kind); });
  }

  void add_columns(const DataType& row) {
    for (const DataType& column : row.children) types_[column.name] = column;
  }
  void note(bool has_rule, bool is_affected, const char* fault) {
    if (!has_rule && is_affected) faults.insert(fault);
  }

  DataType type_of(const Syntax& tree) const {
    if (tree.kind == Syntax::Kind::kColumn) return types_.contains(tree.text) ? types_.at(tree.text) : DataType();
    if (calls(tree, {"collate", "uncollate", "as_type", "asc", "desc"})) return type_of(tree.arguments[0]);
    if (calls(tree, {"/", "cast_float", "try_cast_float", "sqrt", "ln", "pow", "exp"})) return {Kind::kDouble};
    if (tree.kind == Syntax::Kind::kCoalesce) return type_of(tree.arguments.at(0));
    const rows::Function* const function = tree.kind == Syntax::Kind::kCall ? rows::find_function(tree.text) : nullptr;
    if (function != nullptr && function->result == rows::Type::kText) return {Kind::kText};
    if (!calls(tree, {"conform", "cast_to", "try_cast_to", "constrain"})) return {};
    if (DataType own = type_of(tree.arguments[0]); tree.text == "conform" && own.kind != Kind::kAny) return own;
    DataType target = parse_data_type(tree.arguments.back().text).value_or(DataType());
    return target.is_timestamp() || target.kind == Kind::kDate ? DataType() : target;  // A cast refuses infinity.
  }

  void check_order(const Syntax& value) {
    const DataType type = type_of(value);
    note(rules_.has_infinite_times, type.is_final() && (type.is_timestamp() || type.kind == Kind::kDate),
         "a stored date or timestamp of -infinity sorts after all others");
    note(rules_.orders_nested_nulls_last, type.is_inferred && has_kind(type, Kind::kStruct),
         "a sampled struct with a null member is out of order");
    note(rules_.has_binary_blobs, has_kind(type, Kind::kBlob) && (type.is_nested() || !is_sql_), kOfBlobs);
  }

  void visit(const Syntax& tree) {
    for (const Syntax& argument : tree.arguments) visit(argument);
    if (tree.kind != Syntax::Kind::kCall || tree.arguments.empty()) return;
    const Syntax &first = tree.arguments.front(), &last = tree.arguments.back();
    const DataType given = type_of(first);
    const auto count = [&](Kind kind) {
      return std::ranges::count_if(
          tree.arguments, [&](const Syntax& each) { return type_of(each).kind == kind && type_of(each).is_final(); });
    };
    const bool orders = calls(tree, {"<", "<=", ">", ">="}), casts = calls(tree, {"cast_to", "try_cast_to"});
    if (aggregates(tree, {Fold::kMin, Fold::kMax, Fold::kArgMin, Fold::kArgMax}) || calls(tree, {"asc", "desc"}) ||
        (orders && given.is_nested()))
      check_order(last);
    const bool meets_text =
        (orders || calls(tree, {"=", "!=", "in"})) && count(Kind::kBlob) < std::ssize(tree.arguments);
    const bool reads_blob =
        count(Kind::kBlob) > 0 && (meets_text || tree.text == "cast_text" || rows::takes_text(tree.text));
    note(rules_.has_binary_blobs,
         reads_blob || (casts && last.text == "blob" && (first.type == rows::Type::kText || given.kind == Kind::kText)),
         kOfBlobs);
    note(rules_.keeps_exact_floats,
         calls(tree, {"list", "list_value", "json_object", "transform_elements"}) &&
             count(Kind::kDouble) + count(Kind::kFloat) > 0,
         "NaN and the infinities become null in a list or a struct");
    note(rules_.keeps_exact_floats,
         calls(tree, {"/", "atan2"}) && calls(last, {"conform"}) && last.arguments.back().text == "double",
         "a divisor of -0.0 loses its sign");
    note(rules_.keeps_exact_floats,
         is_sql_ && (calls(tree, {"cast_float", "try_cast_float"}) || aggregates(tree, {Fold::kSum, Fold::kAverage})) &&
             given.kind == Kind::kFloat,
         "a REAL becomes a DOUBLE by its text, and not by its value");
    note(rules_.has_exact_time_parts, tree.text == "+" && calls(first, {"interval_part"}) && last.text == "99",
         "the century of an interval is rounded up");
    const bool may_have_zone =
        given.kind == Kind::kText ||
        (first.type == rows::Type::kText && rows::parse_time(first.text).value_or(rows::Ticks()).offset_minutes != 0);
    note(rules_.has_exact_time_parts,
         is_sql_ && may_have_zone && (tree.text.ends_with("cast_date") || (casts && last.text == "date")),
         "a text with a zone is cast to its date in UTC, and not to the date that it names");
  }

  static constexpr const char* kOfBlobs = "comparisons, casts and functions take the Base64 of a blob for its bytes";
  const Rules& rules_;
  std::map<std::string, DataType> types_;
  bool is_sql_ = false;
};
}  // namespace

std::vector<std::string> known_value_faults(const JobSpec& job, const Graph& /*graph*/) {
  ValueFaultFinder finder(job);
  for (const StageSpec& stage : job.stages) finder.add_stage(stage);
  return {finder.faults.begin(), finder.faults.end()};
}
}  // namespace rs
