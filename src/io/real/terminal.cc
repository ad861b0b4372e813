#include "io/terminal.h"

#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>

#include "base/check.h"

namespace rs::io {
namespace {
// The other screen, without a cursor, and back. Terminals that have one screen alone show an empty one.
constexpr std::string_view kTakeScreen = "\x1b[?1049h\x1b[?25l\x1b[H\x1b[J",
                           kLeaveScreen = "\x1b[0m\x1b[H\x1b[J\x1b[?25h\x1b[?1049l";
constexpr std::array kSignals = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGABRT, SIGSEGV};

// For the signal handlers. What they read is written before they are installed.
termios lines_mode, keys_mode;
std::array<struct sigaction, kSignals.size()> earlier_actions;
struct sigaction our_action;
std::atomic<bool> screen_taken{false}, written_over{false};

void put(std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(STDOUT_FILENO, text.data(), text.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return;  // nobody looks any more, and a read will say so
    text.remove_prefix(static_cast<size_t>(written));
  }
}

// A signal may come at any point of these two: then the screen is rather given back twice than not at all.
void take_screen() {
  screen_taken.store(true);
  ::tcsetattr(STDIN_FILENO, TCSADRAIN, &keys_mode);
  put(kTakeScreen);
}

void leave_screen() {
  if (!screen_taken.load()) return;
  put(kLeaveScreen);
  ::tcsetattr(STDIN_FILENO, TCSADRAIN, &lines_mode);
  screen_taken.store(false);
}

// Gives the screen back, and lets the signal do what it did before. It may return from that: a process that was stopped
// goes on, and a prompt only counts interrupts.
void hand_back(int signal) {
  const int error = errno;
  leave_screen();
  const size_t index = std::find(kSignals.begin(), kSignals.end(), signal) - kSignals.begin();
  ::sigaction(signal, &earlier_actions[index], nullptr);
  ::raise(signal);
  ::sigaction(signal, &our_action, nullptr);
  if (signal == SIGTSTP) {
    take_screen();
    written_over.store(true);
  }
  errno = error;
}

class RealTerminal final : public Terminal {
 public:
  RealTerminal() {
    our_action.sa_handler = hand_back;
    our_action.sa_flags = SA_RESTART | SA_NODEFER;  // the handler raises the signal again
    for (size_t i = 0; i < kSignals.size(); ++i) ::sigaction(kSignals[i], &our_action, &earlier_actions[i]);
    struct sigaction resized = {};
    resized.sa_handler = [](int) {};  // it ends the wait for a key
    ::sigaction(SIGWINCH, &resized, &earlier_resized_);
    take_screen();
  }
  ~RealTerminal() override {
    leave_screen();
    for (size_t i = 0; i < kSignals.size(); ++i) ::sigaction(kSignals[i], &earlier_actions[i], nullptr);
    ::sigaction(SIGWINCH, &earlier_resized_, nullptr);
  }

  ScreenSize size() override {
    winsize size = {};
    if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 || size.ws_row == 0) return {};
    return {size.ws_row, size.ws_col};
  }

  void write(std::string_view text) override {
    if (screen_taken.load()) put(text);
  }

  std::optional<std::string> read(int64_t most_ms) override {
    RS_CHECK(most_ms >= 0 && most_ms <= 60'000, "a screen that shows something is drawn again soon");
    if (!screen_taken.load()) return std::nullopt;
    pollfd keys = {STDIN_FILENO, POLLIN, 0};
    const int ready = ::poll(&keys, 1, static_cast<int>(most_ms));
    if (!screen_taken.load()) return std::nullopt;
    if (written_over.exchange(false)) return "\f";
    if (ready <= 0) return "";
    std::array<char, 256> bytes;
    const ssize_t size = ::read(STDIN_FILENO, bytes.data(), bytes.size());
    if (size > 0) return std::string(bytes.data(), static_cast<size_t>(size));
    if (size < 0 && (errno == EINTR || errno == EAGAIN)) return "";
    return std::nullopt;
  }

 private:
  struct sigaction earlier_resized_ = {};
};
}  // namespace

StatusOr<std::unique_ptr<Terminal>> open_terminal() {
  RS_CHECK(!screen_taken.load(), "one at a time has the screen");
  if (::isatty(STDOUT_FILENO) == 0 || ::tcgetattr(STDIN_FILENO, &lines_mode) != 0)
    return absl::FailedPreconditionError("standard input or output is not a terminal");
  keys_mode = lines_mode;
  keys_mode.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
  keys_mode.c_iflag &= ~static_cast<tcflag_t>(IXON);  // Ctrl-S would stop the screen, and who gives it back
  keys_mode.c_cc[VMIN] = 1;
  keys_mode.c_cc[VTIME] = 0;
  return std::make_unique<RealTerminal>();
}
}  // namespace rs::io
