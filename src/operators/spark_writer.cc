#include "operators/spark_writer.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "base/error.h"
#include "format/table/cells.h"
#include "format/text/python_regex.h"
#include "format/text/python_text.h"

namespace rs {
namespace {
std::string path_list(const JsonPath& path) {
  RS_CHECK(!path.empty(), "a path has a step");
  std::vector<std::string> steps;
  for (const JsonStep& step : path) steps.push_back(step.index < 0 ? python_str(step.name) : absl::StrCat(step.index));
  return absl::Substitute("[$0]", absl::StrJoin(steps, ", "));
}
}  // namespace

void SparkWriter::refuse(const std::string& why, const std::string& next) {
  refusal_ = not_in_spark(absl::Substitute("`$0`", stage.text), why, next);
}

void SparkWriter::begin(const std::string& text) {
  name_ = python_str(text);
  put("");
  put(python_comment(text));
}

std::string SparkWriter::function(const std::string& body, bool may_fail) const {
  return may_fail ? absl::Substitute("stage($0, lambda line: $1)", name_, body) : "lambda line: " + body;
}

void SparkWriter::filter(const std::string& body, bool may_fail) {
  put(absl::Substitute(keyed ? "pairs = pairs.filter(on_line($0))" : "lines = lines.filter($0)",
                       function(body, may_fail)));
}

void SparkWriter::change(const std::string& body, bool may_fail) {
  put(absl::Substitute(keyed ? "pairs = pairs.mapValues($0)" : "lines = lines.map($0)", function(body, may_fail)));
}

void SparkWriter::drop_keys() {
  if (std::exchange(keyed, false)) put("lines = pairs.values()");
}

void SparkWriter::skip_blank_json(const FieldSpec& spec) {
  if (spec.kind == FieldSpec::Kind::kJson) filter("has_text(line)");
}

std::string SparkWriter::dialect(CsvDialect of) {
  out.setup.insert(absl::Substitute("$0 = Dialect($1, $2)", dialect_variable(of), python_bytes(of.separator),
                                    of.quote == '\0' ? python_bytes("") : python_bytes(of.quote)));
  return dialect_variable(of);
}

std::string SparkWriter::row_of(const std::vector<TableColumn>& columns, CsvDialect from, CsvDialect to) {
  if (columns.empty()) return python_bytes("");
  const bool of_json = columns[0].number == 0;
  std::vector<std::string> places;
  for (const TableColumn& column : columns) {
    RS_CHECK((column.number == 0) == of_json, "a table is either JSON or CSV");
    places.push_back(of_json ? path_list(column.path) : absl::StrCat(column.number));
  }
  return absl::Substitute("$0.join($1(line, [$2]))", dialect(to), of_json ? "json_cells" : dialect(from) + ".cells",
                          absl::StrJoin(places, ", "));
}

std::string SparkWriter::field(const FieldSpec& spec) {
  if (spec.kind == FieldSpec::Kind::kAwk) return absl::Substitute("awk_field(line, $0)", spec.column);
  if (spec.kind == FieldSpec::Kind::kTsv) return absl::Substitute("tsv_field(line, $0)", spec.column);
  if (spec.kind == FieldSpec::Kind::kCsv) return absl::Substitute("nth(csv_fields(line), $0)", spec.column);
  if (spec.kind == FieldSpec::Kind::kJson) return absl::Substitute("json_field(line, $0)", path_list(spec.path));
  if (spec.kind == FieldSpec::Kind::kCell)
    return absl::Substitute("$0.cell(line, $1)", dialect(spec.dialect), spec.column);
  if (spec.kind == FieldSpec::Kind::kColumns) return row_of(spec.columns, spec.dialect, kResultDialect);
  RS_CHECK(spec.kind == FieldSpec::Kind::kLine, "only the planner makes a field of words");
  return "line";
}

std::string SparkWriter::search(const std::string& expression, const std::string& text) {
  const StatusOr<std::string> regex = python_regex(expression);
  if (!regex.ok())
    refuse(absl::StrCat("Python's regular expressions have no equivalent of ", regex.status().message()),
           "write the pattern without it");
  return absl::Substitute("re.search($0, $1)", regex.value_or(""), text);
}

void SparkWriter::key_by(const FieldSpec& key) {
  drop_keys();
  skip_blank_json(key);
  const bool may_fail = key.kind == FieldSpec::Kind::kCsv || key.kind == FieldSpec::Kind::kJson || !key.columns.empty();
  put(absl::Substitute("pairs = lines.keyBy($0)", function(field(key), may_fail)));
  keyed = true;
}

void SparkWriter::pipe_pattern(const std::vector<std::string>& argv) {
  if (keyed) return put(absl::Substitute("pairs = pipe_values(pairs, $0, $1)", name_, python_strs(argv)));
  put(absl::Substitute("lines = pipe(lines, $0, $1, locale=\"C\"$2)", name_, python_strs(argv),
                       argv[0] == "grep" ? ", exits=(0, 1)" : ""));
}

const char* number_parser(const FieldSpec& field) {
  if (field.kind != FieldSpec::Kind::kCell) return "parse_number";
  if (field.mark == DecimalMark::kAuto) return "either_mark";
  if (field.mark == DecimalMark::kPlain) return "point_only";
  return field.mark == DecimalMark::kComma ? "decimal_comma" : "decimal_point";
}

std::string dialect_variable(CsvDialect dialect) {
  return separator_name(dialect.separator) + (dialect.quote == '"' ? "_rows" : "_input");
}

Status not_in_spark(const std::string& what, const std::string& why, const std::string& next) {
  return make_error(ErrorId::kNotInSpark, what + " cannot run on Spark: " + why, {{"next", next}});
}
}  // namespace rs
