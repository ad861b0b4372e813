#include "embedded/program_pipe.h"

#include "absl/strings/cord.h"
#include "base/error.h"
#include "embedded/line_buffering.h"
#include "engine/program/batch_process.h"
#include "engine/program/program_error.h"
#include "io/real/shared_child.h"
#include "io/real/signals.h"

namespace rs {
namespace {
constexpr int64_t kFullPipeNs = 500'000;

Status garbled_line(const ProgramSpec& program) {
  return make_error(ErrorId::kProgramFailed, "`" + program.stage + "` cannot read a line that has a NUL byte",
                    {{"why", "on live input, mawk would cut that line and join the next one to it"},
                     {"next", "put the stage `tr -d '\\000'` before it, or use gawk"}});
}
}  // namespace

// The half of io::File that a stream has.
class ProgramPipe::Stream : public io::File {
 public:
  Status append(std::string_view) override { return absl::UnimplementedError("writing is not supported"); }
  Status pwrite(uint64_t, std::string_view) override { return absl::UnimplementedError("a stream has no offsets"); }
  StatusOr<io::ReadResult> read(uint64_t, std::span<char>) override {
    return absl::UnimplementedError("reading is not supported");
  }
  Status fdatasync() override { return Ok(); }
  Status preallocate(uint64_t) override { return Ok(); }
  StatusOr<uint64_t> size() override { return 0; }
  StatusOr<int64_t> lock(std::string_view) override { return 0; }
};

class ProgramPipe::Input : public Stream {
 public:
  Input(const ProgramSpec* spec, io::Child* child, bool refuses_nuls)
      : spec_(spec), child_(child), refuses_nuls_(refuses_nuls) {}
  Status append(std::string_view bytes) override {
    if (refuses_nuls_ && bytes.contains('\0')) return garbled_line(*spec_);
    while (!bytes.empty()) {
      RS_ASSIGN_OR_RETURN(taken, child_->write(bytes));
      bytes.remove_prefix(taken);
      if (taken == 0) io::nap_ns(kFullPipeNs);
    }
    return Ok();
  }

 private:
  const ProgramSpec* spec_;
  io::Child* child_;
  const bool refuses_nuls_;
};

class ProgramPipe::Output : public Stream {
 public:
  Output(const ProgramSpec* spec, io::Child* child) : spec_(spec), child_(child) {}
  StatusOr<io::ReadResult> read(uint64_t, std::span<char> to) override {
    StatusOr<io::ReadResult> got = child_->read(to);
    if (!got.ok() || got->kind != io::ReadResult::Kind::kEof) return got;
    io::ChildExit exit = child_->exit();
    if (!exit.exited) return io::ReadResult{io::ReadResult::Kind::kWait};
    if (ended_well(*spec_, exit)) return got;
    Status failure =
        program_failed(*spec_, how_it_ended(exit), last_words_of(*child_), "one process for the whole stream");
    failure.SetPayload(kWholeStreamPayload, absl::Cord("1"));
    return failure;
  }

 private:
  const ProgramSpec* spec_;
  io::Child* child_;
};

StatusOr<std::unique_ptr<ProgramPipe>> ProgramPipe::start(const ProgramSpec& spec, io::Children* children,
                                                          bool line_by_line, const ProgramLimits& limits) {
  io::ChildSpec command{.argv = spec.argv, .env = spec.env, .gnu_tool = gnu_tool_of(spec)};
  // As in a shell's pipe there are no limits unless the user sets some. The verb sort keeps to --memory.
  if ((limits.memory_bytes > 0 || limits.processes > 0) && !spec.spills) command.limits = child_limits(limits);
  const io::ChildSpec started = line_by_line ? line_buffered(command) : command;
  StatusOr<std::unique_ptr<io::Child>> child = children->start(started);
  if (!child.ok()) return program_not_started(spec, child.status());
  return std::unique_ptr<ProgramPipe>(
      new ProgramPipe(spec, io::share_child(*std::move(child)), garbles_nul_bytes(command, started)));
}

ProgramPipe::ProgramPipe(const ProgramSpec& spec, std::unique_ptr<io::Child> child, bool refuses_nuls)
    : spec_(spec),
      child_(std::move(child)),
      input_(std::make_unique<Input>(&spec_, child_.get(), refuses_nuls)),
      output_(std::make_unique<Output>(&spec_, child_.get())) {}
ProgramPipe::~ProgramPipe() = default;

io::File* ProgramPipe::input() { return input_.get(); }
io::File* ProgramPipe::output() { return output_.get(); }
void ProgramPipe::close_input() { child_->close_stdin(); }
void ProgramPipe::kill() { child_->kill(); }
double ProgramPipe::cpu_seconds() const { return static_cast<double>(child_->exit().cpu_ns) * 1e-9; }
uint64_t ProgramPipe::spilled() const { return spec_.spills ? child_->exit().written : 0; }
}  // namespace rs
