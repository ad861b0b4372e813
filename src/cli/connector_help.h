// What help, the schema of job files and completion say about sources and sinks. All of it comes from their
// descriptors.
#pragma once
#include <string>
#include <vector>

namespace rs {
std::string sources_help();  // The tables of `rainstorm help connectors`.
std::string sinks_help();
std::string job_schema();                    // docs/api/job.schema.json is a copy.
std::vector<std::string> source_prefixes();  // "file:", "stream:", "json:"
std::vector<std::string> sink_prefixes();
}  // namespace rs
