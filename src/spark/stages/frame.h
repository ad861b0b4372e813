// The DataFrame of one input or branch while its stages are being translated.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "rows/time/windows.h"
#include "spark/stages/datum.h"
#include "spark/stages/stages.h"

namespace rs::spark {
class Frame {
 public:
  enum class Phase : uint8_t {
    kFinite,
    kStream,
    kMicroBatch,  // Statements go to Stages::batch_statements, so they cannot keep state.
  };
  Frame(size_t input, const SourceFrame& source, Stages* stages);

  const size_t input;
  std::string variable;
  const SourceFrame& source;
  Stages& stages;
  Phase phase;
  bool keeps_json_types = false;  // The sink tells a JSON string from a number.

  Datum line;               // What the next stage receives.
  std::vector<Datum> keys;  // The keys that travel beside plain lines.
  // The column that holds the unparsed cells of `line`, as long as that is a record of the CSV source.
  std::optional<std::string> cells;
  CsvDialect cell_dialect;
  size_t cell_count = 0;                     // Zero if the rows are ragged.
  bool has_records = false;                  // The column `line` holds unchanged records of the JSON source.
  std::map<std::string, Type> member_types;  // Of the columns that Spark's JSON reader has made instead of `line`.

  bool counts_missing = false;  // An Observation counts the lines that an aggregate has left out.
  bool numbers_rows = false;    // It uses monotonically_increasing_id().
  bool in_input_order = true;
  bool is_sorted = false;
  // The order in which the embedded engine emits these rows. It costs a sort, so it is applied only if it can be seen.
  std::vector<std::string> pending_order;

  // The struct column with the window of each row, if Spark knows it as one, and the description of those windows.
  std::optional<std::string> window;
  rows::FixedWindows windows;
  bool has_closed_windows = false;  // All rows of a window come in the same micro-batch.
  bool has_watermark = false;
  // The columns that have a watermark, by the code of the value that each was converted from.
  std::map<std::string, std::string> event_times;
  bool has_stream_join = false;

  // Returns a frame with the same rows in another variable. Spark computes them again for each frame that is used.
  Frame branch(const std::string& name);

  void put(const std::string& statement);
  // These put `variable = FUNCTION(ARGUMENTS)` and `variable = variable.METHOD(ARGUMENTS)`.
  void assign(const std::string& function, const std::vector<std::string>& arguments);
  void apply(const std::string& method, const std::vector<std::string>& arguments);

  // Returns an unused column name that resembles `wish`, and needs no quotes in Spark.
  std::string new_column(std::string_view wish);
  bool has_column(const std::string& name) const { return columns_.contains(name); }
  bool has_other_columns() const { return columns_.size() > 1; }  // Besides `line`.
  void reserve(const std::string& name) { columns_.insert(name); }
  // After a verb that has replaced `line`, so that nothing known about the records of the source applies to it.
  void forget_records();
  // After a statement that has dropped all columns but those that will be named next.
  void forget_columns();

  // Stores the value in a new column. With `once`, the optimizer cannot copy its expression into later filters.
  Value add_column(std::string_view wish, const Value& value, bool once = false);
  void add_columns(std::vector<Value>* values, bool once);  // The same for several, which are named by Value::name.

  // A sort stores all columns, so this drops those that neither `line` nor the order mentions.
  void drop_unused_columns(const std::vector<std::string>& order);
  void depend_on_order();  // The next statement does.
  Value add_position();    // Adds a column that increases in the order of the rows, which must be finite.
  void sort(const std::vector<std::string>& order);
  void shuffle();  // The next statement loses the order of the rows.

 private:
  std::set<std::string> columns_;
};

std::string aliased(const Value& value, const std::string& name);  // An argument of select() or groupBy().
std::string interval_text(int64_t micros);                         // A str literal such as "10 seconds".
}  // namespace rs::spark
