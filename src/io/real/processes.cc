#include "io/real/processes.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>

#include <algorithm>
#include <fstream>

#include "base/check.h"
#include "io/real/descriptor.h"
#include "io/real/os_error.h"
#include "io/real/real.h"
#include "io/real/signals.h"

namespace rs::io {
namespace {
int signal_of(ProcessOrder order) {
  switch (order) {
    case ProcessOrder::kEnd:
      return SIGTERM;
    case ProcessOrder::kKill:
      return SIGKILL;
    case ProcessOrder::kPause:
      return SIGSTOP;
    case ProcessOrder::kResume:
      return SIGCONT;
  }
  RS_CHECK(false, "all orders are known");
}

// Refers to a process by a pidfd, which never means a later process with the same pid. Where pidfd_open is missing
// (before Linux 5.3) or forbidden, the pid has to do.
class ProcessHandle {
 public:
  explicit ProcessHandle(pid_t pid)
      : pid_(pid), fd_(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0))), gone_(!fd_.valid() && errno == ESRCH) {
    RS_CHECK(pid > 0, "kill would take this pid for a group");
  }

  bool send(int signal) const {
    return (fd_.valid() ? ::syscall(SYS_pidfd_send_signal, fd_.get(), signal, nullptr, 0) : ::kill(pid_, signal)) == 0;
  }

  bool has_exited() const {
    if (gone_) return true;
    pollfd ready = {fd_.get(), POLLIN, 0};
    if (fd_.valid()) return ::poll(&ready, 1, 0) > 0;
    std::string status;
    std::getline(std::ifstream("/proc/" + std::to_string(pid_) + "/stat"), status, '\0');
    const size_t name_end = status.rfind(')');
    if (name_end == std::string::npos) return !process_lives(pid_);  // /proc may hide it.
    return status.substr(name_end).starts_with(") Z");
  }

 private:
  const pid_t pid_;
  const Descriptor fd_;
  const bool gone_;
};

// In the grandchild: whoever started us is not its parent, and no terminal is its own.
[[noreturn]] void become_detached(const std::vector<char*>& argv, int err, int report) {
  const int null = ::open("/dev/null", O_RDWR | O_CLOEXEC);
  if (null < 0 || ::dup2(null, STDIN_FILENO) < 0 || ::dup2(null, STDOUT_FILENO) < 0 || ::dup2(err, STDERR_FILENO) < 0)
    ::_exit(EXIT_FAILURE);
  close_descriptors_from(STDERR_FILENO + 1, Closing::kAtExec);
  for (int number = 1; number < NSIG; ++number) ::signal(number, SIG_DFL);
  ::execvp(argv[0], argv.data());
  const int error = errno;
  if (::write(report, &error, sizeof error) != sizeof error) ::_exit(EXIT_FAILURE);
  ::_exit(EXIT_FAILURE);
}

bool is_free(int type, uint16_t port) {
  Descriptor socket(::socket(AF_INET, type | SOCK_CLOEXEC, 0));
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  at.sin_port = htons(port);
  return socket.valid() && ::bind(socket.get(), reinterpret_cast<sockaddr*>(&at), sizeof at) == 0;
}

// Returns a socket that holds an abstract name for the port, or an invalid descriptor if the name is taken.
Descriptor reserve_port(uint16_t port) {
  Descriptor socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_un name{.sun_family = AF_UNIX};
  ("rainstorm-port-" + std::to_string(port)).copy(name.sun_path + 1, sizeof name.sun_path - 1);
  if (socket.valid() && ::bind(socket.get(), reinterpret_cast<sockaddr*>(&name), sizeof name) != 0) socket.reset();
  return socket;
}

bool has_file_open(int64_t pid, const std::string& path) {
  struct stat wanted = {};
  if (::stat(path.c_str(), &wanted) != 0) return false;
  const std::string folder = "/proc/" + std::to_string(pid) + "/fd/";
  const StatusOr<std::vector<std::string>> descriptors = real_directory()->list(folder);
  return descriptors.ok() && std::ranges::any_of(*descriptors, [&](const std::string& descriptor) {
           struct stat file = {};
           return ::stat((folder + descriptor).c_str(), &file) == 0 && file.st_dev == wanted.st_dev &&
                  file.st_ino == wanted.st_ino;
         });
}

