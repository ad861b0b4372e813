// A companion program that turns its standard input into its standard output, and changes nothing else. Such a program
// needs no guardian: it ends by itself when its pipes close. All calls block, so the program must read all of its input
// before it writes much.
#pragma once
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace rs::io {
struct FilterExit {
  int code = 0;         // 128 plus the number of the signal, if one ended it.
  std::string message;  // The beginning of its standard error.
};

// The destructor kills a program that is still running. A Filter belongs to one thread at a time.
class Filter {
 public:
  virtual ~Filter() = default;
  virtual bool write(std::string_view bytes) = 0;  // False if the program no longer reads; wait() tells why.
  virtual void close_input() = 0;
  virtual size_t read(std::span<char> to) = 0;  // Returns 0 at the end of the output.
  virtual FilterExit wait() = 0;                // Discards the rest of the output. Call it once.
};

// Errors: kNotFound if there is no such program.
using StartFilter = StatusOr<std::unique_ptr<Filter>> (*)(const std::vector<std::string>& argv);
}  // namespace rs::io
