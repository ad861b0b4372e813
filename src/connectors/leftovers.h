// The files and directories that Hadoop, Spark and similar writers keep beside their data.
#pragma once
#include <string_view>

namespace rs {
// True if a component of the path is such a marker, log or directory of unfinished files. No wildcard, directory or
// prefix of any source stands for these, so `path` is the part that the job does not spell.
bool has_leftover(std::string_view path);
}  // namespace rs
