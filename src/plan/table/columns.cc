#include "plan/table/columns.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"
#include "engine/table/where.h"
#include "engine/verbs/programs.h"
#include "format/table/cells.h"
#include "format/text/json_field.h"

namespace rs {
namespace {
using Argv = std::span<const std::string>;

// Verbs and programs that leave the columns of a row where they are.
constexpr std::string_view kKeepColumns[] = {"identity", "grep", "replace", "top",  "sort",
                                             "head",     "tail", "tac",     "shuf", "sed"};

struct Column {
  std::string name;
  TableColumn place;
  DecimalMark mark = DecimalMark::kPoint;
};

std::vector<std::string> listed_names(const std::string& word) {
  return absl::StrSplit(word, ',', absl::SkipWhitespace());
}

class ColumnResolver {
 public:
  explicit ColumnResolver(const JobSpec& job) : job_(job) {}

  StatusOr<TableStages> resolve() && {
    RS_CHECK(!job_.source.table || job_.source.table->format == job_.source.format, "the table is this job's");
    if (job_.source.table) begin(*job_.source.table);
    for (const StageSpec& stage : job_.stages) {
      stages_.verbs.emplace_back();
      RS_RETURN_IF_ERROR(follow(stage));
    }
    if (job_.sink.csv) RS_RETURN_IF_ERROR(finish());
    return std::move(stages_);
  }

 private:
  void begin(const SourceTable& table) {
    rows_ = table;
    stages_.notes = table.notes;
    stages_.read = {
        .dialect = table.dialect, .encoding = table.encoding, .ragged = table.ragged, .has_header = table.has_header};
    if (table.format == TableFormat::kCsv) stages_.read->names = table.names;
    for (const RecordLayout& file : table.files) stages_.read->offsets.push_back(file.offset);
  }

  Status follow(const StageSpec& stage) {
    const std::string& name = stage.argv[0];
    const bool is_verb = stage.kind == StageSpec::Kind::kVerb && !stage.stands_in;
    if (rows_.format == TableFormat::kNone) {
      if (lost_at_.empty() || !is_verb || !takes_columns(name) || parse_verb(stage.argv).ok()) return Ok();
      return make_error(ErrorId::kNoColumn, "`" + stage.text + "`: behind `" + lost_at_ + "` the columns have no names",
                        {{"next", "put it before that stage, or name a field of the line: csv:2, tsv:2, json:.user"}});
    }
    if (is_verb && takes_columns(name)) {
      StatusOr<Verb> verb = name == "where"                    ? where(stage.argv)
                            : name == "select" || name == "by" ? pick(stage.argv)
                                                               : fold(stage.argv);
      if (verb.ok()) stages_.verbs.back() = *verb;
      return verb.status();
    }
    if (is_verb && name == "top" && !ranked_)
      return wrong_use(name, "it ranks the results of keys, by their last column", "by city | sum amount | top 10");
    if (!is_verb || name == "top") key_lost_at_ = stage.text;
    if (rows_.format == TableFormat::kCsv && (name == "replace" || name == "sed")) check_behind(stage);
    if (stage.text == "sed 1d" || stage.text == "tail -n +2")
      stages_.notes.push_back("the header is gone already, so `" + stage.text + "` drops a row of data");
    if (std::ranges::count(kKeepColumns, name) == 0 || (name == "grep" && !is_verb)) {
      rows_.format = TableFormat::kNone;
      lost_at_ = stage.text;
    }
    return Ok();
  }

  // A stage that edits rows as text may change their width, or what their points and commas mean.
  void check_behind(const StageSpec& stage) {
    stages_.checks[stages_.verbs.size() - 1] = {
        .names = rows_.names, .dialect = rows_.dialect, .ragged = rows_.ragged, .only_checks = true};
    const auto has = [&](char c) { return stage.text.find(c) != std::string::npos; };
    if (has(',') && has('.')) std::ranges::fill(rows_.decimals, DecimalMark::kAuto);
  }

  std::string similar_name(const std::string& name) const {
    std::vector<std::string> lower;
    for (const std::string& each : rows_.names) lower.push_back(absl::AsciiStrToLower(each));
    const std::vector<std::string_view> views(lower.begin(), lower.end());
    const std::string_view near = nearest(absl::AsciiStrToLower(name), views);
    return near.empty() ? "" : rows_.names[std::ranges::find(views, near) - views.begin()];
  }

  Status no_column(const std::string& name) const {
    const std::string near = similar_name(name);
    std::string next = near.empty() ? "--plan shows how the table is read" : "did you mean " + names_text({near}) + "?";
    if (rows_.format == TableFormat::kJson) next += "   (json:." + name + " is taken as it is)";
    return make_error(ErrorId::kNoColumn, "there is no column `" + name + "`",
                      {{"columns", names_text(rows_.names)}, {"next", next}});
  }

