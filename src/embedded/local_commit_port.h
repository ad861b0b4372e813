// The port at which a job in one process takes the commits of its backends.
#pragma once
#include <string>

#include "connectors/table/commit_port.h"

namespace rs {
// Each port listens on loopback with a new key, and writes its address beside `views`, which is the directory of the
// job's views. Errors of opening one: kViewFile.
table::OpenCommitPort local_commit_port(const std::string& views);
}  // namespace rs
