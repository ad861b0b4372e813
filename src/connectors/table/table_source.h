// Puts the commits of clients in order, and offers their lines as the input of their tables (design.md W1 to W4). The
// job's log is the only place that has those lines.
#pragma once
#include <memory>

#include "connectors/table/commit_port.h"
#include "connectors/table/recent_commits.h"
#include "engine/source/source.h"

namespace rs::table {
// The tables of one task share a port, which is opened when the task first takes input. Without `open_port`, they get
// no commits.
std::unique_ptr<Source> open_table_source(const SourceContext& context, const OpenCommitPort& open_port,
                                          const RecentCommits::Limits& limits = {});
}  // namespace rs::table