  StatusOr<Column> find_in_json(std::string name) {
    const bool forced = name.starts_with("json:");
    if (forced) name.erase(0, 5);
    if (name.starts_with('.')) name.erase(0, 1);
    const bool seen = std::ranges::count(rows_.names, name) > 0;
    std::optional<JsonPath> path = parse_json_path("." + name);
    const bool indexes = path && std::ranges::any_of(*path, [](const JsonStep& step) { return step.index >= 0; });
    if (!path || (seen && indexes)) {
      path.emplace();
      for (const absl::string_view step : absl::StrSplit(name, '.')) path->push_back({std::string(step)});
    }
    if (!seen && !forced && !indexes && !rows_.names.empty()) {
      if (rows_.has_all_names || !similar_name(name).empty()) return no_column(name);
      stages_.notes.push_back("the first records have no `" + name + "`; they have " + names_text(rows_.names));
    }
    return Column{name, {.path = *std::move(path)}};
  }

  // By its exact name, else by its name in any case, else by its number.
  StatusOr<Column> find(const std::string& name) {
    if (rows_.format == TableFormat::kJson) return find_in_json(name);
    std::vector<uint32_t> found;
    const bool exact = std::ranges::count(rows_.names, name) > 0;
    for (uint32_t i = 0; i < rows_.names.size(); ++i)
      if (exact ? rows_.names[i] == name : absl::EqualsIgnoreCase(rows_.names[i], name)) found.push_back(i + 1);
    if (found.size() > 1)
      return make_error(ErrorId::kNoColumn,
                        absl::StrCat("columns ", found[0], " and ", found[1], " are both called `", name, "`"),
                        {{"next", absl::StrCat("say which by its number: csv:", found[0])}});
    uint32_t number = found.empty() ? 0 : found[0];
    const size_t prefix = name.starts_with("csv:") || name.starts_with("tsv:") ? 4 : 0;
    if (found.empty() && !absl::SimpleAtoi(name.substr(prefix), &number)) return no_column(name);
    if (number == 0 || number > rows_.names.size()) return no_column(name);
    RS_CHECK(rows_.decimals.size() == rows_.names.size(), "each column has its decimal mark");
    return Column{rows_.names[number - 1], {number}, rows_.decimals[number - 1]};
  }

  // Each word is a name, or names with commas between them.
  StatusOr<std::vector<Column>> find_all(Argv argv) {
    std::vector<Column> columns;
    for (const std::string& word : argv.subspan(1)) {
      for (const std::string& name :
           std::ranges::count(rows_.names, word) > 0 ? std::vector{word} : listed_names(word)) {
        StatusOr<Column> column = find(std::string(without_spaces(name)));
        if (!column.ok()) return column.status();
        columns.push_back(*std::move(column));
      }
    }
    if (columns.empty()) return wrong_use(argv[0], "it takes the name of a column", argv[0] + " amount");
    return columns;
  }

  FieldSpec field_of(const Column& column) const {
    if (column.place.number == 0) return {.kind = FieldSpec::Kind::kJson, .path = column.place.path};
    return {
        .kind = FieldSpec::Kind::kCell, .column = column.place.number, .dialect = rows_.dialect, .mark = column.mark};
  }

  FieldSpec key_of(const std::vector<Column>& columns) const {
    FieldSpec key{.kind = FieldSpec::Kind::kColumns, .dialect = rows_.dialect};
    for (const Column& column : columns) key.columns.push_back(column.place);
    return key;
  }

  void become(const std::vector<Column>& columns, CsvDialect dialect) {
    RS_CHECK(!columns.empty(), "a stage leaves a column");
    rows_ = {.dialect = dialect};
    for (const Column& column : columns) {
      rows_.names.push_back(column.name);
      rows_.decimals.push_back(column.mark);
    }
  }

  StatusOr<Verb> where(Argv argv) {
    StatusOr<Where> where = parse_condition(argv, [this](std::string_view name) -> StatusOr<FieldSpec> {
      const StatusOr<Column> column = find(std::string(name));
      if (!column.ok()) return column.status();
      return field_of(*column);
    });
    if (!where.ok()) return where.status();
    return Verb(*std::move(where));
  }

  StatusOr<Verb> pick(Argv argv) {
    const StatusOr<std::vector<Column>> columns = find_all(argv);
    if (!columns.ok()) return columns.status();
    const FieldSpec key = key_of(*columns);
    if (argv[0] == "by") {
      keys_ = *columns;
      key_lost_at_.clear();
      return Verb(By{key});
    }
    ranked_ &= columns->size() > 1 && columns->back().place.number == rows_.names.size();
    become(*columns, key.dialect);
    return Verb(Select{key.columns, key.dialect});
  }

