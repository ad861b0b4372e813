#include "operators/spark_writer.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "base/error.h"
#include "format/text/java_regex.h"
#include "format/text/python_text.h"

namespace rs {
void SparkWriter::refuse(const std::string& why, const std::string& next) {
  refusal_ = not_in_spark(absl::Substitute("`$0`", stage.text), why, next);
}

void SparkWriter::filter(const std::string& condition) {
  RS_CHECK(!condition.empty(), "a filter has a condition");
  put(absl::Substitute("$0 = $0.filter($1)", stage.frame, condition));
}

void SparkWriter::change(const std::string& line) {
  RS_CHECK(!line.empty(), "the new line is an expression");
  put(absl::Substitute("$0 = $0.withColumn(\"line\", $1)", stage.frame, line));
}

std::string SparkWriter::piped_frame() const {
  return stage.observed && !stage.live && !stage.endless ? "counted_now(" + stage.frame + ")" : stage.frame;
}

void SparkWriter::pipe_pattern(const std::vector<std::string>& argv) {
  RS_CHECK(!argv.empty() && (argv[0] == "grep" || argv[0] == "sed"), "the lines of other programs cannot be traced");
  const char* const options = stage.keyed ? "" : argv[0] == "grep" ? ", locale=\"C\", exits=(0, 1)" : ", locale=\"C\"";
  put(absl::Substitute("$0 = $1($5, $2, $3$4)", stage.frame, stage.keyed ? "pipe_beside" : "pipe",
                       python_str(stage.text), python_strs(argv), options, piped_frame()));
}

std::string spark_literal(std::string_view bytes) {
  if (is_python_text(bytes)) return absl::StrCat("F.lit(", python_str(bytes), ")");
  return absl::StrCat("F.lit(", python_bytes(bytes), ").cast(\"string\")");
}

StatusOr<std::string> spark_search(const std::string& text, std::string_view expression, bool one_line) {
  RS_ASSIGN_OR_RETURN(regex, java_regex(expression, {.one_line = one_line}));
  RS_ASSIGN_OR_RETURN(strict, java_regex(expression, {.one_line = one_line, .skips_invalid = true}));
  if (strict.pattern == regex.pattern) return absl::Substitute("$0.rlike($1)", text, regex.code());
  return absl::Substitute("has_match($0, $1, if_invalid=$2)", text, regex.code(), strict.code());
}

Status not_in_spark(const std::string& what, const std::string& why, const std::string& next) {
  return make_error(ErrorId::kNotInSpark, what + " cannot run on Spark: " + why, {{"next", next}});
}

Status not_in_java(std::string_view expression, const Status& cause) {
  RS_CHECK(!cause.ok(), "the translation has failed");
  return not_in_spark(absl::StrCat("the pattern `", std::string(expression), "`"),
                      absl::StrCat("Java's regular expressions have no equivalent of ", cause.message()),
                      "write the pattern without it");
}
}  // namespace rs
