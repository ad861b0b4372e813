// The output of each stage of a planned job: where it passes in a task, and how its lines are read as rows. Stages that
// are fused into one program have no output of their own, so the plan also says how to compute it from a sample.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "engine/operator_spec.h"
#include "format/table/dialect.h"

namespace rs {
class RowBuilder;
struct JobSpec;
struct LogicalPlan;

struct RowShape {
  enum class Format : uint8_t {
    kLines,
    kCells,   // Each line has one cell for each of `columns`, in `dialect`.
    kJson,    // Each line is a JSON object.
    kTotals,  // Each line is a key, a tab and a number. The key may contain tabs.
  };
  Format format = Format::kLines;
  std::vector<std::string> columns = {};
  CsvDialect dialect = kResultDialect;
  std::vector<std::string> keys = {};  // Those of the columns that come from the key of an aggregate.
  bool has_whole_key = false;          // The keys identify a row, so a later row with the same ones replaces it.
};

// The lines that enter the operator with this index, or that leave the last one, in one chain (chain_number) of each
// task of a group. Groups are numbered as in `rainstorm tasks`, so a place stays valid when the job is rescaled.
struct ChainPlace {
  uint32_t group = 0, chain = 0, position = 0;
};

struct StageOutput {
  std::vector<ChainPlace> places = {};       // There are several after a union.
  std::vector<OperatorSpecPtr> finish = {};  // These turn those lines into the output. The job does not run them.
  RowShape shape = {};                       // Of the output.
  bool is_written = true;                    // A plain sink after this stage would write exactly these lines.
  bool lacks_columns = false;                // A join has dropped the columns that no later stage uses.
};

// The source or a stage, as `rainstorm tap` offers it.
struct TappableStage {
  std::string name;  // The id of its node in the logical plan.

  std::string text;
  StageOutput output;
  uint32_t number() const { return output.places.at(0).group; }
};

// `rows` has copies of the builder after the source and after each stage. The planner fills in the places.
// REQUIRES: the job has been bound to its end, which decides what a join carries.
std::vector<StageOutput> describe_outputs(const LogicalPlan& plan, const std::vector<RowBuilder>& rows);

// The shape of the lines that the job's sink writes; kLines if it cannot be told. Tables and lookups need not have been
// read, but without them fewer columns are known.
RowShape result_shape(JobSpec job);
}  // namespace rs
