#include "io/real/python_package.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <string_view>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/log.h"
#include "io/real/descriptor.h"
#include "io/real/os_error.h"
#include "io/real/real.h"
#include "io/surroundings.h"

namespace rs::io {
namespace {
struct PackageFile {
  std::string_view name, content;
};
constexpr PackageFile kPackageFiles[] = {
#include <python_package.inc>
};
constexpr std::string_view kPythonPath = "PYTHONPATH=";

uint64_t package_hash() {
  uint64_t hash = 0;
  for (const PackageFile& file : kPackageFiles) hash = hash64(file.content, hash64(file.name, hash));
  return hash;
}

// The file is not synced, because every start compares it again.
Status write_if_different(const std::string& path, std::string_view content, Directory* directory) {
  const StatusOr<std::string> found = read_whole(path, content.size() + 1, directory);
  if (found.ok() && *found == content) return Ok();
  std::string temporary = path + ".XXXXXX";
  const Descriptor file(::mkostemp(temporary.data(), O_CLOEXEC));
  if (!file.valid()) return os_error(errno, "create", path);
  int error = write_all(file.get(), content);
  if (error == 0 && ::rename(temporary.c_str(), path.c_str()) != 0) error = errno;
  if (error == 0) return Ok();
  ::unlink(temporary.c_str());
  return os_error(error, "write", path);
}

StatusOr<std::string> unpack_below(const std::string& cache) {
  if (!cache.starts_with('/') || cache.find(':') != std::string::npos)
    return absl::InvalidArgumentError(cache + " cannot be a part of PYTHONPATH");
  const std::unique_ptr<Directory> directory = real_directory();
  RS_RETURN_IF_ERROR(directory->make(cache));
  // In a shared temporary directory, another user could have created this name in order to supply code.
  struct stat info {};
  if (::lstat(cache.c_str(), &info) != 0) return os_error(errno, "stat", cache);
  if (!S_ISDIR(info.st_mode) || info.st_uid != ::geteuid() || (info.st_mode & (S_IWGRP | S_IWOTH)) != 0)
    return absl::PermissionDeniedError(cache + " is not a private directory");
  const std::string root = absl::StrCat(cache, "/", absl::Hex(package_hash(), absl::kZeroPad16));
  RS_RETURN_IF_ERROR(directory->make(root + "/rainstorm"));
  for (const PackageFile& file : kPackageFiles) {
    RS_CHECK(file.name.find('/') == std::string_view::npos, "the package has no subdirectories");
    const std::string path = absl::StrCat(root, "/rainstorm/", std::string(file.name));
    RS_RETURN_IF_ERROR(write_if_different(path, file.content, directory.get()));
  }
  return root;
}

std::vector<std::string> python_caches() {
  std::vector<std::string> caches;
  const auto add = [&](const char* variable, const std::string& below) {
    if (const std::string value = environment(variable).value_or(""); !value.empty()) caches.push_back(value + below);
  };
  const std::string temporary = absl::StrCat("/rainstorm-python-", ::geteuid());
  add("XDG_CACHE_HOME", "/rainstorm/python");
  add("HOME", "/.cache/rainstorm/python");
  add("TMPDIR", temporary);
  caches.insert(caches.end(), {"/tmp" + temporary, "/dev/shm" + temporary});
  return caches;
}

// An empty entry would stand for the working directory, so there is no colon without a second entry.
void prepend_to_python_path(const std::string& root, std::string* assignment) {
  RS_CHECK(assignment->starts_with(kPythonPath), "the caller has found the variable");
  assignment->insert(kPythonPath.size(), assignment->size() > kPythonPath.size() ? root + ":" : root);
}
}  // namespace

StatusOr<std::string> unpack_python_package(const std::vector<std::string>& caches) {
  RS_CHECK(!caches.empty(), "there is a directory to try");
  StatusOr<std::string> root;
  for (const std::string& cache : caches) {
    root = unpack_below(cache);
    if (root.ok()) break;
  }
  return root;
}

ChildSpec with_python_package(ChildSpec command) {
  const StatusOr<std::string> root = unpack_python_package(python_caches());
  if (!root.ok()) {
    log_event(LogLevel::kWarn, "cannot unpack the Python package", {{"error", root.status().ToString()}});
    return command;
  }
  // Later entries override earlier ones, so the inherited value goes first.
  command.env.insert(command.env.begin(), std::string(kPythonPath) + environment("PYTHONPATH").value_or(""));
  for (std::string& assignment : command.env) {
    if (assignment.starts_with(kPythonPath)) prepend_to_python_path(*root, &assignment);
  }
  bool after_env = false;
  for (std::string& word : command.argv) {
    if (after_env && word.starts_with(kPythonPath)) prepend_to_python_path(*root, &word);
    after_env = after_env || word == "env" || word.ends_with("/env");
  }
  // What a script prints before it imports the package then stays in its buffer, and reaches the log afterwards.
  command.env.emplace_back("PYTHONUNBUFFERED=");
  return command;
}
}  // namespace rs::io
