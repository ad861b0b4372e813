// Child processes: argv only, never a shell; forked by the guardian (design.md section 2), so that no orphan
// and no zombie stays after any end of this process, SIGKILL included.
// All calls return at once. Who waits naps about 1 ms between calls (Wake in runner.h).
#pragma once
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "io/file.h"

namespace rs::io {
// For a child together with all that it forks. At a limit all of them are killed.
struct ChildLimits {
  uint64_t memory_bytes = 0;  // 0 means half of the memory that this process may use.
  uint64_t processes = 4096;  // Threads count too.
  int64_t idle_ns = 0;        // How long it may use no CPU time once it has got input. 0: for ever.
};
enum class ChildLimit { kMemory, kProcesses, kIdle };

struct ChildSpec {
  std::vector<std::string> argv;    // argv[0] is looked up in PATH unless it holds a '/'
  std::vector<std::string> env;     // "NAME=value", added to this process's environment
  std::string stderr_path;          // appended to; empty: this process's stderr
  size_t stderr_tail_bytes = 1000;  // kept for stderr_tail()
  File* stdin_file = nullptr;       // not a pipe; from where the last child that had it stopped. Borrowed by start()
  std::optional<ChildLimits> limits = {};
  std::string working_directory = {};  // A relative argv[0] is resolved there. Empty: that of this process.
  bool python_package = false;         // Python programs can `import rainstorm`: the package comes first in PYTHONPATH.
  std::vector<std::string> secrets = {};  // Replaced in all that the child writes to stderr (base/redact.h).
  std::string gnu_tool = {};              // The program whose GNU version the arguments are written for, if any.
};

struct ChildExit {
  bool exited = false;  // false: still running
  int code = 0;         // exit code, if signal == 0
  int signal = 0;
  uint64_t written = 0;                     // bytes that it gave to disks, as near as the kernel counts them
  int64_t cpu_ns = 0;                       // 0 if it was killed
  std::optional<ChildLimit> exceeded = {};  // Then its output may be incomplete, whatever its exit code.
  bool not_gnu = false;                     // It reported an error, and ChildSpec::gnu_tool is another implementation.
};

class Child {  // destroyed while running = killed with its process group
 public:
  virtual ~Child() = default;
  virtual StatusOr<size_t> write(std::string_view bytes) = 0;  // to its stdin: bytes taken, 0 = pipe full;
                                                               // kUnavailable: it closed its stdin (EPIPE)
  virtual void close_stdin() = 0;                              // with stdin_file it is so from the start
  virtual StatusOr<ReadResult> read(std::span<char> to) = 0;   // its stdout
  virtual ChildExit exit() = 0;                                // after kEof of stdout, ask until exited
  virtual void kill() = 0;                                     // SIGKILL to its process group
  virtual std::string stderr_tail() = 0;                       // its last words, for an error that shows them
  // From now on its stderr is shown only when it is destroyed, and not at all if stderr_tail() was called.
  virtual void defer_stderr() {}
  virtual void rest() {}                     // Suspends ChildLimits::idle_ns until the next write().
  virtual uint64_t position() { return 0; }  // how far it has read its stdin_file
};

class Children {
 public:
  virtual ~Children() = default;
  // kNotFound / kPermissionDenied: no such program, not executable; told here, before anything is read.
  virtual StatusOr<std::unique_ptr<Child>> start(const ChildSpec& spec) = 0;
  // Removes the secrets that this object passes to its children from a text that one of them has produced.
  virtual std::string redact(std::string text) const { return text; }
};
}  // namespace rs::io
