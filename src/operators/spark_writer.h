// Collects the PySpark statements of a job's stages. They take an RDD called `lines`, and leave one. While a key is on
// its way to an aggregate, the RDD is called `pairs` and holds (key, line). Statements may call the functions of
// spark/python/. All text of a user must pass through format/text/python_text.h.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "base/status.h"
#include "format/field_spec.h"
#include "operators/verb.h"

namespace rs {
struct SparkStages {
  std::set<std::string> setup;  // Assignments that must come first.
  std::vector<std::string> statements;
  std::vector<std::string> notes;
};

// The stage that is being translated.
struct SparkStage {
  std::string text = {};
  VerbWords argv = {};
  size_t index = 0;
  bool live = false;                 // The source has no end.
  bool follows_key = false;          // The stage before it sets the key.
  bool edited_then_grouped = false;  // A later stage edits the lines before they reach an aggregate with their key.
};

class SparkWriter {
 public:
  SparkStage stage;
  bool keyed = false;  // The present RDD is `pairs`.
  SparkStages out;

  void begin(const std::string& text);               // Starts a commented block, which errors call by this text.
  const std::string& name() const { return name_; }  // That text as a literal.
  void put(std::string statement) { out.statements.push_back(std::move(statement)); }
  void refuse(const std::string& why, const std::string& next);
  const Status& refusal() const { return refusal_; }

  // These add statements. `body` is an expression over the bytes `line`; if it may fail, its errors name the stage.
  void filter(const std::string& body, bool may_fail = false);
  void change(const std::string& body, bool may_fail = false);
  void key_by(const FieldSpec& key);
  void drop_keys();
  void skip_blank_json(const FieldSpec& spec);
  // Pipes the lines through grep or sed, which define the patterns of bytes. Python's `re` backtracks, and does not
  // prefer the longest match.
  void pipe_pattern(const std::vector<std::string>& argv);

  // These return expressions.
  std::string function(const std::string& body, bool may_fail) const;
  std::string dialect(CsvDialect of);
  std::string row_of(const std::vector<TableColumn>& columns, CsvDialect from, CsvDialect to);
  std::string field(const FieldSpec& spec);
  std::string search(const std::string& expression, const std::string& text);  // `expression` is RE2's.

 private:
  std::string name_ = "\"source\"";
  Status refusal_;
};

const char* number_parser(const FieldSpec& field);  // The Python function that reads this field as a number.
std::string dialect_variable(CsvDialect dialect);   // `setup` defines it for the table that the job reads.
Status not_in_spark(const std::string& what, const std::string& why, const std::string& next);
}  // namespace rs
