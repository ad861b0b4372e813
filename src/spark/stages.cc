#include "spark/stages.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/verbs/programs.h"
#include "format/decimal.h"
#include "plan/beyond_line.h"
#include "spark/python_regex.h"
#include "spark/python_text.h"

namespace rs {
namespace {
using absl::Substitute;
using Fold = AggregateSpec::Fold;
using FieldKind = FieldSpec::Kind;

std::string path_list(const JsonPath& path) {
  RS_CHECK(!path.empty(), "a path has a step");
  std::vector<std::string> steps;
  for (const JsonStep& step : path) steps.push_back(step.index < 0 ? python_str(step.name) : absl::StrCat(step.index));
  return Substitute("[$0]", absl::StrJoin(steps, ", "));
}

const char* number_parser(const FieldSpec& field) {
  if (field.kind != FieldKind::kCell) return "parse_number";
  if (field.mark == DecimalMark::kAuto) return "either_mark";
  if (field.mark == DecimalMark::kPlain) return "point_only";
  return field.mark == DecimalMark::kComma ? "decimal_comma" : "decimal_point";
}

template <class Kind>
const Kind* verb_as(const ParsedVerb& parsed) {
  return std::get_if<Kind>(std::get_if<Verb>(&parsed));
}

// While a key is on its way to an aggregate, the RDD is called `pairs` and holds (key, line).
class StageTranslator {
 public:
  StageTranslator(const JobSpec& job, const TableStages& table, bool batches)
      : job_(job), table_(table), batches_(batches) {}

  StatusOr<SparkStages> translate() && {
    RS_CHECK(table_.verbs.size() == job_.stages.size(), "the columns were followed through this job");
    for (size_t i = 0; i < job_.stages.size(); ++i) {
      const StageSpec& stage = job_.stages[i];
      StatusOr<ParsedVerb> parsed = ParsedVerb(StandIn{stage.argv});
      if (stage.kind == StageSpec::Kind::kVerb)
        parsed = table_.verbs[i] ? ParsedVerb(*table_.verbs[i]) : parse_verb(stage.argv);
      RS_RETURN_IF_ERROR(parsed.status());
      parsed_.push_back(*std::move(parsed));
    }
    name_ = python_str("source");
    if (table_.read) add(*table_.read);
    for (index_ = 0; index_ < parsed_.size() && refusal_.ok(); ++index_) {
      begin(stage().text);
      std::visit([this](const auto& each) { add(each); }, parsed_[index_]);
      if (table_.checks.contains(index_)) add(table_.checks.at(index_));
    }
    RS_RETURN_IF_ERROR(refusal_);
    drop_keys();
    if (table_.write) add(*table_.write);
    return std::move(out_);
  }

 private:
  const StageSpec& stage() const { return job_.stages[index_]; }
  void put(std::string statement) { out_.statements.push_back(std::move(statement)); }
  void refuse(const std::string& why, const std::string& next) {
    refusal_ = not_in_spark(Substitute("`$0`", stage().text), why, next);
  }
  void begin(const std::string& text) {
    name_ = python_str(text);
    put("");
    put(python_comment(text));
  }

  // A function that may refuse a line is wrapped, so that its errors name the stage.
  std::string function(const std::string& body, bool may_fail) const {
    return may_fail ? Substitute("stage($0, lambda line: $1)", name_, body) : "lambda line: " + body;
  }
  void filter(const std::string& body, bool may_fail = false) {
    put(Substitute(keyed_ ? "pairs = pairs.filter(on_line($0))" : "lines = lines.filter($0)",
                   function(body, may_fail)));
  }
  void change(const std::string& body, bool may_fail = false) {
    put(Substitute(keyed_ ? "pairs = pairs.mapValues($0)" : "lines = lines.map($0)", function(body, may_fail)));
  }
  void drop_keys() {
    if (std::exchange(keyed_, false)) put("lines = pairs.values()");
  }
  void skip_blank_json(const FieldSpec& spec) {
    if (spec.kind == FieldKind::kJson) filter("has_text(line)");
  }

  std::string dialect(CsvDialect of) {
    out_.setup.insert(Substitute("$0 = Dialect($1, $2)", dialect_variable(of), python_bytes(of.separator),
                                 of.quote == '\0' ? python_bytes("") : python_bytes(of.quote)));
    return dialect_variable(of);
  }

  std::string row_of(const std::vector<TableColumn>& columns, CsvDialect from, CsvDialect to) {
    if (columns.empty()) return python_bytes("");
    const bool of_json = columns[0].number == 0;
    std::vector<std::string> places;
    for (const TableColumn& column : columns) {
      RS_CHECK((column.number == 0) == of_json, "a table is either JSON or CSV");
      places.push_back(of_json ? path_list(column.path) : absl::StrCat(column.number));
    }
    return Substitute("$0.join($1(line, [$2]))", dialect(to), of_json ? "json_cells" : dialect(from) + ".cells",
                      absl::StrJoin(places, ", "));
  }

