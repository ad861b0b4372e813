// One run of a program over one batch: feeds its stdin and collects its stdout. No call blocks.
#pragma once
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/graph.h"
#include "io/child.h"
#include "io/runner.h"

namespace rs {
io::ChildLimits child_limits(const ProgramLimits& limits);
io::ChildSpec batch_command(const ProgramSpec& program, const ProgramLimits& limits);

struct BatchBounds {
  uint64_t timeout_ms = 0;  // 0: none
  uint64_t output_bytes = UINT64_MAX;
};

class BatchProcess {
 public:
  // The bytes of `input` must outlive the last call of pump().
  BatchProcess(std::unique_ptr<io::Child> child, std::vector<std::string_view> input, BatchBounds bounds = {})
      : child_(std::move(child)), input_(std::move(input)), bounds_(bounds) {}

  // Moves what the pipes allow and appends to `output`; `buffer` is scratch space. Returns true once the program has
  // exited, and the output then ends with a newline, or once it was killed at a bound. Otherwise call again at *wake.
  StatusOr<bool> pump(int64_t now_ns, std::span<char> buffer, std::string* output, io::Wake* wake);
  io::Child& child() { return *child_; }
  bool left_input_unread() const { return next_ < input_.size(); }
  // After its end: why the run failed, or nothing if it succeeded.
  std::string failure(const ProgramSpec& program);

 private:
  std::string bound_exceeded(int64_t now_ns) const;
  Status write(bool* moved);

  std::unique_ptr<io::Child> child_;
  std::vector<std::string_view> input_;
  BatchBounds bounds_;
  std::optional<int64_t> started_ns_;
  uint64_t output_bytes_ = 0, open_line_bytes_ = 0;
  std::string killed_for_;
  size_t next_ = 0;  // the first part of input_ that is not written completely
  bool stdin_closed_ = false;
};
}  // namespace rs
