// Finds the columns and the key of a job's result, for a sink that stores rows in a table.
#pragma once
#include <string>
#include <vector>

#include "connectors/table_shape.h"
#include "operators/table/row_builder.h"
#include "plan/job.h"

namespace rs {
// Follows the columns that identify a row through the stages of the job's first input. An aggregate or a `dedup` sets
// them, `select` may rename them, and a stage that drops or changes one of them ends the key.
class ResultKey {
 public:
  void follow(const StageSpec& stage, const RowBuilder& before, const RowBuilder& after);

  // The sink's settings key= and mode=append take precedence, and so does a `by` that no stage has used. This may add
  // columns and notes to *rows. Errors: kNoColumn, kBadSink.
  StatusOr<std::vector<std::string>> for_sink(const SinkSpec& sink, RowBuilder* rows) const;

 private:
  void follow_dedup(const StageSpec& stage, const RowBuilder& before);
  void follow_columns(const StageSpec& stage, const RowBuilder& before, const RowBuilder& after);
  void lose(const StageSpec& stage);

  std::vector<std::string> names_;
  std::string lost_at_;  // The stage that ended the last key.
};

// JSON has only null for NaN and the infinities. This makes texts of them in the columns of a key, to keep them apart.
void spell_non_finite_keys(const std::vector<std::string>& key, RowBuilder* rows);

TableShape table_shape_of(const RowBuilder& rows, std::vector<std::string> key);

// For --plan: the URL of a sink that takes rows, and whether they are appended or replace others.
std::string describe_table_sink(const JobSpec& job);
}  // namespace rs