  std::string field(const FieldSpec& spec) {
    if (spec.kind == FieldKind::kAwk) return Substitute("awk_field(line, $0)", spec.column);
    if (spec.kind == FieldKind::kTsv) return Substitute("tsv_field(line, $0)", spec.column);
    if (spec.kind == FieldKind::kCsv) return Substitute("nth(csv_fields(line), $0)", spec.column);
    if (spec.kind == FieldKind::kJson) return Substitute("json_field(line, $0)", path_list(spec.path));
    if (spec.kind == FieldKind::kCell) return Substitute("$0.cell(line, $1)", dialect(spec.dialect), spec.column);
    if (spec.kind == FieldKind::kColumns) return row_of(spec.columns, spec.dialect, kResultDialect);
    RS_CHECK(spec.kind == FieldKind::kLine, "only the planner makes a field of words");
    return "line";
  }

  std::string search(const std::string& expression, const std::string& text) {
    const StatusOr<std::string> regex = python_regex(expression);
    if (!regex.ok())
      refuse(absl::StrCat("Python's patterns have nothing that equals ", regex.status().message()),
             "write the pattern without it");
    return Substitute("re.search($0, $1)", regex.value_or(""), text);
  }

  void add(const Verb& verb) {
    std::visit([this](const auto& each) { add(each); }, verb);
  }
  void add(const Identity&) {}

  // The word stays the key if a stage changes its line on the way to an aggregate.
  void add(const Words&) {
    drop_keys();
    put("lines = lines.flatMap(bytes.split)");
    bool changed = false;
    for (const ParsedVerb& later : std::span(parsed_).subspan(index_ + 1)) {
      if (std::holds_alternative<StandIn>(later) || verb_as<By>(later) || verb_as<Words>(later)) return;
      if (verb_as<AggregateSpec>(later)) return changed ? add(By{}) : void();
      changed |= !verb_as<Grep>(later) && !verb_as<Where>(later) && !verb_as<Identity>(later);
    }
  }

  void add(const By& by) {
    drop_keys();
    skip_blank_json(by.key);
    const bool may_fail = by.key.kind == FieldKind::kCsv || by.key.kind == FieldKind::kJson || !by.key.columns.empty();
    put(Substitute("pairs = lines.keyBy($0)", function(field(by.key), may_fail)));
    keyed_ = true;
  }

  // Patterns of bytes go to grep and sed, which define these verbs. Python's `re` backtracks, and does not prefer the
  // longest match.
  void pipe_pattern(const std::vector<std::string>& argv) {
    if (keyed_) return put(Substitute("pairs = pipe_values(pairs, $0, $1)", name_, python_strs(argv)));
    put(Substitute("lines = pipe(lines, $0, $1, locale=\"C\"$2)", name_, python_strs(argv),
                   argv[0] == "grep" ? ", exits=(0, 1)" : ""));
  }

  std::string line_test(const Pattern& pattern, const Grep& grep) {
    if (pattern.is_literal && !grep.word)
      return Substitute("$0 $1 $2",
                        python_bytes(pattern.ignore_case ? absl::AsciiStrToLower(pattern.literal) : pattern.literal),
                        grep.line ? "==" : "in", pattern.ignore_case ? "line.lower()" : "line");
    const bool characters = matches_characters(pattern);
    std::string expression = pattern.expression;
    if (grep.line)
      expression = Substitute("^(?:$0)$$", expression);
    else if (grep.word)
      expression = Substitute("(?:^|$0)(?:$1)(?:$$|$0)", characters ? kNoWordCharacter : "\\W", expression);
    return search(expression, characters ? "as_text(line)" : "line.decode(\"latin-1\")");
  }

  void add(const Grep& grep) {
    RS_CHECK(!grep.patterns.empty(), "grep has a pattern");
    const bool literal = !grep.word && std::ranges::all_of(grep.patterns, &Pattern::is_literal);
    if (!literal && std::ranges::none_of(grep.patterns, matches_characters)) {
      std::vector<std::string> argv = stage().argv;
      argv.insert(argv.begin() + 1, "-a");
      return pipe_pattern(argv);
    }
    std::vector<std::string> tests;
    for (const Pattern& pattern : grep.patterns) tests.push_back(line_test(pattern, grep));
    filter(Substitute(grep.invert ? "not ($0)" : "$0", absl::StrJoin(tests, " or ")));
  }

  void add(const Replace& replace) {
    change(Substitute("line.replace($0, $1)", python_bytes(replace.from), python_bytes(replace.to)));
  }

