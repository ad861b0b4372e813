// Collects the PySpark statements of a stage on plain lines. They change a DataFrame that has the STRING column `line`,
// which may hold any bytes. Statements may call the functions of spark/python/. All text of a user must pass through
// format/text/python_text.h.
#pragma once
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "operators/verb.h"

namespace rs {
// The stage that is being translated.
struct SparkStage {
  std::string text = {};
  VerbWords argv = {};
  std::string frame = "rows";  // The variable that holds the DataFrame.
  bool live = false;           // It is a streaming DataFrame.
  bool keyed = false;          // It has further columns, which must stay with their lines.
  bool endless = false;        // The job never ends, even if the DataFrame is only one of its batches.
  bool observed = false;       // An earlier stage counts something in it for the job's summary.
};

class SparkWriter {
 public:
  explicit SparkWriter(SparkStage of) : stage(std::move(of)) {}
  const SparkStage stage;
  std::vector<std::string> statements, notes;

  void put(std::string statement) { statements.push_back(std::move(statement)); }
  void refuse(const std::string& why, const std::string& next);
  const Status& refusal() const { return refusal_; }

  // These add statements. Their arguments are Column expressions.
  void filter(const std::string& condition);
  void change(const std::string& line);
  // Returns the DataFrame for a function that passes it to a program.
  std::string piped_frame() const;
  // Pipes the lines through grep or sed, where Java would be too slow or would not find the longest match.
  void pipe_pattern(const std::vector<std::string>& argv);

 private:
  Status refusal_;
};

constexpr const char* kSparkLine = "F.col(\"line\")";
// Returns a STRING Column with these bytes, which need not be UTF-8.
std::string spark_literal(std::string_view bytes);
// Returns a Column that is true if a Regex of characters finds a match in the Column `text`. Errors: java_regex().
StatusOr<std::string> spark_search(const std::string& text, std::string_view expression, bool one_line);

Status not_in_spark(const std::string& what, const std::string& why, const std::string& next);
Status not_in_java(std::string_view expression, const Status& cause);  // `cause` is an error of java_regex().
}  // namespace rs