  // Without a key, `distinct` compares whole rows, and the others give one number for the table.
  StatusOr<Verb> fold(Argv argv) {
    const std::string& verb = argv[0];
    AggregateSpec spec = std::get<AggregateSpec>(std::get<Verb>(parse_verb(argv.first(1)).value()));
    const bool distinct = verb == "distinct", has_number = !distinct && verb != "count";
    StatusOr<std::vector<Column>> columns = std::vector<Column>();
    if (has_number || argv.size() > 1) columns = find_all(argv);
    if (!columns.ok()) return columns.status();
    if (has_number && columns->size() > 1) return wrong_use(verb, "it takes one column", verb + " amount");
    if (!has_number && !columns->empty() && !keys_.empty())
      return wrong_use(verb, "its column would be the key, and `by` has named one", "by city,product | " + verb);
    if (!keys_.empty() && !key_lost_at_.empty())
      return wrong_use(verb, "the key of `by` does not pass `" + key_lost_at_ + "`",
                       key_lost_at_ + " | by COLUMN | " + verb);
    if (has_number) spec.field = field_of(columns->front());
    std::vector<Column> result = std::exchange(keys_, {});
    if (result.empty()) {
      if (!has_number) result = *columns;
      if (distinct && result.empty()) return Verb(spec);
      spec.key = key_of(result);
    }
    ranked_ = !distinct && !result.empty();
    if (!distinct) result.push_back({has_number ? verb + "_" + columns->front().name : verb});
    become(result, kResultDialect);
    aggregated_ = true;
    return Verb(spec);
  }

  Status finish() {
    if (rows_.format == TableFormat::kJson)
      return make_error(ErrorId::kBadSink, "csv: writes columns, and records of JSON have no fixed ones",
                        {{"columns", names_text(rows_.names)}, {"next", "say which: ... | select A,B > csv:FILE"}});
    if (rows_.format == TableFormat::kNone)
      return make_error(
          ErrorId::kBadSink,
          "csv: writes a header, and " + (lost_at_.empty() ? "only csv: and json: sources name columns"
                                                           : "behind `" + lost_at_ + "` the columns have no names"),
          {{"next", "> file:PATH writes the lines as they are"}});
    const StatusOr<TableOptions> options = parse_table_options(job_.sink.options, true);
    if (!options.ok()) return options.status();
    // Rows keep their separator, as their cells keep their decimal marks. Computed numbers have a point.
    const char separator = options->separator.value_or(aggregated_ ? ',' : rows_.dialect.separator);
    stages_.write = {rows_.dialect, separator, options->guards_formulas};
    for (const std::string& name : rows_.names) {
      put_file_cell(name, separator, options->guards_formulas, &stages_.header);
      stages_.header += separator;
    }
    RS_CHECK(!stages_.header.empty(), "the header has a column");
    stages_.header.back() = '\n';
    return Ok();
  }

  const JobSpec& job_;
  TableStages stages_;
  SourceTable rows_{.format = TableFormat::kNone};  // What the next stage gets.
  std::vector<Column> keys_;                        // What the last `by` named.
  std::string lost_at_;                             // The stage behind which lines are no rows any more.
  std::string key_lost_at_;                         // The stage behind which rows don't have that key any more.
  bool aggregated_ = false;
  bool ranked_ = false;  // Rows are keys with a number, as `top` needs them.
};
}  // namespace

bool takes_columns(std::string_view verb) {
  constexpr std::string_view kVerbs[] = {"by", "where", "select", "count", "distinct", "sum", "avg", "min", "max"};
  return std::ranges::count(kVerbs, verb) > 0;
}

std::vector<std::string> names_in_job(const JobSpec& job) {
  std::vector<std::string> names;
  const auto add = [&](std::string_view name) {
    if (name.find_first_not_of("0123456789 ") != name.npos) names.emplace_back(without_spaces(name));
    return FieldSpec();
  };
  for (const StageSpec& stage : job.stages) {
    if (stage.kind != StageSpec::Kind::kVerb || !takes_columns(stage.argv[0])) continue;
    if (stage.argv[0] == "where") {
      parse_condition(stage.argv, add).IgnoreError();
      continue;
    }
    for (const std::string& word : Argv(stage.argv).subspan(1)) std::ranges::for_each(listed_names(word), add);
    if (stage.argv[0] != "by" && stage.argv[0] != "select" && stage.argv[0] != "distinct") break;
  }
  return names;
}

std::string names_text(const std::vector<std::string>& names) {
  constexpr size_t kMostNames = 30, kMostBytes = 60;
  std::string text;
  for (size_t i = 0; i < std::min(names.size(), kMostNames); ++i)
    absl::StrAppend(&text, i > 0 ? ", " : "",
                    names[i].empty() ? "(no name)" : absl::Utf8SafeCHexEscape(names[i].substr(0, kMostBytes)));
  return names.size() > kMostNames ? absl::StrCat(text, " and ", names.size() - kMostNames, " more") : text;
}

StatusOr<TableStages> resolve_columns(const JobSpec& job) {
  if (job.source.table || job.source.format == TableFormat::kNone) return ColumnResolver(job).resolve();
  TableStages stages;
  for (const StageSpec& stage : job.stages) {
    stages.verbs.emplace_back();
    if (stage.kind != StageSpec::Kind::kVerb || !takes_columns(stage.argv[0])) continue;
    stages.verbs.back() = std::get<Verb>(parse_verb(Argv(stage.argv).first(1)).value_or(Verb(Identity{})));
  }
  return stages;
}
}  // namespace rs
