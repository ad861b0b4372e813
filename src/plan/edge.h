// The properties of the rows on one edge of a logical plan.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "format/data_type.h"

namespace rs {
struct Edge {
  enum class Form : uint8_t {
    kLines,    // Plain lines, which have no columns.
    kColumns,  // Each row has exactly `columns`.
    kRecords,  // JSON or logfmt records, which may have other members besides `columns`.
  };
  // How the rows are divided among tasks.
  enum class Partitions : uint8_t {
    kOfSource,  // Each file, log or partition of the source still has its own order, and can have a watermark (T1).
    kByKey,     // A stateful stage has shuffled them.
    kNone,      // A program has written them.
  };
  struct Column {
    std::string name;
    DataType type = {};  // It has no name of its own.
  };

  Form form = Form::kLines;
  std::vector<Column> columns;
  std::vector<std::string> group_key;  // The columns that a `by` has named for the next stateful stage.
  // The columns that identify a row. The list is empty for the single row of an aggregate without a key.
  std::optional<std::vector<std::string>> unique_key;
  bool key_recurs = false;               // After `expire`, a key can occur again. A table sink still upserts by it.
  std::string key_lost_at;               // The text of the stage that dropped or changed the last unique key.
  std::vector<std::string> event_times;  // The columns that a watermark follows, or the time of a pending window.
  std::vector<std::string> window_bounds = {};  // All rows with one value in such a column come in one epoch.
  bool windowed = false;  // The rows belong to windows, and no aggregate has merged several of those.
  Partitions partitions = Partitions::kOfSource;
  bool ends = true;        // All sources that feed it are finite.
  std::string updated_at;  // The text of the last stage whose rows replace earlier ones, or empty if there is none.

  bool has_weights = false;  // Rows are inserted and deleted, and an update is one of each.
  std::string deleted_at;    // The source or stage from which on a row can vanish without a replacement, if any.

  bool has_unique_rows() const { return unique_key && !key_recurs; }
  bool only_appends() const { return updated_at.empty(); }
};

struct StageOrigin;
// Gives the columns of a compiled stage the words of its query. `origin` may be null.
Edge in_words_of_query(Edge edge, const StageOrigin* origin);

// These describe an edge in words, for --plan.
std::string describe_columns(const Edge& edge);
std::string describe_properties(const Edge& edge);  // Its keys, its event time, whether it ends and only appends.
}  // namespace rs
