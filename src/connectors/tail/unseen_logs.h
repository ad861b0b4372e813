// Finds logs that have appeared and were rotated while the job was stopped, so that no file has their name.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "engine/graph.h"
#include "io/file.h"

namespace rs {
// Returns the names that `find_logs` would match if they existed, and that have a rotated file which is newer than
// `since_ns`. A rotated file that it matches itself does not count, because that is followed as a log of its own.
std::vector<std::string> find_unseen_logs(const LogFinder& find_logs, int64_t since_ns, io::Directory* directory);
}  // namespace rs