  void add(const ReplacePattern&) {
    const std::vector<std::string>& argv = stage().argv;
    RS_CHECK(argv.size() == 4, "replace -E has a pattern and a replacement");
    constexpr std::string_view kDelimiters = "/,#%~@\x01\x02";
    const size_t unused = kDelimiters.find_first_not_of(argv[2] + argv[3]);
    if (unused == kDelimiters.npos) return refuse("it holds every delimiter that sed could use", "make two stages");
    pipe_pattern({"sed", "-E", Substitute("s$0$1$0$2$0g", kDelimiters[unused], argv[2], argv[3])});
  }

  void add(const Cut& cut) {
    std::vector<std::string> slices;
    for (const auto& [first, last] : cut.ranges) {
      RS_CHECK(first > 0 && first <= last, "ranges count from 1");
      slices.push_back(Substitute(cut.fields ? "slice($0, $1)" : "line[$0:$1]", first - 1,
                                  last == UINT32_MAX ? "None" : absl::StrCat(last)));
    }
    if (!cut.fields) return change(absl::StrJoin(slices, " + "));
    if (cut.only_delimited) filter(python_bytes(cut.delimiter) + " in line");
    change(Substitute("cut_fields(line, $0, [$1])", python_bytes(cut.delimiter), absl::StrJoin(slices, ", ")));
  }

  void add(const Transform& transform) {
    change(Substitute("csv_columns(line, [$0])", absl::StrJoin(transform.columns, ", ")), true);
  }
  void add(const Select& select) { change(row_of(select.columns, select.dialect, select.dialect), true); }

  std::string condition(const Where& where) {
    using enum Where::Comparison;
    const std::string cell = field(where.field);
    if (where.comparison == kMatches) return search(where.value, Substitute("as_text($0)", cell));
    constexpr const char* kOperators[] = {"eq", "ne", "lt", "le", "gt", "ge"};
    RS_CHECK(static_cast<size_t>(where.comparison) < std::size(kOperators), "each comparison has an operator");
    const char* const holds = kOperators[static_cast<size_t>(where.comparison)];
    if (where.numeric) {
      aggregate::Decimal number;
      const aggregate::NumberFault fault = aggregate::parse_decimal(where.value, &number);
      RS_CHECK(fault == aggregate::NumberFault::kNone, "the number was checked with the job");
      return Substitute("compare_number($0, $1, operator.$2, Decimal(\"$3\"))", cell, number_parser(where.field), holds,
                        aggregate::to_text(number));
    }
    if (where.comparison == kEqual || where.comparison == kUnequal)
      return Substitute("$0 $1 $2", cell, where.comparison == kEqual ? "==" : "!=", python_bytes(where.value));
    return Substitute("compare_text($0, operator.$1, $2)", cell, holds, python_bytes(where.value));
  }

  void add(const Where& where) {
    skip_blank_json(where.field);
    filter(condition(where), true);
  }

  void add(const ReadRows& rows) {
    const char* const ragged = rows.ragged ? ", ragged=True" : "";
    if (rows.only_checks)
      return filter(Substitute("check_row(line, $0, $1$2)", dialect(rows.dialect), rows.names.size(), ragged), true);
    change(Substitute(rows.encoding == Encoding::kUtf8   ? "$0"
                      : rows.encoding == Encoding::kAuto ? "to_utf8($0)"
                                                         : "from_windows_1252($0)",
                      "line.rstrip(b\"\\r\")"));
    if (rows.names.empty()) return filter("is_json_record(line)", true);
    std::vector<std::string> names;
    for (const std::string& name : rows.names) names.push_back(python_bytes(name));
    put(Substitute("columns = [$0]", absl::StrJoin(names, ", ")));
    filter(Substitute("is_data_row(line, $0, columns$1$2)", dialect(rows.dialect),
                      rows.has_header ? "" : ", has_header=False", ragged),
           true);
  }

  void add(const WriteRows& rows) {
    begin("write CSV");
    change(Substitute("csv_row($0.split(line), $1$2)", dialect(rows.dialect), python_bytes(rows.separator),
                      rows.guards_formulas ? "" : ", escape_formulas=False"),
           true);
  }

  void add(const AggregateSpec& spec) {
    if (spec.fold == Fold::kTop) {
      RS_CHECK(!job_.source.unbounded(), "the planner refuses top behind tail:");
      drop_keys();
      return put(
          Substitute("lines = run.context.parallelize(lines.takeOrdered($0, stage($1, rank)), 1)", spec.limit, name_));
    }
    const bool names_key = spec.key.kind != FieldKind::kLine;
    if (names_key && index_ > 0 && verb_as<By>(parsed_[index_ - 1]))
      return refuse("both it and the stage before it name a key", "name the last one in a stage: by FIELD | count");
    if (names_key) add(By{spec.key});
    put_values(spec);
    const auto [merge, text] = merge_and_text(spec.fold);
    put(Substitute("totals = pairs.reduceByKey($0)", merge));
    if (job_.source.unbounded())
      put(Substitute("totals = store.update($0, totals, $1)", index_, spec.fold == Fold::kDistinct ? "None" : merge));
    if (spec.fold == Fold::kDistinct)
      put("lines = totals.keys()");
    else if (spec.fold == Fold::kCount && spec.is_total())
      put("lines = run.context.parallelize([b\"%d\" % sum(totals.values().collect())], 1)");
    else
      put(Substitute("lines = totals.mapValues(lambda total: $0).$1", text,
                     spec.is_total() ? "values()" : "map(b\"\\t\".join)"));
    keyed_ = false;
  }

