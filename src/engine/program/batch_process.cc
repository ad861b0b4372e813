#include "engine/program/batch_process.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/time.h"
#include "engine/program/program_error.h"
#include "format/text/scan.h"

namespace rs {
io::ChildLimits child_limits(const ProgramLimits& limits) {
  io::ChildLimits child{.memory_bytes = limits.memory_bytes};
  if (limits.processes > 0) child.processes = limits.processes;
  return child;
}

io::ChildSpec batch_command(const ProgramSpec& program, const ProgramLimits& limits) {
  io::ChildSpec command{.argv = program.argv, .env = program.env, .gnu_tool = gnu_tool_of(program)};
  if (limits == ProgramLimits()) return command;
  command.limits = child_limits(limits);
  if (limits.timeout_ms == 0) command.limits->idle_ns = kHungMinutes * 60 * kSecond;
  return command;
}

std::string BatchProcess::failure(const ProgramSpec& program) {
  if (!killed_for_.empty()) return "killed: " + killed_for_;
  const io::ChildExit exit = child_->exit();
  RS_CHECK(exit.exited, "a run is judged after its end");
  return ended_well(program, exit) ? "" : how_it_ended(exit);
}

std::string BatchProcess::bound_exceeded(int64_t now_ns) const {
  if (open_line_bytes_ > kLongestMadeLineBytes)
    return absl::StrCat("it wrote a line of more than ", kLongestMadeLineBytes >> 20, " MiB");
  if (output_bytes_ > bounds_.output_bytes) return too_much_output(bounds_.output_bytes);
  const auto ms = static_cast<uint64_t>((now_ns - *started_ns_) / kMillisecond);
  return bounds_.timeout_ms > 0 && ms > bounds_.timeout_ms ? "it took longer than --batch-timeout" : "";
}

StatusOr<bool> BatchProcess::pump(int64_t now_ns, std::span<char> buffer, std::string* output, io::Wake* wake) {
  constexpr int64_t kPipeNapNs = 1'000'000;  // after a pipe had nothing to give or no room
  RS_CHECK(!buffer.empty(), "a read without room would look like the end of the output");
  bool moved = false;
  RS_RETURN_IF_ERROR(write(&moved));
  if (!started_ns_) started_ns_ = now_ns;
  bool ended = false;
  // A program that writes without end must not keep the task from its messages.
  for (const uint64_t enough = output_bytes_ + buffer.size(); output_bytes_ < enough;) {
    const StatusOr<io::ReadResult> got = child_->read(buffer);
    if (!got.ok()) return got.status();
    ended = got->kind == io::ReadResult::Kind::kEof;
    if (got->kind != io::ReadResult::Kind::kData) break;
    const std::string_view bytes(buffer.data(), got->size);
    const size_t whole = line_begin(bytes, bytes.size());
    open_line_bytes_ = (whole == 0 ? open_line_bytes_ : 0) + bytes.size() - whole;
    output_bytes_ += bytes.size();
    output->append(bytes);
    moved = true;
  }
  if (ended && child_->exit().exited) {
    if (!output->empty() && output->back() != '\n') output->push_back('\n');
    return true;
  }
  killed_for_ = bound_exceeded(now_ns);
  if (!killed_for_.empty()) {
    child_->kill();
    return true;
  }
  *wake = moved && !ended ? io::Wake{io::Wake::Kind::kAgain} : io::Wake{io::Wake::Kind::kAt, now_ns + kPipeNapNs};
  return false;
}

Status BatchProcess::write(bool* moved) {
  while (!stdin_closed_) {
    if (next_ == input_.size()) {
      child_->close_stdin();
      stdin_closed_ = true;
      break;
    }
    std::string_view& rest = input_[next_];
    const StatusOr<size_t> taken = child_->write(rest);
    if (absl::IsUnavailable(taken.status())) {  // The program reads no more; its exit code tells if that is fine.
      stdin_closed_ = true;
      break;
    }
    if (!taken.ok()) return taken.status();
    RS_CHECK(*taken <= rest.size(), "a pipe takes no more than it is given");
    if (*taken == 0) break;
    *moved = true;
    rest.remove_prefix(*taken);
    if (rest.empty()) ++next_;
  }
  return Ok();
}
}  // namespace rs
