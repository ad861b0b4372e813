// One run of a program over one batch: feeds its stdin and collects its stdout. No call blocks.
#pragma once
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "io/child.h"
#include "io/runner.h"

namespace rs {
class BatchProcess {
 public:
  // The bytes of `input` must outlive the last call of pump().
  BatchProcess(std::unique_ptr<io::Child> child, std::vector<std::string_view> input)
      : child_(std::move(child)), input_(std::move(input)) {}

  // Moves what the pipes allow and appends to `output`; `buffer` is scratch space. Returns true once the program has
  // exited, and the output then ends with a newline. Otherwise call again at *wake.
  StatusOr<bool> pump(int64_t now_ns, std::span<char> buffer, std::string* output, io::Wake* wake);
  io::Child& child() { return *child_; }
  bool left_input_unread() const { return next_ < input_.size(); }

 private:
  Status write(bool* moved);

  std::unique_ptr<io::Child> child_;
  std::vector<std::string_view> input_;
  size_t next_ = 0;  // the first part of input_ that is not written completely
  bool stdin_closed_ = false;
};
}  // namespace rs