  // Leaves `pairs` of each key and the value that is merged.
  void put_values(const AggregateSpec& spec) {
    if (spec.fold == Fold::kCount || spec.fold == Fold::kDistinct)
      return put(keyed_ ? "pairs = pairs.mapValues(lambda line: 1)" : "pairs = lines.map(lambda line: (line, 1))");
    if (!keyed_) add(By{});
    skip_blank_json(spec.field);
    out_.setup.insert("missing = run.missing");
    const std::string numbers = Substitute("numbers_in($0, $1, missing)", field(spec.field), number_parser(spec.field));
    put(Substitute("pairs = pairs.flatMapValues($0)", function(numbers, true)));
    if (spec.fold == Fold::kAverage) put("pairs = pairs.mapValues(lambda number: (number, 1))");
  }

  // Returns the function that merges two values, and the expression that prints a `total`.
  std::pair<std::string, std::string> merge_and_text(Fold fold) const {
    if (fold == Fold::kSum) return {"EXACT.add", Substitute("number_text(check_sum(total, $0))", name_)};
    if (fold == Fold::kAverage)
      return {"lambda a, b: (EXACT.add(a[0], b[0]), a[1] + b[1])",
              Substitute("number_text(average(check_sum(total[0], $0), total[1]))", name_)};
    if (fold == Fold::kMin || fold == Fold::kMax)
      return {fold == Fold::kMin ? "least" : "greatest", "number_text(total)"};
    RS_CHECK(fold == Fold::kCount || fold == Fold::kDistinct, "top merges nothing");
    return {"operator.add", "b\"%d\" % total"};
  }

  void add(const StandIn& program) {
    drop_keys();
    const std::vector<std::string>& argv = program.argv;
    const bool is_verb = stage().kind == StageSpec::Kind::kVerb;
    const bool by_line = is_verb && (argv[0] == "sed" || argv[0] == "cut");
    const bool whole = !batches_ && stage().parallel == 0 && !by_line;
    if (whole && job_.source.unbounded())
      return refuse("behind tail: no process lives longer than one batch",
                    looks_beyond_a_line(argv) ? "use a verb such as count or distinct"
                                              : "if it treats each line by itself, write: 1x " + stage().text);
    if (is_verb && argv[0] == "sort" && (argv.size() == 1 || (argv.size() == 2 && argv[1] == "-r")))
      return put(argv.size() == 1 ? "lines = sort_lines(lines)" : "lines = sort_lines(lines, ascending=False)");
    if (!whole && !is_verb)
      out_.notes.push_back(
          Substitute("`$0` must treat each line by itself; on Spark no trial checks that", stage().text));
    constexpr std::string_view kGreps[] = {"grep", "egrep", "fgrep", "zgrep", "rg"};
    const bool is_grep = std::ranges::count(kGreps, argv[0].substr(argv[0].rfind('/') + 1)) > 0;
    put(Substitute("lines = pipe(lines, $0, $1$2$3$4)", name_, python_strs(argv), whole ? ", whole=True" : "",
                   is_verb ? absl::StrCat(", locale=", python_str(stand_in_locale(argv))) : "",
                   is_grep ? ", exits=(0, 1)" : ""));
  }

  const JobSpec& job_;
  const TableStages& table_;
  const bool batches_;
  std::vector<ParsedVerb> parsed_;  // For each stage; a program is a StandIn too.
  size_t index_ = 0;
  std::string name_;  // Of the present stage, as a literal.
  bool keyed_ = false;
  Status refusal_;
  SparkStages out_;
};
}  // namespace

std::string dialect_variable(CsvDialect dialect) {
  return separator_name(dialect.separator) + (dialect.quote == '"' ? "_rows" : "_input");
}

Status not_in_spark(const std::string& what, const std::string& why, const std::string& next) {
  return make_error(ErrorId::kNotInSpark, what + " can't run on Spark: " + why, {{"next", next}});
}

StatusOr<SparkStages> translate_stages(const JobSpec& job, const TableStages& table, bool batches) {
  return StageTranslator(job, table, batches).translate();
}
}  // namespace rs
