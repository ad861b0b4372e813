// From the paths of a local source to the files that it reads, in the order in which they are read.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "connectors/connector.h"
#include "io/file.h"

namespace rs {
// Each of these returns files that can be opened. They fail with kNoInput if a path is missing or a pattern matches
// nothing, and otherwise with kInputKind, kInputDenied or kInputUnread.
// Each path in turn, and the matches of a pattern in byte order.
StatusOr<std::vector<InputPath>> list_files(const SourceAddress& source, io::Directory& files);
// The regular files of the folder without dot files, in byte order.
StatusOr<std::vector<InputPath>> list_folder(const SourceAddress& source, io::Directory& files);
// As list_files, but only plain text, and a pattern may match nothing yet.
StatusOr<std::vector<InputPath>> list_plain_files(const SourceAddress& source, io::Directory& files);

// The paths that list_files() would return, without opening a file.
StatusOr<std::vector<std::string>> list_paths(const SourceAddress& source, io::Directory& files);

// Calls the source's own function of that kind. Standard input and the sources in a cluster have no local files.
StatusOr<std::vector<InputPath>> expand_inputs(const SourceAddress& source, io::Directory& files);

// What the paths of a `tail:` source stand for now; some may not exist. Folders that may not be read are left out.
std::vector<std::string> list_logs(const SourceAddress& source, io::Directory& files);

// One component of a path against one of a pattern: `*`, `?`, `[a-z]`, `[!a-z]`, backslash. A dot at the start is
// matched by a dot only.
bool matches(std::string_view pattern, std::string_view name);
}  // namespace rs
