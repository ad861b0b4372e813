// The words of `sort`. With options it is the program, which merges on disk what exceeds its share of the memory.
#include "operators/order/sort/sort.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/rules.h"
#include "operators/options.h"
#include "operators/order/sort/sort_verb.h"
#include "operators/parse_words.h"
#include "operators/planning/run_rows.h"
#include "operators/registry.h"
#include "rows/expr/caret.h"
#include "rows/value/convert.h"

namespace rs {
namespace {
constexpr std::string_view kSortOptions = "bcCdfghiMnrRsuVmzk:t:S:T:o:";

std::vector<std::string> sort_spill_options(uint64_t memory_bytes, const std::string& directory) {
  std::vector<std::string> options;
  if (!directory.empty()) options.push_back("--temporary-directory=" + directory);
  options.push_back("--buffer-size=" + std::to_string(memory_bytes) + "b");
  return options;
}

StandIn system_sort(std::vector<std::string> argv) {
  return {.argv = std::move(argv), .why = "the system's sort, within --memory", .spill_options = sort_spill_options};
}

Status sort_reads_no_file(const std::string& word) {
  return wrong_use("sort", "it reads from the previous stage, not from the file `" + word + "`",
                   "file:PATH | sort, or without options by a column: sort NAME desc");
}

// It reads the stage before it and writes to the one after it. Long options are sort's own to check.
StatusOr<ParsedVerb> parse_sort(const VerbCall& call) {
  const VerbWords argv = call.argv;
  Options options = read_options(argv.subspan(1), kSortOptions);
  std::erase(options.operands, "-");
  if (options.has('z') || options.unknown.starts_with("--z")) return wrong_end("sort");
  if (options.has('o'))
    return wrong_use("sort", "its output goes to the next stage, not to a file", "sort > file:PATH");
  if (options.unknown.empty() && !options.operands.empty()) return sort_reads_no_file(options.operands.front());
  StandIn sort = system_sort({argv.begin(), argv.end()});
  if (argv.size() == 1) sort.spark = "transform(sort_lines)";
  if (argv.size() == 2 && argv[1] == "-r") sort.spark = "transform(sort_lines, ascending=False)";
  return sort;
}

RowUse sort_row_use(VerbWords argv) {
  return argv.size() > 1 && !argv[1].starts_with('-') ? RowUse::kAlways : RowUse::kNever;
}

// The line is the keys, a tab and the row. Rows with equal keys are therefore ordered by their text, which makes the
// result independent of the number of tasks before the sort.
StatusOr<PlannedVerb> plan_sort_keys(const ListArguments& list, const StageContext& stage, RowBuilder* builder) {
  if (list.items.empty()) return wrong_use("sort", "expected a column", "sort COLUMN desc, COLUMN");
  std::vector<rows::Expression> parts;
  for (const rows::ListItem& item : list.items) {
    if (item.name)
      return rows::expression_error(item.begin, "`sort` does not name columns", "sort COLUMN desc, COLUMN");
    const StatusOr<RowColumn> column = builder->compile_item(item, stage.text);
    const bool may_be_path = stage.text.find_first_of(" (,") == std::string_view::npos;
    if (!column.ok() && builder->is_plain() && may_be_path) return sort_reads_no_file(std::string(stage.text));
    RS_RETURN_IF_ERROR(column.status());
    const rows::Expression value =
        rows::call_expression("sortable", {rows::column_expression(builder->ordered_slot(*column), column->name)});
    const rows::Value descending = rows::Value::of_boolean(item.descending.value_or(false));
    parts.push_back(rows::call_expression("order_key", {value, rows::constant_expression(descending)}));
  }
  parts.push_back(text_constant("\t"));
  parts.push_back(rows::column_expression(builder->pack(), "line"));
  const rows::Slot line = builder->compute(rows::call_expression("concat", parts));
  return PlannedVerb{run_rows_verb({builder->take_program({&line, 1}), line})};
}
}  // namespace

VerbPtr built_in_sort(const Verb& prefixer) {
  const RunRows* const run = options_of<RunRows>(prefixer);
  RS_CHECK(run != nullptr && !run->program.steps.empty(), "a row program computes the prefixed line");
  SortSpec spec{.program = run->program};
  const rows::Compute line = std::get<rows::Compute>(spec.program.steps.back());
  spec.program.steps.pop_back();
  const std::vector<rows::Node>& nodes = line.value.nodes;
  const std::span<const uint32_t> parts = nodes.back().arguments;
  RS_CHECK(line.slot == run->line && parts.size() >= 3, "the last step joins the keys, a tab and the row");
  rows::Arena arena;
  for (const uint32_t part : parts.first(parts.size() - 2)) {
    const rows::Node& key = nodes[part];
    const rows::Node& column = nodes[nodes[key.arguments.at(0)].arguments.at(0)];
    const std::optional<rows::Value> descending = rows::read_typed(nodes[key.arguments.at(1)].text, &arena);
    RS_CHECK(column.kind == rows::Node::Kind::kColumn && descending, "a key has a column and a direction");
    spec.keys.push_back({.slot = spec.program.slots++, .ascending = !descending->is_true()});
    spec.program.steps.emplace_back(rows::Compute{
        rows::call_expression("sortable", {rows::column_expression(column.slot, column.text)}), spec.keys.back().slot});
  }
  spec.row = nodes[parts.back()].slot;
  return sort_verb(std::move(spec));
}

Status check_sort_options(VerbWords argv, RowBuilder* builder) {
  if (!builder->rules->checks_sort_options || argv.size() < 2 || !argv[1].starts_with('-')) return Ok();
  const std::string name = argv[1].substr(1);
  const bool is_column = builder->has_column(name);
  const Options options = read_options(argv.subspan(1), kSortOptions);
  // With -u, a merge still removes repeated lines.
  if ((options.has('m') || std::ranges::count(argv, "--merge") > 0) && (is_column || !options.has('u')))
    return wrong_use("sort", "the option -m only merges sorted files, so it would sort nothing",
                     "sort " + (is_column ? name : "COLUMN") + " desc");
  if (is_column && name.size() > 1)
    builder->notes.push_back("in `sort -" + name + "` the letters are options; for the column, write `sort " + name +
                             " desc`");
  return Ok();
}

StandIn sort_by_keys() { return system_sort({"sort"}); }

VerbPtr remove_sort_keys() {
  const std::vector<std::string> argv = {"cut", "-f2-"};
  const StatusOr<ParsedVerb> cut = parse_verb(argv);
  RS_CHECK(cut.ok() && std::holds_alternative<VerbPtr>(*cut), "this form of cut is built in");
  return std::get<VerbPtr>(*cut);
}

OperatorDescriptor describe_sort() {
  return {.verbs = {{.name = "sort",
                     .type = VerbType::kSort,
                     .example = {"sort", "-r"},
                     .traits = {.keys = KeyEffect::kDrops},
                     .parse = parse_sort,
                     .columns = ColumnRule::kKeeps,
                     .plan_rows = parse_then_plan<parse_list_arguments, plan_sort_keys>,
                     .row_use = sort_row_use,
                     .reads_text = true}},
          .help = {{"sort [OPTIONS]", "like LC_ALL=C sort; the input must end"},
                   {"sort A [desc], ...", "orders rows by the values of columns or expressions"}},
          .decoders = {sort_decoder()}};
}
}  // namespace rs
