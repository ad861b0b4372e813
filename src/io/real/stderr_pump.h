// Moves a child's stderr to where people read it, and keeps the last bytes for the error message. It is pumped
// from every call on the child, so a child that floods stderr never blocks for ever. What goes to our own stderr is
// held for a moment: the last words of a child that fails stand in the error message, and nowhere else.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/redact.h"
#include "io/real/descriptor.h"

namespace rs::io {
Descriptor open_to_append(const std::string& path);  // Creates the file. Not valid: see errno.

class StderrPump {
 public:
  // The file `to` is opened for each write, because it may rotate. Empty: our log if it takes this, else our stderr.
  StderrPump(Descriptor from, std::string to, size_t tail_bytes, const std::vector<std::string>& secrets = {});
  ~StderrPump();

  void pump(int64_t now_ns);          // Moves what is in the pipe now, up to a bound.
  void drain();                       // The same, after the child has ended.
  std::string take_tail();            // whoever takes it shows it
  void defer() { deferred_ = true; }  // holds up to 1 MiB until the end

 private:
  bool move_available();  // Returns false if there was nothing.
  bool move_some();       // Likewise, with one read.
  void pass_on(std::string_view bytes);
  void hold(std::string_view bytes);
  void show(size_t bytes);  // the first of what is held

  Descriptor from_;  // closed at its end
  const std::string to_;
  const size_t tail_bytes_;
  Redactor redactor_;
  std::string tail_;  // up to twice tail_bytes_, so that cutting costs little for each byte
  std::string held_;  // the end of what was said, not shown yet
  bool deferred_ = false;
  int64_t held_since_ns_ = 0;
};
}  // namespace rs::io
