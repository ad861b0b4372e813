// Collects the PySpark statements of a stage on plain lines. They change a DataFrame that has the STRING column `line`,
// which may hold any bytes. Statements may call the functions of spark/python/. All text of a user must pass through
// format/text/python_text.h.
#pragma once
#include <string>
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

 private:
  Status refusal_;
};

Status not_in_spark(const std::string& what, const std::string& why, const std::string& next);
}  // namespace rs
