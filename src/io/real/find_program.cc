#include "io/real/find_program.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <fstream>

#include "absl/strings/str_split.h"
#include "io/real/os_error.h"

namespace rs::io {
namespace {
ProgramFile read_program_head(const std::string& path) {
  char bytes[256] = {};  // The kernel reads no more of a #! line.
  std::ifstream(path).getline(bytes, sizeof bytes);
  const std::string head(bytes);
  ProgramFile file{.path = path, .is_elf = head.starts_with("\177ELF")};
  if (head.starts_with("#!"))
    file.interpreter = absl::StrSplit(head.substr(2), absl::ByAnyChar(" \t"), absl::SkipEmpty());
  return file;
}
}  // namespace

std::vector<std::string> program_candidates(const std::string& name) {
  if (name.empty()) return {};
  if (name.find('/') != std::string::npos) return {name};
  const char* path = std::getenv("PATH");
  std::vector<std::string> files = absl::StrSplit(path ? path : "/usr/bin:/bin", ':');
  for (std::string& file : files) file = (file.empty() ? "." : file) + "/" + name;
  return files;
}

Status missing_interpreter(const std::string& name) {
  return absl::NotFoundError("start " + name + ": the interpreter in its #! line does not exist");
}

StatusOr<ProgramFile> find_program(const std::string& name) {
  Status why = os_error(ENOENT, "start", name);
  for (const std::string& path : program_candidates(name)) {
    struct stat found;
    if (::stat(path.c_str(), &found) != 0) continue;
    if (!S_ISREG(found.st_mode) || ::access(path.c_str(), X_OK) != 0) {
      why = os_error(EACCES, "start", name);
      continue;
    }
    ProgramFile file = read_program_head(path);
    if (file.interpreter.empty() || ::access(file.interpreter[0].c_str(), F_OK) == 0) return file;
    why = missing_interpreter(name);
  }
  return why;
}

bool is_non_gnu_binary(const std::string& name) {
  constexpr size_t kLargestGnuTool = 4 << 20;
  const StatusOr<ProgramFile> file = find_program(name);
  if (!file.ok() || !file->is_elf) return false;
  std::string bytes(kLargestGnuTool, '\0');
  std::ifstream binary(file->path, std::ios::binary);
  binary.read(bytes.data(), std::ssize(bytes));
  bytes.resize(static_cast<size_t>(binary.gcount()));
  const auto has = [&](std::string_view text) { return bytes.find(text) != std::string::npos; };
  // BusyBox and toybox contain the sentence "This is not GNU sed".
  return has("not GNU sed") || !(has("GNU coreutils") || has("GNU " + name));
}
}  // namespace rs::io
