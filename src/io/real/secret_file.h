// A secret in a file of this user alone, the same for all who read it.
#pragma once
#include <sys/stat.h>

#include <string>

#include "base/status.h"

namespace rs::io {
// What the file holds. Where there is none, `fresh` becomes it, durably: of several that make it at once one wins, and
// all answer the winner's. kPermissionDenied: others could read or write it, or own it.
StatusOr<std::string> read_or_make_secret(const std::string& path, const std::string& fresh);
StatusOr<std::string> read_secret(const std::string& path);                // kNotFound
Status replace_secret(const std::string& path, const std::string& bytes);  // atomically and durably

// True if nobody else has access to the file at `path`, whose owner must be this user or root. In a pod, one of
// this process's groups may have access if the directory is that group's and has the set-group-ID bit, as after
// fsGroup.
bool is_private_file(const struct stat& info, const std::string& path);
}  // namespace rs::io
