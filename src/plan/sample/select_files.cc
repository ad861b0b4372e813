#include "plan/sample/select_files.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/rules.h"
#include "connectors/file_filter.h"
#include "format/table/directory_columns.h"
#include "operators/descriptor.h"
#include "operators/planning/row_builder.h"
#include "plan/bind/inputs.h"
#include "plan/syntax/spelling.h"

namespace rs {
namespace {
using DirectorySlots = std::map<rows::Slot, rows::Slot>;  // From those of the job's program to those of a FileFilter.

// Returns the expression under `root`, or nothing if it needs a column of the files.
std::optional<rows::Expression> directory_condition(const rows::Expression& all, uint32_t root,
                                                    const DirectorySlots& slots) {
  std::map<uint32_t, uint32_t> numbers = {{root, 0}};  // The nodes that it needs, with their new indexes.
  for (auto each = numbers.end(); each != numbers.begin();) {
    --each;
    for (const uint32_t argument : all.nodes[each->first].arguments) {
      RS_CHECK(argument < each->first, "arguments are earlier nodes");
      numbers.emplace(argument, 0);
    }
  }
  rows::Expression condition;
  for (auto& [index, number] : numbers) {
    number = static_cast<uint32_t>(condition.nodes.size());
    rows::Node& node = condition.nodes.emplace_back(all.nodes[index]);
    for (uint32_t& argument : node.arguments) argument = numbers.at(argument);
    if (node.kind != rows::Node::Kind::kColumn) continue;
    if (!slots.contains(node.slot)) return std::nullopt;
    node.slot = slots.at(node.slot);
  }
  return condition;
}

void add_directory_conditions(const rows::Expression& all, uint32_t root, const DirectorySlots& slots,
                              std::vector<rows::Expression>* conditions) {
  if (all.nodes[root].kind == rows::Node::Kind::kAnd) {
    for (const uint32_t part : all.nodes[root].arguments) add_directory_conditions(all, part, slots, conditions);
  } else if (std::optional<rows::Expression> condition = directory_condition(all, root, slots)) {
    conditions->push_back(*std::move(condition));
  }
}

std::vector<size_t> files_kept_by(const std::string& stored, std::span<const std::string> paths) {
  FileFilter filter(stored);
  std::vector<size_t> kept;
  for (size_t file = 0; file < paths.size(); ++file)
    if (filter.keeps(paths[file])) kept.push_back(file);
  if (kept.empty() && !paths.empty()) kept.push_back(0);
  return kept;
}

struct ProbedFile {
  TableSample sample;
  SourceTable table;
};

// Adds the first and the last of `files` that have columns.
void probe_outer_files(const JobSpec& alone, std::vector<size_t> files,
                       const std::function<StatusOr<TableSample>(size_t)>& sample,
                       std::map<size_t, ProbedFile>* probed) {
  for (int end = 0; end < 2; ++end, std::ranges::reverse(files)) {
    for (size_t i = 0; i < std::min(files.size(), kMostSamples) && !probed->contains(files[i]); ++i) {
      StatusOr<TableSample> taken = sample(files[i]);
      if (!taken.ok()) continue;
      StatusOr<SourceTable> table = recognize_table(alone, 1, [&](size_t) { return taken; });
      if (!table.ok() || table->names.empty()) continue;
      probed->emplace(files[i], ProbedFile{*std::move(taken), *std::move(table)});
      break;
    }
  }
}

// Unless `kept` gives the same columns of directories as all paths, this returns the first path of each form.
std::vector<size_t> files_for_directories(std::span<const std::string> paths, const std::set<size_t>& kept) {
  RS_CHECK(!kept.empty(), "one file always remains");
  std::vector<std::string> remaining;
  remaining.reserve(kept.size());
  for (const size_t file : kept) remaining.push_back(paths[file]);
  if (schema_text(directory_schema(remaining)) == schema_text(directory_schema(paths))) return {};
  std::set<std::string> forms;
  std::vector<size_t> files;
  for (size_t file = 0; file < paths.size(); ++file) {
    std::string form = schema_text(directory_schema(paths.subspan(file, 1)));
    for (const DirectoryColumn& column : directory_columns(paths[file])) form += column.json == "null" ? '-' : '+';
    if (forms.insert(std::move(form)).second) files.push_back(file);
  }
  return files;
}
}  // namespace

std::vector<StageSpec> leading_filters(const JobSpec& job, size_t input) {
  std::vector<StageSpec> filters;
  for (const StageSpec& stage : job.stages) {
    if (stage.input != input || stage.branch != 0) continue;
    const VerbDescriptor* const verb = stage.link == StageSpec::Link::kNone ? verb_of_stage(stage) : nullptr;
    if (verb == nullptr || verb->type != VerbType::kFilter || verb->plan_rows == nullptr) break;
    filters.push_back(stage);
    filters.back().input = 0;
  }
  return filters;
}

std::string file_filter_of(const JobSpec& job, size_t input, const SourceTable& table) {
  DataType directories = parse_schema(table.syntax.directories).value_or(DataType());
  std::erase_if(directories.children, is_file_name_column);  // Its values go by the numbers of the files that remain.
  if (directories.children.empty() || !job.rules().has_directory_columns) return "";
  const bool is_csv = table.format == TableFormat::kCsv;
  RowBuilder builder;
  builder.guesses_columns = needs_rows(job);
  std::vector<RowColumn> columns;
  for (size_t i = 0; is_csv && i < table.names.size(); ++i) columns.push_back({table.names[i]});
  builder.read_source({.kind = is_csv ? rows::InputFormat::Kind::kCsv : rows::InputFormat::Kind::kJson},
                      std::move(columns), {table.names});
  DirectorySlots slots;
  for (uint32_t i = 0; i < directories.children.size(); ++i)
    if (const StatusOr<RowColumn> column = builder.find(directories.children[i].name); column.ok())
      slots[column->slot] = i + 1;
  for (const StageSpec& stage : leading_filters(job, input))
    if (!verb_of_stage(stage)->plan_rows(call_of(stage), &builder).ok()) break;
  std::vector<rows::Expression> conditions;
  const rows::Program program = builder.take_program({});
  for (const rows::Step& step : program.steps)
    if (const auto* filter = std::get_if<rows::Filter>(&step))
      add_directory_conditions(filter->condition, static_cast<uint32_t>(filter->condition.nodes.size() - 1), slots,
                               &conditions);
  for (rows::Expression& condition : conditions)
    for (rows::Node& node : condition.nodes) node.rules.bits &= rows::value_rules_of(job.rules()).bits;
  return FileFilter::encode(directories, is_csv, std::move(conditions));
}

std::vector<size_t> select_files(const JobSpec& job, size_t input, std::span<const std::string> paths,
                                 const std::function<StatusOr<TableSample>(size_t)>& sample) {
  const JobSpec alone = input_job(job, input);
  RS_CHECK(alone.source.format != TableFormat::kNone, "only a table has columns");
  if (alone.source.table) return files_kept_by(file_filter_of(job, input, *alone.source.table), paths);
  SourceTable unseen{.format = TableFormat::kJson};
  add_directory_columns(alone, paths, &unseen);
  std::vector<size_t> likely = files_kept_by(file_filter_of(job, input, unseen), paths);
  if (likely.size() == paths.size()) return likely;
  std::vector<size_t> all = files_kept_by("", paths);
  std::map<size_t, ProbedFile> probed;
  probe_outer_files(alone, likely, sample, &probed);
  probe_outer_files(alone, all, sample, &probed);
  if (probed.empty()) return all;
  StatusOr<SourceTable> table = recognize_table(alone, probed.size(), [&](size_t i) {
    return std::next(probed.begin(), static_cast<ptrdiff_t>(i))->second.sample;
  });
  if (!table.ok()) return all;
  add_directory_columns(alone, paths, &*table);
  const std::vector<size_t> matching = files_kept_by(file_filter_of(job, input, *table), paths);

  // Each start recognizes the table from the files that remain, so those that shape it remain too.
  std::set<size_t> kept(matching.begin(), matching.end());
  const SourceTable& first = probed.begin()->second.table;
  bool differ = false, keeps_one = false;
  for (const auto& [file, probe] : probed) {
    differ |= probe.table.names != first.names || probe.table.schema != first.schema ||
              probe.table.decimals != first.decimals;
    keeps_one |= kept.contains(file);
  }
  if (differ || !keeps_one)
    for (const auto& each : probed) kept.insert(each.first);
  for (const size_t file : files_for_directories(paths, kept)) kept.insert(file);
  return {kept.begin(), kept.end()};
}
}  // namespace rs
