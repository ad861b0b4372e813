#include "io/real/filter.h"

#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>

#include <climits>
#include <cstdlib>
#include <utility>

#include "base/check.h"
#include "io/path.h"
#include "io/real/descriptor.h"
#include "io/real/find_program.h"
#include "io/real/os_error.h"

namespace rs::io {
namespace {
class SpawnedFilter final : public Filter {
 public:
  SpawnedFilter(pid_t pid, Descriptor input, Descriptor output, Descriptor errors)
      : pid_(pid), input_(std::move(input)), output_(std::move(output)), errors_(std::move(errors)) {}
  ~SpawnedFilter() override {
    if (pid_ == 0) return;
    ::kill(pid_, SIGKILL);
    reap();
  }

  bool write(std::string_view bytes) override {
    RS_CHECK(input_.valid(), "the input is open");
    return write_all(input_.get(), bytes) == 0;
  }
  void close_input() override { input_.reset(); }
  size_t read(std::span<char> to) override { return read_some(output_, to); }

  FilterExit wait() override {
    input_.reset();
    output_.reset();
    FilterExit result;
    char bytes[4096];
    while (const size_t size = read_some(errors_, bytes))
      if (result.message.size() < sizeof bytes) result.message.append(bytes, size);
    result.code = reap();
    return result;
  }

 private:
  static size_t read_some(const Descriptor& from, std::span<char> to) {
    const ssize_t size = uninterrupted([&] { return ::read(from.get(), to.data(), to.size()); });
    return size < 0 ? 0 : static_cast<size_t>(size);
  }
  int reap() {
    RS_CHECK(pid_ != 0, "a program is waited for once");
    int status = 0;
    const pid_t pid = std::exchange(pid_, 0);
    uninterrupted([&] { return ::waitpid(pid, &status, 0); });  // If SIGCHLD is ignored, no status is kept.
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  }

  pid_t pid_;
  Descriptor input_, output_, errors_;
};

StatusOr<ProgramFile> find_companion(const std::string& name) {
  char self[PATH_MAX];
  const ssize_t size = ::readlink("/proc/self/exe", self, sizeof self);
  if (size <= 0) return find_program(name);
  StatusOr<ProgramFile> beside = find_program(folder_of({self, static_cast<size_t>(size)}) + "/" + name);
  return beside.ok() ? beside : find_program(name);
}

std::vector<std::string> filter_environment() {
  std::vector<std::string> variables;
  for (const char* name : {"TMPDIR", "LD_LIBRARY_PATH"})
    if (const char* value = std::getenv(name)) variables.push_back(std::string(name) + "=" + value);
  return variables;
}
}  // namespace

StatusOr<std::unique_ptr<Filter>> start_filter(const std::vector<std::string>& argv) {
  RS_CHECK(!argv.empty(), "a program has a name");
  RS_ASSIGN_OR_RETURN(program, find_companion(argv[0]));
  RS_ASSIGN_OR_RETURN(input, make_pipe(PipeSize::kLarge));
  RS_ASSIGN_OR_RETURN(output, make_pipe(PipeSize::kLarge));
  RS_ASSIGN_OR_RETURN(errors, make_pipe(PipeSize::kUsual));
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, input.read.get(), STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, output.write.get(), STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, errors.write.get(), STDERR_FILENO);
  ::posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  const std::vector<std::string> variables = filter_environment();
  pid_t pid = 0;
  const int error = ::posix_spawn(&pid, program.path.c_str(), &actions, &attributes, exec_words(argv).data(),
                                  exec_words(variables).data());
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return os_error(error, "start", program.path);
  return std::make_unique<SpawnedFilter>(pid, std::move(input.write), std::move(output.read), std::move(errors.read));
}
}  // namespace rs::io
