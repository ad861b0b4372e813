// The guardian: a small single-threaded process that forks every operator for us (design.md section 2, Children).
//
//   parent ──orders──► guardian ──fork, exec──► operator, in a process group of its own
//      └──────line─────────┘  one per child: kKillByte down = kill its group; up = its end (EndReport);
//                             closed by the parent = kill its group and forget it
//
// It checks the limits of its children ten times a second, and gives them cgroups where it may (cgroup.h).
//
// When the parent ends, in whatever way, `orders` closes: the guardian kills and reaps all that descends from it,
// removes the folder in which these kept what nobody needs then, and exits. It holds no file of the parent: it closes
// all others at its start, and was forked before any lock was taken.
#pragma once
#include <memory>
#include <string>

#include "base/status.h"
#include "io/child.h"

namespace rs::io {
// Before the first thread: fork copies only the calling one. The destructor waits until all children are gone.
// Children and all Child objects: start() from any thread, each Child from one thread at a time.
// `scratch`: an absolute path, removed with all that is in it.
StatusOr<std::unique_ptr<Children>> start_guardian(const std::string& scratch = "");
}  // namespace rs::io
