// Finds the file that a program's name stands for, without running it.
#pragma once
#include <string>
#include <vector>

#include "base/status.h"

namespace rs::io {
struct ProgramFile {
  std::string path;
  std::vector<std::string> interpreter;  // the words of its #! line, if it has one
  bool is_elf = false;
};

// Searches as Children::start does. kNotFound: there is no such program or interpreter. kPermissionDenied: it may not
// be executed.
StatusOr<ProgramFile> find_program(const std::string& name);

// True if `name` is a binary other than GNU's grep, sed or coreutils. False for a script, which may wrap the GNU tool.
// It reads the binary, so it is meant for explaining a failure.
bool is_non_gnu_binary(const std::string& name);

// The files that `name` may mean, in the order of PATH.
std::vector<std::string> program_candidates(const std::string& name);
Status missing_interpreter(const std::string& name);
}  // namespace rs::io
