// Compiles SQL to the stages of a job, so that both front ends share the logical plan, the engine and its guarantees
// (docs/internals/design/sql.md). Compiling is pure: the same text and the same facts about its sources give the
// same job.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "format/column_statistics.h"
#include "io/file.h"
#include "plan/job.h"
#include "plan/query.h"
#include "sql/parameter.h"

namespace rs::sql {
constexpr size_t kMaxScriptBytes = size_t{256} << 10;

struct SourceSize {
  uint64_t bytes = 0, rows = 0;  // Estimates for the order of joins. Zero means unknown.
  bool was_sorted = false;  // Release 0.4.0 saw the columns in alphabetical order, although the format is not binary.
  TableStatistics columns = {};
  // The tables that the script takes from Parquet files into its `lookup` stages may have so many bytes in all.
  size_t most_lookup_bytes = 0;
  // Aggregates may take the totals of Parquet's footers. An update could not continue those with the ordinary ones.
  bool may_use_totals = false;
};

// Prepares a job that has one string of a FROM clause, so that bind_job() finds its columns: sets the tables of its
// sources and lookups, and recognizes its programs. It leaves a table unset if looking would consume rows, as on a
// pipe. Returns the size of the job's first source.
using InspectSource = std::function<StatusOr<SourceSize>(JobSpec* job)>;

struct CompileOptions {
  std::string_view path = {};  // Of the file that holds the script, if any.
  bool emits_changes = false;  // The job runs with --emit changes, so the plan cannot wait for the end of any input.
  bool shows_table = false;    // Standard output is a terminal. If its rows change, it gets changes=weights.
  // A string after FROM that is the name of one of these files stands for just that file. Null: there are none.
  io::Directory* files = nullptr;
  // A script that updates a job is compiled by the rules of that job, because its stages must continue the old ones.
  uint32_t revision = kCurrentRevision;
  // The types that its samples gave then (JobQuery). They are used again, so that its keys keep their meaning.
  std::map<std::string, DataType> sampled_types = {};
  uint32_t hidden_bytes = 0;    // See QueryScript.
  bool is_for_spark = false;    // The stages are to be translated, and Spark lacks some of the aggregates.
  bool prints_records = false;  // The caller will turn plain standard output into a json: sink.
  bool serves_views = false;    // Each materialized view and each table with changes gets a sink view:NAME.
  // The job that the script updates. If it is live, the new one stays so. Its last sink stays the last one.
  const JobSpec* earlier = nullptr;
  Parameters parameters = {};
  // Without it, now() can only limit a time in a filter, and random() is refused.
  QueryStart start = {};
  // Runs a finite job and returns its standard output. With it, PIVOT can find its columns.
  std::function<StatusOr<std::string>(JobSpec job)> run_job = nullptr;
};

// A key of the last ORDER BY. Rows that change have no order, but a display of them can have one.
struct DisplayKey {
  size_t column = 0;
  bool descending = false;
};

struct CompiledQuery {
  std::optional<JobSpec> job =
      {};                 // It is empty if the script only has definitions. Its `text` is the job as it is printed.
  bool explains = false;  // The last statement is EXPLAIN, so the job must be described instead of run.
  std::string explanation = {};  // The optimized plan, the state that it keeps, and the job. It ends with a line feed.
  std::vector<std::string> names = {};     // Of the script's tables and views and of their columns, for completion.
  std::vector<std::string> warnings = {};  // The result may not be what the user means.
  std::vector<DisplayKey> display_order = {};
  bool analyzes = false;  // `explains` is set too, but the job is to be run and measured.
  // The names and types of the result on standard output. Whole records of a source may have further members.
  std::vector<DataType> columns = {};
  bool assumes_event_time = false;  // A window function does so only because its sink cannot take a row back.

  std::string line() const { return job ? job->text : ""; }
};

// Errors have a caret: kQuery, kNeedsRetractions, and those of `inspect`.
StatusOr<CompiledQuery> compile_script(std::string_view text, const InspectSource& inspect,
                                       const CompileOptions& options = {});

// Returns the job in which each stage `sql` of `job` is replaced by the stages of its query.
bool has_query_stage(const JobSpec& job);
StatusOr<CompiledQuery> expand_query_stages(const JobSpec& job, const InspectSource& inspect,
                                            const CompileOptions& options = {});

// True if the text begins like a statement of SQL, and not like a one-liner or a job file.
bool looks_like_sql(std::string_view text);
// Splits text after each semicolon outside quotes and comments. The last part is what follows the last semicolon.
std::vector<std::string_view> split_statements(std::string_view text);
// The keywords, for completion.
std::vector<std::string_view> keywords();
}  // namespace rs::sql