bool has_arguments(int64_t pid, std::vector<std::string> wanted) {
  std::ifstream command_line("/proc/" + std::to_string(pid) + "/cmdline");
  for (std::string argument; std::getline(command_line, argument, '\0');) std::erase(wanted, argument);
  return wanted.empty();
}
}  // namespace

StatusOr<int64_t> lock_holder(const std::string& path) {
  StatusOr<std::unique_ptr<File>> file = real_directory()->open(path, OpenMode::kReadWrite);
  if (file.status().code() == absl::StatusCode::kNotFound) return 0;
  if (!file.ok()) return file.status();
  return (*file)->lock("");
}

// The pidfd is opened before the process is examined, so the signal cannot reach a later process with the same pid.
Status order_holder(const std::string& path, ProcessOrder order, const std::vector<std::string>& arguments) {
  const StatusOr<int64_t> holder = lock_holder(path);
  if (!holder.ok()) return holder.status();
  if (*holder <= 0) return absl::NotFoundError("no process holds " + path);
  const ProcessHandle process(static_cast<pid_t>(*holder));
  const bool verified = *holder != ::getpid() && has_file_open(*holder, path) && has_arguments(*holder, arguments);
  const StatusOr<int64_t> again = lock_holder(path);
  if (!again.ok()) return again.status();
  if (process.has_exited() || *again != *holder)
    return absl::NotFoundError("the process that held " + path + " has exited");
  if (!verified) return absl::FailedPreconditionError(path + " names process " + std::to_string(*holder));
  if (!process.send(signal_of(order))) return os_error(errno, "signal process", std::to_string(*holder));
  if (order == ProcessOrder::kEnd) process.send(SIGCONT);
  return Ok();
}

StatusOr<std::function<bool()>> start_detached(const std::vector<std::string>& argv, const std::string& stderr_path) {
  RS_CHECK(!argv.empty(), "a program is named");
  const Descriptor err(::open(stderr_path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY, 0600));
  if (!err.valid()) return os_error(errno, "open", stderr_path);
  StatusOr<Pipe> report = make_pipe(PipeSize::kUsual);
  if (!report.ok()) return report.status();
  StatusOr<Pipe> number = make_pipe(PipeSize::kUsual);
  if (!number.ok()) return number.status();
  const std::vector<char*> words = exec_words(argv);
  const pid_t child = ::fork();
  if (child < 0) return os_error(errno, "fork", argv[0]);
  if (child == 0) {
    ::setsid();
    const pid_t grandchild = ::fork();
    if (grandchild == 0) become_detached(words, err.get(), report->write.get());
    const bool told =
        grandchild > 0 && ::write(number->write.get(), &grandchild, sizeof grandchild) == sizeof grandchild;
    ::_exit(told ? EXIT_SUCCESS : EXIT_FAILURE);
  }
  report->write.reset();
  int status = 0, error = 0;
  pid_t pid = 0;
  uninterrupted([&] { return ::waitpid(child, &status, 0); });
  if (status != 0 || ::read(number->read.get(), &pid, sizeof pid) != sizeof pid)
    return absl::UnavailableError("start " + argv[0] + ": fork failed");
  const auto process = std::make_shared<ProcessHandle>(pid);
  const ssize_t n = uninterrupted([&] { return ::read(report->read.get(), &error, sizeof error); });
  if (n == sizeof error) return os_error(error, "start", argv[0]);
  return [process] { return process->has_exited(); };
}

StatusOr<std::string> own_program() { return follow_links("/proc/self/exe"); }

StatusOr<std::vector<uint16_t>> free_ports(size_t count, uint64_t seed) {
  constexpr uint64_t kFirst = 20'000, kPorts = 10'000;
  std::vector<uint16_t> ports;
  std::vector<Descriptor> reservations;
  for (uint64_t i = 0; i < kPorts && ports.size() < count; ++i) {
    const auto port = static_cast<uint16_t>(kFirst + (seed + i) % kPorts);
    Descriptor reservation = reserve_port(port);
    if (!reservation.valid() || !is_free(SOCK_STREAM, port) || !is_free(SOCK_DGRAM, port)) continue;
    ports.push_back(port);
    reservations.push_back(std::move(reservation));
  }
  if (ports.size() < count) return absl::ResourceExhaustedError("no free port on this machine");
  RS_CHECK(ports.size() == count, "no more than asked for");
  for (Descriptor& reservation : reservations) reservation.release();
  return ports;
}
}  // namespace rs::io
