// Translates the stages of a job into PySpark statements on DataFrames.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "plan/job.h"
#include "spark/values/value.h"

namespace rs::spark {
struct TypedColumn {
  std::string name;
  Type type = Type::kText;
  // Of a source: it is a struct, a map or an array, which becomes kJson where the job looks into it.
  bool is_nested = false;
};

// The DataFrame that a source provides in the variable frame_name(input).
//
// Unless it is Parquet, it has the STRING column `line`, with the bytes of one record: a line without its LF, a row of
// CSV whose line breaks are vertical tabs, or one object of JSON. Byte-order marks and everything up to the end of a
// table's header are gone. Blank lines, comments, repeated headers and other encodings are left to the stages.
// If the CSV files differ in the order of their columns, the INT column `file` holds the index of each record's file.
struct SourceFrame {
  std::optional<std::vector<TypedColumn>> parquet = {};  // Its columns, whose types are exactly those of value.h.
  bool is_live = false;                                  // It is a streaming DataFrame.
  std::string sample = {};   // Of JSON: the beginning of its first file, which shows the types of the members.
  bool parses_json = false;  // The source can use Spark's own JSON reader. See Stages::json_members.
};
std::string frame_name(size_t input);  // "rows" for the first input.

// The DataFrame that the statements leave in the variable `rows`.
enum class ResultForm {
  // The STRING column `line`, without its LF. For a csv: sink it is a finished row, whose line breaks are vertical
  // tabs.
  kLines,
  // For a Parquet sink: the columns that `columns` lists. The sink chooses the types of kCell, kNumber and kJson.
  kColumns,
  // For a Parquet sink, if the columns are not known in advance: `line` holds a JSON object.
  kRecords,
};
// A partitioned sink also gets this STRING column, such as "dt=2026-03-01/NO/". It is already escaped.
constexpr const char* kPartitionColumn = "_partition";
// A Kafka sink also gets this STRING column if its messages have keys.
constexpr const char* kKeyColumn = "_key";

struct Stages {
  // Lines of Python without the indentation of their function. They may be blank, comments, or continuations.
  std::vector<std::string> statements;
  // Of a live job: these apply to each micro-batch of the streaming DataFrame that `statements` leave. They take and
  // leave the variable `rows`. If there are none, the result can go directly to a sink of Structured Streaming.
  std::vector<std::string> batch_statements;
  std::vector<std::string> constants;  // Long top-level assignments, which belong after the functions.
  bool updates = false;                // The output mode of a live job is "update" instead of "append".
  bool aggregates_updates = false;     // A stateful stage follows running totals.
  bool has_state = false;              // A live job uses Spark's state store.

  ResultForm form = ResultForm::kLines;
  std::vector<TypedColumn> columns;
  std::string planned_types;  // Of a Parquet sink: the schema that the plan gives it (format/data_type.h).
  std::string header;         // Of a csv: sink, with its LF.
  bool has_key = false;

  // For each input: a stage depends on the order of its records, so the partitions of its DataFrame must be in the
  // order of the files and of their bytes.
  std::vector<bool> needs_order;
  // For each input: empty, or the arguments of read_json() that name the members to read instead of `line`.
  std::vector<std::string> json_members;
  bool keeps_order = false;  // The results are in the order of the first input, provided that it is ordered.
  bool is_sorted = false;    // A `sort` or `top` defines the order of the results.
  std::vector<std::string> notes;
};

// The tables of all sources and of `lookup` must have been read. With `batches`, programs run batch by batch, as they
// do with --state. Errors: kNotInSpark, and those of bind_job().
StatusOr<Stages> translate_stages(const JobSpec& job, const std::vector<SourceFrame>& sources, bool batches);
}  // namespace rs::spark
