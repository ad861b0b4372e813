// grep -f FILE: the patterns become part of the job when it starts.
#pragma once
#include <string>
#include <vector>

#include "io/file.h"
#include "operators/verb.h"

namespace rs {
// See VerbDescriptor::inline_files. Returns false if the program must read the files itself.
StatusOr<bool> inline_pattern_files(VerbWords argv, io::Directory* files, std::vector<std::string>* to,
                                    std::string* reads);
}  // namespace rs
