// What a job keeps of the SQL from which it was compiled (docs/internals/design/sql.md#stored-definitions).
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "format/data_type.h"
#include "operators/operands.h"

namespace rs {
struct JobSpec;

struct QueryScript {
  std::string text;
  std::string path = {};  // Of the file that holds it, if any.
  // The bytes at its start that hold the earlier definitions of a prompt. Lines are counted from their end.
  uint32_t hidden_bytes = 0;

  // Returns PATH:LINE:COLUMN for each offset. A script that is not in a file has the path `query`.
  std::map<size_t, std::string> places_of(const std::set<size_t>& offsets) const;
  // Returns the error with its place, and a caret under that.
  Status error_at(size_t offset, const Status& error) const;
  bool operator==(const QueryScript&) const = default;
};

struct StageOrigin {
  std::shared_ptr<const QueryScript> script;
  uint32_t offset = 0;  // Of the clause from which the stage comes.
  std::string text;     // What the stage does, and its place, as in "WHERE a > 0 (query:3:7)".
  // For the columns that the stage uses, by the names that the compiler has given them: what the script computes there,
  // and its place, as in "sum(b) (query:2:14)".
  std::map<std::string, std::string> labels = {};
  std::map<std::string, std::string> results = {};  // The same for the columns that it emits, without the places.

  // Returns what to call one of those columns.
  std::string result_name(const std::string& name) const;
  void rename_results(std::vector<std::string>* names) const;
};

// What now() and random() follow from. A job keeps it from its first start, if it calls either.
struct QueryStart {
  int64_t micros = 0;  // Since 1970. Zero: the job has none.
  uint64_t seed = 0;
};

struct JobQuery {
  // For each source, by its one-liner: a kStruct with the types that samples have given to its columns.
  std::map<std::string, DataType> sampled_types = {};
  std::string listed_text = {};  // What the user has typed, cut for lists.
  QueryStart start = {};
  // Of a script that serves views: a kStruct for each of its tables and views, with that name and its columns.
  std::vector<DataType> tables = {};
  uint32_t parallelism = 0;  // The number of tasks of each stage, from SET parallelism. Zero: the planner chooses.
};

// The part of a job that its one-liner lacks.
struct QueryFacts {
  std::shared_ptr<const JobQuery> query = {};                    // Null for a job without SQL.
  std::vector<std::shared_ptr<const StageOrigin>> origins = {};  // One for each stage. Null if the user has typed it.
  std::vector<std::shared_ptr<const Operands>> operands = {};    // The same, or empty.
};
QueryFacts query_facts_of(const JobSpec& job);
// REQUIRES: the facts are those of a job with the same stages, or with the first of them.
void add_query_facts(const QueryFacts& facts, JobSpec* job);
// A job that continues `earlier` without being compiled again keeps the sampled types. If it has the same stages, it
// also keeps their origins.
void inherit_query(const JobSpec& earlier, JobSpec* job);
std::string listed_query(const JobSpec* job);  // It is empty unless there is a job whose stages have origins.
// The listed text of a script that serves views is whole, and ends with this.
constexpr std::string_view kServedMark = "\n-- served";
std::optional<std::string> served_script(std::string_view listed);
std::string script_digest(std::string_view script);
uint32_t script_parallelism(const JobSpec& job);  // JobQuery::parallelism, or zero for a job without SQL.
// True if both jobs were compiled from the same text, or neither has SQL.
bool has_same_scripts(const JobSpec& a, const JobSpec& b);
}  // namespace rs
