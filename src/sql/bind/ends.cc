#include "sql/bind/ends.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/quote.h"
#include "base/rules.h"
#include "codecs/codec.h"
#include "connectors/changes.h"
#include "format/data_type.h"
#include "format/text/scan.h"
#include "io/local_path.h"
#include "operators/join/lookup/lookup.h"
#include "operators/planning/named_columns.h"
#include "operators/planning/row_builder.h"
#include "plan/bind/bind.h"
#include "plan/sample/recognize.h"
#include "plan/syntax/compiled_stage.h"
#include "plan/syntax/ends.h"
#include "plan/syntax/job_text.h"
#include "plan/syntax/parse_job.h"
#include "plan/syntax/spelling.h"
#include "rows/expr/printer.h"
#include "rows/program/lookup_table.h"
#include "rows/value/convert.h"
#include "sql/bind/blobs.h"
#include "sql/released/untyped_functions.h"

namespace rs::sql {
namespace {
constexpr double kRowsOfUnknownSource = 10'000, kBytesOfUsualRow = 100;
constexpr uint64_t kLargestLookupFileBytes = 256u << 10;
constexpr size_t kMostCsvLookupBytes = size_t{1} << 20;  // On a cluster, the tables are part of the plan.
constexpr uint64_t kMostScannedLookupRows = 2'000'000;   // One thread reads them, before the job starts.

// Returns "csv:" and the like, or nothing for any other extension.
std::string format_of_path(std::string path) {
  constexpr std::pair<std::string_view, const char*> kFormats[] = {
      {".csv", "csv:"},         {".tsv", "csv:"},   {".json", "json:"}, {".jsonl", "json:"}, {".ndjson", "json:"},
      {".parquet", "parquet:"}, {".avro", "avro:"}, {".xlsx", "xlsx:"}, {".xlsm", "xlsx:"}};
  absl::AsciiStrToLower(&path);
  for (const std::string_view compression : {".gz", ".zst"})
    if (path.ends_with(compression)) path.resize(path.size() - compression.size());
  for (const auto& [extension, format] : kFormats)
    if (path.ends_with(extension)) return format;
  return "";
}

// The characters of a pattern keep their meaning, and all others are literal.
std::string quoted_path(const std::string& path) {
  std::string word;
  for (size_t begin = 0; begin < path.size();) {
    const size_t end = std::min(path.find_first_of("*?[]", begin), path.size());
    if (end > begin) word += quote_word(path.substr(begin, end - begin));
    word += path.substr(end, 1);
    begin = end + 1;
  }
  return word;
}

// `format` is used instead of the extension's. An explicit `file:`, and a source with stages, stay as they are.
std::string with_format(const std::string& text, std::string format) {
  const size_t word_end = std::min(text.find_first_of(" \t\n|"), text.size());
  const bool has_stages = text.find('|') != text.npos;
  const bool is_path = !has_stages && text.find('=', word_end) == text.npos;
  const bool has_scheme = has_known_scheme(text) || text.find("://") < word_end;
  const std::string path = is_path && !has_scheme ? text : text.substr(0, word_end);
  const std::string scheme = text.substr(0, text.find(':'));
  if (has_scheme && (scheme == "csv" || scheme == "json" || find_codec(scheme) != nullptr)) return text;
  if (format.empty() && !(has_scheme && (has_stages || scheme == "file"))) format = format_of_path(path);
  if (has_scheme || text == "-") return format + text;
  return (format.empty() ? "file:" : format) + quoted_path(path) + text.substr(path.size());
}

// The local file with exactly this name. If `format` is empty, the extension decides.
SourceSpec file_source(const std::string& name, std::string format) {
  RS_CHECK(!name.empty(), "a file has a name");
  if (format.empty()) format = format_of_path(name);
  SourceSpec source{{.scheme = "file", .paths = {{io::is_url(name) ? "./" + name : name}}}};
  if (!format.empty()) source.format = format == "csv:" ? TableFormat::kCsv : TableFormat::kJson;
  source.codec = find_codec(format.substr(0, format.find(':')));
  return source;
}

bool is_file(const std::string& name, io::Directory* files) {
  if (files == nullptr || name.empty()) return false;
  const StatusOr<io::FileStat> stat = files->stat(name);
  return stat.ok() && stat->type != io::FileStat::Type::kDirectory;
}

// Takes all of the text after its schemes for a name, in which only the characters of a pattern are special.
StatusOr<SourceSpec> as_one_name(const std::string& text, const std::string& format) {
  size_t name = 0;
  while (has_known_scheme(std::string_view(text).substr(name))) name = text.find(':', name) + 1;
  if (name > 0) return parse_source(with_format(text.substr(0, name), format) + quoted_path(text.substr(name)));
  return parse_source((format.empty() ? format_of_path(text) : format) +
                      "file:" + quoted_path(io::is_url(text) ? "./" + text : text));
}

StatusOr<JobSpec> job_of_string(const SourceString& string, io::Directory* files) {
  if (string.job != nullptr) return *string.job;
  if (is_file(string.text, files)) return JobSpec{.source = file_source(string.text, string.format)};
  const std::string text(absl::StripAsciiWhitespace(string.text));
  if (text.empty()) return make_error(ErrorId::kQuery, "the source is empty", {{"next", "write FROM 'a.csv'"}});
  StatusOr<JobSpec> job = parse_job(with_format(text, string.format));
  const bool has_pipe = text.find('|') != text.npos;
  const bool is_pattern = !has_pipe && text.find_first_of("*?[") != text.npos && !has_known_scheme(text) &&
                          !io::is_url(text) && !format_of_path(text).empty();
  const bool is_reader = !string.format.empty();
  const bool is_name = job.ok() ? is_reader && !job->stages.empty() : is_pattern || (is_reader && has_pipe);
  if (!is_name) return job;
  RS_ASSIGN_OR_RETURN(source, as_one_name(text, string.format));
  return JobSpec{.source = std::move(source)};
}

// Returns the one source that reads all paths of a reader with its options.
StatusOr<JobSpec> job_of_paths(const SourceString& string, io::Directory* files) {
  RS_ASSIGN_OR_RETURN(job, job_of_string(string, files));
  SourceSpec& source = job.source;
  for (const std::string& text : string.further_texts) {
    RS_ASSIGN_OR_RETURN(next, job_of_string({.text = text, .format = string.format}, files));
    const SourceSpec& other = next.source;
    if (source.connector().names != SourceConnector::Names::kSeveral || other.scheme != source.scheme ||
        other.format != source.format || other.codec != source.codec || other.options != source.options ||
        other.settings != source.settings || !next.sink.is_stdout() || next.sink.is_table())
      return make_error(ErrorId::kQuery, "a list can only have plain paths of one kind: local files, tail: or hydfs:",
                        {{"next", "use a pattern, or read each source by itself and write UNION ALL BY NAME"}});
    source.paths.insert(source.paths.end(), other.paths.begin(), other.paths.end());
  }
  for (const auto& [name, value] : string.options) {
    if (!source.options.emplace(name, value).second)
      return make_error(ErrorId::kQuery, "the path sets " + name + "= too", {{"next", "remove one of them"}});
    RS_RETURN_IF_ERROR(check_source_option(source, {{name, value}}));
  }
  return std::move(job);
}

// Whoever wrote stages into the argument of a reader learns where they belong.
Status with_advice_on_stages(const Status& error, const SourceString& string) {
  if (error_id(error) != ErrorId::kNoInput || string.format.empty() || string.text.find('|') == std::string::npos)
    return error;
  return make_error(ErrorId::kNoInput, report_of(error).message,
                    {{"next", "check the name; stages can follow a source only in a string after FROM, as in FROM '" +
                                  string.format + "PATH | STAGE'"}});
}

// A sample lists objects and their members, so a name with a dot is a key of its own unless it extends another.
std::vector<std::string> top_level_names(std::vector<std::string> paths) {
  const std::set<std::string> all(paths.begin(), paths.end());
  std::erase_if(paths, [&all](const std::string& path) {
    for (size_t dot = path.find('.'); dot != path.npos; dot = path.find('.', dot + 1))
      if (all.contains(path.substr(0, dot))) return true;
    return false;
  });
  return paths;
}

// Returns the paths of the sample after the stages that remove or rename members, or nothing if those are not known.
std::optional<std::vector<std::string>> sampled_names_after(const JobSpec& job) {
  const std::vector<std::string>& names = job.source.table.value().names;
  if (names.empty() || std::ranges::none_of(job.stages, is_revised_verb)) return names;
  RowBuilder rows;
  rows.read_source({}, {}, {.names = names});
  for (const StageSpec& stage : job.stages) {
    if (stage.type() != VerbType::kProject && stage.type() != VerbType::kUnnest) continue;
    const VerbDescriptor* const verb = verb_of_stage(stage);
    if (verb == nullptr || verb->plan_rows == nullptr || !verb->plan_rows(call_of(stage), &rows).ok())
      return std::nullopt;
  }
  return rows.known_names();
}

void describe_columns(const JobSpec& job, const LogicalPlan& plan, bool was_sorted, Source* source) {
  const Edge& edge = plan.sink().output;
  source->has_records = edge.form == Edge::Form::kRecords;
  if (edge.form == Edge::Form::kLines) source->names = {"line"};
  std::set<std::string> seen(source->names.begin(), source->names.end());
  const auto add = [&](const std::string& name) {
    if (seen.insert(name).second) source->names.push_back(name);
  };
  const auto keeps_members = [](const StageSpec& stage) {
    const std::optional<VerbType> type = stage.type();
    return type && (selects_rows(*type) || type == VerbType::kProject || type == VerbType::kUnnest ||
                    type == VerbType::kKey || type == VerbType::kLookup || type == VerbType::kOver);
  };
  const std::optional<SourceTable>& table = job.source.table;
  const bool keeps_records = source->has_records && table && std::ranges::all_of(job.stages, keeps_members);
  const std::optional<std::vector<std::string>> sampled = keeps_records ? sampled_names_after(job) : std::nullopt;
  const bool has_sample = sampled.has_value();
  if (sampled) std::ranges::for_each(top_level_names(*sampled), add);
  source->has_all_names = !source->has_records || (has_sample && table->has_all_names && !table->names.empty());
  if (has_sample && (job.source.codec != nullptr || was_sorted))
    source->once_sorted_names =
        source->names.size() -
        std::min(source->names.size(), parse_schema(table->syntax.directories).value_or(DataType()).children.size());
  std::vector<std::string> names;
  for (const Edge::Column& column : edge.columns) names.push_back(column.name);
  const std::vector<std::string> distinct = distinct_names(names);
  std::set<std::string> repeated;
  for (size_t i = 0; i < names.size(); ++i)
    if (distinct[i] != names[i]) repeated.insert(names[i]);
  for (size_t i = 0; i < names.size(); ++i) {
    add(distinct[i]);
    if (repeated.contains(names[i])) source->repeated_names[distinct[i]] = i + 1;
  }
  if (has_sample && job.stages.empty()) source->sampled_paths = table->names;
  if (!table || !job.stages.empty()) return;
  source->path_columns = parse_schema(table->syntax.directories).value_or(DataType()).children.size();
  source->has_numbered_columns = table->format == TableFormat::kCsv && !table->has_header &&
                                 !table->syntax.has_fields && !job.source.options.contains("columns");
  for (size_t i = 0; i < std::min(table->decimals.size(), table->names.size()); ++i)
    if (table->decimals[i] == DecimalMark::kPoint || table->decimals[i] == DecimalMark::kComma)
      source->names_with_marks.insert(distinct.size() == table->names.size() ? distinct[i] : table->names[i]);
}

// Equal values have one spelling in a binary source, but not in a sample.
DataType with_spelling(DataType type, const Rules& rules) {
  for (DataType& child : type.children) child = with_spelling(std::move(child), rules);
  if (type.is_timestamp() || type.is_time_of_day()) type.spelling = DataType::Spelling::kOfSource;
  const bool is_time = is_dated(type) || (type.kind == TypeKind::kTime && rules.samples_times_of_day);
  if ((type.is_inferred && (type.is_number() || is_time)) || type.is_nested())
    type.spelling = DataType::Spelling::kVarious;
  return type;
}

void keep_stored_types(DataType* sampled, DataType* stored) {
  stored->kind = TypeKind::kStruct;
  std::set<std::string> known;
  for (const DataType& column : stored->children) known.insert(column.name);
  for (DataType& column : sampled->children)
    if (!known.contains(column.name)) stored->children.push_back(std::move(column));
  *sampled = *stored;
}

// A log that has just been rotated may lack the members that an earlier version of the job has found in it.
void keep_stored_names(const JobSpec& job, Source* source) {
  if (!source->is_live || !source->has_records || !job.stages.empty()) return;
  std::vector<std::string> names;
  for (const DataType& column : source->columns.children) names.push_back(column.name);
  const std::set<std::string> stored(names.begin(), names.end()), sampled(source->names.begin(), source->names.end());
  if (std::ranges::includes(sampled, stored)) return;
  std::ranges::copy_if(source->names, std::back_inserter(names),
                       [&](const auto& name) { return !stored.contains(name); });
  source->names = std::move(names);
}

// The marks come from plan/sample/external_table.cc. The length of a text becomes its precision, which only the catalog
// of a served job shows.
void apply_mark(const DataType& mark, DataType* column) {
  const std::string type = mark.children.empty() ? "" : mark.children[0].name;
  if (!type.starts_with("varchar_"))
    column->scale = (column->kind == TypeKind::kJson ? jsonb_type() : padded_text_type()).scale;
  if (int length = 0; column->kind == TypeKind::kText && absl::SimpleAtoi(type.substr(type.find('_') + 1), &length))
    column->precision = length;
}

void describe_types(const JobSpec& job, const SourceAccess& access, const Rules& rules, Source* source) {
  const auto keeps_columns = [](const StageSpec& stage) { return stage.type() && selects_rows(*stage.type()); };
  const std::optional<SourceTable>& table = job.source.table;
  if (!table || !(rules.has_column_types ? std::ranges::all_of(job.stages, keeps_columns) : job.stages.empty())) return;
  source->columns = parse_schema(table->schema).value_or(DataType());
  if (!rules.has_column_types) {
    for (DataType& column : source->columns.children) column = released::column_type(column).named(column.name);
    return;
  }
  if (source->columns.children.empty()) {
    source->has_cells = table->format == TableFormat::kCsv;
    source->columns = table->sampled_types;
    if (access.sampled_types != nullptr) keep_stored_types(&source->columns, &(*access.sampled_types)[source->job]);
    if (access.sampled_sources != nullptr) access.sampled_sources->insert(source->job);
    keep_stored_names(job, source);
  } else if (job.source.connector().gives_rows && job.source.is_external() && rules.has_postgres_dialect) {
    for (DataType& column : source->columns.children)
      if (const DataType* const mark = table->sampled_types.member(column.name)) apply_mark(*mark, &column);
  }
  source->columns = with_spelling(std::move(source->columns), rules);
}

// The types of `parse` are inferred, and so are those that later verbs derive from them.
void describe_parsed_types(const JobSpec& job, const Edge& edge, const Rules& rules, Source* source) {
  const auto parses = [](const StageSpec& stage) { return stage.type() == VerbType::kParse; };
  if (!rules.types_parsed_columns || std::ranges::none_of(job.stages, parses)) return;
  source->columns.kind = TypeKind::kStruct;
  for (const Edge::Column& column : edge.columns)
    if (column.type.is_inferred)
      source->columns.children.push_back(with_spelling(column.type.named(column.name), rules));
}

// An edge does not list the members of records, so this asks the planner what a further `select` would give.
std::vector<Edge::Column> members_beside_blobs(JobSpec job, const Source& source) {
  std::set<std::string> names;
  for (size_t input = 0; input < job.inputs(); ++input) {
    const std::optional<SourceTable>& table = job.source_of(input).table;
    const DataType columns = parse_schema(table ? table->schema : "").value_or(DataType());
    for (const DataType& column : columns.children)
      if (contains_blob(column)) names.insert(column.name);
  }
  if (names.empty()) return {};
  names.insert(source.names.begin(), source.names.end());
  ColumnArguments list;
  for (const std::string& name : names)
    if (!name.empty() && name.find('`') == name.npos) list.items.push_back({rows::column_syntax({name}, true)});
  if (list.items.empty()) return {};
  job.stages.push_back(compiled_stage("select", std::move(list)));
  const StatusOr<LogicalPlan> plan = bind_job(job);
  return plan.ok() ? plan->sink().output.columns : std::vector<Edge::Column>();
}

// Without its type, a blob that has passed a verb would be taken for the text of its Base64.
void describe_passed_blobs(const JobSpec& job, const Edge& edge, const Rules& rules, Source* source) {
  if (!rules.has_binary_blobs || job.stages.empty()) return;
  std::vector<Edge::Column> columns = edge.columns;
  if (source->has_records) std::ranges::move(members_beside_blobs(job, *source), std::back_inserter(columns));
  for (const Edge::Column& column : columns) {
    if (!contains_blob(column.type) || source->columns.member(column.name) != nullptr) continue;
    source->columns.kind = TypeKind::kStruct;
    source->columns.children.push_back(with_spelling(column.type.named(column.name), rules));
  }
}

// Gives a source with changes= its key, and the types that the table declares for it.
void declare_change_key(const SourceString& string, const Rules& rules, SourceSpec* source) {
  Settings& settings = source->settings;
  if (!settings.contains("changes") || source->connector().gives_rows) return;
  if (!string.primary_key.empty()) settings.try_emplace("key", absl::StrJoin(string.primary_key, ","));
  if (!rules.has_typed_change_keys || !settings.contains("key")) return;
  DataType types{TypeKind::kStruct};
  for (const absl::string_view name : absl::StrSplit(settings.at("key"), ',')) {
    const auto column = std::ranges::find_if(
        string.declared_columns, [name](const DataType& each) { return absl::EqualsIgnoreCase(each.name, name); });
    if (column != string.declared_columns.end()) types.children.push_back(column->named(std::string(name)));
  }
  if (!types.children.empty()) settings.try_emplace("key_types", schema_text(types));
}

// The verb would match a number or a time by value, and a word such as NA by its text.
bool matches_as_in_sql(const LookupTable& table, const std::vector<LookupKey>& keys) {
  if (std::ranges::none_of(keys, [](const LookupKey& key) { return key.is_text || key.is_inferred; })) return true;
  bool matches = true;
  rows::Arena arena;
  for_each_line(table.rows, [&](std::string_view line) {
    for (const LookupKey& key : keys) {
      const size_t end = std::min(line.find('\t'), line.size());
      const rows::Value value = rows::read_typed(line.substr(0, end), &arena).value_or(rows::Value());
      line.remove_prefix(std::min(end + 1, line.size()));
      if (value.is_null()) continue;
      matches &= !(key.is_inferred && rows::is_missing(value)) &&
                 !(key.is_text && rows::lookup_value(value, &arena).type < rows::Type::kText);
    }
  });
  return matches;
}

// Reads the table, to see that its keys are unique. For CSV, `header` has the names that the verb must find.
std::optional<PinnedLookup> table_of_lookup(StageSpec lookup, const std::vector<std::string>& header,
                                            const std::vector<LookupKey>& keys, const InspectSource& inspect) {
  std::string pairs;
  for (const LookupKey& key : keys) absl::StrAppend(&pairs, pairs.empty() ? "line=" : ",line=", key.name);
  lookup.argv.insert(lookup.argv.end(), {"on", pairs});
  JobSpec job{.source = {{.scheme = "range", .paths = {{"1"}}}}, .stages = {std::move(lookup)}};
  if (!inspect(&job).ok() || job.stages.at(0).table == nullptr) return std::nullopt;
  const LookupTable& read = *job.stages[0].table;
  if (!header.empty() && !std::ranges::equal(read.columns, header, {}, &LookupTable::Column::name)) return std::nullopt;
  if (!matches_as_in_sql(read, keys)) return std::nullopt;
  return PinnedLookup{job.stages[0].table, job.stages[0].reads};
}

void offer_lookup(const JobSpec& job, const SourceSize& size, const InspectSource& inspect, const Rules& rules,
                  Source* source) {
  std::set<std::string> lower;  // The verb takes names that differ only in case for one.
  for (const std::string& name : source->names) lower.insert(absl::AsciiStrToLower(name));
  // The size of a pipe is given as 1 or 0.
  if (job.source.scheme != "file" || !job.stages.empty() || job.reads_stdin() || source->has_changes ||
      job.source.paths.size() != 1 || job.source.paths[0].glob || size.bytes <= 1 ||
      lower.size() < source->names.size() || job.source.options.contains("filename"))
    return;
  const bool is_csv = source->job.starts_with("csv:") && size.bytes <= kLargestLookupFileBytes;
  const bool is_parquet = job.source.codec == &kParquetCodec && rules.uses_statistics && size.most_lookup_bytes > 0 &&
                          size.rows <= kMostScannedLookupRows && job.source.table &&
                          job.source.table->files.size() == 1;
  if (!is_csv && !is_parquet) return;
  source->file_name = job.source.paths[0].text.substr(job.source.paths[0].text.rfind('/') + 1);
  source->most_lookup_bytes = is_csv ? kMostCsvLookupBytes : size.most_lookup_bytes;
  source->read_lookup = [table = source->pipeline.source, header = is_csv ? source->names : std::vector<std::string>(),
                         inspect](const std::vector<std::string>& options, const std::vector<LookupKey>& keys) {
    return table_of_lookup(lookup_stage(table, options), header, keys, inspect);
  };
}
}  // namespace

std::string format_of_reader(const std::string& function) {
  if (function == "parquet_scan") return "parquet:";
  const std::string format = function.substr(0, function.rfind("_auto"));
  return format.starts_with("read_") ? format_of_path("." + format.substr(format.find('_') + 1)) : "";
}

StatusOr<Source> describe_source(const SourceString& string, const SourceAccess& access, const Rules& rules) {
  const InspectSource& inspect = access.inspect;
  const std::vector<std::string>& primary_key = string.primary_key;
  RS_ASSIGN_OR_RETURN(job, job_of_paths(string, access.files));
  if (!job.sink.is_stdout() || job.sink.is_table())
    return make_error(ErrorId::kQuery, "a source cannot have a sink", {{"next", "write COPY (SELECT ...) TO 'SINK'"}});
  declare_change_key(string, rules, &job.source);
  Source source{.job = one_line(job), .pipeline = tree_of(job), .is_live = job.unbounded()};
  job.sink.csv = true;  // For such a sink, the names of JSON are listed in the order of the records.
  job.source.samples_types = rules.has_column_types;
  const StatusOr<SourceSize> inspected = inspect(&job);
  if (!inspected.ok()) return with_advice_on_stages(inspected.status(), string);
  const SourceSize& size = *inspected;
  job.sink.csv = false;
  RS_ASSIGN_OR_RETURN(plan, bind_job(job));
  if (!plan.sink().output.group_key.empty() || (!job.stages.empty() && job.stages.back().type() == VerbType::kKey))
    return make_error(ErrorId::kIgnoredStage, "the key of a `by` does not pass into a query",
                      {{"next", "write GROUP BY"}});
  describe_columns(job, plan, size.was_sorted, &source);
  describe_types(job, access, rules, &source);
  describe_parsed_types(job, plan.sink().output, rules, &source);
  describe_passed_blobs(job, plan.sink().output, rules, &source);
  source.exceeds_sample = size.bytes > kSampleBytes || source.is_live;
  source.has_windows = plan.sink().output.windowed;
  source.has_changes = !plan.sink().output.only_appends() || has_changing_rows(job.source) ||
                       std::ranges::any_of(job.joined, has_changing_rows);
  if (plan.sink().output.has_unique_rows()) source.key = plan.sink().output.unique_key;
  if (!source.has_changes) source.declared_key = primary_key;
  source.is_reread =
      job.source.is_container() && job.stages.empty() && !source.is_live && !source.has_changes && !job.reads_stdin();
  source.has_footer_totals =
      rules.reads_footer_totals && size.may_use_totals && source.is_reread && job.source.codec == &kParquetCodec;
  source.rows = size.rows > 0    ? static_cast<double>(size.rows)
                : size.bytes > 0 ? static_cast<double>(size.bytes) / kBytesOfUsualRow + 1
                                 : kRowsOfUnknownSource;
  if (rules.uses_statistics && job.stages.empty()) source.statistics = size.columns;
  offer_lookup(job, size, inspect, rules, &source);
  RS_CHECK(source.has_records || !source.names.empty(), "rows have columns");
  return source;
}

StatusOr<SinkSpec> describe_sink(const std::string& text, const std::string& format) {
  const std::string trimmed(text == "/dev/stdout" ? "-" : absl::StripAsciiWhitespace(text));
  const bool is_tsv = trimmed.ends_with(".tsv") || trimmed.ends_with(".tsv.gz") || trimmed.ends_with(".tsv.zst");
  const bool has_scheme = has_known_scheme(trimmed);
  StatusOr<SinkSpec> sink = parse_sink(with_format(trimmed, format) + (is_tsv && !has_scheme ? " separator=tab" : ""));
  // A mistyped option or a stage must not become a part of the file's name, so such a name needs its extension last.
  const bool is_name = !format_of_path(trimmed).empty() || trimmed.find_first_of("|=") == trimmed.npos;
  if (!sink.ok() && is_name && !trimmed.empty() && !has_scheme && !io::is_url(trimmed)) {
    const SourceSpec file = file_source(trimmed, format);
    sink = checked_sink({{.scheme = "file", .path = trimmed},
                         file.format == TableFormat::kCsv,
                         is_tsv ? TableWords{{"separator", "tab"}} : TableWords(),
                         file.format == TableFormat::kJson,
                         file.codec});
  }
  RS_RETURN_IF_ERROR(sink.status());
  return sink->is_stdout() && !sink->is_table() ? SinkSpec() : *sink;
}
}  // namespace rs::sql
