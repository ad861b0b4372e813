// What the parent sends the guardian for each child: one message of one byte that carries six descriptors; the
// words travel in a memory file, so their length is bounded by exec alone and the message is atomic: many
// threads send without a lock.
#pragma once
#include <array>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "io/child.h"
#include "io/real/descriptor.h"

namespace rs::io {
struct StartOrder {
  std::vector<std::string> argv;  // not empty; no word holds a NUL
  std::vector<std::string> env;   // added to the guardian's environment
  std::string working_directory;  // Empty: that of the guardian.
  std::optional<ChildLimits> limits;

  Descriptor in, out, err;  // become 0, 1 and 2 of the child
  Descriptor report;        // a pipe: kForked, then an ExecFailure if there is one; exec closes it
  Descriptor line;          // a socket between parent and guardian while the child lives, see guardian.h
};

// What the parent sends on the line: a kill, the start of input, and the start of a pause in which idleness is normal.
constexpr char kKillByte = 0, kInputByte = 1, kRestByte = 2;

constexpr char kForked = 'f';
struct ExecFailure {
  int error = 0;        // errno
  int file_exists = 0;  // the file was found: if ENOENT, its interpreter (#! line) is what is missing
  int in_chdir = 0;     // The working directory could not be entered.
};

Status send_order(int socket, const StartOrder& order);

enum class Arrival { kOrder, kNothing, kClosed };  // nothing: a message without its descriptors (we have too many)
Arrival receive_order(int socket, StartOrder* order);

// What the guardian says of an operator that has ended, or that it is about to kill at a limit.
struct EndReport {
  int status = 0;          // as wait(2) has it
  int64_t blocks_out = 0;  // of 512 bytes, given to disks
  int64_t cpu_ns = 0;
  std::optional<ChildLimit> exceeded = {};  // If set, the report says nothing else.
};
}  // namespace rs::io
