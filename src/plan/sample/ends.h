// What the planner needs for the csv: and json: ends of a job.
#pragma once
#include <string>

#include "engine/graph.h"
#include "operators/ends/rows/rows.h"
#include "plan/job.h"

namespace rs {
// True for a source whose beginning moves or disappears, so that its rows are not found by offsets.
bool is_live(const SourceSpec& source);

std::vector<std::string> names_in_files(const SourceTable& table);  // The columns of CSV without those of directories.
// True if the objects of a CSV table start with their header, so that a source can match their columns by name.
bool matches_headers(const SourceTable& table);

// Names the first feature of the source or the sink that the releases before rows lack. Empty if there is none.
std::string new_feature_of_ends(const JobSpec& job);

// The first operator of each source task. Its CSV rows have the dialect and the column order of job.source.table.
// With `parsed_next`, a Parse step gets all of its lines directly and refuses malformed ones, so it checks less.
VerbPtr table_reader(const JobSpec& job, bool parsed_next, std::string file_filter = "");
// The last operator before a csv: sink, and the header for its columns `names`.
VerbPtr csv_writer(const JobSpec& job, const WriteRows& rows, const std::vector<std::string>& names);
std::string csv_header_of(const JobSpec& job, const WriteRows& rows, const std::vector<std::string>& names);

// True if the graph has a step that JobRevision::former_ends leaves out, and that release 0.3.0 cannot run.
bool has_exact_ends(const Graph& graph);
}  // namespace rs
