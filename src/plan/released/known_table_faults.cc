// Files of different types are reported when they are sampled, because a plan does not record their schemas.
#include <algorithm>
#include <functional>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "base/rules.h"
#include "codecs/message_types.h"
#include "format/parquet/options.h"
#include "operators/aggregate/stats/aggregate_table.h"
#include "operators/ends/rows/rows.h"
#include "plan/query.h"
#include "plan/released/known_faults.h"
#include "plan/syntax/spelling.h"
#include "rows/expr/window_names.h"
#include "rows/value/convert.h"

namespace rs {
namespace {
using TableCallTest = std::function<bool(const rows::Syntax& call)>;

bool has_table_call(const rows::Syntax& tree, const TableCallTest& test) {
  return (tree.kind == rows::Syntax::Kind::kCall && !tree.arguments.empty() && test(tree)) ||
         std::ranges::any_of(tree.arguments, [&](const rows::Syntax& each) { return has_table_call(each, test); });
}

bool has_table_call(const StageSpec& stage, const TableCallTest& test) {
  const std::vector<rows::ListItem> items = items_of(call_of(stage)).value_or(std::vector<rows::ListItem>());
  return std::ranges::any_of(items, [&](const rows::ListItem& item) { return has_table_call(item.value, test); });
}

bool has_table_call(const JobSpec& job, const TableCallTest& test) {
  return std::ranges::any_of(job.stages, [&](const StageSpec& stage) { return has_table_call(stage, test); });
}

bool is_column_named(const rows::Syntax& tree, const std::string& name) {
  if (tree.kind == rows::Syntax::Kind::kCall && tree.text == "conform") return is_column_named(tree.arguments[0], name);
  return tree.kind == rows::Syntax::Kind::kColumn && tree.path.size() == 1 && tree.path[0].name == name;
}

// A binary format or a database spells equal keys alike.
bool converts_change_key(const JobSpec& job, const SourceSpec& source) {
  if (!job.query || !source.settings.contains("key") || source.codec != nullptr || source.connector().gives_rows)
    return false;
  const std::vector<std::string> key = absl::StrSplit(source.settings.at("key"), ',');
  return has_table_call(job, [&key](const rows::Syntax& call) {
    return (call.text == "constrain" || (call.text.starts_with("cast_") && call.text != "cast_text")) &&
           std::ranges::any_of(key, [&](const std::string& name) { return is_column_named(call.arguments[0], name); });
  });
}

bool moves_untyped_column(const JobSpec& job, const rows::Syntax& call) {
  if (call.text != "+" && call.text != "-") return false;
  const auto is_interval = [](const rows::Syntax& value) {
    return value.type == rows::Type::kDuration || value.text == "cast_duration" ||
           std::ranges::count(value.arguments, rows::Type::kDuration, &rows::Syntax::type) > 0;
  };
  const auto is_moved = [&call](const DataType& column) {
    return column.kind == DataType::Kind::kAny && is_column_named(call.arguments[0], column.name);
  };
  return is_interval(call.arguments.back()) && std::ranges::any_of(job.query->sampled_types, [&](const auto& source) {
           return std::ranges::any_of(source.second.children, is_moved);
         });
}

// Texts and cells were always compared correctly. SQL gives texts a collation, so their operands are not literals.
bool tests_for_missing_word(const JobSpec& job, const StageSpec& stage) {
  const bool has_only_cells = job.inputs() == 1 && job.source.format == TableFormat::kCsv;
  return has_table_call(stage, [&](const rows::Syntax& call) {
    if (call.text != "!=" && call.text != "=" && call.text != "in") return false;
    if (has_only_cells && call.arguments[0].kind == rows::Syntax::Kind::kColumn) return false;
    return std::ranges::any_of(call.arguments, [&stage](const rows::Syntax& word) {
      return word.kind == rows::Syntax::Kind::kLiteral && word.type == rows::Type::kText &&
             rows::is_missing_text(word.text) && (stage.operands || !word.text.empty());
    });
  });
}

bool parses_known_columns(const StageSpec& stage) {
  if (stage.type() != VerbType::kParse || stage.argv.size() < 2) return false;
  const std::string& format = stage.argv[1];
  return format.starts_with("combined") || format.starts_with("syslog") || format.starts_with("grok");
}

bool has_displaced_name(const DataType& type) {
  using codecs::FieldNaming;
  return (type.kind == DataType::Kind::kStruct && codecs::identifiers_for(type, false, FieldNaming::kInOrder) !=
                                                      codecs::identifiers_for(type, false, FieldNaming::kValidFirst)) ||
         std::ranges::any_of(type.children, has_displaced_name);
}

bool writes_displaced_name(const TaskSpec& task) {
  if (!task.sink || task.sink->parquet.empty()) return false;
  const ParquetOptions options = decode_parquet_options(task.sink->parquet).value_or(ParquetOptions());
  return options.codec == kAvroCodec.name && has_displaced_name(parse_schema(options.preferred).value_or(DataType()));
}

bool has_null_padding(const JobSpec& job) {
  return std::ranges::any_of(job.stages, [](const StageSpec& stage) {
    return stage.origin && stage.origin->script && absl::StrContains(stage.origin->script->text, "null_padding");
  });
}

// SQL has always checked the size of its lists.
bool has_list_with_limit(const StageSpec& stage) {
  return !stage.origin && has_table_call(stage, [](const rows::Syntax& call) {
    const std::string_view base = rows::aggregate_in_window_name(call.text);
    const AggregateFunction* const function = aggregate_named(base.empty() ? call.text : base);
    const size_t sizes = call.text.starts_with(rows::kMovingPrefix) ? 1 : 0;
    return function != nullptr && function->arguments.has_limit() &&
           call.arguments.size() > function->arguments.least() + sizes;
  });
}

// A new job would not notice a header of single letters either, except at the start of a log.
bool can_miss_changed_header(const OperatorSpecPtr& reader) {
  const ReadTable* const table = read_table_of(*reader);
  if (table == nullptr || !table->rows.has_header || table->rows.names.size() != 2) return false;
  return table->live || table->rows.names[0].size() > 1 || table->rows.names[1].size() > 1;
}

bool reads_two_columns(const TaskSpec& task) {
  return std::ranges::any_of(chain_numbers(task), [&task](uint32_t number) {
    const std::vector<OperatorSpecPtr>& chain = chain_of(task, number);
    return !chain.empty() && can_miss_changed_header(chain[0]);
  });
}

void add_unguarded_ends(const JobSpec& job, std::vector<std::string>* faults) {
  const auto add_if_read = [&](const auto& is_concerned, const char* fault) {
    if (is_concerned(job.source) || std::ranges::any_of(job.joined, is_concerned)) faults->emplace_back(fault);
  };
  add_if_read([](const SourceSpec& source) { return source.scheme == "tail:hydfs"; },
              "tail:hydfs: continues if a file is removed before the job has read it");
  add_if_read(
      [](const SourceSpec& source) {
        return source.scheme == "tail:s3" && source.settings.contains("from") && source.settings.at("from") != "oldest";
      },
      "from= skips an upload in parts that began before that time and ended after the job's start");
  add_if_read([](const SourceSpec& source) { return source.scheme == "kafka"; },
              "messages are skipped if a partition of Kafka is truncated and grows again while the job is stopped");
  add_if_read(
      [](const SourceSpec& source) {
        return source.settings.contains("replay") && source.settings.at("replay") == "partition";
      },
      "replay=partition does not notice partitions that a topic gains while the job is stopped");
  if (job.any_sink([](const SinkSpec& sink) { return sink.codec == &kAvroCodec && sink.connector().has_messages; }))
    faults->emplace_back("a message of Avro gets the default of a field that cannot hold a null");
}
}  // namespace

std::vector<std::string> known_table_faults(const JobSpec& job, const Graph& graph) {
  const Rules& rules = graph.rules();
  std::vector<std::string> faults;
  const auto converts_key = [&job](const SourceSpec& source) { return converts_change_key(job, source); };
  if (!rules.has_typed_change_keys && (converts_key(job.source) || std::ranges::any_of(job.joined, converts_key)))
    faults.emplace_back("the key of a table with changes= is compared by its spelling, so 7 and 07 are two rows");
  if (!rules.samples_times_of_day && job.query &&
      has_table_call(job, [&job](const rows::Syntax& call) { return moves_untyped_column(job, call); }))
    faults.emplace_back("a sampled time of day plus an interval is a duration, which does not wrap at midnight");
  if (!rules.compares_missing_words &&
      std::ranges::any_of(job.stages, [&job](const StageSpec& stage) { return tests_for_missing_word(job, stage); }))
    faults.emplace_back("comparing a number, a time or a boolean with a word such as 'NA' gives null");
  if (!rules.types_parsed_columns && job.any_sink([](const SinkSpec& sink) { return sink.is_view(); }) &&
      std::ranges::any_of(job.stages, parses_known_columns))
    faults.emplace_back("the columns of `parse` have no types, so views serve them as text unless they are declared");
  if (!rules.keeps_valid_field_names && std::ranges::any_of(graph.tasks, writes_displaced_name))
    faults.emplace_back("a field of Avro such as a_b has the values of the column `a b`, and not those of `a_b`");
  if (!rules.rejects_ambiguous_rows && has_null_padding(job))
    faults.emplace_back("null_padding ignores the extra cells of a row that is too long");
  if (!rules.refuses_misleading_jobs && std::ranges::any_of(job.stages, has_list_with_limit))
    faults.emplace_back("a list with a limit is cut at 1 MiB");
  if (!rules.rejects_ambiguous_rows && (job.unbounded() || job.reads_stdin()) &&
      std::ranges::any_of(graph.tasks, reads_two_columns))
    faults.emplace_back("a changed header of a table with two columns is read as a row");
  if (!rules.guards_external_data) add_unguarded_ends(job, &faults);
  return faults;
}
}  // namespace rs
